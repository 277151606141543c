// Finds where two replicas of a partition differ. Pure.
//
// Replicas compact at their own pace. Compaction removes batches and changes their
// checksums, but it keeps the offsets and the leader epoch of a batch that remains.

import type {
  BatchChecksum,
  LogChecksums,
} from "../../../log/batch_checksums.ts";

/** Two batches that share an offset, and cannot be the same batch. */
export interface Conflict {
  readonly own: BatchChecksum;
  readonly other: BatchChecksum;
}

/** The first conflict between two lists of batches; `null` if there is none. */
export function firstConflict(
  owns: readonly BatchChecksum[],
  others: readonly BatchChecksum[],
): Conflict | null {
  let at = 0;
  for (const own of owns) {
    while (at < others.length && others[at].lastOffset < own.baseOffset) at++;
    const other = others[at];
    if (other === undefined) break;
    if (other.baseOffset <= own.lastOffset && !mayBeSame(own, other)) {
      return { own, other };
    }
  }
  return null;
}

/** The same, but two batches with one checksum may have different leader epochs: no checksum covers those. */
export function firstRecordConflict(
  owns: readonly BatchChecksum[],
  others: readonly BatchChecksum[],
): Conflict | null {
  const crcs = new Map(others.map(({ baseOffset, crc }) => [baseOffset, crc]));
  return firstConflict(
    owns.filter(({ baseOffset, crc }) => crcs.get(baseOffset) !== crc),
    others,
  );
}

function mayBeSame(a: BatchChecksum, b: BatchChecksum): boolean {
  return a.baseOffset === b.baseOffset && a.lastOffset === b.lastOffset &&
    a.leaderEpoch === b.leaderEpoch &&
    (a.crc === b.crc || a.isRewritten || b.isRewritten);
}

/** The first offset that `other` has and `own` lacks, unless retention or compaction explains it. */
export function firstMissing(
  own: LogChecksums,
  other: LogChecksums,
): number | null {
  if (own.isCompacted || other.isCompacted) return null;
  const held = new Set(own.batches.map(({ lastOffset }) => lastOffset));
  return other.batches.find(({ baseOffset, lastOffset }) =>
    baseOffset >= own.logStartOffset && lastOffset < own.endOffset &&
    !held.has(lastOffset)
  )?.baseOffset ?? null;
}

/** The first batch in which `own` has records that an erasure has removed from `other`. */
export function firstUnerased(
  own: LogChecksums,
  other: LogChecksums,
): number | null {
  if (own.isCompacted || other.isCompacted) return null;
  const startOffset = Math.max(own.logStartOffset, other.logStartOffset);
  const erased = new Map(
    other.batches.filter(({ removedCount }) => removedCount > 0)
      .map((batch) => [batch.baseOffset, batch]),
  );
  return own.batches.find(({ baseOffset, crc, removedCount }) => {
    const found = erased.get(baseOffset);
    return found !== undefined && baseOffset >= startOffset &&
      found.crc !== crc && found.removedCount > removedCount;
  })?.baseOffset ?? null;
}

/** Whether replicas have exactly the same batches before an offset. */
export function areIdentical(
  logs: readonly LogChecksums[],
  endOffset: number,
): boolean {
  const [first, ...others] = logs.map(({ batches }) =>
    batches.filter(({ baseOffset }) => baseOffset < endOffset)
  );
  return others.every((batches) =>
    batches.length === first.length &&
    batches.every(({ lastOffset, crc }, index) =>
      lastOffset === first[index].lastOffset && crc === first[index].crc
    )
  );
}
