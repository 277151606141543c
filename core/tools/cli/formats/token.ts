// Fixed texts that are written and compared in little-endian words of four bytes. Each access to
// a buffer costs the same checks whatever its size, and a call of `set` costs more.

import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import type { PrintBuffer } from "../print_buffer.ts";

export const WORD_BYTES = 4;

/** A fixed text. Zeros fill its last word. */
export interface Token {
  readonly words: readonly number[];
  readonly sizeBytes: number;
}

export function tokenOf(text: string): Token {
  const bytes = encodeUtf8(text), words: number[] = [];
  for (let at = 0; at < bytes.length; at += WORD_BYTES) {
    words.push(
      bytes[at] | bytes[at + 1] << 8 | bytes[at + 2] << 16 |
        bytes[at + 3] << 24,
    );
  }
  return { words, sizeBytes: bytes.length };
}

export function writeToken(
  out: PrintBuffer,
  { words, sizeBytes }: Token,
): void {
  out.reserve(WORD_BYTES * words.length);
  const { view, sizeBytes: start } = out;
  for (let i = 0; i < words.length; i++) {
    view.setInt32(start + 4 * i, words[i], true);
  }
  out.sizeBytes = start + sizeBytes;
}
