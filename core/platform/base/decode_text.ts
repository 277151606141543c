// Decodes user-supplied text to a string: UTF-8, or the encoding that a byte order mark
// indicates.
//
// All user-written text is decoded here. Code pages cannot be distinguished from each
// other, so invalid UTF-8 is rejected with its line number.

/** The bytes are not valid text; `message` describes them, without naming the file. */
export class EncodingError extends Error {
  override readonly name = "EncodingError";
  /** @param line From 1; the first line if the error is about the whole file. */
  constructor(message: string, readonly line: number) {
    super(message);
  }
}

/** A byte order mark's encoding and length. */
export interface ByteOrderMark {
  readonly encoding: "utf-8" | "utf-16le" | "utf-16be";
  readonly sizeBytes: number;
}

/** The byte order mark that text begins with; `null` for none. */
export function byteOrderMark(bytes: Uint8Array): ByteOrderMark | null {
  const [first, second, third] = bytes;
  if (first === 0xef && second === 0xbb && third === 0xbf) {
    return { encoding: "utf-8", sizeBytes: 3 };
  }
  if (first === 0xff && second === 0xfe) {
    return { encoding: "utf-16le", sizeBytes: 2 };
  }
  return first === 0xfe && second === 0xff
    ? { encoding: "utf-16be", sizeBytes: 2 }
    : null;
}

/** Whether every other byte of the beginning is a zero; a file of only zeroes is not text. */
export function isUnmarkedUtf16(bytes: Uint8Array): boolean {
  return byteOrderMark(bytes) === null && (bytes[0] === 0) !== (bytes[1] === 0);
}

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
  const mark = byteOrderMark(bytes);
  const rest = bytes.subarray(mark?.sizeBytes ?? 0);
  if (isUnmarkedUtf16(bytes)) {
    throw new EncodingError(
      "expected UTF-8 text, got UTF-16 without a byte order mark: save it as " +
        "UTF-8",
      1,
    );
  }
  const encoding = mark?.encoding ?? "utf-8";
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: true })
      .decode(rest);
  } catch {
    throw encodingError(rest, encoding);
  }
}

function encodingError(
  bytes: Uint8Array,
  encoding: ByteOrderMark["encoding"],
): EncodingError {
  const lines = new TextDecoder(encoding).decode(bytes).split(/\r\n|\r|\n/);
  const index = lines.findIndex((line) => line.includes("\ufffd"));
  const at = lines[index].indexOf("\ufffd");
  const near = lines[index].slice(Math.max(0, at - 30), at + 30).trim();
  return new EncodingError(
    `expected ${encoding.toUpperCase()} text, got ${JSON.stringify(near)}: ` +
      "it is of another encoding, or no text; save it as UTF-8",
    index + 1,
  );
}
