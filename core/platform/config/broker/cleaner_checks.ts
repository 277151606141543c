// Checks the minimum values of the log cleaner's settings.
//
// Source: observed: Apache Kafka 3.9.1 starts with no less.

import { MIB } from "../../base/units.ts";
import type { BrokerConfig } from "./broker_config.ts";
import { ConfigError } from "../config_error.ts";

const KEY = "log.cleaner.dedupe.buffer.size";

/**
 * Rejects a key map that is too small for the cleaner.
 *
 * @throws {ConfigError}
 */
export function checkCleanerMemory(config: BrokerConfig): void {
  if (!config["log.cleaner.enable"]) return;
  const threadCount = config["log.cleaner.threads"];
  const sizeBytes = config[KEY];
  if (sizeBytes / threadCount > MIB) return;
  throw new ConfigError(
    `${KEY}: expected more than 1 MiB for each of log.cleaner.threads ` +
      `(${threadCount}), got ${sizeBytes}`,
    { key: KEY },
  );
}
