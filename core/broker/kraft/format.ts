// Formatted storage, as `kafka-storage format` leaves it: `meta.properties` in every
// directory, and in the metadata directory the users and voters of a new cluster.
//
//   DIR/bootstrap.checkpoint                      features and SCRAM users
//   DIR/__cluster_metadata-0/0…0-0…0.checkpoint   the voters of a dynamic quorum; since
//                                                 Kafka 4.4 also the features and users
//
// Source: observed in storage formatted by Apache Kafka 3.9.1 and 4.4.0.

import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import {
  kraftSettings,
  type Voter,
} from "../../platform/config/broker/kraft_settings.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import type { Disk, Host } from "../../platform/host/host.ts";
import { metadataFolder } from "../../log/directories/kraft_directory.ts";
import { readMetaProperties } from "../../log/directories/meta_properties.ts";
import { parseFileOffset } from "../../log/partition_files.ts";
import {
  makeDirectoryDurably,
  replaceFile,
} from "../../platform/host/replace_file.ts";
import { randomUuid } from "../../replication/metadata/uuid.ts";
import {
  KRAFT_VERSION,
  MAX_FEATURE_LEVELS,
} from "../../log/metadata_log/feature_levels.ts";
import {
  BOOTSTRAP_CHECKPOINT,
  type MetadataLog,
  MetadataLogError,
  readMetadataLog,
} from "../../log/metadata_log/read_log.ts";
import type { MetadataRecordInput } from "../../log/metadata_log/records.ts";
import {
  encodeSnapshotFile,
  parseSnapshotName,
  snapshotName,
} from "../../log/metadata_log/snapshot_file.ts";
import {
  encodeScramCredential,
  SCRAM_MECHANISMS,
  type ScramCredential,
  type ScramMechanism,
} from "../../platform/security/sasl/scram_credential.ts";
import type { ScramUsers } from "./bootstrap.ts";
import {
  hasQuorumData,
  metadataDirectory,
  nodeDirectories,
  quorumDirectory,
  storedClusterId,
  writeNodeIdentity,
} from "./storage.ts";

/** What a controller's storage was formatted with. */
export interface FormattedStorage {
  readonly users: ScramUsers;
  /** `null` for a static quorum, and for a controller that is to join a dynamic one. */
  readonly voters: readonly Voter[] | null;
}

export interface FormatOptions {
  readonly clusterId: string;
  /** The levels that Apache Kafka would start with; by default those of its newest release. */
  readonly features?: ReadonlyMap<string, number>;
  /** As with `--add-scram`. */
  readonly scramUsers?: readonly {
    readonly name: string;
    readonly mechanism: ScramMechanism;
    readonly credential: ScramCredential;
  }[];
  /**
   * The first voters of a dynamic quorum, as with `--standalone` or
   * `--initial-controllers`. Without them, such a controller joins an existing quorum.
   */
  readonly voters?: readonly (Voter & { readonly directoryId?: string })[];
}

/**
 * Formats the directories of a node that have no `meta.properties`. The files have Apache
 * Kafka's formats.
 *
 * @returns The directories that were formatted.
 * @throws {ConfigError} If the node has no process.roles, or belongs to another cluster.
 */
export async function formatStorage(
  host: Host,
  config: BrokerConfig,
  options: FormatOptions,
): Promise<string[]> {
  const { disk } = host;
  const settings = kraftSettings(config);
  if (settings === null) {
    throw new ConfigError(
      "process.roles: expected a node with a controller quorum; other storage needs no formatting",
      { key: "process.roles" },
    );
  }
  const { nodeId, listenerName } = settings;
  const { clusterId } = options;
  const stored = storedClusterId(disk, config, nodeId);
  if (stored !== null && stored !== clusterId) {
    throw new ConfigError(
      `The storage belongs to cluster ${stored}, not to ${clusterId}; correct the cluster id or log.dirs`,
      { key: "log.dirs" },
    );
  }
  const voters =
    options.voters?.map(({ id, host: name, port, directoryId }) => ({
      voterId: id,
      voterDirectoryId: directoryId ??
        randomUuid((count) => host.randomBytes(count)),
      endpoints: [{ name: listenerName, host: name, port }],
      kRaftVersionFeature: { minSupportedVersion: 0, maxSupportedVersion: 1 },
    })) ?? null;
  const directories = nodeDirectories(config).filter((directory) =>
    readMetaProperties(disk, directory) === null
  );
  for (const directory of directories) {
    let directoryId: string | undefined;
    if (directory === metadataDirectory(config)) {
      await makeDirectoryDurably(disk, directory);
      await replaceFile(
        disk,
        `${directory}/${BOOTSTRAP_CHECKPOINT}`,
        bootstrapCheckpoint(options, host.clock.wallMs()),
        "secret",
      );
      if (voters !== null) {
        const folder = metadataFolder(directory);
        await makeDirectoryDurably(disk, folder);
        await replaceFile(
          disk,
          `${folder}/${snapshotName({ epoch: 0, endOffset: 0 })}`,
          encodeSnapshotFile({
            epoch: 0,
            timestampMs: host.clock.wallMs(),
            voters,
            records: [],
          }),
        );
        directoryId = voters.find(({ voterId }) => voterId === nodeId)
          ?.voterDirectoryId;
      }
    }
    // Last, because this file marks the directory as formatted.
    await writeNodeIdentity(host, directory, {
      nodeId,
      clusterId,
      directoryId,
    });
  }
  return directories;
}

