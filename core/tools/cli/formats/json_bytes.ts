// Parses JSON from UTF-8, and keeps its strings as bytes. `JSON.parse` needs the input decoded
// and every string encoded again, which takes longer than the parsing.
//
// Source: RFC 8259.

import {
  decodeUtf8,
  decodeUtf8Lossy,
  encodeUtf8,
  isUtf8,
} from "../../../platform/base/bytes.ts";
import { type Token, tokenOf, WORD_BYTES } from "./token.ts";

/** A range of UTF-8. It is much cheaper to create than a view, which not every string needs. */
export class JsonString {
  constructor(
    private readonly buffer: ArrayBuffer,
    private readonly start: number,
    private readonly end: number,
  ) {}

  bytes(): Uint8Array {
    return new Uint8Array(this.buffer, this.start, this.end - this.start);
  }
}

/** Digits that a number cannot hold are a bigint. */
export type JsonValue =
  | JsonString
  | number
  | bigint
  | boolean
  | null
  | JsonValue[]
  | Map<string, JsonValue>;

const QUOTE = 0x22, COMMA = 0x2c, MINUS = 0x2d, ZERO = 0x30, COLON = 0x3a;
const OPEN_ARRAY = 0x5b, BACKSLASH = 0x5c, CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b, CLOSE_OBJECT = 0x7d;
const LETTER_U = 0x75;
const NULL = tokenOf("null");
/** Any number of this many digits is exact. */
const EXACT_DIGITS = 15;

/** The byte that each short escape stands for, by its second character; otherwise 0. */
const UNESCAPED = new Uint8Array(256);
for (const letter of '"\\/bfnrt') {
  UNESCAPED[letter.charCodeAt(0)] = JSON.parse(`"\\${letter}"`).charCodeAt(0);
}

/** Parses objects with known field names. */
export class JsonObjectParser {
  /** The first field of the last object that has none of the names. */
  unknownName: string | null = null;
  readonly #names: readonly string[];
  readonly #nameTokens: readonly Token[];
  /**
   * A free word, the input, and a word of zeros, at which every loop stops. The unescaped strings
   * overwrite it from the start, so they end at least a word before `#at`.
   */
  #buffer = new ArrayBuffer(0);
  #bytes = new Uint8Array(this.#buffer);
  #view = new DataView(this.#buffer);
  #at = 0;
  #stringsEnd = 0;

  constructor(names: readonly string[]) {
    this.#names = names;
    this.#nameTokens = names.map((name) => tokenOf(`${JSON.stringify(name)}:`));
  }

