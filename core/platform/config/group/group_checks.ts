// Validates a group's overrides: known settings, valid values, the broker's limits.

import type { BrokerConfig } from "../broker/broker_config.ts";
import { ConfigError, ConfigValueError } from "../config_error.ts";
import { didYouMean } from "../did_you_mean.ts";
import {
  effectiveGroupConfig,
  GROUP_LIMITS,
  groupConfig,
  parseGroupValue,
} from "./group_config.ts";

type Overrides = ReadonlyMap<string, string>;

/** @throws {ConfigError} If a setting is unknown, or its value is invalid on any broker. */
function checkGroupValues(overrides: Overrides): void {
  for (const [key, text] of overrides) {
    if (groupConfig.row(key) === undefined) {
      throw new ConfigError(
        `Unknown group config name: ${key}${didYouMean(key, groupConfig.keys)}`,
        { key },
      );
    }
    parseGroupValue(key, text);
  }
  const key = "errors.deadletterqueue.topic.name";
  const topic = overrides.get(key)?.trim() ?? "";
  if (topic.startsWith("__")) {
    throw new ConfigValueError(
      key,
      'a topic name that does not start with "__"',
      JSON.stringify(topic),
    );
  }
}

/**
 * @param overrides All that the group would have.
 * @throws {ConfigError} If this broker does not allow them.
 */
export function checkGroupOverrides(
  broker: BrokerConfig,
  overrides: Overrides,
): void {
  checkGroupValues(overrides);
  for (const [key, minKey, maxKey] of GROUP_LIMITS) {
    if (!overrides.has(key)) continue;
    const value = Number(overrides.get(key));
    const [min, max] = [broker[minKey], broker[maxKey]];
    if (value >= min && value <= max) continue;
    throw new ConfigValueError(
      key,
      `at least ${minKey} (${min}) and at most ${maxKey} (${max})`,
      `${value}`,
    );
  }
  const config = effectiveGroupConfig(broker, overrides);
  for (const protocol of ["consumer", "share"] as const) {
    const intervalMs = config[`${protocol}.heartbeat.interval.ms`];
    const sessionMs = config[`${protocol}.session.timeout.ms`];
    if (intervalMs < sessionMs) continue;
    throw new ConfigValueError(
      `${protocol}.heartbeat.interval.ms`,
      `less than ${protocol}.session.timeout.ms (${sessionMs})`,
      `${intervalMs}`,
    );
  }
}
