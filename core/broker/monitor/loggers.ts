// A broker's loggers as a resource of DescribeConfigs and IncrementalAlterConfigs. A
// change lasts until the broker stops.
//
// Source: KIP-412.

import { ConfigError } from "../../platform/config/config_error.ts";
import {
  CONFIG_TYPE_CODES,
  type ConfigEntry,
  ConfigSource,
} from "../../platform/config/describe.ts";
import {
  BrokerLogger,
  checkedLevels,
  loggerNames,
  ROOT_LOGGER,
} from "../../platform/config/log_levels.ts";
import type { ServerLog } from "../../platform/monitor/server_log.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";

export function describeLoggers(log: ServerLog): ConfigEntry[] {
  return loggerNames(BrokerLogger).map((name) => ({
    name,
    value: log.levelOf(name),
    source: ConfigSource.DYNAMIC_BROKER_LOGGER_CONFIG,
    readOnly: false,
    isSensitive: false,
    synonyms: [],
    configType: CONFIG_TYPE_CODES.string,
    documentation: "",
  }));
}

/** @throws {KafkaError} INVALID_CONFIG, INVALID_REQUEST. */
export function changeLoggers(
  log: ServerLog,
  wanted: ReadonlyMap<string, string>,
  validateOnly: boolean,
): void {
  if (!wanted.has(ROOT_LOGGER)) {
    throw new KafkaError(
      "INVALID_REQUEST",
      "The level of the root logger can be set, but not removed.",
    );
  }
  try {
    const levels = checkedLevels(wanted, BrokerLogger);
    if (!validateOnly) log.levels = levels;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw new KafkaError("INVALID_CONFIG", error.message);
  }
}
