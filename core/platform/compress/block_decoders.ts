// Runs the WebAssembly decoders of block_decoders.wat, the fast path for LZ4 and Snappy
// blocks. They see only their own memory, which has a fixed size. Invalid and oversized
// blocks, and runtimes without WebAssembly SIMD, are left to the decoders in JavaScript.
//
// The packages for these codecs are slower, take no output limit or cannot read linked
// blocks. The JavaScript decoders also report what is wrong with a block.

import { decodeBase64 } from "../base/bytes.ts";
import { BLOCK_DECODERS_BASE64 } from "./block_decoders_code.ts";

type Decoder = (
  from: number,
  end: number,
  to: number,
  limit: number,
  history: number,
) => number;

interface Decoders {
  readonly lz4: Decoder;
  readonly snappy: Decoder;
  readonly memory: Uint8Array;
}

/** How far a decoder may read and write past its ranges. */
const SLACK_BYTES = 64;
const PAGE_BYTES = 4096;

/** Tiny linked blocks would spend all their time copying the history. */
const HISTORY_PER_BLOCK_BYTE_MAX = 64;

let decoders: Decoders | null | undefined;

function load(): Decoders | null {
  try {
    const code = new WebAssembly.Module(decodeBase64(BLOCK_DECODERS_BASE64));
    const { lz4, snappy, memory } = new WebAssembly.Instance(code).exports;
    return {
      lz4: lz4 as Decoder,
      snappy: snappy as Decoder,
      memory: new Uint8Array((memory as WebAssembly.Memory).buffer),
    };
  } catch {
    return null; // No SIMD instructions, or no address space for the memory.
  }
}

/**
 * @param block For Snappy, without its declared size.
 * @param history Earlier output that matches may refer to.
 * @returns A view that is valid until the next call; `null` if the block was not decoded.
 */
export function decodeBlockFast(
  codec: "lz4" | "snappy",
  block: Uint8Array,
  maxBytes: number,
  history?: Uint8Array,
): Uint8Array | null {
  if (decoders === undefined) decoders = load();
  const historyBytes = history?.length ?? 0;
  if (
    decoders === null ||
    historyBytes > block.length * HISTORY_PER_BLOCK_BYTE_MAX
  ) return null;
  const { memory } = decoders;
  // The output starts in the middle of a page. Large buffers start near the beginning of
  // one, and AMD processors copy ten times slower between nearly equal page offsets.
  const pageCount = Math.ceil((block.length + historyBytes) / PAGE_BYTES);
  const start = (pageCount + 0.5) * PAGE_BYTES | 0;
  const limit = start + maxBytes;
  if (limit + SLACK_BYTES > memory.length) return null;
  memory.set(block);
  if (history !== undefined) memory.set(history, start - historyBytes);
  const decode = codec === "lz4" ? decoders.lz4 : decoders.snappy;
  const end = decode(0, block.length, start, limit, start - historyBytes);
  return end < 0 ? null : memory.subarray(start, end);
}
