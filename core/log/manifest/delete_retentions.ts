// The lowest `delete.retention.ms` under which each part of a log was compacted. The topic's
// present setting does not show how soon earlier tombstones were removed. Pure.

export interface DeleteRetention {
  /** Exclusive. */
  readonly endOffset: number;
  readonly retentionMs: number;
}

/** Drops the entries that another one covers, so that offsets and retentions both ascend. */
export function mergeRetentions(
  entries: readonly DeleteRetention[],
): DeleteRetention[] {
  const merged: DeleteRetention[] = [];
  const sorted = entries.toSorted((a, b) =>
    a.retentionMs - b.retentionMs || b.endOffset - a.endOffset
  );
  for (const entry of sorted) {
    if (entry.endOffset > (merged.at(-1)?.endOffset ?? 0)) merged.push(entry);
  }
  return merged;
}

/** The lowest retention of any record from an offset on; `Infinity` if none was compacted. */
export function lowestRetentionMs(
  merged: readonly DeleteRetention[],
  offset: number,
): number {
  return merged.find(({ endOffset }) => endOffset > offset)?.retentionMs ??
    Infinity;
}
