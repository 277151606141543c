// Finds the cells of a CSV row in its bytes, so that only the cells a query reads are decoded.

import { sliceText } from "../../values/json_scan.ts";
import { RecordError } from "../formats/format.ts";

const [SPACE, QUOTE, MINUS, POINT, ZERO] = [0x20, 0x22, 0x2d, 0x2e, 0x30];
/** A DOUBLE holds this many digits, and their power of ten, exactly. */
const DIGITS_MAX = 15;
/** What follows a backslash in PostgreSQL's text format, and what it stands for. */
const ESCAPES: Readonly<Record<string, string>> = {
  "\\": "\\",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
};

export class CsvCells {
  /** Whether the last result of `number` had a decimal point. */
  hasPoint = false;
  /** The range of each cell in the row, without its outer quotes. */
  readonly starts: Int32Array;
  readonly ends: Int32Array;
  /** 1 for a cell in quotes, in which each quote is doubled. */
  readonly areQuoted: Uint8Array;
  readonly #code: number;
  readonly #isSpaced: boolean;
  #bytes: Uint8Array = new Uint8Array(0);

  /** @param isEscaped Whether the file is in PostgreSQL's text format, which has escapes and no quoting. */
  constructor(
    delimiter: string,
    header: readonly string[],
    private readonly isEscaped: boolean = false,
  ) {
    this.#code = delimiter.charCodeAt(0);
    this.#isSpaced = !isEscaped && header.length > 1 &&
      header.slice(1).every((cell) => cell.startsWith(" "));
    this.starts = new Int32Array(header.length);
    this.ends = new Int32Array(header.length);
    this.areQuoted = new Uint8Array(header.length);
  }

  /**
   * Starts a row of valid UTF-8. If the header has a space after each delimiter, so may the row.
   *
   * @returns Its number of cells; -1 if a cell continues after its closing quote, or has none.
   */
  split(bytes: Uint8Array): number {
    const { starts, ends, areQuoted } = this;
    const code = this.#code;
    const { length } = this.#bytes = bytes;
    for (let count = 0, at = 0;; at++) {
      if (this.#isSpaced && count > 0 && bytes[at] === SPACE) at++;
      const isQuoted = at < length && bytes[at] === QUOTE && !this.isEscaped;
      const start = isQuoted ? ++at : at;
      let end: number;
      if (isQuoted) {
        for (; at < length; at++) {
          if (bytes[at] !== QUOTE) continue;
          if (at + 1 === length || bytes[at + 1] !== QUOTE) break;
          at++;
        }
        if (at >= length) return -1;
        end = at++;
        while (at < length && bytes[at] === SPACE && code !== SPACE) at++;
        if (at < length && bytes[at] !== code) return -1;
      } else {
        while (at < length && bytes[at] !== code) at++;
        end = at;
      }
      if (count < starts.length) {
        starts[count] = start;
        ends[count] = end;
        areQuoted[count] = isQuoted ? 1 : 0;
      }
      count++;
      if (at >= length) return count;
    }
  }

  /** As `split`. @throws {RecordError} Unless the row has a cell for each column. */
  open(bytes: Uint8Array): void {
    const count = this.split(bytes), { length } = this.starts;
    if (count === length) return;
    throw new RecordError(
      count < 0
        ? 'a quote in a cell is not closed, or not doubled; write "" for a quote inside quotes'
        : `${count} values for ${length} columns; correct the row, or name the separator with --delimiter`,
    );
  }

  /** Whether all cells of the row are empty. */
  get isEmpty(): boolean {
    const { starts, ends } = this;
    for (let column = 0; column < starts.length; column++) {
      if (starts[column] < ends[column]) return false;
    }
    return true;
  }

  text(column: number): string {
    const text = sliceText(this.#bytes, this.starts[column], this.ends[column]);
    if (this.isEscaped) {
      return text.replace(/\\([\\bfnrtv])/g, (_, letter) => ESCAPES[letter]);
    }
    // `replaceAll` takes much more memory for a long cell.
    return this.areQuoted[column] === 1 && text.includes('"')
      ? text.split('""').join('"')
      : text;
  }

  /** The value of a short, plain number such as `-12.5`; NaN if `text` must be parsed instead. */
  number(column: number): number {
    const bytes = this.#bytes;
    const start = this.starts[column];
    const end = this.ends[column];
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
