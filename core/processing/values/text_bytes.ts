// Fast UTF-8 encoding of many short strings. They are written into large blocks, since
// an encoder call that allocates its own memory costs more than the rest of building a
// record.

import { encodeUtf8 } from "../../platform/base/bytes.ts";

const BLOCK_BYTES = 64 * 1024;
/** Longer strings are left to the encoder. */
const LENGTH_MAX = 1024;

let block = new Uint8Array(0);
let used = 0;

/** The bytes of a text: a view that no other code writes to. */
export function textBytes(text: string): Uint8Array {
  const { length } = text;
  if (length > LENGTH_MAX) return encodeUtf8(text);
  if (used + length > block.length) {
    block = new Uint8Array(BLOCK_BYTES);
    used = 0;
  }
  const start = used;
  for (let index = 0; index < length; index++) {
    const code = text.charCodeAt(index);
    if (code > 0x7f) return encodeUtf8(text);
    block[start + index] = code;
  }
  used = start + length;
  return block.subarray(start, used);
}
