import { throws } from "node:assert/strict";
import {
  type BrokerConfigLayers,
  effectiveBrokerConfig,
} from "./broker_layers.ts";
import { ConfigError } from "../config_error.ts";
import { checkDynamicConfig, type DynamicScope } from "./dynamic_checks.ts";

type Texts = { readonly [key: string]: string };

interface Setting {
  readonly fixed?: Texts;
  readonly stored?: Texts;
  readonly running?: Texts;
  readonly scope?: DynamicScope;
}

function check(
  wanted: Texts,
  { fixed = {}, stored = {}, scope = "per-broker", running }: Setting = {},
): void {
  const layers = (texts: Texts): BrokerConfigLayers => {
    const dynamic = new Map(Object.entries(texts));
    return {
      fixed: new Map(Object.entries(fixed)),
      clusterWide: scope === "cluster-wide" ? dynamic : new Map(),
      thisBroker: scope === "per-broker" ? dynamic : new Map(),
    };
  };
  checkDynamicConfig(
    { scope, before: layers(stored), after: layers(wanted) },
    running && effectiveBrokerConfig(layers(running)),
  );
}

Deno.test("checkDynamicConfig() rejects changes that a running broker cannot apply", () => {
  const cases: [wanted: Texts, message: RegExp][] = [
    [
      { "log.dirs": "/a" },
      /^Cannot update these configs dynamically: \[log\.d/,
    ],
    [{ "max.conections": "1" }, /did you mean "max\.connections"/],
    [{ "max.connections": "x" }, /expected a whole number from 0/],
    [{ "max.connections": "0" }, /expected 1 or more, got 0/],
    [{ "max.connection.creation.rate": "0" }, /expected 1 or more, got 0/],
    [{ "max.connections.per.ip": "0" }, /0 only if .*overrides allows/],
    [
      { "max.connections.per.ip.overrides": "a:x" },
      /comma-separated list of HOST:COUNT/,
    ],
    [{ "num.io.threads": "17" }, /num\.io\.threads=17.*double.* value 8/],
    [{ "num.io.threads": "3" }, /num\.io\.threads=3.*half.* value 8/],
    [{ "log.cleaner.threads": "3" }, /double the current value 1/],
    [{ "log.cleaner.dedupe.buffer.size": "1048576" }, /more than 1 MiB for/],
    [{ "ssl.keystore.location": "/k" }, /only per-listener/],
    [
      { "listener.name.a.ssl.client.auth": "none" },
      /Set it in server\.properties/,
    ],
    [{ "listener.name.a.max.connections": "0" }, /expected 1 or more/],
    [{ "log.retention.ms": "0" }, /-1, or 1 and more, got 0/],
    [{ "listeners": "PLAINTEXT://:1" }, /listeners are bound only at startup/],
    [
      { "listener.security.protocol.map": "A:PLAINTEXT" },
      /listeners are bound only at startup/,
    ],
    [{ "sasl.enabled.mechanisms": "PLAIN" }, /only at startup/],
    [{ "sasl.mechanism.inter.broker.protocol": "PLAIN" }, /only at startup/],
    [{ "advertised.listeners": "NO://a:1" }, /names from listeners/],
  ];
  for (const [wanted, message] of cases) {
    throws(
      () => check(wanted),
      (error) => error instanceof ConfigError && message.test(error.message),
      `${JSON.stringify(wanted)}`,
    );
  }
});

Deno.test("per-broker settings are rejected as cluster-wide defaults", () => {
  throws(
    () => check({ "listeners": "A://b:1" }, { scope: "cluster-wide" }),
    /at default cluster level, broker id must be specified: listeners/,
  );
});

Deno.test("checkDynamicConfig() accepts changes that a running broker can apply", () => {
  const fine: Texts[] = [
    { "max.connections": "1" },
    { "num.io.threads": "16" },
    { "num.io.threads": "4" },
    { "log.cleaner.threads": "2" },
    { "max.connections.per.ip.overrides": "::1:5, b:0" },
    {
      "max.connections.per.ip": "0",
      "max.connections.per.ip.overrides": "a:1",
    },
    { "log.retention.ms": "-2" },
    { "message.max.bytes": "104857601" },
  ];
  for (const wanted of fine) check(wanted);
});

Deno.test("values that another broker stored do not block other changes", () => {
  const stored = { "a.plugin.has": "1", "log.dirs": "/a" };
  check({ ...stored, "message.max.bytes": "5" }, { stored });
  throws(
    () => check({ ...stored, "a.plugin.has": "2" }, { stored }),
    /a\.plugin\.has: expected a broker setting/,
  );
});

Deno.test("a thread count that the memory limit has lowered may be doubled, and so may its default", () => {
  const running = { "num.io.threads": "1" };
  check({ "num.io.threads": "2" }, { running });
  check({}, { stored: { "num.io.threads": "2" } });
  check({ "num.io.threads": "16" }, { running });
  throws(() => check({ "num.io.threads": "17" }, { running }), /double/);
});
