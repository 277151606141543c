// Validates a topic's overrides: known settings, valid values, and no contradictions.

import { ConfigError } from "../config_error.ts";
import { didYouMean } from "../did_you_mean.ts";
import { type TopicConfig, topicConfig } from "./topic_config.ts";
import { parseValue } from "../value.ts";

/** Settings of Kafka 4.4 that are stored with any value, and have no effect. */
export const IGNORED_KEYS = ["internal.segment.bytes"];

/**
 * Rejects overrides that a topic cannot have.
 *
 * @param overrides All values that the topic would then have, by setting name.
 * @throws {ConfigError} `reason` is the error message for the client's response.
 */
export function checkTopicOverrides(
  overrides: ReadonlyMap<string, string>,
): void {
  for (const [key, text] of overrides) {
    const row = topicConfig.row(key);
    if (row === undefined) {
      if (IGNORED_KEYS.includes(key)) continue;
      throw new ConfigError(
        `Unknown topic config name: ${key}${didYouMean(key, topicConfig.keys)}`,
        { key },
      );
    }
    parseValue(row, key, text);
  }
  checkThrottles(overrides);
  const least = numberOf(overrides, "min.compaction.lag.ms");
  const most = numberOf(overrides, "max.compaction.lag.ms");
  if (least !== null && most !== null && least > most) {
    throw new ConfigError(
      `conflict topic config setting min.compaction.lag.ms (${least}) > ` +
        `max.compaction.lag.ms (${most})`,
      { key: "min.compaction.lag.ms" },
    );
  }
}

/**
 * Rejects tiering settings that contradict each other.
 *
 * @param wasEnabled Whether the topic is tiered before the change.
 * @throws {ConfigError}
 */
export function checkTiering(
  config: TopicConfig,
  { hasStore, wasEnabled }: { hasStore: boolean; wasEnabled: boolean },
): void {
  const reject = (key: string, message: string) => {
    throw new ConfigError(message, { key });
  };
  const key = "remote.storage.enable";
  if (!config[key]) {
    if (!wasEnabled || config["remote.log.delete.on.disable"]) return;
    reject(
      key,
      `Turning off ${key} deletes the topic's records in tiered storage. Set remote.log.delete.on.disable=true to confirm, ` +
        "or keep them readable with remote.log.copy.disable=true.",
    );
  }
  if (!hasStore) {
    reject(
      key,
      "Tiered Storage is disabled in the broker: set remote.log.storage.url on all brokers first.",
    );
  }
  if (config["cleanup.policy"].includes("compact")) {
    reject(key, `${key}=true cannot be combined with cleanup.policy=compact.`);
  }
  for (const unit of ["ms", "bytes"] as const) {
    const [localKey, lagKey] = [
      `local.retention.${unit}`,
      `remote.copy.lag.${unit}`,
    ] as const;
    const total = config[`retention.${unit}`];
    const local = config[localKey] === -2 ? total : config[localKey];
    if (total >= 0 && (local < 0 || local > total)) {
      reject(
        localKey,
        `${localKey}=${local} must not keep more than retention.${unit}=${total}.`,
      );
    }
    if (config["remote.log.copy.disable"] && local !== total) {
      reject(
        localKey,
        `With remote.log.copy.disable=true, ${localKey} must be -2 or equal retention.${unit}, because no more local segments can be deleted early.`,
      );
    }
    if (local >= 0 && config[lagKey] > local) {
      reject(
        lagKey,
        `${lagKey}=${
          config[lagKey]
        } must not exceed the local retention of ${local}.`,
      );
    }
  }
}

function numberOf(
  overrides: ReadonlyMap<string, string>,
  key: string,
): number | null {
  const text = overrides.get(key);
  return text === undefined ? null : Number(text);
}

function checkThrottles(overrides: ReadonlyMap<string, string>): void {
  for (const side of ["leader", "follower"]) {
    const key = `${side}.replication.throttled.replicas`;
    const text = overrides.get(key)?.trim() ?? "";
    const items = text.split(",").map((item) => item.trim());
    if (text !== "*" && !items.every((item) => /^(\d+:\d+)?$/.test(item))) {
      throw new ConfigError(
        `${key}: expected a comma-separated list of PARTITION:BROKER, or *, ` +
          `got ${JSON.stringify(text)}`,
        { key },
      );
    }
  }
}
