// Merges updates into the stored batches of a share partition.
//
// Where batches overlap, the more advanced state wins. The result therefore does not
// depend on the order of updates, and a delayed retry cannot undo an acknowledgement.

import {
  DeliveryState,
  indexOfOffset,
  isComplete,
  offsetCount,
  type StateBatch,
} from "../state_batch.ts";

/**
 * Only groups that delay records have more batches than this. Their adjacent complete
 * batches are then joined, which loses only the counts and outcomes of complete records.
 */
const EXACT_BATCHES_MAX = 10_000;

/** Merges a batch into ascending batches that do not overlap, in place. */
export function mergeBatch(batches: StateBatch[], added: StateBatch): void {
  const isLossy = batches.length > EXACT_BATCHES_MAX;
  const merged: StateBatch[] = [];
  const push = (firstOffset: number, lastOffset: number, like: StateBatch) => {
    if (firstOffset > lastOffset) return;
    const last = merged.at(-1);
    const isJoined = last?.lastOffset === firstOffset - 1 &&
      (compare(last, like) === 0 ||
        (isLossy && isComplete(last) && isComplete(like)));
    if (isJoined) firstOffset = merged.pop()!.firstOffset;
    merged.push({
      firstOffset,
      lastOffset,
      deliveryState: like.deliveryState,
      deliveryCount: like.deliveryCount,
    });
  };
  const from = indexOfOffset(batches, added.firstOffset - 1);
  let to = from;
  /** The first offset of `added` that is not merged yet. */
  let next = added.firstOffset;
  for (
    ;
    to < batches.length && batches[to].firstOffset <= added.lastOffset + 1;
    to++
  ) {
    const old = batches[to];
    push(next, old.firstOffset - 1, added);
    push(old.firstOffset, Math.min(old.lastOffset, added.firstOffset - 1), old);
    push(
      Math.max(old.firstOffset, added.firstOffset),
      Math.min(old.lastOffset, added.lastOffset),
      compare(added, old) > 0 ? added : old,
    );
    push(Math.max(old.firstOffset, added.lastOffset + 1), old.lastOffset, old);
    next = Math.max(next, old.lastOffset + 1);
  }
  push(next, added.lastOffset, added);
  batches.splice(from, to - from, ...merged);
}

/** Removes everything before the start offset, in place. */
export function trimBatches(batches: StateBatch[], startOffset: number): void {
  if (batches.length === 0 || batches[0].firstOffset >= startOffset) return;
  batches.splice(0, indexOfOffset(batches, startOffset));
  if (batches.length > 0 && batches[0].firstOffset < startOffset) {
    batches[0] = { ...batches[0], firstOffset: startOffset };
  }
}

/** The number of acknowledged and archived records. */
export function completeCount(batches: readonly StateBatch[]): number {
  return batches.reduce(
    (sum, batch) => isComplete(batch) ? sum + offsetCount(batch) : sum,
    0,
  );
}

function compare(a: StateBatch, b: StateBatch): number {
  return rankOf(a) - rankOf(b) || a.deliveryCount - b.deliveryCount ||
    a.deliveryState - b.deliveryState;
}

function rankOf(batch: StateBatch): number {
  return isComplete(batch)
    ? 2
    : batch.deliveryState === DeliveryState.ARCHIVING
    ? 1
    : 0;
}
