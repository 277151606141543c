// The interface between the reader of a source and the writers of mirror topics.

import type { AbortedTransaction } from "../../../client/consumer/fetched_data.ts";
import type { TopicPartition } from "../../../client/metadata.ts";
import type { Seam } from "../../../client/batches/batch_views.ts";
import type { Troubles } from "../topic_errors.ts";

/** A topic and its copy, which is there and has as many partitions. */
export interface Pair {
  readonly topic: string;
  readonly topicId: string;
  readonly partitionCount: number;
  readonly copy: string;
  readonly copyId: string;
  /** The copy's `mirror.source`; `null` if it has offsets of its own. */
  readonly mark: string | null;
  readonly maxBatchBytes: number;
  /** The copy was made just now: what the source has deleted before is not missed. */
  readonly isNew: boolean;
  /** From where on records are added to whatever the copy has: for the way back. */
  readonly startAt?: readonly number[];
}

/** One partition of the source while it is copied. */
export interface Track extends TopicPartition {
  readonly pair: Pair;
  /** Of the batch before the position that it began with. */
  readonly seam: Seam | null;
  /** All before it is safe in the copy. */
  position: number;
  /** -1 until the source is seen to go on where the copy ends. */
  sourceEnd: number;
  /** Where a reader goes on in the copy; `null` if that is not known. */
  translate(offset: number): number | null;
}

/** What the source has between two offsets. */
export interface Piece<T extends Track> {
  readonly track: T;
  readonly from: number;
  readonly next: number;
  /** None if the source has deleted them; the first ones may begin before `from`. */
  readonly batches: readonly Uint8Array[];
  readonly aborted: readonly AbortedTransaction[];
  readonly seam: Seam | null;
}

/** A way to write copies. Calls do not overlap; after one that throws there are no more. */
export interface Sink<T extends Track> {
  readonly isCommittedOnly: boolean;
  /** How long records are gathered, once the copies have caught up. */
  readonly gatherMs: number;
  /** Finds where the copies go on; in the order of the pairs. */
  open(pairs: readonly Pair[]): Promise<(T[] | Error)[]>;
  /** Moves the positions of what is safe. */
  write(pieces: readonly Piece<T>[]): Promise<Troubles>;
  /** Looks whether the copies are as they were left. */
  verify(tracks: readonly T[]): Promise<Troubles>;
}
