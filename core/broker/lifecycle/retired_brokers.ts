// The folders of brokers that a lower `brokers.per.machine` no longer starts.

import { dataDirectories } from "../../platform/config/broker/broker_checks.ts";
import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import {
  BROKER_ID_STEP,
  machineBrokerIds,
  parseBrokerFolder,
} from "../../platform/config/broker/machine_brokers.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import { type Disk, HostError } from "../../platform/host/host.ts";
import { RETIRED_FILE } from "../../log/directories/retired_logs.ts";
import { DELETE_SUFFIX, parseFileOffset } from "../../log/partition_files.ts";

/**
 * @returns The paths of those that ran from this configuration. They hold no log, so they can be removed.
 * @throws {ConfigError} If one still holds a log, also in its trash or set aside.
 */
export function retiredBrokerFolders(
  disk: Disk,
  config: BrokerConfig,
): string[] {
  const ids = machineBrokerIds(config);
  const retired = dataDirectories(config).flatMap((directory) =>
    namesIn(disk, directory).flatMap((name) => {
      const id = parseBrokerFolder(name);
      return id === null || ids.includes(id)
        ? []
        : { id, path: `${directory}/${name}` };
    })
  );
  for (const { id, path } of retired.toSorted((a, b) => b.id - a.id)) {
    const log = findLog(disk, path);
    if (log === null) continue;
    throw new ConfigError(
      `brokers.per.machine: ${ids.length} would not start broker ${id}, which has data in "${log}". ` +
        `Set it to ${
          Math.floor(id / BROKER_ID_STEP) + 1
        } and run kq broker drain ${id}; to give up that data, move "${path}" away`,
      { key: "brokers.per.machine" },
    );
  }
  return retired.filter(({ id }) => id % BROKER_ID_STEP === ids[0]).map((
    { path },
  ) => path);
}

/** The broker itself reports a directory that is missing or has failed. */
function namesIn(disk: Disk, directory: string): string[] {
  try {
    return disk.list(directory);
  } catch (error) {
    if (error instanceof HostError) return [];
    throw error;
  }
}

/** The first folder with a segment, apart from those that only wait to be removed. */
function findLog(disk: Disk, folder: string): string | null {
  for (const name of disk.list(folder)) {
    if (parseFileOffset(name) !== null) return folder;
    const path = `${folder}/${name}`;
    if (!disk.stat(path)?.isDirectory) continue;
    // A log in the trash has the same suffix, and a marker file.
    if (
      name.endsWith(DELETE_SUFFIX) && !disk.list(path).includes(RETIRED_FILE)
    ) continue;
    const found = findLog(disk, path);
    if (found !== null) return found;
  }
  return null;
}
