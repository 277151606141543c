// Joins byte arrays, and converts bytes to and from hex, base64 and UTF-8.

import { newBytes } from "./new_bytes.ts";

/** No bytes. */
export const NO_BYTES: Uint8Array<ArrayBuffer> = new Uint8Array(0);

const encoder = new TextEncoder();
const strictDecoder = new TextDecoder("utf-8", {
  fatal: true,
  ignoreBOM: true,
});
const lenientDecoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** All parts one after another, as a copy. */
export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  let sizeBytes = 0;
  for (const part of parts) sizeBytes += part.length;
  const whole = new Uint8Array(sizeBytes);
  let position = 0;
  for (const part of parts) {
    whole.set(part, position);
    position += part.length;
  }
  return whole;
}

/** Whether two byte sequences are the same. */
export function bytesEqual(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

/** Order by unsigned bytes: negative, 0 or positive. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const size = Math.min(a.length, b.length);
  for (let i = 0; i < size; i++) if (a[i] !== b[i]) return a[i] - b[i];
  return a.length - b.length;
}

/** The longest text that is converted here: a call into the runtime takes several times as long. */
const SHORT_TEXT = 32;

/** UTF-8 of a text; lone surrogates become U+FFFD. */
export function encodeUtf8(text: string): Uint8Array<ArrayBuffer> {
  const size = text.length;
  if (size > SHORT_TEXT) return encoder.encode(text);
  const bytes = newBytes(size);
  for (let i = 0; i < size; i++) {
    const code = text.charCodeAt(i);
    if (code > 127) return encoder.encode(text);
    bytes[i] = code;
  }
  return bytes;
}

const POOL_BYTES = 64 * 1024;
let pool = new ArrayBuffer(0);
let poolPosition = 0;

/** As `encodeUtf8`, and several times as fast, for bytes that are not kept: they share a larger buffer. */
export function encodeUtf8Pooled(text: string): Uint8Array<ArrayBuffer> {
  const sizeMax = 3 * text.length;
  if (text.length <= SHORT_TEXT || sizeMax > POOL_BYTES / 4) {
    return encodeUtf8(text);
  }
  if (poolPosition + sizeMax > pool.byteLength) {
    pool = new ArrayBuffer(POOL_BYTES);
    poolPosition = 0;
  }
  const start = poolPosition;
  const { written } = encoder.encodeInto(
    text,
    new Uint8Array(pool, start, sizeMax),
  );
  poolPosition += written;
  return new Uint8Array(pool, start, written);
}

/**
 * The text of UTF-8 bytes.
 *
 * @throws {TypeError} If the bytes are not UTF-8.
 */
export function decodeUtf8(bytes: Uint8Array): string {
  return shortText(bytes, 0, bytes.length, 127) ?? strictDecoder.decode(bytes);
}

let buffers: typeof import("node:buffer") | undefined;

/** Whether `decodeUtf8` would succeed. */
export function isUtf8(bytes: Uint8Array): boolean {
  return (buffers ??= process.getBuiltinModule("node:buffer")).isUtf8(bytes);
}

/** As `decodeUtf8`, for a range of the bytes. */
export function decodeUtf8At(
  bytes: Uint8Array,
  at: number,
  size: number,
): string {
  return shortText(bytes, at, size, 127) ??
    strictDecoder.decode(bytes.subarray(at, at + size));
}

/** One for each length: a string that is built at once is flat, and leaves no garbage. */
const codeLists: number[][] = [];

/** A character for each byte; `null` if there are many, or one is above a limit. */
function shortText(
  bytes: Uint8Array,
  at: number,
  size: number,
  codeMax: number,
): string | null {
  if (size > SHORT_TEXT) return null;
  const codes = codeLists[size] ??= [...bytes.subarray(at, at + size)];
  for (let i = 0; i < size; i++) {
    const code = bytes[at + i];
    if (code > codeMax) return null;
    codes[i] = code;
  }
  return String.fromCharCode.apply(null, codes);
}

/** The text of UTF-8 bytes, with U+FFFD for what is not UTF-8. */
export function decodeUtf8Lossy(bytes: Uint8Array): string {
  return lenientDecoder.decode(bytes);
}

/**
 * Each byte as the character of its number, ISO 8859-1; `TextDecoder`'s "latin1" is
 * another code page.
 */
export function decodeLatin1(bytes: Uint8Array): string {
  if (bytes.length <= SHORT_TEXT) {
    return shortText(bytes, 0, bytes.length, 255)!;
  }
  const pieces: string[] = [];
  for (let start = 0; start < bytes.length; start += 8192) {
    // `apply` takes a quarter of the time of `...`.
    const piece = bytes.subarray(start, start + 8192) as unknown as number[];
    pieces.push(String.fromCharCode.apply(null, piece));
  }
  return pieces.join("");
}

/** The inverse of `decodeLatin1`. */
export function encodeLatin1(text: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(text, (character) => character.charCodeAt(0));
}

/** Lower-case hex. */
export function encodeHex(bytes: Uint8Array): string {
  return bytes.toHex();
}

/**
 * The bytes of a hex text, in either case.
 *
 * @throws {SyntaxError} If the text is not hex.
 */
export function decodeHex(text: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.fromHex(text);
}

/** Base64 with padding. */
export function encodeBase64(bytes: Uint8Array): string {
  return bytes.toBase64();
}

/**
 * The bytes of a base64 text; padding may be left out.
 *
 * @throws {SyntaxError} If the text is not base64.
 */
export function decodeBase64(text: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.fromBase64(text);
}

/** Base64 for URLs without padding: how Kafka prints uuids. */
export function encodeBase64Url(bytes: Uint8Array): string {
  return bytes.toBase64({ alphabet: "base64url", omitPadding: true });
}

/**
 * The bytes of a base64url text; padding may be left out.
 *
 * @throws {SyntaxError} If the text is not base64url.
 */
export function decodeBase64Url(text: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.fromBase64(text, { alphabet: "base64url" });
}
