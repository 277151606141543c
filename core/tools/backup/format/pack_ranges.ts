// A set of byte ranges in packs. Adjacent ranges are joined, so its size follows the number
// of packs, not of blobs.

import type { Blob } from "./manifest.ts";

type Range = Pick<Blob, "pack" | "position" | "sizeBytes">;

export class PackRanges {
  /** By pack: the starts and ends of its ranges, alternating and ascending. */
  readonly #bounds = new Map<string, number[]>();

  packs(): Iterable<string> {
    return this.#bounds.keys();
  }

  has({ pack, position, sizeBytes }: Range): boolean {
    const bounds = this.#bounds.get(pack) ?? [];
    const next = countUpTo(bounds, position);
    return next % 2 === 1 && position + sizeBytes <= bounds[next];
  }

  add({ pack, position, sizeBytes }: Range): void {
    const bounds = this.#bounds.get(pack) ?? [], end = position + sizeBytes;
    this.#bounds.set(pack, bounds);
    const first = countUpTo(bounds, position - 1),
      last = countUpTo(bounds, end);
    bounds.splice(
      first,
      last - first,
      ...first % 2 === 0 ? [position] : [],
      ...last % 2 === 0 ? [end] : [],
    );
  }

  rangesOf(pack: string): [position: number, sizeBytes: number][] {
    const bounds = this.#bounds.get(pack) ?? [];
    return bounds.flatMap((start, at) =>
      at % 2 === 0 ? [[start, bounds[at + 1] - start]] : []
    );
  }
}

/** How many of the ascending numbers are at most `limit`. */
export function countUpTo(numbers: readonly number[], limit: number): number {
  let [low, high] = [0, numbers.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (numbers[middle] <= limit) low = middle + 1;
    else high = middle;
  }
  return low;
}
