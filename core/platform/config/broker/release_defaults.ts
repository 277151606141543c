// Defaults follow the Kafka release that kq replaces. The rows have those of Kafka 3.9, the
// last release with ZooKeeper. A KRaft-style configuration gets those of 4.x.
//
// Source: `AbstractKafkaConfig` of Apache Kafka 3.9.1 and 4.4.0.

import type { ConfigRow } from "../row.ts";
import { defaultValue, readConfig, type ReadOptions } from "../table.ts";
import { formatValue } from "../value.ts";
import { type BrokerConfig, brokerConfig } from "./broker_config.ts";

type Texts = ReadonlyMap<string, string>;

export const DEFAULTS_VERSION = "kafka.defaults.version";

/**
 * The settings that behave differently if they are set, even to their default. Each has a symbol,
 * which stays in copies of a configuration and is in no list of settings.
 */
const SET_MARKS = {
  "default.replication.factor": Symbol("default.replication.factor is set"),
  "log.segment.bytes": Symbol("log.segment.bytes is set"),
  "min.insync.replicas": Symbol("min.insync.replicas is set"),
} as const;

const KAFKA_4: Texts = new Map([
  [DEFAULTS_VERSION, "4"],
  ["group.consumer.assignors", "uniform,range"],
  ["group.coordinator.append.linger.ms", "-1"],
  ["group.coordinator.threads", "4"],
  ["log.message.timestamp.after.max.ms", "3600000"],
  ["metric.reporters", "org.apache.kafka.common.metrics.JmxReporter"],
  ["num.recovery.threads.per.data.dir", "2"],
  ["remote.log.manager.copier.thread.pool.size", "10"],
  ["remote.log.manager.expiration.thread.pool.size", "10"],
  ["remote.log.manager.thread.pool.size", "2"],
]);

/** Kafka's defaults where kq's differ, because it serves other group protocols. */
const DIFFERING: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "3": {
    "group.consumer.migration.policy": "disabled",
    "group.coordinator.rebalance.protocols": "classic",
    "group.share.partition.max.record.locks": "200",
  },
  "4": {},
};

/** Reads a broker's settings. @throws {ConfigError} If a value is invalid. */
export function readBrokerConfig(
  texts: Texts,
  options: ReadOptions = {},
): BrokerConfig {
  const all = hasKafka4Defaults(texts)
    ? new Map([...KAFKA_4, ...texts])
    : texts;
  const config = readConfig(brokerConfig, all, options);
  for (const [key, mark] of Object.entries(SET_MARKS)) {
    if (texts.has(key)) Object.assign(config, { [mark]: true });
  }
  return config;
}

/** Whether a setting is set, even if to its default. `false` for a setting that has no mark. */
export function isConfigured(config: BrokerConfig, key: string): boolean {
  return key in SET_MARKS && SET_MARKS[key as keyof typeof SET_MARKS] in config;
}

/** A setting's default under these static settings, as DescribeConfigs shows it. */
export function defaultText(
  key: string,
  row: ConfigRow,
  texts: Texts,
): string | null {
  return KAFKA_4.has(key) && hasKafka4Defaults(texts)
    ? KAFKA_4.get(key)!
    : formatValue(row, defaultValue(row));
}

/** One line for each setting that is not set and has another default than in Kafka. */
export function differingDefaults(
  config: BrokerConfig,
  texts: Texts,
): string[] {
  const version = config[DEFAULTS_VERSION];
  return Object.entries(DIFFERING[version]).filter(([key]) => !texts.has(key))
    .map(([key, text]) =>
      `${key} defaults to ${
        defaultText(key, brokerConfig.row(key)!, texts)
      } in kq, and to ${text} in Kafka ${version}.x`
    );
}

function hasKafka4Defaults(texts: Texts): boolean {
  const isSet = (key: string) => Boolean(texts.get(key)?.trim());
  return isSet(DEFAULTS_VERSION)
    ? texts.get(DEFAULTS_VERSION)!.trim() === "4"
    : isSet("process.roles") && !isSet("zookeeper.connect");
}
