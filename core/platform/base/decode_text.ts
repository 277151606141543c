// Turns the bytes that users supply into text: UTF-8, or the encoding that a byte order mark
// names. Nothing is guessed, and invalid text is rejected with its line number.

import { concatBytes, decodeUtf8, encodeUtf8, isUtf8 } from "./bytes.ts";
import { byHead, type ReadChunk } from "./read_chunk.ts";

/** The bytes are not valid text; `message` describes them, without naming the file. */
export class EncodingError extends Error {
  override readonly name = "EncodingError";
  /** @param line From 1; the first line if the error is about the whole file. */
  constructor(message: string, readonly line: number) {
    super(message);
  }
}

const MARKS = {
  "utf-8": [0xef, 0xbb, 0xbf],
  "utf-16le": [0xff, 0xfe],
  "utf-16be": [0xfe, 0xff],
};

type Encoding = keyof typeof MARKS;

/**
 * The text of a file, without its byte order mark.
 *
 * ```ts
 * import { strictEqual } from "node:assert/strict";
 * import { decodeText } from "./decode_text.ts";
 *
 * strictEqual(decodeText(Uint8Array.of(0xff, 0xfe, 0x61, 0)), "a");
 * ```
 *
 * @throws {EncodingError} If the bytes are invalid in their encoding.
 */
export function decodeText(bytes: Uint8Array): string {
  const text = asUtf8(bytes);
  checkUtf8(text);
  return decodeUtf8(text);
}

/** As `decodeText`, but the text stays bytes, and those of UTF-8 are not checked. */
export function asUtf8(bytes: Uint8Array): Uint8Array {
  return converter(bytes)(bytes, true);
}

/** As `asUtf8`, for a stream. */
export function utf8Chunks(read: ReadChunk): ReadChunk {
  return byHead(read, (head, whole) => {
    const convert = converter(head);
    return async () => {
      for (let chunk; (chunk = await whole()) !== null;) {
        const text = convert(chunk, false);
        if (text.length > 0) return text;
      }
      // Throws if the stream ends inside a character.
      convert(new Uint8Array(0), true);
      return null;
    };
  });
}

/** Decodes the chunks of a UTF-8 stream; `null` ends it. The function throws an `EncodingError`. */
export function utf8Decoder(): (chunk: Uint8Array | null) => string {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  let line = 1;
  return (chunk) => {
    try {
      const text = decoder.decode(chunk ?? undefined, {
        stream: chunk !== null,
      });
      line += text.split("\n").length - 1;
      return text;
    } catch {
      throw chunk === null
        ? new EncodingError(
          "expected UTF-8 text, but it ends inside a character",
          line,
        )
        : encodingError(chunk, "utf-8", line);
    }
  };
}

/** @throws {EncodingError} */
export function checkUtf8(bytes: Uint8Array, firstLine = 1): void {
  if (!isUtf8(bytes)) throw encodingError(bytes, "utf-8", firstLine);
}

/** Converts the chunks of a text whose first chunk is `head`. */
function converter(
  head: Uint8Array,
): (chunk: Uint8Array, isLast: boolean) => Uint8Array {
  const marked = (Object.keys(MARKS) as Encoding[]).find((name) =>
    MARKS[name].every((byte, index) => head[index] === byte)
  );
  if (marked === undefined) checkNotWide(head);
  if (marked === undefined || marked === "utf-8") {
    return (chunk) => marked && chunk === head ? chunk.subarray(3) : chunk;
  }
  const decoder = new TextDecoder(marked, { fatal: true });
  let line = 1;
  /** The first half of a code unit, which an error must not misalign. */
  let odd: Uint8Array = new Uint8Array(0);
  return (chunk, isLast) => {
    const bytes = concatBytes([odd, chunk]);
    odd = bytes.subarray(bytes.length & ~1);
    try {
      const text = decoder.decode(chunk, { stream: !isLast });
      line += text.split("\n").length - 1;
      return encodeUtf8(text);
    } catch {
      throw encodingError(bytes, marked, line);
    }
  };
}

/** UTF-16 without its mark would pass as UTF-8, with a zero beside each letter. A single zero may be data. */
function checkNotWide([a, b, c, d]: Uint8Array): void {
  if (
    d !== undefined && (a === 0) !== (b === 0) && (a === 0) === (c === 0) &&
    (b === 0) === (d === 0)
  ) {
    throw new EncodingError(
      "expected UTF-8 text, got UTF-16 without a byte order mark: save it as UTF-8",
      1,
    );
  }
}

function encodingError(
  bytes: Uint8Array,
  encoding: Encoding,
  firstLine: number,
): EncodingError {
  const lines = new TextDecoder(encoding).decode(bytes).split(/\r\n|\r|\n/);
  const index = Math.max(0, lines.findIndex((line) => line.includes("\ufffd")));
  const at = lines[index].indexOf("\ufffd");
  const near = lines[index].slice(Math.max(0, at - 30), at + 30).trim();
  return new EncodingError(
    `expected ${encoding.toUpperCase()} text, got ${JSON.stringify(near)}: ` +
      "it is of another encoding, or no text; save it as UTF-8",
    firstLine + index,
  );
}
