// Derives the defaults of topic settings from the broker's settings, which have their
// own names and units.
//
// Source: Kafka documentation, "Configuration: Topic Configs" ("Server Default
// Property").

import { HOUR_MS, MINUTE_MS } from "../../base/units.ts";
import type { BrokerConfig } from "../broker/broker_config.ts";
import { isConfigured } from "../broker/release_defaults.ts";
import { readConfig } from "../table.ts";
import { type ConfigValue, LONG_MAX } from "../row.ts";
import { type TopicConfig, topicConfig } from "./topic_config.ts";

type Overrides = ReadonlyMap<string, string>;
type Derive = (broker: BrokerConfig, overrides: Overrides) => TopicConfig;

/** Thousands of logs that have no overrides read one object, which stays in the CPU cache. */
function shared(derive: Derive): Derive {
  const plain = new WeakMap<BrokerConfig, TopicConfig>();
  return (broker, overrides) => {
    if (overrides.size > 0) return derive(broker, overrides);
    if (!plain.has(broker)) plain.set(broker, derive(broker, overrides));
    return plain.get(broker)!;
  };
}

const sharedInForce = shared(inForce);
const sharedKeyByKey = shared(keyByKey);

/**
 * A topic's effective configuration: its overrides over the broker's defaults, with the
 * older timestamp limit folded into the newer ones.
 *
 * @param overrides Values by setting name, as the topic's znode holds them; names that
 * are not topic settings are ignored.
 * @throws {ConfigError} If an override is invalid.
 */
export function topicConfigFromBroker(
  broker: BrokerConfig,
  overrides: Overrides,
): TopicConfig {
  return sharedInForce(broker, overrides);
}

function inForce(broker: BrokerConfig, overrides: Overrides): TopicConfig {
  const config = configuredTopic(broker, overrides);
  const differenceMs = config["message.timestamp.difference.max.ms"];
  const limitMs = (key: "before" | "after") => {
    const ms = config[`message.timestamp.${key}.max.ms`];
    // The older setting also wins over the default of Kafka 4.
    const isDefault = key === "after" && ms === HOUR_MS &&
      broker["kafka.defaults.version"] === "4" && differenceMs !== LONG_MAX &&
      !overrides.has("message.timestamp.after.max.ms");
    return ms === LONG_MAX || isDefault ? differenceMs : ms;
  };
  return {
    ...config,
    "message.timestamp.before.max.ms": limitMs("before"),
    "message.timestamp.after.max.ms": limitMs("after"),
    isSegmentSizeSet: overrides.has("segment.bytes") ||
      isConfigured(broker, "log.segment.bytes"),
    isMinIsrSet: overrides.has("min.insync.replicas") ||
      isConfigured(broker, "min.insync.replicas"),
  };
}

/**
 * A topic's configuration setting by setting, as DescribeConfigs shows it.
 *
 * @param overrides Values by setting name, as the topic's znode holds them; names that
 * are not topic settings are ignored.
 * @throws {ConfigError} If an override is invalid.
 */
export function configuredTopic(
  broker: BrokerConfig,
  overrides: Overrides,
): TopicConfig {
  return sharedKeyByKey(broker, overrides);
}

function keyByKey(broker: BrokerConfig, overrides: Overrides): TopicConfig {
  const own = readConfig(topicConfig, overrides);
  const values: Record<string, ConfigValue> = { ...own };
  for (const [key, row] of Object.entries(topicConfig.rows)) {
    const synonym = "synonyms" in row ? row.synonyms?.[0] : undefined;
    if (overrides.has(key) || synonym === undefined) continue;
    values[key] = brokerDefault(broker, synonym);
  }
  return values as TopicConfig;
}

// The few settings that a broker may have in several units, or derive from another.
function brokerDefault(broker: BrokerConfig, key: string): ConfigValue {
  switch (key) {
    case "log.retention.ms":
      return retentionMs(broker);
    case "log.roll.ms":
      return broker["log.roll.ms"] ?? broker["log.roll.hours"] * HOUR_MS;
    case "log.roll.jitter.ms":
      return broker["log.roll.jitter.ms"] ??
        broker["log.roll.jitter.hours"] * HOUR_MS;
    case "log.flush.interval.ms":
      return broker["log.flush.interval.ms"] ??
        broker["log.flush.scheduler.interval.ms"];
    default:
      return broker[key as keyof BrokerConfig];
  }
}

// Any negative number means forever, as in Kafka.
function retentionMs(broker: BrokerConfig): number {
  const minutes = broker["log.retention.minutes"];
  const ms = broker["log.retention.ms"] ??
    (minutes === null
      ? broker["log.retention.hours"] * HOUR_MS
      : minutes * MINUTE_MS);
  return ms < 0 ? -1 : ms;
}
