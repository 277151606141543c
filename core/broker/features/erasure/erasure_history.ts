// The erasures of one partition, as the cluster remembers them: an epoch and offset ranges, but no key
// and no value. Pure.
//
//   the first broker begins to rewrite ─► epoch + 1 (odd) ─► the last broker has rechecked ─► epoch + 1 (even)
//
// So every change of a replica is followed by an epoch that no reader can have seen before that change.

import { assert } from "../../../platform/base/assert.ts";

/** The end is exclusive. */
export type OffsetRange = readonly [start: number, end: number];

export interface ErasedRanges {
  /** The epoch that the partition has once this erasure has ended. */
  readonly epoch: number;
  /** Ascending and disjoint. They cover the erased records, and may cover others. */
  readonly ranges: readonly OffsetRange[];
}

export interface ErasureHistory {
  /** Odd exactly while `brokerIds` is not empty. */
  readonly epoch: number;
  /** The brokers that have begun an erasure, and have not rechecked their replica since. */
  readonly brokerIds: readonly number[];
  /** Oldest first. The last one is in progress if the epoch is odd. */
  readonly erasures: readonly ErasedRanges[];
}

export const NO_ERASURES: ErasureHistory = {
  epoch: 0,
  brokerIds: [],
  erasures: [],
};

/** Beyond this count, the closest ranges of an erasure are joined. */
const RANGES_MAX = 128;
/** Beyond this count of ranges, the oldest erasures of a partition are joined. */
export const HISTORY_RANGES_MAX = 512;

/** The history after a broker has begun to erase records in these ranges. */
export function beginErasure(
  { epoch, brokerIds, erasures }: ErasureHistory,
  brokerId: number,
  ranges: readonly OffsetRange[],
): ErasureHistory {
  assert(ranges.length > 0, "an erasure has records");
  const isOpen = brokerIds.length > 0, openEpoch = isOpen ? epoch : epoch + 1;
  const kept = isOpen ? erasures.slice(0, -1) : [...erasures];
  kept.push({
    epoch: openEpoch + 1,
    ranges: joinRanges([...isOpen ? erasures.at(-1)!.ranges : [], ...ranges]),
  });
  while (kept.flatMap((each) => each.ranges).length > HISTORY_RANGES_MAX) {
    const [first, second] = kept;
    const joined = joinRanges([...first.ranges, ...second.ranges]);
    kept.splice(0, 2, { epoch: second.epoch, ranges: joined });
  }
  return {
    epoch: openEpoch,
    brokerIds: [...new Set([...brokerIds, brokerId])],
    erasures: kept,
  };
}

/**
 * The history after a broker has found its replica free of the erased records.
 *
 * @param replicas The partition's brokers. A broker that has lost its replica never rechecks.
 */
export function endErasure(
  history: ErasureHistory,
  brokerId: number,
  replicas: readonly number[],
): ErasureHistory {
  const brokerIds = history.brokerIds
    .filter((id) => id !== brokerId && replicas.includes(id));
  if (brokerIds.length === history.brokerIds.length) return history;
  const epoch = history.epoch + (brokerIds.length === 0 ? 1 : 0);
  return { ...history, epoch, brokerIds };
}

/** Covers the ranges with at most `RANGES_MAX` disjoint ones, and keeps the widest gaps. */
export function joinRanges(ranges: readonly OffsetRange[]): OffsetRange[] {
  const sorted = ranges.toSorted((a, b) => a[0] - b[0]);
  const gaps: OffsetRange[] = [];
  let end = sorted[0][1];
  for (const range of sorted) {
    if (range[0] > end) gaps.push([end, range[0]]);
    end = Math.max(end, range[1]);
  }
  const widest = gaps.sort((a, b) => (b[1] - b[0]) - (a[1] - a[0]))
    .slice(0, RANGES_MAX - 1).sort((a, b) => a[0] - b[0]);
  return [sorted[0][0], ...widest.map((gap) => gap[1])]
    .map((start, index) => [start, widest[index]?.[0] ?? end]);
}
