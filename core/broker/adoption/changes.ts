// What changes when kq takes over a node's data. `kq doctor` prints it, and the adoption
// logs it before it writes anything.

import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import { effectiveBrokerConfig } from "../../platform/config/broker/broker_layers.ts";
import {
  DEFAULTS_VERSION,
  differingDefaults,
} from "../../platform/config/broker/release_defaults.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import { topicConfigFromBroker } from "../../platform/config/topic/topic_defaults.ts";
import { type Disk, type Host, HostError } from "../../platform/host/host.ts";
import { readMarker } from "../../log/directories/adoption_marker.ts";
import {
  METADATA_VERSION,
  RELEASE_LEVELS,
} from "../../log/metadata_log/feature_levels.ts";
import type { KraftImage } from "../../log/metadata_log/image.ts";
import {
  MetadataLogError,
  readMetadataLog,
} from "../../log/metadata_log/read_log.ts";
import { ConfigResource } from "../../log/metadata_log/records.ts";
import { parsePartitionName } from "../../log/partition_files.ts";
import type { LocalNode } from "./local_node.ts";
import { expiredBytes } from "./stored_logs.ts";

/** The most topics that the line about retention names. */
const NAMED_TOPICS_MAX = 5;

interface StoredPartition {
  readonly topic: string;
  readonly folder: string;
}

/**
 * The settings that differ, and what retention deletes; one line each.
 *
 * @param texts The node's static settings.
 */
export function adoptionChanges(
  host: Host,
  node: LocalNode,
  texts: ReadonlyMap<string, string>,
  image: KraftImage,
): string[] {
  const notes = describeDefaults(node.config, texts);
  if (!node.settings.isBroker) return notes;
  const { disk } = host;
  const partitions = storedPartitions(disk, node.directories, notes);
  const dynamic = (type: number, name: string) =>
    image.config(type, name) ?? new Map<string, string>();
  const broker = effectiveBrokerConfig({
    fixed: texts,
    clusterWide: dynamic(ConfigResource.BROKER, ""),
    thisBroker: dynamic(ConfigResource.BROKER, String(node.settings.nodeId)),
  });
  const topics = new Map(
    image.topics.values().map((
      { name },
    ) => [name, dynamic(ConfigResource.TOPIC, name)]),
  );
  return [...notes, ...firstRetentionCheck(host, partitions, broker, topics)];
}

/** Which release the defaults follow, and those that differ from it; one line each. */
export function describeDefaults(
  config: BrokerConfig,
  texts: ReadonlyMap<string, string>,
): string[] {
  return [
    `the defaults are those of Kafka ${
      config[DEFAULTS_VERSION]
    }.x (${DEFAULTS_VERSION})`,
    ...differingDefaults(config, texts),
  ];
}

/** @param notes Gets a line for each directory that cannot be read. */
export function storedPartitions(
  disk: Disk,
  directories: readonly string[],
  notes: string[],
): StoredPartition[] {
  return directories.flatMap((path) =>
    orNote(notes, [], () => partitionsIn(disk, path))
  );
}

/**
 * A line for each partition that cannot be read, and one for what retention deletes.
 *
 * @param broker The effective settings, with the dynamic ones.
 * @param topics The overrides of each topic that exists.
 */
export function firstRetentionCheck(
  { disk, clock }: Host,
  partitions: readonly StoredPartition[],
  broker: BrokerConfig,
  topics: ReadonlyMap<string, ReadonlyMap<string, string>>,
): string[] {
  const notes: string[] = [];
  const expired = new Map<string, number>();
  for (const { topic, folder } of partitions) {
    const overrides = topics.get(topic);
    if (overrides === undefined) continue;
    const config = topicConfigFromBroker(broker, overrides);
    const bytes = orNote(
      notes,
      0,
      () => expiredBytes(disk, folder, config, clock.wallMs()),
    );
    if (bytes > 0) expired.set(topic, (expired.get(topic) ?? 0) + bytes);
  }
  return [...notes, describeRetention(expired)];
}

/** A running Kafka may remove a file, and the start reports one that is broken. */
function orNote<T>(notes: string[], fallback: T, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    notes.push(`not examined: ${error.message}`);
    return fallback;
  }
}

/** Whether the node's data is, or was adopted from, a KRaft cluster older than Kafka 4.0. */
export function hasKafka3Data(
  disk: Disk,
  { metadataDirectory }: LocalNode,
): boolean {
  try {
    const marker = readMarker(disk, metadataDirectory);
    let level = marker?.state === "adopted"
      ? marker.metadataVersion
      : undefined;
    if (level === undefined) {
      const { image, position } = readMetadataLog(disk, metadataDirectory);
      if (position.endOffset === 0) return false;
      // Kafka 3.3 and older may have written no level.
      level = image.features.get(METADATA_VERSION) ?? 0;
    }
    return level <= RELEASE_LEVELS["3.9"];
  } catch (error) {
    // The start reports these, where they matter.
    const isUnreadable = error instanceof MetadataLogError ||
      error instanceof ConfigError || error instanceof HostError;
    if (isUnreadable) return false;
    throw error;
  }
}

function partitionsIn(disk: Disk, directory: string): StoredPartition[] {
  if (disk.stat(directory) === null) return [];
  return disk.list(directory).flatMap((name) => {
    const topic = parsePartitionName(name)?.topic;
    return topic === undefined
      ? []
      : [{ topic, folder: `${directory}/${name}` }];
  });
}

function describeRetention(expired: ReadonlyMap<string, number>): string {
  const start = "the first retention check on this node will delete";
  if (expired.size === 0) return `${start} nothing`;
  const largest = [...expired].sort((a, b) => b[1] - a[1]);
  const totalBytes = largest.reduce((sum, [, bytes]) => sum + bytes, 0);
  const named = largest.slice(0, NAMED_TOPICS_MAX)
    .map(([topic, bytes]) => `${bytes} of ${topic}`);
  if (largest.length > named.length) {
    named.push(`the rest of ${largest.length - named.length} more topics`);
  }
  return `${start} ${totalBytes} bytes: ${named.join(", ")}`;
}
