// CRC-32C (Castagnoli), the checksum of record batches with magic 2.
//
// Slice-by-16: sixteen tables of 256 words process sixteen bytes per step, with no data
// dependency between the look-ups of one step. The bytes are read as machine words,
// which are little endian wherever Deno runs: 1.9 GB/s, where WebAssembly, which needs
// its input copied, reaches 1.8. The tables are built at the first call (about 0.1 ms),
// so a program that checks nothing pays nothing. A program that checks a lot of data
// can install a faster implementation for long inputs.
//
// Source: RFC 3720, appendix B.4 (polynomial and test vectors).

/** The checksum of a long input, continuing from `seed`. */
export type Crc32cOfMany = (
  bytes: Uint8Array,
  seed: number,
  start: number,
  end: number,
) => number;

/** From this size on, the hardware implementation is faster, including the call overhead. */
const MANY_BYTES_MIN = 64;

let ofMany: Crc32cOfMany | null = null;

/** Installs a faster implementation for long inputs; `null` for none. */
export function speedUpCrc32c(faster: Crc32cOfMany | null): void {
  ofMany = faster;
}

/** Below it, a view of words costs more than it saves. */
const WORDS_BYTES_MIN = 64;

/** The polynomial 0x1EDC6F41 with its bits reversed. */
const POLYNOMIAL = 0x82f63b78;

let tables: Int32Array | undefined;

/** Table k, at k * 256, maps a byte to its remainder with k zero bytes after it. */
function buildTables(): Int32Array {
  const built = new Int32Array(16 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let remainder = byte;
    for (let bit = 0; bit < 8; bit++) {
      remainder = (remainder >>> 1) ^ (remainder & 1 ? POLYNOMIAL : 0);
    }
    built[byte] = remainder;
  }
  for (let i = 256; i < built.length; i++) {
    const previous = built[i - 256];
    built[i] = (previous >>> 8) ^ built[previous & 0xff];
  }
  return built;
}

/**
 * The CRC-32C of `bytes` from `start` to `end`, as an unsigned 32-bit number.
 *
 * ```ts
 * import { strictEqual } from "node:assert/strict";
 * import { crc32c } from "./crc32c.ts";
 *
 * strictEqual(crc32c(new TextEncoder().encode("123456789")), 0xe3069283);
 * ```
 *
 * @param seed The checksum of the preceding bytes, to continue from; 0 at the start.
 */
export function crc32c(
  bytes: Uint8Array,
  seed = 0,
  start = 0,
  end = bytes.length,
): number {
  if (ofMany !== null && end - start >= MANY_BYTES_MIN) {
    return ofMany(bytes, seed, start, end);
  }
  const t = tables ??= buildTables();
  let crc = ~seed;
  let i = start;
  if (end - start >= WORDS_BYTES_MIN) {
    for (; (bytes.byteOffset + i) & 3; i++) {
      crc = (crc >>> 8) ^ t[(crc ^ bytes[i]) & 0xff];
    }
    const wordCount = (end - i) >> 4 << 2;
    const words = new Int32Array(bytes.buffer, bytes.byteOffset + i, wordCount);
    for (let k = 0; k < wordCount; k += 4) {
      const a = words[k] ^ crc;
      const b = words[k + 1];
      const c = words[k + 2];
      const d = words[k + 3];
      crc = t[3840 + (a & 0xff)] ^ t[3584 + (a >>> 8 & 0xff)] ^
        t[3328 + (a >>> 16 & 0xff)] ^ t[3072 + (a >>> 24)] ^
        t[2816 + (b & 0xff)] ^ t[2560 + (b >>> 8 & 0xff)] ^
        t[2304 + (b >>> 16 & 0xff)] ^ t[2048 + (b >>> 24)] ^
        t[1792 + (c & 0xff)] ^ t[1536 + (c >>> 8 & 0xff)] ^
        t[1280 + (c >>> 16 & 0xff)] ^ t[1024 + (c >>> 24)] ^
        t[768 + (d & 0xff)] ^ t[512 + (d >>> 8 & 0xff)] ^
        t[256 + (d >>> 16 & 0xff)] ^ t[d >>> 24];
    }
    i += wordCount * 4;
  }
  for (; i < end; i++) crc = (crc >>> 8) ^ t[(crc ^ bytes[i]) & 0xff];
  return ~crc >>> 0;
}
