// Runs asynchronous work on many items with bounded concurrency, because each item in
// progress costs memory.

/**
 * Runs `run` on each item, at most `countMax` at a time.
 *
 * @returns What it gave, in the items' order.
 * @throws The first that one has thrown; no other is begun after it.
 */
export async function inTurns<T, R>(
  items: readonly T[],
  countMax: number,
  run: (item: T) => Promise<R>,
): Promise<R[]> {
  const results = new Array<R>(items.length);
  let next = 0;
  const work = async () => {
    while (next < items.length) {
      const index = next++;
      try {
        results[index] = await run(items[index]);
      } catch (error) {
        next = items.length;
        throw error;
      }
    }
  };
  const workers = Array.from(
    { length: Math.min(countMax, items.length) },
    work,
  );
  await Promise.all(workers);
  return results;
}

/**
 * Runs `run` on a limited number of items at a time, one part after another, so that no
 * single request keeps a server busy for long.
 *
 * @returns All that it gave, in order.
 */
export async function inParts<T, R>(
  items: readonly T[],
  size: number,
  run: (part: readonly T[]) => Promise<readonly R[]>,
): Promise<R[]> {
  const results: R[] = [];
  for (let start = 0; start < items.length; start += size) {
    results.push(...await run(items.slice(start, start + size)));
  }
  return results;
}
