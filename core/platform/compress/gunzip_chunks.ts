// Unpacks a gzip file of any size as a stream.

import { binaryKindOf } from "../base/file_signature.ts";
import { byHead, type ReadChunk } from "../base/read_chunk.ts";
import { CompressError } from "./compress_error.ts";

const CHUNK_BYTES = 256 * 1024;

/** A stream without its gzip compression, if it has any. It throws a `CompressError` if that is corrupt or truncated. */
export function unpacked(read: ReadChunk): ReadChunk {
  return byHead(
    read,
    (head, whole) =>
      binaryKindOf(head) === "gzip" ? gunzipChunks(whole) : whole,
  );
}

function gunzipChunks(read: ReadChunk): ReadChunk {
  const { createGunzip } = process.getBuiltinModule("node:zlib");
  const { pipeline } = process.getBuiltinModule("node:stream");
  let readError: unknown = null;
  async function* packed(): AsyncGenerator<Uint8Array> {
    try {
      for (let chunk; (chunk = await read()) !== null;) yield chunk.slice();
    } catch (error) {
      throw readError = error;
    }
  }
  // The iterator reports the errors.
  const chunks = pipeline(
    packed,
    createGunzip({ chunkSize: CHUNK_BYTES }),
    () => {},
  )[Symbol.asyncIterator]();
  return async () => {
    try {
      const { done, value } = await chunks.next();
      return done
        ? null
        : new Uint8Array(value.buffer, value.byteOffset, value.length);
    } catch (cause) {
      throw readError ?? new CompressError(
        "corrupt",
        `cannot decompress gzip: ${(cause as Error).message}`,
        { cause },
      );
    }
  };
}
