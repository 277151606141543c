// Runs asynchronous work on many items with bounded concurrency, because each item in
// progress costs memory.

/**
 * Runs `run` on each item, at most `countMax` at a time. After an error no further item
 * starts, and those in progress can see `hasFailed` and end early.
 *
 * @returns The results, in the order of the items.
 * @throws The first error, once the items in progress have ended.
 */
export async function mapConcurrently<T, R>(
  items: readonly T[],
  countMax: number,
  run: (item: T, hasFailed: () => boolean) => Promise<R>,
): Promise<R[]> {
  const results = new Array<R>(items.length);
  const errors: unknown[] = [];
  const hasFailed = () => errors.length > 0;
  let next = 0;
  const work = async () => {
    while (next < items.length && !hasFailed()) {
      const index = next++;
      try {
        results[index] = await run(items[index], hasFailed);
      } catch (error) {
        errors.push(error);
      }
    }
  };
  await Promise.all(
    Array.from({ length: Math.min(countMax, items.length) }, work),
  );
  if (hasFailed()) throw errors[0];
  return results;
}

/** For parts that are one small read request each, so that a distant broker does not cost a round trip per part. */
export const READS_IN_FLIGHT = 4;

/**
 * Runs `run` on a limited number of items at a time, so that no single request keeps a
 * server busy for long.
 *
 * @param inFlightMax How many parts may be in progress at once.
 * @returns All results, in order.
 */
export async function inParts<T, R>(
  items: readonly T[],
  size: number,
  run: (part: readonly T[]) => Promise<readonly R[]>,
  inFlightMax: number = 1,
): Promise<R[]> {
  const parts: T[][] = [];
  for (let start = 0; start < items.length; start += size) {
    parts.push(items.slice(start, start + size));
  }
  return (await mapConcurrently(parts, inFlightMax, run)).flat();
}
