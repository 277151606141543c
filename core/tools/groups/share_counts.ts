// The record counts of a share group, summed over partitions.

import { type PartitionLag, sumOf } from "./groups.ts";

export const SHARE_COUNT_FIELDS = [
  "inFlight",
  "retried",
  "deadLettered",
  "discarded",
  "expired",
] as const;

export type SummedCounts = Record<typeof SHARE_COUNT_FIELDS[number], number>;

/** `null` for a consumer group, and for brokers that do not report them. */
export function shareCountsOf(
  partitions: readonly PartitionLag[],
): SummedCounts | null {
  const known = partitions.flatMap(({ counts }) => counts ?? []);
  return known.length === 0 ? null : Object.fromEntries(
    SHARE_COUNT_FIELDS.map((
      field,
    ) => [field, sumOf(known.map((counts) => counts[field]))]),
  ) as SummedCounts;
}
