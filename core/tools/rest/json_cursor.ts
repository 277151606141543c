// Walks through a JSON body once, checks its syntax, and hands out its values as the client wrote
// them. `JSON.parse` would round numbers and reorder fields.
//
// Source: RFC 8259.

import { encodeUtf8, isUtf8 } from "../../platform/base/bytes.ts";
import {
  compactText,
  sliceText,
  stringValue,
} from "../../processing/values/json_scan.ts";
import { markSpecialBytes } from "../cli/formats/json_bytes.ts";
import { RestError } from "./rest_error.ts";

const QUOTE = 0x22, COMMA = 0x2c, COLON = 0x3a, BACKSLASH = 0x5c;
const OPEN_ARRAY = 0x5b, CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b, CLOSE_OBJECT = 0x7d;
const LETTER_N = 0x6e, ZERO = 0x30, NINE = 0x39;
const DEPTH_MAX = 500;

const SCALAR =
  /^(?:-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null)$/;
const ESCAPE = /^\\(?:["\\/bfnrt]|u[\da-fA-F]{4})/;
const SHORT_ESCAPES = new Set(encodeUtf8('"\\/bfnrt'));

/** Its methods throw a `RestError` with status 400 if the body is not JSON. */
export class JsonCursor {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;
  #depth = 0;
  #blankCount = 0;

  constructor(bytes: Uint8Array) {
    if (!isUtf8(bytes)) throw new RestError(400, "the body is not UTF-8");
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** The kind of the next value. */
  get kind(): "object" | "array" | "string" | "null" | "other" {
    switch (this.#peek()) {
      case OPEN_OBJECT:
        return "object";
      case OPEN_ARRAY:
        return "array";
      case QUOTE:
        return "string";
      case LETTER_N:
        return "null";
      default:
        return "other";
    }
  }

  /** Reads an object. `read` must read the value of each field. */
  fields(read: (name: string) => void): void {
    if (!this.#open(OPEN_OBJECT, CLOSE_OBJECT)) return;
    do {
      const name = this.string();
      this.#expect(COLON);
      read(name);
    } while (this.#hasMore(CLOSE_OBJECT));
  }

  /** Reads an array. `read` must read each item. */
  items(read: (index: number) => void): void {
    if (!this.#open(OPEN_ARRAY, CLOSE_ARRAY)) return;
    let index = 0;
    do read(index++); while (this.#hasMore(CLOSE_ARRAY));
  }

  string(): string {
    this.#peek();
    const start = this.#at;
    const hasEscapes = this.#skipString();
    return hasEscapes
      ? stringValue(this.#bytes, start, this.#at)
      : sliceText(this.#bytes, start + 1, this.#at - 1);
  }

  /** The JSON of the next value, without the blanks between its parts. */
  json(): Uint8Array {
    this.#peek();
    const start = this.#at, blankCount = this.#blankCount;
    this.skip();
    return blankCount === this.#blankCount
      ? this.#bytes.subarray(start, this.#at)
      : encodeUtf8(compactText(this.#bytes, start, this.#at));
  }

  skip(): void {
    const first = this.#peek();
    if (first === QUOTE) this.#skipString();
    else if (first === OPEN_ARRAY) {
      if (!this.#open(OPEN_ARRAY, CLOSE_ARRAY)) return;
      do this.skip(); while (this.#hasMore(CLOSE_ARRAY));
    } else if (first === OPEN_OBJECT) {
      if (!this.#open(OPEN_OBJECT, CLOSE_OBJECT)) return;
      do {
        this.#skipString();
        this.#expect(COLON);
        this.skip();
      } while (this.#hasMore(CLOSE_OBJECT));
    } else this.#skipScalar();
  }

  /** Checks that nothing follows. */
  end(): void {
    if (this.#peek() !== -1) throw this.#invalid();
  }

  /** @returns Whether the string has escapes. */
  #skipString(): boolean {
    this.#expect(QUOTE);
    const bytes = this.#bytes, view = this.#view, lastWord = bytes.length - 4;
    let at = this.#at, hasEscapes = false;
    for (;;) {
      while (
        at <= lastWord && markSpecialBytes(view.getInt32(at, true)) === 0
      ) at = at + 4 | 0;
      let byte: number;
      do byte = at < bytes.length ? bytes[at++] : -1; while (
        byte >= 0x20 && byte !== QUOTE && byte !== BACKSLASH
      );
      this.#at = at;
      if (byte === QUOTE) return hasEscapes;
      const isEscape = byte === BACKSLASH && (SHORT_ESCAPES.has(bytes[at]) ||
        ESCAPE.test(String.fromCharCode(...bytes.subarray(at - 1, at + 5))));
      if (!isEscape) throw this.#invalid();
      hasEscapes = true;
      at++;
    }
  }

  #skipScalar(): void {
    const bytes = this.#bytes, start = this.#at;
    let at = start, isDigits = bytes[start] !== ZERO;
    for (; at < bytes.length; at++) {
      const byte = bytes[at];
      if (byte >= ZERO && byte <= NINE) continue;
      if (
        byte <= 0x20 || byte >= 0x80 || byte === COMMA ||
        byte === CLOSE_ARRAY || byte === CLOSE_OBJECT
      ) break;
      isDigits = false;
    }
    if (
      at === start || !isDigits && !SCALAR.test(sliceText(bytes, start, at))
    ) {
      throw this.#invalid();
    }
    this.#at = at;
  }

  /** @returns False if the array or object is empty, and has been read. */
  #open(open: number, close: number): boolean {
    this.#expect(open);
    if (this.#peek() === close) {
      this.#at++;
      return false;
    }
    if (++this.#depth <= DEPTH_MAX) return true;
    throw new RestError(
      400,
      `the body is nested more than ${DEPTH_MAX} levels deep`,
    );
  }

  #hasMore(close: number): boolean {
    const hasMore = this.#peek() === COMMA;
    this.#expect(hasMore ? COMMA : close);
    if (!hasMore) this.#depth--;
    return hasMore;
  }

  #expect(byte: number): void {
    if (this.#peek() !== byte) throw this.#invalid();
    this.#at++;
  }

  /** Skips blanks. @returns The next byte; -1 at the end. */
  #peek(): number {
    const bytes = this.#bytes;
    for (; this.#at < bytes.length; this.#at++, this.#blankCount++) {
      const byte = bytes[this.#at];
      if (
        byte > 0x20 || byte !== 0x20 && byte !== 9 && byte !== 10 && byte !== 13
      ) {
        return byte;
      }
    }
    return -1;
  }

  #invalid(): RestError {
    return new RestError(400, `the body is invalid JSON near byte ${this.#at}`);
  }
}

export function isJson(bytes: Uint8Array): boolean {
  try {
    const json = new JsonCursor(bytes);
    json.skip();
    json.end();
    return true;
  } catch {
    return false;
  }
}

/**
 * The value at a path such as `alerts.0.labels.job`: the text of a string, and the JSON of any other
 * value. `null` if the value is null or missing.
 */
export function fieldAt(body: Uint8Array, path: string): Uint8Array | null {
  const json = new JsonCursor(body);
  let found: Uint8Array | null = null;
  const visit = (rest: string): void => {
    const enter = (step: string | number): void => {
      if (rest === `${step}`) {
        const { kind } = json;
        const value = kind === "string"
          ? encodeUtf8(json.string())
          : json.json();
        found = kind === "null" ? null : value;
      } else if (rest.startsWith(`${step}.`)) {
        visit(rest.slice(`${step}.`.length));
      } else json.skip();
    };
    if (json.kind === "object") json.fields(enter);
    else if (json.kind === "array") json.items(enter);
    else json.skip();
  };
  visit(path);
  json.end();
  return found;
}
