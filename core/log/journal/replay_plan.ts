// Decides which of a journal's rounds and entries a replay applies. Pure.

import { type Entry, EntryKind, type RoundHeader } from "./journal_format.ts";

export interface LiveRounds<R> {
  /** Oldest first. */
  readonly rounds: readonly R[];
  /** False if a round is missing that had been durable. */
  readonly isComplete: boolean;
}

/** @param intact The rounds of both files whose checksum is right, in any order. */
export function liveRounds<R extends RoundHeader>(
  intact: readonly R[],
): LiveRounds<R> {
  const sorted = intact.toSorted((a, b) => a.sequence - b.sequence);
  const newest = sorted.at(-1);
  if (newest === undefined) return { rounds: [], isComplete: true };
  const live = sorted.filter(({ sequence }) => sequence >= newest.firstLive);
  const gap = live.findIndex(({ sequence }, index) =>
    sequence !== newest.firstLive + index
  );
  if (gap === -1) return { rounds: live, isComplete: true };
  // After a torn write, no later round was acknowledged.
  const isTorn = newest.firstLive + gap > newest.lastDurable;
  return { rounds: isTorn ? live.slice(0, gap) : live, isComplete: isTorn };
}

/** An entry that voids earlier ones, with its number among the entries of the live rounds. */
export interface Limit extends Pick<Entry, "kind" | "baseOffset" | "position"> {
  readonly number: number;
}

/**
 * How many bytes of an append still belong in its segment. A truncation can end inside it.
 *
 * @param number Its number among the entries of the live rounds.
 * @param limits Those of its log.
 */
export function keptBytes(
  append: Entry,
  number: number,
  limits: readonly Limit[],
): number {
  let sizeBytes = append.batches.length;
  for (const limit of limits) {
    if (limit.number < number) continue;
    if (limit.kind === EntryKind.SYNCED) {
      if (append.baseOffset < limit.baseOffset) return 0;
    } else if (append.baseOffset > limit.baseOffset) return 0;
    else if (append.baseOffset === limit.baseOffset) {
      sizeBytes = Math.min(sizeBytes, limit.position - append.position);
    }
  }
  return Math.max(0, sizeBytes);
}
