// Finds the cells of a CSV row in its bytes, so that only the cells a query reads are decoded.

import { decodeUtf8, decodeUtf8Lossy } from "../../../platform/base/bytes.ts";
import { sliceText } from "../../values/json_scan.ts";
import { cellsOf } from "../formats/delimited.ts";
import { RecordError } from "../formats/format.ts";

const [QUOTE, MINUS, POINT, ZERO] = [0x22, 0x2d, 0x2e, 0x30];
/** A DOUBLE holds this many digits, and their power of ten, exactly. */
const DIGITS_MAX = 15;

export class CsvCells {
  /** Whether the last result of `number` had a decimal point. */
  hasPoint = false;
  readonly #code: number;
  /** Cell n lies between `#bounds[n] + 1` and `#bounds[n + 1]`. */
  readonly #bounds: Int32Array;
  #bytes: Uint8Array = new Uint8Array(0);
  /** The cells of a row that has quotes or is not ASCII. */
  #texts: readonly string[] | null = null;

  /** @param isLossy Whether invalid UTF-8 is replaced instead of rejected. */
  constructor(
    readonly delimiter: string,
    columnCount: number,
    readonly isLossy = false,
  ) {
    this.#code = delimiter.charCodeAt(0);
    this.#bounds = new Int32Array(columnCount + 1).fill(-1);
  }

  /**
   * Starts a row, and returns its number of cells.
   *
   * @throws {RecordError} If a quote is not closed, or the row is not UTF-8.
   */
  open(bytes: Uint8Array): number {
    const bounds = this.#bounds;
    const code = this.#code;
    const { length } = bytes;
    let count = 0;
    for (let at = 0; at < length; at++) {
      const byte = bytes[at];
      if (byte === QUOTE || byte >= 0x80) return this.#openText(bytes);
      if (byte === code && ++count < bounds.length) bounds[count] = at;
    }
    if (++count < bounds.length) bounds[count] = length;
    this.#bytes = bytes;
    this.#texts = null;
    return count;
  }

  #openText(bytes: Uint8Array): number {
    let text: string;
    try {
      text = this.isLossy ? decodeUtf8Lossy(bytes) : decodeUtf8(bytes);
    } catch {
      throw new RecordError("the row is not UTF-8; save the file as UTF-8");
    }
    return (this.#texts = cellsOf(text, this.delimiter)).length;
  }

  text(column: number): string {
    const bounds = this.#bounds;
    return this.#texts === null
      ? sliceText(this.#bytes, bounds[column] + 1, bounds[column + 1])
      : this.#texts[column];
  }

  /** The value of a short, plain number such as `-12.5`; NaN if `text` must be parsed instead. */
  number(column: number): number {
    if (this.#texts !== null) return NaN;
    const bytes = this.#bytes;
    const start = this.#bounds[column] + 1;
    const end = this.#bounds[column + 1];
    if (start === end || end - start > DIGITS_MAX) return NaN;
    const first = bytes[start] === MINUS ? start + 1 : start;
    // A leading zero marks a code, such as 007.
    if (
      first === end ||
      bytes[first] === ZERO && first + 1 < end && bytes[first + 1] !== POINT
    ) return NaN;
    let digits = 0;
    let divisor = 0;
    for (let at = first; at < end; at++) {
      const digit = bytes[at] - ZERO;
      if (digit >= 0 && digit <= 9) {
        digits = digits * 10 + digit;
        divisor *= 10;
      } else if (bytes[at] === POINT && divisor === 0 && at > first) {
        divisor = 1;
      } else return NaN;
    }
    if (divisor === 1) return NaN;
    this.hasPoint = divisor > 0;
    return (first === start ? digits : -digits) / (divisor || 1);
  }
}
