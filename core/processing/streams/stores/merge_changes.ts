// Merges a store's entries with the newer ones in its cache.

/** An entry with its sort key; `null`: deleted. */
export type SortedEntry<T> = readonly [string, T | null];

/**
 * Overlays changes on the stored entries.
 *
 * @param stored In ascending order, or descending as `isDescending` says.
 * @param changes In any order.
 */
export function* mergeChanges<T>(
  stored: Iterable<SortedEntry<T>>,
  changes: Iterable<SortedEntry<T>>,
  isDescending = false,
): IterableIterator<T> {
  const isBefore = isDescending
    ? (a: string, b: string) => a > b
    : (a: string, b: string) => a < b;
  const sorted = [...changes]
    .sort(([a], [b]) => a === b ? 0 : isBefore(a, b) ? -1 : 1);
  let at = 0;
  for (const [id, entry] of stored) {
    while (at < sorted.length && isBefore(sorted[at][0], id)) {
      const [_, change] = sorted[at++];
      if (change !== null) yield change;
    }
    if (sorted[at]?.[0] === id) {
      const [_, change] = sorted[at++];
      if (change !== null) yield change;
    } else if (entry !== null) yield entry;
  }
  for (; at < sorted.length; at++) {
    const [_, change] = sorted[at];
    if (change !== null) yield change;
  }
}
