// What adoption and export need to know about this node.

import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import {
  type KraftSettings,
  kraftSettings,
} from "../../platform/config/broker/kraft_settings.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import type { Disk } from "../../platform/host/host.ts";
import {
  metadataDirectory,
  nodeDirectories,
  storedClusterId,
} from "../kraft/storage.ts";
import { LOCK_FILE } from "../../log/directories/checkpoint_kinds.ts";

export interface LocalNode {
  readonly config: BrokerConfig;
  readonly settings: KraftSettings;
  /** By the configuration. A dynamic quorum may have other voters than bootstrap servers. */
  readonly voterCount: number;
  /** Holds `__cluster_metadata-0`. */
  readonly metadataDirectory: string;
  /** The metadata directory and `log.dirs`. */
  readonly directories: readonly string[];
}

/** `null` unless the configuration is that of a KRaft node. */
export function localNode(config: BrokerConfig): LocalNode | null {
  const settings = kraftSettings(config);
  return settings && {
    config,
    settings,
    voterCount: settings.servers.length,
    metadataDirectory: metadataDirectory(config),
    directories: nodeDirectories(config),
  };
}

/** @throws {ConfigError} If there is none, or a directory belongs to another node or cluster. */
export function requireClusterId(disk: Disk, node: LocalNode): string {
  const clusterId = storedClusterId(disk, node.config, node.settings.nodeId);
  if (clusterId !== null) return clusterId;
  throw new ConfigError(
    `"${node.metadataDirectory}" has no meta.properties with a cluster id; correct log.dirs and metadata.log.dir`,
    { key: "log.dirs" },
  );
}

/**
 * Locks each directory that has a lock file, as a running Kafka or kq has. Returns how to
 * unlock them.
 *
 * @throws {HostError} `locked` if a server is running on one of them.
 */
export function lockDirectories(disk: Disk, node: LocalNode): () => void {
  const locks: { release(): void }[] = [];
  const release = () => locks.forEach((lock) => lock.release());
  try {
    for (const directory of node.directories) {
      const path = `${directory}/${LOCK_FILE}`;
      if (disk.stat(path) !== null) locks.push(disk.lock(path));
    }
  } catch (error) {
    release();
    throw error;
  }
  return release;
}
