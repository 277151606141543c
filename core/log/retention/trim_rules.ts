// Decides when a log frees the deleted records at the front of its first segment. That takes a
// copy of the segment's other records, so it must be worth the writes.

import { KIB, MIB } from "../../platform/base/units.ts";

/** Freeing less is not worth new files and their fsyncs. */
export const TRIM_MIN_BYTES = 64 * KIB;
/** While the disk has space, freeing less is not worth a copy. */
const COPY_FROM_BYTES = MIB;
/** Smaller segments soon go as a whole. Kafka Streams' repartition topics, which are purged all the time, have such segments. */
const LARGE_SEGMENT_BYTES = 64 * MIB;
/** How many bytes may be copied to free one. */
const COPY_RATIO = { nearlyFull: 4, otherwise: 1 / 16 } as const;

export interface TrimFacts {
  /** The size of the segment's batches before the log start offset. */
  readonly deletedBytes: number;
  /** The size of its other batches. */
  readonly keptBytes: number;
  /** The topic's `segment.bytes`. */
  readonly segmentBytes: number;
  readonly isNearlyFull: boolean;
  /** The largest copy that the disk has space for. */
  readonly copyMaxBytes: number;
}

export function isWorthTrimming(
  { deletedBytes, keptBytes, segmentBytes, isNearlyFull, copyMaxBytes }:
    TrimFacts,
): boolean {
  if (deletedBytes < TRIM_MIN_BYTES || keptBytes > copyMaxBytes) return false;
  if (isNearlyFull) return keptBytes <= deletedBytes * COPY_RATIO.nearlyFull;
  const minBytes = segmentBytes < LARGE_SEGMENT_BYTES
    ? LARGE_SEGMENT_BYTES
    : COPY_FROM_BYTES;
  return keptBytes === 0 ||
    (deletedBytes >= minBytes &&
      keptBytes <= deletedBytes * COPY_RATIO.otherwise);
}
