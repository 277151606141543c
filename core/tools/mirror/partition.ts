// What the reader of a source hands to a sink, which writes the mirror topics.

import type { AbortedTransaction } from "../../client/consumer/fetched_data.ts";
import type { TopicPartition } from "../../client/metadata.ts";
import { partitionsOf } from "../../client/topic_lookups.ts";
import type { BatchChecksum } from "../transfer/last_batch.ts";

/** A source topic and its mirror topic, which exists and has as many partitions. */
export interface TopicMapping {
  readonly topic: string;
  readonly topicId: string;
  readonly partitionCount: number;
  readonly copy: string;
  readonly copyId: string;
  /** The mirror topic's `mirror.source`; `null` if it has its own offsets. */
  readonly mirrorSource: string | null;
  readonly maxBatchBytes: number;
  /** The mirror topic was just created, so records that the source deleted earlier do not count as missed. */
  readonly isNew: boolean;
  /** Records that are purged from the source are deleted from the mirror topic too. */
  readonly followsStart?: boolean;
  /** For failback: the offsets from which records are appended to the mirror topic's existing ones. */
  readonly startAt?: readonly number[];
  /** The partitions of the mirror topic that cannot accept records now, with the reason. They are not opened. */
  readonly unwritable?: ReadonlyMap<number, Error>;
}

/** The source partitions that a sink opens. */
export function writablePartitions(mapping: TopicMapping): TopicPartition[] {
  return partitionsOf(mapping.topic, mapping.partitionCount)
    .filter(({ partition }) => !mapping.unwritable?.has(partition));
}

export function keepsOffsets({ mirrorSource }: TopicMapping): boolean {
  return mirrorSource !== null;
}

/** One source partition while it is being mirrored. */
export interface MirroredPartition extends TopicPartition {
  readonly mapping: TopicMapping;
  /** Identifies the batch before the starting position. */
  readonly lastBatch: BatchChecksum | null;
  /** Everything before this offset is safely in the mirror topic. */
  position: number;
  /** -1 until the source is confirmed to continue where the mirror topic ends. */
  sourceEnd: number;
  /** The source's log start offset, once a response has it; -1 if the source is too old to report it. */
  sourceStart?: number;
  /** Why the source does not return this partition's records. The topic's other partitions continue. */
  readFailure?: { readonly reason: string; readonly sinceMs: number };
  /** Why this partition is no longer read or written, until its topic is opened again. */
  stopped?: { readonly error: Error; readonly atMs: number };
  /** The offset at which a consumer resumes in the mirror topic; `null` if unknown. */
  translate(offset: number): number | null;
}

/** The source's batches between two offsets. */
export interface FetchedBatches<T = MirroredPartition> {
  readonly partition: T;
  readonly from: number;
  readonly next: number;
  /** Empty if the source has deleted them; the first ones may begin before `from`. */
  readonly batches: readonly Uint8Array[];
  readonly aborted: readonly AbortedTransaction[];
  readonly lastBatch: BatchChecksum | null;
}

/** A way to write mirror topics. Calls do not overlap, and none follows one that throws. */
export interface Sink<T = MirroredPartition> {
  readonly isCommittedOnly: boolean;
  /** How long to wait for more records after a write, once the mirror topics have caught up. */
  readonly lingerMs: number;
  /** Finds where the writable partitions resume, in the order of the mappings. */
  open(mappings: readonly TopicMapping[]): Promise<(T[] | Error)[]>;
  /** Writes the batches, and advances the partitions' positions. @returns The partitions that failed. */
  write(fetches: readonly FetchedBatches<T>[]): Promise<Map<T, Error>>;
  /** Checks that the mirror topics have not been changed since the last write. */
  verify(partitions: readonly T[]): Promise<Map<T, Error>>;
}