  /**
   * @returns The value for each name, valid until the next call.
   * @throws {SyntaxError} If the bytes are not one JSON object in UTF-8.
   */
  parse(bytes: Uint8Array): readonly (JsonValue | undefined)[] {
    const end = WORD_BYTES + bytes.length;
    if (end + WORD_BYTES > this.#bytes.length) {
      this.#buffer = new ArrayBuffer(2 * end);
      this.#bytes = new Uint8Array(this.#buffer);
      this.#view = new DataView(this.#buffer);
    }
    this.#bytes.set(bytes, WORD_BYTES);
    this.#view.setInt32(end, 0);
    const values = new Array<JsonValue | undefined>(this.#names.length);
    this.#at = WORD_BYTES;
    this.#stringsEnd = 0;
    this.unknownName = null;
    this.#expect(OPEN_OBJECT);
    if (!this.#skips(CLOSE_OBJECT)) {
      let index = -1;
      do {
        index = this.#nameIndex(index + 1);
        const value = this.#value();
        if (index >= 0) values[index] = value;
      } while (this.#skips(COMMA));
      this.#expect(CLOSE_OBJECT);
    }
    this.#peek();
    if (this.#at !== end) throw this.#invalid();
    return values;
  }

  /** Fields usually come in the order of the names. */
  #nameIndex(likely: number): number {
    this.#peek();
    for (let index = likely; index < this.#nameTokens.length; index++) {
      if (this.#skipsToken(this.#nameTokens[index])) return index;
    }
    const name = this.#name(), index = this.#names.indexOf(name);
    if (index < 0) this.unknownName ??= name;
    return index;
  }

  /** Reads a name and its colon. */
  #name(): string {
    if (this.#peek() !== QUOTE) throw this.#invalid();
    const name = decodeUtf8(this.#string().bytes());
    this.#expect(COLON);
    return name;
  }

  #value(): JsonValue {
    const first = this.#peek();
    if (first === QUOTE) return this.#string();
    if (first === OPEN_ARRAY) return this.#array();
    if (first === OPEN_OBJECT) return this.#object();
    return this.#skipsToken(NULL) ? null : this.#scalar();
  }

  #array(): JsonValue[] {
    const items: JsonValue[] = [];
    this.#at++;
    if (this.#skips(CLOSE_ARRAY)) return items;
    do items.push(this.#value()); while (this.#skips(COMMA));
    this.#expect(CLOSE_ARRAY);
    return items;
  }

  #object(): Map<string, JsonValue> {
    const fields = new Map<string, JsonValue>();
    this.#at++;
    if (this.#skips(CLOSE_OBJECT)) return fields;
    do {
      const name = this.#name();
      fields.set(name, this.#value());
    } while (this.#skips(COMMA));
    this.#expect(CLOSE_OBJECT);
    return fields;
  }

  /** A number or a boolean. The runtime parses all but short integers. */
  #scalar(): number | bigint | boolean {
    const bytes = this.#bytes, start = this.#at;
    const first = bytes[start] === MINUS ? start + 1 : start;
    let at = first, value = 0, isInteger = true;
    for (;; at++) {
      const byte = bytes[at];
      if (byte >= ZERO && byte <= ZERO + 9) value = 10 * value + (byte - ZERO);
      else if (
        byte <= 0x20 || byte === COMMA || byte === CLOSE_ARRAY ||
        byte === CLOSE_OBJECT
      ) break;
      else isInteger = false;
    }
    this.#at = at;
    isInteger &&= at === first + 1 || at > first && bytes[first] !== ZERO;
    if (isInteger && at - first <= EXACT_DIGITS) {
      return first === start ? value : -value;
    }
    const text = decodeUtf8Lossy(bytes.subarray(start, at));
    return isInteger && !Number.isSafeInteger(Number(text))
      ? BigInt(text)
      : JSON.parse(text);
  }

  /** Copies whole words, and keeps the bytes before the first special byte. `| 0` saves overflow checks. */
  #string(): JsonString {
    const view = this.#view, start = this.#stringsEnd;
    let at = this.#at + 1, to = start, bits = 0;
    for (;;) {
      const word = view.getInt32(at, true), marks = markSpecialBytes(word);
      view.setInt32(to, word, true);
      bits |= word;
      if (marks === 0) {
        at = at + 4 | 0;
        to = to + 4 | 0;
        continue;
      }
      const count = firstMarked(marks), byte = word >> 8 * count & 0xff;
      at = at + count + 1 | 0;
      to = to + count | 0;
      if (byte === QUOTE) break;
      if (byte !== BACKSLASH) throw this.#invalid();
      const unescaped = UNESCAPED[view.getUint8(at++)];
      if (unescaped !== 0) view.setUint8(to++, unescaped);
      else {
        this.#at = at - 2;
        const characters = this.#unicodeEscapes();
        this.#bytes.set(characters, to);
        to += characters.length;
        at = this.#at;
      }
    }
    this.#at = at;
    this.#stringsEnd = to;
    const string = new JsonString(this.#buffer, start, to);
    if ((bits & 0x80808080) !== 0 && !isUtf8(string.bytes())) {
      throw this.#invalid();
    }
    return string;
  }

  /** A run of `\uXXXX`, so that surrogate pairs stay together. */
  #unicodeEscapes(): Uint8Array {
    const bytes = this.#bytes;
    let text = "";
    for (
      ;
      bytes[this.#at] === BACKSLASH && bytes[this.#at + 1] === LETTER_U;
      this.#at += 6
    ) {
      let code = 0;
      for (let i = 2; i < 6; i++) {
        code = 16 * code +
          parseInt(String.fromCharCode(bytes[this.#at + i]), 16);
      }
      if (Number.isNaN(code)) throw this.#invalid();
      text += String.fromCharCode(code);
    }
    if (text === "") throw this.#invalid();
    return encodeUtf8(text);
  }

  /** Skips white space. @returns The next byte; 0 at the end. */
  #peek(): number {
    let byte = this.#bytes[this.#at];
    while (
      byte <= 0x20 &&
      (byte === 0x20 || byte === 9 || byte === 10 || byte === 13)
    ) byte = this.#bytes[++this.#at];
    return byte;
  }

  #skips(byte: number): boolean {
    if (this.#peek() !== byte) return false;
    this.#at++;
    return true;
  }

  #skipsToken({ words, sizeBytes }: Token): boolean {
    const view = this.#view, end = this.#at + sizeBytes;
    let at = this.#at, index = 0;
    for (; at + 4 < end; at += 4) {
      if (view.getInt32(at, true) !== words[index++]) return false;
    }
    // The shift drops the bytes after the token.
    if ((view.getInt32(at, true) ^ words[index]) << 8 * (at + 4 - end) !== 0) {
      return false;
    }
    this.#at = end;
    return true;
  }

  #expect(byte: number): void {
    if (!this.#skips(byte)) throw this.#invalid();
  }

  #invalid(): SyntaxError {
    return new SyntaxError(`Invalid JSON near byte ${this.#at - WORD_BYTES}`);
  }
}

/** @returns 0 if a word has no quote, backslash or control character; otherwise marks for `firstMarked`. */
export function markSpecialBytes(word: number): number {
  // Subtracting n sets the top bit of an ASCII byte below n. The first XOR swaps the quote with
  // the space, next to the control characters. The second turns the backslash into 0.
  return ((word ^ 0x02020202) - 0x21212121 | (word ^ 0x5c5c5c5c) - 0x01010101) &
    ~word & 0x80808080;
}

/** The index of the first marked byte. Later marks may be wrong, because subtraction borrows. */
function firstMarked(marks: number): number {
  return 31 - Math.clz32(marks & -marks) >> 3;
}