type BootstrapContent = Pick<FormatOptions, "scramUsers" | "features">;

/** The content of `bootstrap.checkpoint`. */
export function bootstrapCheckpoint(
  content: BootstrapContent,
  timestampMs: number,
): Uint8Array {
  return encodeSnapshotFile({
    epoch: 0,
    timestampMs,
    records: bootstrapRecords(content),
    voters: null,
  });
}

function bootstrapRecords(
  { scramUsers = [], features = MAX_FEATURE_LEVELS }: BootstrapContent,
): MetadataRecordInput[] {
  return [
    // The voters in the snapshot stand for `kraft.version`.
    ...[...features].filter(([name, level]) =>
      level > 0 && name !== KRAFT_VERSION
    )
      .map(([name, featureLevel]) => ({
        kind: "feature" as const,
        data: { name, featureLevel },
      })),
    ...scramUsers.map(({ name, mechanism, credential }) => ({
      kind: "scram" as const,
      data: { name, mechanism: mechanism.type, ...credential },
    })),
  ];
}

/** Whether Apache Kafka has written to the metadata log of this node. */
export function hasKafkaMetadata(disk: Disk, config: BrokerConfig): boolean {
  const folder = metadataFolder(metadataDirectory(config));
  if (disk.stat(folder) === null) return false;
  return disk.list(folder).some((name) =>
    parseFileOffset(name) === null
      ? (parseSnapshotName(name)?.endOffset ?? 0) > 0
      : disk.stat(`${folder}/${name}`)!.sizeBytes > 0
  );
}

/** @throws {ConfigError} If a controller would start empty next to Kafka's metadata. */
export function rejectKafkaMetadata(disk: Disk, config: BrokerConfig): void {
  if (hasQuorumData(disk, quorumDirectory(disk, config))) return;
  if (!hasKafkaMetadata(disk, config)) return;
  throw new ConfigError(
    `"${
      metadataDirectory(config)
    }" holds the metadata log of an Apache Kafka cluster; ` +
      "nothing was changed: set log.dirs to an empty directory",
    { key: "log.dirs" },
  );
}

/**
 * Reads what a controller's storage was formatted with.
 *
 * @param adopted Kafka's metadata, whose users and voters count while it is being adopted.
 * @returns `null` if it was not formatted, or Apache Kafka has run on it since.
 * @throws {ConfigError} If a file is corrupt.
 */
export function readFormattedStorage(
  disk: Disk,
  config: BrokerConfig,
  adopted?: MetadataLog | null,
): FormattedStorage | null {
  if (!adopted && hasKafkaMetadata(disk, config)) return null;
  const { image, voters } = adopted ??
    readBootstrap(disk, metadataDirectory(config));
  if (image.features.size === 0 && voters === null) return null;
  const { listenerName } = kraftSettings(config)!;
  return {
    users: usersIn(image),
    voters: voters?.map(({ voterId, endpoints }) => {
      const { host, port } = endpoints.find(({ name }) =>
        name.toUpperCase() === listenerName
      ) ?? endpoints[0];
      return { id: voterId, host: host || "localhost", port };
    }) ?? null,
  };
}

/**
 * The users of `bootstrap.users.dir`, which a new quorum creates without formatted storage.
 *
 * @throws {ConfigError} If the directory has none.
 */
export function readBootstrapUsers(
  disk: Disk,
  config: BrokerConfig,
): ScramUsers {
  const key = "bootstrap.users.dir";
  const directory = config[key];
  if (!directory) return new Map();
  const users = usersIn(readBootstrap(disk, directory).image);
  if (users.size > 0) return users;
  throw new ConfigError(
    `${key}: expected SCRAM users in "${directory}/${BOOTSTRAP_CHECKPOINT}", got none; ` +
      "copy the node's whole folder, or remove the setting if the cluster exists",
    { key },
  );
}

function usersIn({ credentials }: MetadataLog["image"]): ScramUsers {
  const users = new Map<string, Map<string, string>>();
  for (const { name, mechanism, ...credential } of credentials.values()) {
    const known = SCRAM_MECHANISMS.find(({ type }) => type === mechanism);
    if (known === undefined) continue;
    if (!users.has(name)) users.set(name, new Map());
    users.get(name)!.set(known.name, encodeScramCredential(credential));
  }
  return users;
}

function readBootstrap(disk: Disk, directory: string) {
  try {
    return readMetadataLog(disk, directory);
  } catch (error) {
    if (!(error instanceof MetadataLogError)) throw error;
    throw new ConfigError(`${error.message}; format the storage again`, {
      key: "log.dirs",
    });
  }
}
