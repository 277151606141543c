// Decides when a log frees the deleted records at the front of its first segment. That takes a
// copy of the segment's other records, so it must be worth the writes.

import { KIB, MIB } from "../../platform/base/units.ts";

/** Freeing less is not worth new files and their fsyncs. */
export const TRIM_MIN_BYTES = 64 * KIB;
/** Above the segment size of Kafka Streams' repartition topics, which are purged all the time. */
const COPY_FROM_BYTES = 64 * MIB;
/** How many bytes may be copied to free one. */
const COPY_RATIO = { nearlyFull: 4, otherwise: 1 / 16 } as const;

export interface TrimFacts {
  /** The size of the segment's batches before the log start offset. */
  readonly deletedBytes: number;
  /** The size of its other batches. */
  readonly keptBytes: number;
  readonly isNearlyFull: boolean;
  /** The largest copy that the disk has space for. */
  readonly copyMaxBytes: number;
}

export function isWorthTrimming(
  { deletedBytes, keptBytes, isNearlyFull, copyMaxBytes }: TrimFacts,
): boolean {
  if (deletedBytes < TRIM_MIN_BYTES || keptBytes > copyMaxBytes) return false;
  if (isNearlyFull) return keptBytes <= deletedBytes * COPY_RATIO.nearlyFull;
  return keptBytes === 0 ||
    (deletedBytes >= COPY_FROM_BYTES &&
      keptBytes <= deletedBytes * COPY_RATIO.otherwise);
}
