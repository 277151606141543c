// The parts of files that were just found in the page cache. Many consumers of the same
// data then need few probes.

import type { FileRange } from "../../base/file_range.ts";
import { MIB } from "../../base/units.ts";

const PART_BYTES = MIB;
/** Everything is forgotten this often, since the kernel may evict pages at any time. */
const PERIOD_MS = 200;

export class WarmRanges {
  /** The numbers of the parts, by path. */
  readonly #parts = new Map<string, Set<number>>();
  /** How many bytes from the start, by path. An active index is sparse, so it has no whole part. */
  readonly #startBytes = new Map<string, number>();
  #periodEndMs = -Infinity;

  has(range: FileRange, nowMs: number): boolean {
    if (nowMs >= this.#periodEndMs) {
      this.#periodEndMs = nowMs + PERIOD_MS;
      this.#parts.clear();
      this.#startBytes.clear();
    }
    const startBytes = this.#startBytes.get(range.path) ?? 0;
    if (range.position + range.sizeBytes <= startBytes) return true;
    const parts = this.#parts.get(range.path);
    if (parts === undefined) return false;
    for (let part = firstPart(range); part < endPart(range); part++) {
      if (!parts.has(part)) return false;
    }
    return true;
  }

  addStart(path: string, sizeBytes: number): void {
    this.#startBytes.set(path, sizeBytes);
  }

  /** @param range A result of `wholeParts`. */
  add(range: FileRange): void {
    const parts = this.#parts.get(range.path) ?? new Set();
    this.#parts.set(range.path, parts);
    for (let part = firstPart(range); part < endPart(range); part++) {
      parts.add(part);
    }
  }
}

/** The smallest range that `add` accepts and that includes this one. */
export function wholeParts(range: FileRange): FileRange {
  const position = firstPart(range) * PART_BYTES;
  const sizeBytes = endPart(range) * PART_BYTES - position;
  return { path: range.path, position, sizeBytes };
}

function firstPart({ position }: FileRange): number {
  return Math.floor(position / PART_BYTES);
}

function endPart({ position, sizeBytes }: FileRange): number {
  return Math.ceil((position + sizeBytes) / PART_BYTES);
}
