// Decompresses record data within a size limit, and fails with the protocol's errors.

import { CompressError, compressionById } from "../compress/codecs.ts";
import type { Scratch } from "../compress/output_buffer.ts";
import { freeBuffer } from "../base/free_buffer.ts";
import { MIB } from "../base/units.ts";
import { KafkaError } from "../wire/kafka/errors.ts";
import { COMPRESSION_MASK } from "./batch_header.ts";

/**
 * The default limit on a batch's decompressed size: more than a whole request, far less
 * than a decompression bomb.
 */
export const DECOMPRESSED_BYTES_MAX = 128 * MIB;

/** Its pages use memory only once a batch has been that large. */
const SCRATCH_BYTES = 8 * MIB;

let sharedScratch: Scratch | undefined;

/**
 * As `decompressRecords`, into memory that all calls share: the result is valid only
 * until the next call.
 */
export function decompressTransient(
  attributes: number,
  data: Uint8Array,
  maxBytes: number,
): Uint8Array {
  if ((attributes & COMPRESSION_MASK) === 0) return data;
  sharedScratch ??= new Uint8Array(SCRATCH_BYTES);
  return decompressRecords(attributes, data, maxBytes, sharedScratch);
}

/** Frees a result of `decompressTransient` that was too large for the shared memory. */
export function releaseTransient(content: Uint8Array, data: Uint8Array): void {
  if (content.length > SCRATCH_BYTES && content !== data) freeBuffer(content);
}

/**
 * Decompresses with the codec in `attributes`; returns `data` itself if it is not
 * compressed.
 *
 * @throws {KafkaError} `UNSUPPORTED_COMPRESSION_TYPE`, `CORRUPT_MESSAGE`, or
 * `MESSAGE_TOO_LARGE` past `maxBytes`.
 */
export function decompressRecords(
  attributes: number,
  data: Uint8Array,
  maxBytes: number,
  scratch?: Scratch,
): Uint8Array {
  const id = attributes & COMPRESSION_MASK;
  if (id === 0) return data;
  const compression = compressionById(id);
  if (compression === null) {
    throw new KafkaError(
      "UNSUPPORTED_COMPRESSION_TYPE",
      `No compression has the id ${id}.`,
    );
  }
  try {
    return compression.decompress(data, maxBytes, scratch);
  } catch (error) {
    if (!(error instanceof CompressError)) throw error;
    throw new KafkaError(
      error.kind === "tooLarge" ? "MESSAGE_TOO_LARGE" : "CORRUPT_MESSAGE",
      `${error.message}.`,
    );
  }
}

/** Memory for a few batches at a time. It saves a new decoder and a new buffer for each batch. */
export class UnpackMemory {
  #bytes: Scratch | undefined;
  #usedBytes = 0;

  /** As `decompressRecords`. The result is valid until `reset`. */
  readonly unpack: typeof decompressRecords = (attributes, data, maxBytes) => {
    if ((attributes & COMPRESSION_MASK) === 0) return data;
    const bytes = this.#bytes ??= new Uint8Array(SCRATCH_BYTES);
    const free = bytes.subarray(this.#usedBytes);
    const content = decompressRecords(attributes, data, maxBytes, free);
    if (content.buffer === bytes.buffer) this.#usedBytes += content.length;
    return content;
  };

  reset(): void {
    this.#usedBytes = 0;
  }
}
