// The records that an erasure names. Each has a fingerprint beside its offset, because a truncation
// can give that offset to another record between the search and the erasure.
//
//   list = { offset:int64 fingerprint:int32 }      by ascending offset
//
// A list stays in this form from the command to the cleaner's thread, so no broker decodes it.

import {
  readInt32,
  readInt64,
  writeInt32,
  writeInt64,
} from "../../platform/base/big_endian.ts";
import { findFirstIndex } from "../../platform/base/binary_search.ts";
import { NO_BYTES } from "../../platform/base/bytes.ts";
import { crc32c } from "../../platform/base/crc32c.ts";
import type { Record } from "../../platform/record/record.ts";

const ENTRY_BYTES = 12;

export function fingerprintOf({ timestampMs, key, value }: Record): number {
  const ofKey = crc32c(key ?? NO_BYTES, timestampMs >>> 0);
  return crc32c(value ?? NO_BYTES, ofKey) | 0;
}

/** @param fingerprints By offset. */
export function listRecords(
  fingerprints: ReadonlyMap<number, number>,
): Uint8Array {
  const bytes = new Uint8Array(fingerprints.size * ENTRY_BYTES);
  Float64Array.from(fingerprints.keys()).sort().forEach((offset, index) => {
    writeInt64(bytes, index * ENTRY_BYTES, offset);
    writeInt32(bytes, index * ENTRY_BYTES + 8, fingerprints.get(offset)!);
  });
  return bytes;
}

export class ListedRecords {
  readonly count: number;
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.count = bytes.length / ENTRY_BYTES;
  }

  /** Whether it has whole entries with ascending offsets. */
  get isValid(): boolean {
    if (!Number.isInteger(this.count)) return false;
    for (let index = 0, last = -1; index < this.count; index++) {
      const offset = this.#offsetAt(index);
      if (offset <= last) return false;
      last = offset;
    }
    return true;
  }

  /** The first listed offset at or after this one; `Infinity` if there is none. */
  ceiling(offset: number): number {
    const index = this.#indexOf(offset);
    return index < this.count ? this.#offsetAt(index) : Infinity;
  }

  /** `null` if the offset is not listed. */
  fingerprintAt(offset: number): number | null {
    const index = this.#indexOf(offset);
    return index < this.count && this.#offsetAt(index) === offset
      ? readInt32(this.#bytes, index * ENTRY_BYTES + 8)
      : null;
  }

  /** The listed offsets as ascending ranges, whose ends are exclusive. */
  ranges(): [start: number, end: number][] {
    const ranges: [number, number][] = [];
    for (let index = 0; index < this.count; index++) {
      const offset = this.#offsetAt(index), last = ranges.at(-1);
      if (last?.[1] === offset) last[1]++;
      else ranges.push([offset, offset + 1]);
    }
    return ranges;
  }

  /** A copy of the entries from `start` on and before `end`. */
  between(start: number, end: number): Uint8Array {
    const [from, to] = [this.#indexOf(start), this.#indexOf(end)];
    return new Uint8Array(
      this.#bytes.subarray(from * ENTRY_BYTES, to * ENTRY_BYTES),
    );
  }

  #indexOf(offset: number): number {
    return findFirstIndex(this.count, (at) => this.#offsetAt(at) >= offset);
  }

  #offsetAt(index: number): number {
    return readInt64(this.#bytes, index * ENTRY_BYTES);
  }
}
