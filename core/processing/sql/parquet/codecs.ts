// The compression codecs of Parquet pages.
//
// Source: Apache Parquet format, "Compression".

import { decompress } from "../../../platform/compress/codecs.ts";
import { decompressLz4Block } from "../../../platform/compress/lz4_block.ts";
import { OutputBuffer } from "../../../platform/compress/output_buffer.ts";

const zlib = process.getBuiltinModule("node:zlib");

type Decompress = (bytes: Uint8Array, sizeBytes: number) => Uint8Array;

const HADOOP_HEADER_BYTES = 8;

function lz4Blocks(
  blocks: readonly Uint8Array[],
  sizeBytes: number,
): Uint8Array {
  const output = new OutputBuffer("lz4", sizeBytes, sizeBytes);
  for (const block of blocks) {
    decompressLz4Block(block, output, output.sizeBytes, sizeBytes);
  }
  return output.result();
}

/** The blocks of Hadoop's framing; `null` if the bytes are not framed. Writers of `LZ4` differ in this. */
function hadoopBlocks(
  bytes: Uint8Array,
  sizeBytes: number,
): Uint8Array[] | null {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const blocks: Uint8Array[] = [];
  let [at, totalBytes] = [0, 0];
  while (at + HADOOP_HEADER_BYTES <= bytes.length) {
    totalBytes += view.getUint32(at);
    const start = at + HADOOP_HEADER_BYTES;
    at = start + view.getUint32(at + 4);
    blocks.push(bytes.subarray(start, at));
  }
  return at === bytes.length && totalBytes === sizeBytes ? blocks : null;
}

export const DECOMPRESSORS: Readonly<Record<string, Decompress>> = {
  SNAPPY: (bytes, maxBytes) => decompress("snappy", bytes, { maxBytes }),
  GZIP: (bytes, maxBytes) => decompress("gzip", bytes, { maxBytes }),
  ZSTD: (bytes, maxBytes) => decompress("zstd", bytes, { maxBytes }),
  BROTLI: (bytes, sizeBytes) =>
    new Uint8Array(
      zlib.brotliDecompressSync(bytes, { maxOutputLength: sizeBytes || 1 }),
    ),
  LZ4_RAW: (bytes, sizeBytes) => lz4Blocks([bytes], sizeBytes),
  LZ4: (bytes, sizeBytes) =>
    lz4Blocks(hadoopBlocks(bytes, sizeBytes) ?? [bytes], sizeBytes),
};

/** @throws {Error} If a page has a checksum that does not match. */
export function checkCrc(bytes: Uint8Array, crc: number | undefined): void {
  if (crc !== undefined && zlib.crc32(bytes) !== crc >>> 0) {
    throw new Error("a page has the wrong checksum");
  }
}
