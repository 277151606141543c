// Compares a log's files with its entry in the manifest. Pure.

import type { ListedSegment, ManifestEntry } from "./manifest_file.ts";

/** Offsets that a log should hold, and does not. */
export interface Gap {
  readonly startOffset: number;
  /** Exclusive. */
  readonly endOffset: number;
  /** The adjacent segments whose files are missing or too short. */
  readonly segments: readonly ListedSegment[];
}

interface FoundFiles {
  /** Records below were deleted on purpose. */
  readonly startOffset: number;
  /** The sizes of the `.log` files by base offset, in ascending order. */
  readonly sizes: ReadonlyMap<number, number>;
  /** The offset after the last whole batch of a file. Called only for one whose size is in doubt. */
  readonly endOffsetOf: (baseOffset: number) => number;
  /** Segments that the manifest does not list, and that may be too short. */
  readonly unverified?: readonly ListedSegment[];
}

/** Returns the gaps in ascending order. The last one may be at the end of the log. */
export function findGaps(entry: ManifestEntry, found: FoundFiles): Gap[] {
  const { sizes } = found;
  const logStart = Math.max(found.startOffset, entry.startOffset ?? 0);
  const lost = (entry.segments ?? []).filter(([base, end, sizeBytes]) =>
    end > logStart && (sizes.get(base) ?? 0) < sizeBytes
  );
  for (const [base, end, sizeBytes] of found.unverified ?? []) {
    // If it is too short, it had at least one more byte. The manifest keeps that size for the next start.
    lost.push([base, end, sizeBytes + 1]);
  }
  // The first segments may be too new to be listed.
  const expected = Math.max(
    logStart,
    entry.firstOffset ?? entry.startOffset ?? Infinity,
  );
  const [first = 0] = sizes.keys();
  if (first > expected) lost.push([expected, first, 0]);

  const gaps: Gap[] = [];
  for (const segment of lost.sort(([a], [b]) => a - b)) {
    const [base, endOffset] = segment;
    const kept = sizes.has(base) ? found.endOffsetOf(base) : base;
    const startOffset = Math.max(logStart, kept);
    if (startOffset >= endOffset) continue;
    const previous = (gaps.at(-1)?.endOffset ?? -1) >= startOffset
      ? gaps.pop()
      : undefined;
    gaps.push({
      startOffset: previous?.startOffset ?? startOffset,
      endOffset: Math.max(endOffset, previous?.endOffset ?? 0),
      segments: [...previous?.segments ?? [], segment],
    });
  }
  return gaps;
}

/** The offset below which an entry proves that its log was synced. */
export function syncedEndOffset(entry: ManifestEntry | undefined): number {
  return entry?.segments?.reduce((most, [, end]) => Math.max(most, end), 0) ??
    0;
}
