// Binary search in anything that has indexes.

/**
 * The first index below `count` that matches; `count` if none does.
 *
 * @param matches If it is true for an index, it is true for all later ones.
 */
export function findFirstIndex(
  count: number,
  matches: (index: number) => boolean,
): number {
  let low = 0;
  let high = count;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (matches(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
