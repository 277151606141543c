// Validates a change to the settings of a streams group.
//
// Releases up to 0.12.0 accepted any value. For the settings that they had, a value that
// Kafka rejects is therefore clamped or ignored, with a warning.

import type { BrokerConfig } from "../broker/broker_config.ts";
import { ConfigError } from "../config_error.ts";
import { effectiveGroupConfig, STREAMS_LIMITS } from "./group_config.ts";

type Overrides = ReadonlyMap<string, string>;

/** The only task assignor. */
export const STICKY_ASSIGNOR = "sticky";

const ONLY_CLAMPED: readonly string[] = [
  "streams.assignment.interval.ms",
  "streams.heartbeat.interval.ms",
  "streams.num.standby.replicas",
  "streams.session.timeout.ms",
];

/**
 * @param wanted All overrides that the group would have; they have passed `checkGroupOverrides`.
 * @returns Warnings, one line each.
 * @throws {ConfigError} If a new value cannot apply.
 */
export function checkStreamsOverrides(
  broker: BrokerConfig,
  wanted: Overrides,
  current: Overrides,
): string[] {
  const isNew = (key: string): boolean =>
    wanted.has(key) && wanted.get(key) !== current.get(key);
  const config = effectiveGroupConfig(broker, wanted);
  const warnings: string[] = [];
  const assignor = config["streams.assignor.name"];
  if (
    isNew("streams.assignor.name") && assignor && assignor !== STICKY_ASSIGNOR
  ) {
    warnings.push(
      `streams.assignor.name ${
        JSON.stringify(assignor)
      } has no effect: kq has only the assignor "${STICKY_ASSIGNOR}"`,
    );
  }
  for (const [key, minKey, maxKey] of STREAMS_LIMITS) {
    const [value, used] = [Number(wanted.get(key)), config[key]];
    if (!isNew(key) || value === used) continue;
    const [relation, limitKey] = value < used
      ? ["greater", minKey]
      : ["less", maxKey];
    const rule =
      `${key} must be ${relation} than or equal to ${used} (${limitKey})`;
    if (!ONLY_CLAMPED.includes(key)) throw new ConfigError(rule, { key });
    warnings.push(`${rule}, so ${used} applies instead of ${value}`);
  }
  if (
    ONLY_CLAMPED.some(isNew) &&
    config["streams.heartbeat.interval.ms"] >=
      config["streams.session.timeout.ms"]
  ) {
    warnings.push(
      "streams.heartbeat.interval.ms is not less than streams.session.timeout.ms, so its members will time out",
    );
  }
  return warnings;
}
