// Finds out, without writing anything, whether a node has Kafka's data to adopt.

import type { Disk } from "../../platform/host/host.ts";
import {
  countPartitions,
  isWrittenByKq,
  metadataFolder,
} from "../../log/directories/kraft_directory.ts";
import {
  type MetadataLog,
  MetadataLogError,
  readMetadataLog,
} from "../../log/metadata_log/read_log.ts";
import { checkImage, type ImageReport } from "./check_image.ts";
import { readMarker } from "../../log/directories/adoption_marker.ts";
import { type LocalNode, requireClusterId } from "./local_node.ts";

/** Data that Apache Kafka wrote last. */
export interface KafkaData extends ImageReport {
  readonly clusterId: string;
  /** `null` if the node has partitions but no readable metadata log. */
  readonly log: MetadataLog | null;
}

/**
 * @returns `null` for a node that is empty, only formatted, or already kq's.
 * @throws {ConfigError} If a directory belongs to another node or cluster.
 */
export function inspectNode(disk: Disk, node: LocalNode): KafkaData | null {
  const { metadataDirectory, directories } = node;
  const marker = readMarker(disk, metadataDirectory);
  const isKq = marker === null
    ? isWrittenByKq(disk, directories)
    : marker.state !== "adopting";
  if (isKq) return null;
  const withoutLog = (what: string, fix: string): KafkaData => ({
    clusterId: requireClusterId(disk, node),
    log: null,
    problems: [{ what, fix }],
    warnings: [],
  });
  const folder = metadataFolder(metadataDirectory);
  let log: MetadataLog;
  try {
    log = readMetadataLog(disk, metadataDirectory);
  } catch (error) {
    if (!(error instanceof MetadataLogError)) throw error;
    return withoutLog(
      error.message,
      `restore "${folder}" from another voter or a backup`,
    );
  }
  if (log.position.endOffset > 0) {
    const clusterId = requireClusterId(disk, node);
    return { clusterId, log, ...checkImage(log.image, node.config) };
  }
  if (directories.every((path) => countPartitions(disk, path) === 0)) {
    return null;
  }
  if (node.settings.isController && node.voterCount === 1) {
    return withoutLog(
      `log.dirs has partitions, but "${folder}" has no metadata log`,
      "set metadata.log.dir as for Kafka",
    );
  }
  // The other voters have the metadata.
  const clusterId = requireClusterId(disk, node);
  return { clusterId, log: null, problems: [], warnings: [] };
}

/** For example `2 topics (51 partitions), 1 user, 3 ACLs and 0 quotas`. */
export function describeImage({ image }: Pick<MetadataLog, "image">): string {
  const count = (number: number, noun: string) =>
    `${number} ${noun}${number === 1 ? "" : "s"}`;
  const partitionCount = image.topics.values()
    .reduce((sum, { partitions }) => sum + partitions.length, 0);
  const users = new Set(image.credentials.values().map(({ name }) => name));
  return `${count(image.topics.size, "topic")} (${
    count(partitionCount, "partition")
  }), ${count(users.size, "user")}, ${count(image.acls.size, "ACL")} and ${
    count(image.quotas.size, "quota")
  }`;
}
