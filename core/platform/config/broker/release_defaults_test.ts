import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { ConfigSource, describeTopicConfig } from "../describe.ts";
import { LONG_MAX } from "../row.ts";
import { topicConfigFromBroker } from "../topic/topic_defaults.ts";
import { loadBrokerConfig } from "./broker_config_load.ts";
import { readBrokerConfig } from "./release_defaults.ts";

const AFTER = "message.timestamp.after.max.ms";
const KRAFT = "process.roles=broker,controller";

function limitMs(...overrides: string[]): number {
  const { config } = loadBrokerConfig({ overrides });
  return topicConfigFromBroker(config, new Map())[AFTER];
}

Deno.test("a KRaft-style configuration has the defaults of Kafka 4", () => {
  strictEqual(limitMs(KRAFT), 3_600_000);
  strictEqual(limitMs("kafka.defaults.version=4"), 3_600_000);
  strictEqual(limitMs(KRAFT, `log.${AFTER}=5`), 5);
  strictEqual(limitMs(KRAFT, "log.message.timestamp.difference.max.ms=7"), 7);
  strictEqual(limitMs(KRAFT, "kafka.defaults.version=3"), LONG_MAX);
  strictEqual(limitMs("zookeeper.connect=zk"), LONG_MAX);
});

Deno.test("DescribeConfigs reports a default of Kafka 4 as a default", () => {
  const { texts } = loadBrokerConfig({ overrides: [KRAFT] });
  const [{ value, source, synonyms }] = describeTopicConfig(
    new Map(),
    { fixed: texts, clusterWide: new Map(), thisBroker: new Map() },
    1,
    (name) => name === AFTER,
  );
  deepStrictEqual(
    [value, source, synonyms[0].value],
    ["3600000", ConfigSource.DEFAULT_CONFIG, "3600000"],
  );
});

Deno.test("a version may have a patch number, as in Kafka", () => {
  for (const version of ["2.8.1", "0.10.2.1", "3.6.x"]) {
    const { config } = loadBrokerConfig({
      overrides: [
        `inter.broker.protocol.version=${version}`,
        `log.message.format.version=${version}`,
      ],
    });
    strictEqual(config["inter.broker.protocol.version"], version);
  }
});

Deno.test("a log.segment.bytes that equals its default counts as set", () => {
  const isSet = (...texts: [string, string][]): boolean | undefined =>
    topicConfigFromBroker({ ...readBrokerConfig(new Map(texts)) }, new Map())
      .isSegmentSizeSet;
  deepStrictEqual([isSet(), isSet(["log.segment.bytes", "1073741824"])], [
    false,
    true,
  ]);
});
