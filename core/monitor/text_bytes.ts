// Text as UTF-8, put together in place. Tens of thousands of lines made of strings would
// take twice the time, and bring on the garbage collector, for which requests wait.

import { encodeUtf8 } from "../base/bytes.ts";

const [NEWLINE, QUOTE, BACKSLASH] = encodeUtf8('\n"\\');

/** See the file's header. */
export class TextBytes {
  length = 0;
  #bytes = new Uint8Array(64);
  #view = new DataView(this.#bytes.buffer);

  /** What was written; it holds until more is. */
  take(): Uint8Array {
    const written = this.#bytes.subarray(0, this.length);
    this.length = 0;
    return written;
  }

  add(bytes: Uint8Array): void {
    this.#room(bytes.length).set(bytes, this.length);
    this.length += bytes.length;
  }

  addPart(other: TextBytes, from: number, to: number): void {
    this.#room(to - from);
    const source = other.#view;
    const target = this.#view;
    let end = this.length;
    let at = from;
    for (; at + 4 <= to; at += 4, end += 4) {
      target.setInt32(end, source.getInt32(at, true), true);
    }
    for (; at < to; at++) target.setUint8(end++, source.getUint8(at));
    this.length = end;
  }

  addAscii(text: string): void {
    const bytes = this.#room(text.length);
    let end = this.length;
    for (let at = 0; at < text.length; at++) bytes[end++] = text.charCodeAt(at);
    this.length = end;
  }

  addEscaped(text: string): void {
    const bytes = this.#room(text.length);
    let end = this.length;
    for (let at = 0; at < text.length; at++) {
      const unit = text.charCodeAt(at);
      if (
        unit > 0x7f || unit === NEWLINE || unit === QUOTE || unit === BACKSLASH
      ) return this.add(encodeUtf8(escaped(text)));
      bytes[end++] = unit;
    }
    this.length = end;
  }

  #room(count: number): Uint8Array {
    if (this.length + count > this.#bytes.length) {
      const larger = new Uint8Array(2 * (this.length + count));
      larger.set(this.#bytes);
      this.#bytes = larger;
      this.#view = new DataView(larger.buffer);
    }
    return this.#bytes;
  }
}

/** Any text, with `\` before quotes and backslashes, and newlines as `\n`. */
export function escaped(text: string): string {
  return text.replace(/[\\"]/g, "\\$&").replaceAll("\n", "\\n");
}
