// Logs that are out of service but still on disk. A log is first set aside, in a folder
// `T-P.<hex>-stray`. With proof that its topic was deleted it moves to the trash,
// `T-P.<hex>-delete`. Apache Kafka starts with both kinds, and empties the trash.
//
// The file `kq-retired` in the folder holds what the checkpoints knew about the log, so
// that it can be loaded again. A `-delete` folder without it is removed at the next start.
// A full disk or a power failure can lose the file, so the name of a retired `-stray` folder
// also tells it from that of a replaced replica: its hex digits have a fixed prefix.

import { decodeUtf8Lossy, encodeUtf8 } from "../../platform/base/bytes.ts";
import { type Disk, HostError } from "../../platform/host/host.ts";
import {
  DELETE_SUFFIX,
  parseFileOffset,
  strayName,
  type TopicPartition,
} from "../partition_files.ts";
import type { PartitionLog } from "../partition_log.ts";
import {
  readWhole,
  writeFileUnsynced,
} from "../../platform/host/replace_file.ts";

export const RETIRED_FILE = "kq-retired";

/** "kq-r" in ASCII. */
const RETIRED_HEX_PREFIX = "6b712d72";

/** The content of `kq-retired`. */
interface RetiredFacts extends TopicPartition {
  readonly version: 1;
  readonly topicId: string | null;
  /** Milliseconds since 1970 UTC. */
  readonly retiredMs: number;
  readonly sizeBytes: number;
  readonly leaderEpoch: number;
  readonly logStartOffset: number;
  readonly recoveryPoint: number;
  readonly highWatermark: number;
  readonly cleanedOffset: number | null;
}

export interface RetiredLog extends RetiredFacts {
  readonly directoryPath: string;
  /** Shared with the log while its files are still open for reads in flight. */
  readonly place: { path: string };
  /** True if this process served the log and found no corruption: no write was lost. */
  readonly isIntact: boolean;
}

/** The folder of a log that was retired and cannot be restored, because its `kq-retired` is lost. */
export interface UnmarkedLog {
  readonly path: string;
  readonly sizeBytes: number;
}

/** The name of a retired log's `-stray` folder. @param unique 32 hex digits. */
export function retiredName(partition: TopicPartition, unique: string): string {
  return strayName(
    partition,
    RETIRED_HEX_PREFIX + unique.slice(RETIRED_HEX_PREFIX.length),
  );
}

export function isInTrash({ place }: RetiredLog): boolean {
  return place.path.endsWith(DELETE_SUFFIX);
}

/** Writes the facts of a log into its folder. A full disk must not stop a deletion. */
export function markRetired(
  disk: Disk,
  log: PartitionLog,
  retiredMs: number,
): RetiredLog {
  const { topic, partition, topicId, sizeBytes, place, directoryPath } = log;
  const { logStartOffset, recoveryPoint, highWatermark, cleanedOffset } = log;
  const facts: RetiredFacts = {
    version: 1,
    topic,
    partition,
    topicId,
    retiredMs,
    sizeBytes,
    leaderEpoch: log.leaderEpochs.latestEpoch,
    logStartOffset,
    recoveryPoint,
    highWatermark,
    cleanedOffset,
  };
  try {
    const bytes = encodeUtf8(JSON.stringify(facts));
    writeFileUnsynced(disk, `${place.path}/${RETIRED_FILE}`, bytes);
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
  }
  return { ...facts, directoryPath, place, isIntact: !log.isCorrupt };
}

/** Reads an entry of a log directory; `null` if it is not a retired log. */
export function readRetired(
  disk: Disk,
  directoryPath: string,
  name: string,
): RetiredLog | null {
  if (!/\.[0-9a-f]{32}-(delete|stray)$/.test(name)) return null;
  const path = `${directoryPath}/${name}`;
  if (disk.stat(path)?.isDirectory !== true) return null;
  const bytes = readWhole(disk, `${path}/${RETIRED_FILE}`);
  if (bytes === null) return null;
  try {
    const facts: RetiredFacts | null = JSON.parse(decodeUtf8Lossy(bytes));
    return facts?.version === 1
      ? { ...facts, directoryPath, place: { path }, isIntact: false }
      : null;
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}

/** Reads an entry that `readRetired` has rejected; `null` if it was never retired, or has no records. */
export function readUnmarked(
  disk: Disk,
  directoryPath: string,
  name: string,
): UnmarkedLog | null {
  const unique = /\.([0-9a-f]{32})-stray$/.exec(name)?.[1];
  const path = `${directoryPath}/${name}`;
  if (unique === undefined || disk.stat(path)?.isDirectory !== true) {
    return null;
  }
  const files = disk.list(path);
  // Earlier releases used no prefix, but usually left an empty or torn file.
  const wasRetired = unique.startsWith(RETIRED_HEX_PREFIX) ||
    files.includes(RETIRED_FILE);
  if (!wasRetired) return null;
  const sizeBytes = files.filter((file) => parseFileOffset(file) !== null)
    .reduce(
      (sum, file) => sum + (disk.stat(`${path}/${file}`)?.sizeBytes ?? 0),
      0,
    );
  return sizeBytes === 0 ? null : { path, sizeBytes };
}

/** Makes `kq-retired` survive a crash, as far as the disk allows. */
export async function syncRetired(disk: Disk, folder: string): Promise<void> {
  try {
    const file = disk.open(`${folder}/${RETIRED_FILE}`, "write");
    await file.sync().finally(() => file.close());
    await disk.syncDirectory(folder);
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
  }
}
