// The contents of a manifest. docs/internals/formats.md describes the objects.

import type {
  AccessSettings,
  GroupSettings,
  TopicDefinition,
} from "../snapshot.ts";
import { sum } from "../../../platform/base/sum.ts";
import { KIB, MIB } from "../../../platform/base/units.ts";
import type { ErasureEpochs } from "./erasure_epochs.ts";
import type { GroupOffset } from "../../inventory/groups.ts";

/**
 * A document has the lowest version that it needs. Manifests in parts and move tables need 2.
 * Incomplete backups need 3, because a release that takes one for complete would prune the last
 * complete backup.
 */
export type FormatVersion = 1 | 2 | 3;
export const FORMAT_VERSION: FormatVersion = 3;

export const PACK_BYTES = 8 * MIB;
/** A restore reads each extent with one request. Two fit a pack, encrypted or not. */
export const EXTENT_BYTES = 4 * MIB - 64 * KIB;
/** Smaller extents are merged, and read together. */
export const SMALL_BYTES = MIB;
/** How many parts a manifest may have. */
export const PARTS_MAX = 64;

/** A range of a pack: an object below `data/`. */
export interface Blob {
  readonly pack: string;
  readonly position: number;
  readonly sizeBytes: number;
  /** CRC-32C of the stored bytes. */
  readonly crc: number;
}

/** Identifies a blob. Its encryption key is derived from this. */
export function placeOf(blob: Pick<Blob, "pack" | "position">): string {
  return `data/${blob.pack}@${blob.position}`;
}

export type OpenTransaction = readonly [
  producerId: number,
  firstOffset: number,
];

export type EndedTransaction = readonly [
  producerId: number,
  firstOffset: number,
  markerOffset: number,
];

interface Summary {
  readonly blob: Blob;
  readonly baseOffset: number;
  /** Exclusive. */
  readonly endOffset: number;
  /** The size of the record batches. */
  readonly dataBytes: number;
  readonly maxTimestampMs: number;
}

/** Consecutive record batches of one partition, as the source sent them. */
export interface Extent extends Summary {
  readonly level: 0;
  /** Identifies the last batch (`checksumOf`), to detect that the source has diverged. */
  readonly lastChecksum: number | null;
  /** The transactions that are open after the last batch. */
  readonly open: readonly OpenTransaction[];
  /** The transactions whose abort marker is in this extent. */
  readonly aborted: readonly EndedTransaction[];
  /** Only an increment has this: a small extent that may still be merged with others. */
  readonly copiedMs?: number;
}

/** Its blob is a JSON array of the entries of the level below. */
export interface IndexPage extends Summary {
  readonly level: 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8;
  readonly abortedCount: number;
}

export type IndexEntry = Extent | IndexPage;

export interface PartitionState {
  startOffset: number;
  endOffset: number;
  /**
   * In offset order. The last entry is an extent. Only an extent can begin before
   * `startOffset`.
   */
  index: IndexEntry[];
  /** Committed transactions that count as aborted, because they are after the cut. */
  rolledBack: EndedTransaction[];
  /** No transactional batch or marker is at or after this offset. */
  transactionalEnd: number;
  /** Two backups with the same value agree on the offsets that both have. */
  generation: number;
  /** How often the source has lost records that were backed up. Pruning keeps the backup before each loss. */
  lossCount?: number;
  /** The source's erasure epochs, as read before the records. */
  erasureEpochs?: ErasureEpochs;
  /** The time of the last backup that left out erased records. Earlier backups may have them. */
  erasedMs?: number;
  /** The source's leader epoch in which the batches were last compared with it. */
  leaderEpoch: number;
  /** When the partition was last complete; or when its first copy began. 0 is the backup's time. */
  completeMs: number;
  /** The size after the last complete copy; `null` until that has finished. */
  fullCopyBytes: number | null;
}

export interface TopicState extends TopicDefinition {
  readonly partitions: PartitionState[];
}

/** What a manifest and a checkpoint have in common. */
export interface BackupState {
  readonly clusterId: string | null;
  /** The moment that the backup shows. */
  readonly timeMs: number;
  readonly topics: readonly TopicState[];
  /** The start time of the `--full` backup that this one builds on, if there is one. */
  readonly series?: number;
}

/** One finished backup. */
export interface Manifest extends BackupState, AccessSettings {
  readonly offsets: readonly GroupOffset[];
  readonly groupSettings?: readonly GroupSettings[];
  /** False if some producers have a later cut than the group offsets. */
  readonly hasExactOffsets: boolean;
  /** What the backup lacks, or could not prove. */
  readonly warnings: readonly string[];
  /** Topics that earlier backups have and this one lacks, the most recent first. */
  readonly formerTopics?: readonly FormerTopic[];
  /** If it is stored in parts: the blobs that it was read from. */
  readonly parts?: readonly Blob[];
}

export interface FormerTopic {
  readonly name: string;
  /** The last backup that has it. */
  readonly backupId: string;
}

/** How `--follow` stores a manifest: a whole one, and then patches. */
export interface ManifestParts {
  readonly timeMs: number;
  /** Each is gzipped JSON. */
  readonly parts: readonly Blob[];
}

/** The progress of a running or interrupted backup. It also protects packs from pruning. */
export interface Checkpoint extends BackupState {
  /** The packs of the run from this number on are in use, whether listed or not. */
  readonly firstOpenPack: number;
}

export function dataBytesOf({ index }: PartitionState): number {
  return sum(index.map(({ dataBytes }) => dataBytes));
}

export function partitionsOf({ topics }: BackupState): PartitionState[] {
  return topics.flatMap(({ partitions }) => partitions);
}

/** The greatest `erasedMs` of a backup; 0 if it has none. */
export function lastErasureMs(state: BackupState): number {
  return partitionsOf(state).reduce(
    (most, { erasedMs = 0 }) => Math.max(most, erasedMs),
    0,
  );
}

const ID = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d\.\d{3})Z-[0-9a-f]{8}$/;

/** Starts the last part of a raised id. A random part may start with it too. */
const RAISED = "00";

/** `20261226T024127.123Z-9f86d081`: ids sort by time. */
export function backupId(timeMs: number, runId: string): string {
  const time = new Date(timeMs).toISOString().replaceAll(/[-:]/g, "");
  return `${time}-${runId.slice(0, 8)}`;
}

/** An id with a later time than its backup has, so that it sorts after the existing ids. */
export function raisedBackupId(timeMs: number, runId: string): string {
  return backupId(timeMs, RAISED + runId);
}

/** If true, only the manifest has the backup's time. */
export function mayBeRaised(id: string): boolean {
  return id.includes(`Z-${RAISED}`);
}

/** The time in a backup's id; `null` if the text is not an id. */
export function timeOfId(id: string): number | null {
  const timeMs = ID.test(id)
    ? Date.parse(id.replace(ID, "$1-$2-$3T$4:$5:$6Z"))
    : NaN;
  return Number.isNaN(timeMs) ? null : timeMs;
}

/** `RUN-00000012`, the name of a pack or of a checkpoint. */
export function numberedName(runId: string, number: number): string {
  return `${runId}-${String(number).padStart(8, "0")}`;
}

/** `null` for an object that no backup wrote. */
export function parseNumberedName(
  name: string,
): { runId: string; number: number } | null {
  const match = /^([0-9a-f]{24})-(\d{8,})$/.exec(name);
  return match && { runId: match[1], number: Number(match[2]) };
}
