import { deepEqual, throws } from "node:assert/strict";
import { loadBrokerConfig } from "./broker_config_load.ts";

const load = (...overrides: string[]) => loadBrokerConfig({ overrides });

Deno.test("non-local listeners without authentication are reported", () => {
  const cases: [string[], RegExp | null][] = [
    [[], null],
    [["listeners=PLAINTEXT://127.0.0.1:9092"], null],
    [["listeners=PLAINTEXT://:9092"], /PLAINTEXT is open .*port 9092 of all/],
    [
      ["listeners=PLAINTEXT://kafka1:9092"],
      /\(kafka1\): clients are not authenticated/,
    ],
    [[
      "listeners=SSL://kafka1:9093",
      "security.inter.broker.protocol=SSL",
    ], /listener\.name\.ssl\.ssl\.client\.auth=required/],
    [[
      "listeners=SSL://kafka1:9093",
      "security.inter.broker.protocol=SSL",
      "listener.name.ssl.ssl.client.auth=required",
    ], null],
    [[
      "listeners=SASL_SSL://kafka1:9093",
      "security.inter.broker.protocol=SASL_SSL",
    ], null],
    [[
      "listeners=SASL_PLAINTEXT://kafka1:9093",
      "security.inter.broker.protocol=SASL_PLAINTEXT",
      "sasl.enabled.mechanisms=PLAIN",
    ], /PLAIN passwords are sent unencrypted/],
  ];
  for (const [overrides, expected] of cases) {
    const { open } = load(...overrides);
    deepEqual(open.length, expected === null ? 0 : 1, overrides.join());
    if (expected !== null) deepEqual(expected.test(open[0]), true, open[0]);
  }
});

Deno.test("security.strict rejects open listeners", () => {
  throws(
    () => load("security.strict=true", "listeners=PLAINTEXT://:9092"),
    /security\.strict: listener PLAINTEXT is open to the network/,
  );
  load("security.strict=true");
});
