// Finds a text in records, ignoring case and whether accents are composed. Bytes are decoded only
// if they contain the longest ASCII part of the text, which Horspool's algorithm looks for.
//
// In JSON, the text also matches the characters that escapes stand for: Python writes `ü` as
// `\u00fc`, PHP writes `/` as `\/`, and Go and .NET escape ASCII characters such as `&` and `+`.

import { decodeUtf8Lossy, encodeUtf8 } from "../../../platform/base/bytes.ts";
import type { PrintedRecord } from "./printed_record.ts";

/** What may be the lower case of a character outside ASCII: the Kelvin sign gives `k`, and `İ` gives `i` with U+0307. */
const NOT_ONLY_ASCII = /[k\u0080-\uffff]|i(?=\u0307|$)/;

const LOWER_CASE = Uint8Array.from(
  { length: 256 },
  (_, byte) => byte >= 0x41 && byte <= 0x5a ? byte + 0x20 : byte,
);

const BACKSLASH = 0x5c;
/** An object, an array or a string, possibly after a schema id. */
const JSON_START = /^(?:\0[^]{1,4}?)?\s*[[{"]/;
/** The repetition is bounded, because each one takes space on the stack. */
const JSON_ESCAPES = /(?:\\(?:u[\da-fA-F]{4}|["\\/bfnrt])){1,1000}/g;
/** The characters that have an escape other than `\u`. */
const SHORTLY_ESCAPED = /["\\/\b\f\n\r\t]/;

export class TextSearch {
  readonly #text: string;
  readonly #isAscii: boolean;
  readonly #part: Uint8Array;
  /** How far the search may advance, by the last byte of its window. */
  readonly #steps: Int32Array;
  /** How the escapes start that can hide the text. JSON inside a JSON string has many others. */
  readonly #escapeStart: string;

  constructor(text: string) {
    this.#text = text.toLowerCase().normalize();
    this.#isAscii = !/[\u0080-\uffff]/.test(this.#text);
    const part = this.#part = encodeUtf8(
      this.#text.split(NOT_ONLY_ASCII).reduce((a, b) =>
        b.length > a.length ? b : a
      ),
    );
    this.#escapeStart = SHORTLY_ESCAPED.test(text) ? "\\" : "\\u";
    const head = part.subarray(0, -1);
    this.#steps = Int32Array.from(
      LOWER_CASE,
      (byte) => head.length - head.lastIndexOf(byte),
    );
  }

  /** Whether the key, the value or a header contains the text. */
  isIn({ key, value, headers }: PrintedRecord): boolean {
    if (this.#isInBytes(value) || this.#isInBytes(key)) return true;
    for (const header of headers) {
      if (this.#isInText(header.key) || this.#isInBytes(header.value)) {
        return true;
      }
    }
    return false;
  }

  /** Whether a string contains the text, as `isIn` decides for its bytes. */
  isInString(text: string): boolean {
    return this.#isInText(text) || this.#isInJson(text);
  }

  /** Whether a string is the text. */
  equals(text: string): boolean {
    return text.toLowerCase().normalize() === this.#text;
  }

  #isInText(text: string): boolean {
    const lower = text.toLowerCase();
    return lower.includes(this.#text) ||
      (!this.#isAscii && lower.normalize().includes(this.#text));
  }

  #isInBytes(bytes: Uint8Array | null): boolean {
    if (bytes === null) return false;
    const isStored = this.#hasPart(bytes) &&
      (this.#part.length === this.#text.length ||
        this.#isInText(decodeUtf8Lossy(bytes)));
    return isStored ||
      (bytes.includes(BACKSLASH) && this.#isInJson(decodeUtf8Lossy(bytes)));
  }

  #isInJson(text: string): boolean {
    return text.includes(this.#escapeStart) && JSON_START.test(text) &&
      this.#isInText(
        text.replace(JSON_ESCAPES, (escapes) => JSON.parse(`"${escapes}"`)),
      );
  }

  #hasPart(bytes: Uint8Array): boolean {
    const part = this.#part, steps = this.#steps, last = part.length - 1;
    if (last < 0) return true;
    for (let at = last; at < bytes.length; at += steps[bytes[at]]) {
      for (
        let back = 0;
        LOWER_CASE[bytes[at - back]] === part[last - back];
        back++
      ) {
        if (back === last) return true;
      }
    }
    return false;
  }
}
