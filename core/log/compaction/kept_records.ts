// Finds the records to retain in a magic 2 batch without decoding them: keys are looked
// up in place, and the result is a list of byte ranges.

import type { Int64 } from "../../platform/base/int64.ts";
import {
  VarintCursor,
  varlongSize,
  writeVarint,
  writeVarlong,
} from "../../platform/base/varint.ts";
import type { OffsetMap } from "./offset_map.ts";
import type { RecordMarks } from "./record_marks.ts";

/** The inputs of a scan. */
interface KeptWalk {
  /** The records, decompressed. */
  readonly cursor: VarintCursor;
  readonly recordCount: number;
  readonly baseOffset: number;
  /** Keys' last offsets; `null` keeps all records. */
  readonly map: OffsetMap | null;
  /** What earlier passes have found superseded, and the number of the first record there. */
  readonly marks: RecordMarks | null;
  readonly firstNumber: number;
  /** Whether tombstones are retained. */
  readonly keepsTombstones: boolean;
  /** Without a map: the offsets of the records to drop. */
  readonly erased?: ReadonlySet<number>;
}

/** The retained records of one batch. */
export class KeptRecords {
  count = 0;
  /** Their size. */
  sizeBytes = 0;
  hasTombstones = false;
  maxTimestampDelta: Int64 = -Infinity;
  /** Records without a key, which no map can tell apart. */
  invalidCount = 0;
  #content: Uint8Array = EMPTY;
  /** Start and end of each run of adjacent records. */
  #runs = new Int32Array(64);
  #runCount = 0;

  /**
   * Scans the records of a batch.
   *
   * @returns False if they are corrupt.
   */
  find(walk: KeptWalk): boolean {
    const { cursor, baseOffset, map, marks, firstNumber, recordCount } = walk;
    const content = this.#content = cursor.bytes;
    this.count =
      this.sizeBytes =
      this.invalidCount =
      this.#runCount =
        0;
    this.hasTombstones = false;
    this.maxTimestampDelta = -Infinity;
    for (let i = 0; i < recordCount; i++) {
      const start = cursor.position;
      const bodySize = cursor.varint();
      const end = cursor.position + bodySize;
      cursor.skip(1);
      const timestampDelta = cursor.wideVarlong();
      const offset = baseOffset + cursor.varint();
      const keySize = cursor.varint();
      const keyStart = cursor.position;
      if (keySize > 0) cursor.skip(keySize);
      const hasValue = cursor.varint() >= 0;
      if (cursor.failed || bodySize < 0 || end > cursor.end) return false;
      if (cursor.position > end) return false;
      cursor.position = end;
      if (map !== null && offset <= map.latestOffset) {
        if (keySize < 0) {
          this.invalidCount++;
          continue;
        }
        if (!hasValue && !walk.keepsTombstones) continue;
        if (marks !== null && marks.has(firstNumber + i)) continue;
        const keyEnd = keyStart + keySize;
        if (map.supersedes(content, keyStart, keyEnd, offset)) continue;
      } else if (walk.erased?.has(offset)) continue;
      if (!hasValue) this.hasTombstones = true;
      if (timestampDelta > this.maxTimestampDelta) {
        this.maxTimestampDelta = timestampDelta;
      }
      this.#keep(start, end);
    }
    return cursor.position === cursor.end;
  }

  /** Moves the retained records together, over the others. @returns A view of them. */
  join(): Uint8Array {
    const runs = this.#runs;
    let end = runs[1];
    for (let i = 2; i < 2 * this.#runCount; i += 2) {
      this.#content.copyWithin(end, runs[i], runs[i + 1]);
      end += runs[i + 1] - runs[i];
    }
    return this.#content.subarray(runs[0], end);
  }

  /**
   * The retained records, with new timestamp deltas.
   *
   * @param timestampDelta Maps an old delta to the new one.
   */
  withTimestamps(timestampDelta: (old: Int64) => Int64): Uint8Array {
    const content = this.#content;
    // Nine bytes more for the delta, one for the length.
    const target = new Uint8Array(this.sizeBytes + this.count * 10);
    let position = 0;
    for (let i = 0; i < this.#runCount; i++) {
      const cursor = new VarintCursor(
        content,
        this.#runs[2 * i],
        this.#runs[2 * i + 1],
      );
      while (cursor.position < cursor.end) {
        const bodySize = cursor.varint();
        const bodyStart = cursor.position;
        cursor.skip(1);
        const old = cursor.wideVarlong();
        const oldSize = cursor.position - bodyStart - 1;
        const delta = timestampDelta(old);
        const end = bodyStart + bodySize;
        const newSize = bodySize - oldSize + varlongSize(delta);
        position = writeVarint(target, position, newSize);
        target[position++] = content[bodyStart];
        position = writeVarlong(target, position, delta);
        target.set(content.subarray(cursor.position, end), position);
        position += end - cursor.position;
        cursor.position = end;
      }
    }
    return target.subarray(0, position);
  }

  #keep(start: number, end: number): void {
    this.count++;
    this.sizeBytes += end - start;
    const last = 2 * this.#runCount - 1;
    if (last > 0 && this.#runs[last] === start) {
      this.#runs[last] = end;
      return;
    }
    if (2 * this.#runCount === this.#runs.length) {
      const larger = new Int32Array(this.#runs.length * 2);
      larger.set(this.#runs);
      this.#runs = larger;
    }
    this.#runs[2 * this.#runCount] = start;
    this.#runs[2 * this.#runCount + 1] = end;
    this.#runCount++;
  }
}

const EMPTY = new Uint8Array(0);
