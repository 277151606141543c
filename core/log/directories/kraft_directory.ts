// Recognizes the data directories of Apache Kafka in KRaft mode. Their topics are defined
// in the KRaft metadata log, so a broker must not serve from them before that log has been
// adopted (see core/broker/adoption): it would find no topic, and set the logs aside.

import { type Disk, HostError } from "../../platform/host/host.ts";
import { parsePartitionName } from "../partition_files.ts";
import { readMetaProperties } from "./meta_properties.ts";

/** The topic name of the KRaft metadata log. */
const METADATA_TOPIC = "__cluster_metadata";
const METADATA_FOLDER = `${METADATA_TOPIC}-0`;

/** In the metadata folder of a node that kq has taken over. */
export const ADOPTION_MARKER = "run_kq_kraft_export_first.checkpoint";
/** The data of the embedded coordinator, or of this node's ensemble member. */
export const COORDINATOR_FOLDER = "coordinator";
/** The broker's copy of the metadata. */
export const METADATA_COPY = ".kq-metadata";

/** The folder of the metadata log in `metadata.log.dir`. */
export function metadataFolder(directory: string): string {
  return `${directory}/${METADATA_FOLDER}`;
}

/** Whether a name in a log directory is the KRaft metadata log, which is not a partition. */
export function isMetadataFolder(
  disk: Disk,
  directory: string,
  name: string,
): boolean {
  return name === METADATA_FOLDER &&
    (hasMarker(disk, directory) ||
      readMetaProperties(disk, directory)?.isKraft === true);
}

function hasMarker(disk: Disk, directory: string): boolean {
  return disk.stat(`${metadataFolder(directory)}/${ADOPTION_MARKER}`) !== null;
}

/** Whether only kq creates this name in a data directory. */
export function isKqFile(name: string): boolean {
  return name === COORDINATOR_FOLDER || name.startsWith(".kq-");
}

/** Whether kq has run on one of a node's directories. */
export function isWrittenByKq(
  disk: Disk,
  directories: readonly string[],
): boolean {
  return directories.some((path) => namesIn(disk, path).some(isKqFile));
}

/** The number of partition folders, without the metadata log. */
export function countPartitions(disk: Disk, directory: string): number {
  return namesIn(disk, directory).map(parsePartitionName).filter((partition) =>
    partition !== null && partition.topic !== METADATA_TOPIC
  ).length;
}

function namesIn(disk: Disk, path: string): string[] {
  try {
    return disk.list(path);
  } catch (error) {
    // Opening the logs reports a directory that cannot be read.
    if (error instanceof HostError) return [];
    throw error;
  }
}

/**
 * Finds a directory with partitions of a KRaft cluster that kq has not adopted. A
 * directory that was only formatted does not count. Changes nothing.
 *
 * @returns What was found, as one sentence; `null` if there is no such directory.
 */
export function findKraftData(
  disk: Disk,
  directories: readonly string[],
): string | null {
  const formatted = directories.filter((path) =>
    readMetaProperties(disk, path)?.isKraft === true
  );
  // An interrupted adoption leaves a marker and the folder `coordinator`, but has not served.
  const hasServed = formatted.some((path) => hasMarker(disk, path))
    ? formatted.some((path) => disk.stat(`${path}/${METADATA_COPY}`) !== null)
    : isWrittenByKq(disk, formatted);
  if (hasServed) return null;
  for (const path of formatted) {
    const count = countPartitions(disk, path);
    if (count === 0) continue;
    return `"${path}" holds ${count} partition${count === 1 ? "" : "s"} ` +
      "of an Apache Kafka cluster in KRaft mode, but this is not the configuration of a KRaft node";
  }
  return null;
}

/** What to do about the data that `findKraftData` found. */
export const KRAFT_DATA_ADVICE =
  "to adopt the data, start kq with that node's server.properties (process.roles, and no zookeeper.connect); otherwise set log.dirs to an empty directory";
