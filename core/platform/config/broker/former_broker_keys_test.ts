// The listeners that old files lead to, as KafkaConfig of 2.3.1 and 2.8.2 reads them.

import { deepEqual, equal } from "node:assert/strict";
import { loadBrokerConfig } from "./broker_config_load.ts";

const load = (text: string, overrides: string[] = []) =>
  loadBrokerConfig({
    file: { name: "f", bytes: new TextEncoder().encode(text) },
    overrides,
    fallbacks: new Map([["listeners", "PLAINTEXT://:9092"]]),
  });

Deno.test("former address settings work as they used to", () => {
  const cases: [text: string, listeners: string, advertised: string | null][] =
    [
      ["host.name=a", "PLAINTEXT://a:9092", null],
      ["host.name=", "PLAINTEXT://:9092", null],
      ["host.name=::1", "PLAINTEXT://[::1]:9092", null],
      ["port=9999", "PLAINTEXT://:9999", null],
      ["host.name=a\nport=9999", "PLAINTEXT://a:9999", null],
      ["advertised.host.name=x", "PLAINTEXT://:9092", "PLAINTEXT://x:9092"],
      ["advertised.port=1", "PLAINTEXT://:9092", "PLAINTEXT://:1"],
      [
        "advertised.host.name=x\nport=5",
        "PLAINTEXT://:5",
        "PLAINTEXT://x:5",
      ],
      [
        "host.name=0.0.0.0\nadvertised.host.name=x",
        "PLAINTEXT://0.0.0.0:9092",
        "PLAINTEXT://x:9092",
      ],
      [
        "listeners=PLAINTEXT://h:9093\nhost.name=a\nport=1",
        "PLAINTEXT://h:9093",
        null,
      ],
      [
        "listeners=PLAINTEXT://h:9093\nport=5\nhost.name=k\nadvertised.port=77",
        "PLAINTEXT://h:9093",
        "PLAINTEXT://k:77",
      ],
      [
        "advertised.port=77\nadvertised.listeners=PLAINTEXT://q:7",
        "PLAINTEXT://:9092",
        "PLAINTEXT://q:7",
      ],
      // Kubernetes sets this in every container if there is a service named kafka.
      ["port=tcp://10.0.0.1:9092", "PLAINTEXT://:9092", null],
    ];
  for (const [text, listeners, advertised] of cases) {
    const { config, doubts, texts } = load(text);
    equal(config.listeners, listeners, text);
    equal(config["advertised.listeners"], advertised, text);
    equal(doubts.length > 0, true, text);
    equal(texts.has("host.name") || texts.has("port"), false);
  }
});

Deno.test("former settings are reported with their current replacements", () => {
  const { doubts } = load(
    "zookeeper.sync.time.ms=2000\nquota.producer.default=1000\nport=9093",
    ["host.name=127.0.0.1"],
  );
  deepEqual(doubts, [
    "host.name and port: treated as listeners=PLAINTEXT://127.0.0.1:9093",
    "quota.producer.default: kq does not limit clients yet",
    "zookeeper.sync.time.ms: without effect, as it was in Apache Kafka",
  ]);
});
