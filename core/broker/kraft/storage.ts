// Where a KRaft-style node keeps its identity and its metadata.
//
//   DIR/meta.properties          node id and cluster id, in every directory
//   DIR/coordinator/             the ensemble's data, on a controller
//   DIR/coordinator/zoo.cfg.*    the voters
//
// DIR is `metadata.log.dir`, or the first of `log.dirs`.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { dataDirectories } from "../../platform/config/broker/broker_checks.ts";
import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import { ConfigFiles } from "../../ensemble/quorum/config_files.ts";
import type { QuorumConfig } from "../../ensemble/quorum/quorum_config.ts";
import type { Disk, Host } from "../../platform/host/host.ts";
import {
  META_PROPERTIES,
  readMetaProperties,
} from "../../log/directories/meta_properties.ts";
import { METADATA_COPY } from "../../log/directories/kraft_directory.ts";
import {
  makeDirectoryDurably,
  replaceFile,
} from "../../platform/host/replace_file.ts";
import { randomUuid } from "../../replication/metadata/uuid.ts";

const QUORUM_FOLDER = "coordinator";

/** The directory in which Apache Kafka would keep its metadata log. */
export function metadataDirectory(config: BrokerConfig): string {
  return config["metadata.log.dir"] || dataDirectories(config)[0];
}

/** All directories of a node, the metadata directory first. */
export function nodeDirectories(config: BrokerConfig): string[] {
  return [...new Set([metadataDirectory(config), ...dataDirectories(config)])];
}

/**
 * The ensemble's data directory. One that exists in any directory of the node is used,
 * because the order of `log.dirs` may have changed.
 */
export function quorumDirectory(disk: Disk, config: BrokerConfig): string {
  const paths = nodeDirectories(config).map((each) =>
    `${each}/${QUORUM_FOLDER}`
  );
  return paths.find((path) => disk.stat(path) !== null) ?? paths[0];
}

/** Whether an ensemble member or the embedded coordinator has used this directory. */
export function hasQuorumData(disk: Disk, directory: string): boolean {
  return disk.stat(`${directory}/version-2`) !== null;
}

/** Whether this node's broker has served a cluster: it then has a copy of the metadata. */
export function hasBrokerData(disk: Disk, config: BrokerConfig): boolean {
  return nodeDirectories(config).some((path) =>
    disk.stat(`${path}/${METADATA_COPY}`) !== null
  );
}

/** Whether an ensemble member with this directory has ever accepted a leader. */
export function hasEpoch(disk: Disk, directory: string): boolean {
  return disk.stat(`${directory}/version-2/acceptedEpoch`) !== null;
}

/**
 * The cluster id in the node's `meta.properties`; `null` for unformatted storage.
 *
 * @throws {ConfigError} If a directory belongs to another node or cluster.
 */
export function storedClusterId(
  disk: Disk,
  config: BrokerConfig,
  nodeId: number,
): string | null {
  let first: { directory: string; clusterId: string } | null = null;
  for (const directory of nodeDirectories(config)) {
    const { brokerId = null, clusterId = null } =
      readMetaProperties(disk, directory) ?? {};
    if (brokerId !== null && brokerId !== nodeId) {
      throw new ConfigError(
        `"${directory}" belongs to node ${brokerId}, not to ${nodeId}; correct node.id or log.dirs, or the id in its meta.properties if that is corrupt`,
        { key: "node.id" },
      );
    }
    if (clusterId === null) continue;
    first ??= { directory, clusterId };
    if (clusterId === first.clusterId) continue;
    throw new ConfigError(
      `"${directory}" belongs to cluster ${clusterId}, but "${first.directory}" to ` +
        `cluster ${first.clusterId}; correct log.dirs or metadata.log.dir`,
      { key: "log.dirs" },
    );
  }
  return first?.clusterId ?? null;
}

/** Writes `meta.properties` as `kafka-storage format` does. */
export async function writeNodeIdentity(
  host: Pick<Host, "disk" | "randomBytes">,
  directory: string,
  identity: {
    readonly nodeId: number;
    readonly clusterId: string;
    readonly directoryId?: string;
  },
): Promise<void> {
  const directoryId = identity.directoryId ??
    randomUuid((count) => host.randomBytes(count));
  await makeDirectoryDurably(host.disk, directory);
  await replaceFile(
    host.disk,
    `${directory}/${META_PROPERTIES}`,
    encodeUtf8(
      `#\ncluster.id=${identity.clusterId}\ndirectory.id=${directoryId}\n` +
        `node.id=${identity.nodeId}\nversion=1\n`,
    ),
  );
}

/** The voters, as this controller last knew them; `null` if none. */
export function readVoters(disk: Disk, directory: string): QuorumConfig | null {
  return votersFiles(disk, directory).readActive();
}

/** Stores the voters of a static quorum, or the first of a dynamic one. @throws {ConfigError} */
export async function writeInitialVoters(
  disk: Disk,
  directory: string,
  voters: QuorumConfig,
): Promise<void> {
  await makeDirectoryDurably(disk, directory);
  await votersFiles(disk, directory).keepActive(voters);
}

function votersFiles(disk: Disk, directory: string): ConfigFiles {
  return new ConfigFiles({
    disk,
    path: `${directory}/zoo.cfg`,
    isThere: false,
    selfId: -1,
    logger: (line) => {
      throw new ConfigError(line, { key: "metadata.log.dir" });
    },
  });
}
