// The values of one primitive column of a row group, in the bytes of its data page.
//
// Source: Apache Parquet format, "Encodings" (PLAIN and RLE) and "Nested Encoding".

import type { ColumnMetaData, SchemaElement } from "hyparquet";

const HIGH = 2 ** 32;
/** Up to here a loop copies faster than a call into the runtime. */
const LOOPED_BYTES_MAX = 24;

/** Each entry is a call of `level`, and then of one method for its value, unless it is null. */
export class ColumnBuffer {
  data: Uint8Array = new Uint8Array(256);
  view: DataView = new DataView(this.data.buffer);
  /** The bytes of `data` in use. A caller of `reserve` advances it. */
  sizeBytes = 0;
  entryCount = 0;
  /** For each entry, the repetition level above the definition level. */
  #levels: Uint16Array = new Uint16Array(64);
  #rowCount = 0;
  #rowStartEntry = 0;
  #rowStartBytes = 0;

  constructor(
    readonly element: SchemaElement,
    readonly path: readonly string[],
    readonly definitionMax: number,
    readonly repetitionMax: number,
  ) {}

  level(repetition: number, definition: number): void {
    const index = this.entryCount++;
    if (repetition === 0) {
      this.#rowCount++;
      this.#rowStartEntry = index;
      this.#rowStartBytes = this.sizeBytes;
    }
    if (index === this.#levels.length) {
      const grown = new Uint16Array(4 * index);
      grown.set(this.#levels);
      this.#levels = grown;
    }
    this.#levels[index] = repetition << 8 | definition;
  }

  reserve(count: number): void {
    if (this.sizeBytes + count > this.data.length) this.#grow(count);
  }

  boolean(value: boolean): void {
    this.reserve(1);
    this.data[this.sizeBytes++] = value ? 1 : 0;
  }

  int32(value: number): void {
    this.reserve(4);
    this.view.setInt32(this.sizeBytes, value, true);
    this.sizeBytes += 4;
  }

  /** @param value A safe integer. */
  int64(value: number): void {
    this.reserve(8);
    const high = Math.floor(value / HIGH);
    this.view.setUint32(this.sizeBytes, value - high * HIGH, true);
    this.view.setInt32(this.sizeBytes + 4, high, true);
    this.sizeBytes += 8;
  }

  /** Adds an integer in the column's physical type, which must be able to hold it. */
  bigint(value: bigint): void {
    const { type, type_length: sizeBytes = 8 } = this.element;
    if (type === "INT32") return this.int32(Number(value));
    this.reserve(sizeBytes);
    if (type === "INT64") this.view.setBigInt64(this.sizeBytes, value, true);
    else {
      for (let at = sizeBytes - 1; at >= 0; at--, value >>= 8n) {
        this.data[this.sizeBytes + at] = Number(value & 0xffn);
      }
    }
    this.sizeBytes += sizeBytes;
  }

  double(value: number): void {
    this.reserve(8);
    this.view.setFloat64(this.sizeBytes, value, true);
    this.sizeBytes += 8;
  }

  bytes(source: Uint8Array, start = 0, end: number = source.length): void {
    const count = end - start;
    this.reserve(4 + count);
    const { data } = this, at = this.sizeBytes + 4;
    this.view.setInt32(at - 4, count, true);
    if (count > LOOPED_BYTES_MAX) data.set(source.subarray(start, end), at);
    else for (let i = 0; i < count; i++) data[at + i] = source[start + i];
    this.sizeBytes = at + count;
  }

  /** Makes the only value, which has no level yet, that of all rows of a top-level column. */
  repeat(rowCount: number): void {
    const endBytes = rowCount * this.sizeBytes;
    this.reserve(endBytes);
    for (let at = this.sizeBytes; at < endBytes; at *= 2) {
      this.data.copyWithin(at, 0, Math.min(at, endBytes - at));
    }
    this.sizeBytes = endBytes;
    if (this.#levels.length < rowCount) {
      this.#levels = new Uint16Array(rowCount);
    }
    this.#levels.fill(1, 0, this.entryCount = rowCount);
  }

  /** Drops the entries of the last row, if it is beyond `rowCount`. */
  truncate(rowCount: number): void {
    if (this.#rowCount === rowCount) return;
    this.#rowCount = rowCount;
    this.entryCount = this.#rowStartEntry;
    this.sizeBytes = this.#rowStartBytes;
  }

  clear(): void {
    this.sizeBytes = this.entryCount = this.#rowCount = 0;
  }

  /** An upper bound of what `writePage` writes. */
  get pageBytesMax(): number {
    return 8 + 4 * this.entryCount + this.sizeBytes;
  }

  /** Writes the content of a data page of version 1. @returns Its size. */
  writePage(page: Uint8Array): number {
    let at = this.repetitionMax === 0 ? 0 : this.#writeLevels(page, 0, 8);
    at = this.#writeLevels(page, at, 0);
    const { data, sizeBytes } = this;
    if (this.element.type !== "BOOLEAN") {
      page.set(data.subarray(0, sizeBytes), at);
      return at + sizeBytes;
    }
    const end = at + Math.ceil(sizeBytes / 8);
    page.fill(0, at, end);
    for (let i = 0; i < sizeBytes; i++) {
      page[at + (i >> 3)] |= data[i] << (i & 7);
    }
    return end;
  }

  /** The range of a column of numbers or times, by which readers skip row groups. */
  statistics(): ColumnMetaData["statistics"] {
    const { view, sizeBytes, element: { type, converted_type } } = this;
    const isDouble = type === "DOUBLE", step = type === "INT32" ? 4 : 8;
    if (!isDouble && !type!.startsWith("INT") || converted_type === "DECIMAL") {
      return undefined;
    }
    let min = Infinity, max = -Infinity;
    for (let at = 0; at < sizeBytes; at += step) {
      const value = isDouble
        ? view.getFloat64(at, true)
        : step === 4
        ? view.getInt32(at, true)
        : view.getInt32(at + 4, true) * HIGH + view.getUint32(at, true);
      if (Number.isNaN(value)) return undefined;
      if (value < min) min = value;
      if (value > max) max = value;
    }
    const isExact = isDouble ? Number.isFinite : Number.isSafeInteger;
    if (!isExact(min) || !isExact(max)) return undefined;
    return {
      min_value: isDouble && min === 0 ? -0 : min,
      max_value: max + 0,
      null_count: BigInt(this.entryCount - sizeBytes / step),
    };
  }

  /** Writes only runs; the page's compression shortens those of irregular levels. */
  #writeLevels(page: Uint8Array, start: number, shift: number): number {
    const levels = this.#levels, { entryCount } = this, mask = 0xff << shift;
    let at = start + 4;
    for (let index = 0; index < entryCount;) {
      const first = index, level = levels[index++] & mask;
      while (index < entryCount && (levels[index] & mask) === level) index++;
      let header = 2 * (index - first);
      for (; header >= 0x80; header >>>= 7) page[at++] = header | 0x80;
      page[at++] = header;
      page[at++] = level >> shift;
    }
    new DataView(page.buffer, page.byteOffset)
      .setInt32(start, at - start - 4, true);
    return at;
  }

  #grow(count: number): void {
    const grown = new Uint8Array(2 * (this.sizeBytes + count));
    grown.set(this.data.subarray(0, this.sizeBytes));
    this.data = grown;
    this.view = new DataView(grown.buffer);
  }
}
