// Gzip and zstd through the runtime's own zlib, in its synchronous forms.
//
// Zstd frame headers are inspected first: a frame whose window or declared content size
// exceeds the limit is rejected before the decompressor allocates memory. The runtime
// decompresses one frame per call, so multiple frames are split here.
//
// Source: RFC 1952; RFC 8878.

import { concatBytes } from "../base/bytes.ts";
import { CompressError, tooLarge } from "./compress_error.ts";
import {
  LARGE_BUFFER_BYTES_MAX,
  LARGE_OUTPUT_BYTES,
  type Scratch,
  within,
} from "./output_buffer.ts";
import { ReusedStream } from "./reused_zlib.ts";
import { zstdFrameAt } from "./zstd_frame.ts";

/** The largest window that the highest level writes and the reference decoder accepts. */
const ZSTD_WINDOW_BYTES_MAX = 128 * 1024 * 1024;

/** A reused decoder keeps its window, so it accepts only frames of the usual levels. */
const REUSED_WINDOW_BYTES_MAX = 8 * 1024 * 1024;

let loaded: typeof import("node:zlib") | undefined;
let gzipDecoder: ReusedStream | undefined;
let gzipEncoder: ReusedStream | undefined;
let reusedZstd: FrameCodec | undefined;
let loadFasterZstd = (): FrameCodec | null => null;

/** Processes one whole frame. Both return a view of `target`, or `null` if the input is invalid or the output does not fit. */
export interface FrameCodec {
  /** At the default level. */
  compress(source: Uint8Array, target: Uint8Array): Uint8Array | null;
  decompress(source: Uint8Array, target: Uint8Array): Uint8Array | null;
}

/** Installs a faster codec, which is loaded at its first use. What it rejects goes to the runtime's. */
export function speedUpZstd(load: () => FrameCodec | null): void {
  loadFasterZstd = load;
  reusedZstd = undefined;
}

function zstd(): FrameCodec {
  return reusedZstd ??= loadFasterZstd() ?? runtimeZstd();
}

function zlib(): typeof import("node:zlib") {
  return loaded ??= process.getBuiltinModule("node:zlib");
}

/** @param level 1 to 9; -1 (zlib's default, 6) if omitted. */
export function compressGzip(
  bytes: Uint8Array,
  level = -1,
  scratch?: Scratch,
): Uint8Array {
  if (scratch !== undefined && level === -1 && bytes.length < scratch.length) {
    gzipEncoder ??= new ReusedStream(zlib().createGzip());
    const output = gzipEncoder.process(bytes, scratch);
    if (output !== null) return output;
  }
  return asPlainBytes(zlib().gzipSync(bytes, { level }));
}

/** @throws {CompressError} */
export function decompressGzip(
  bytes: Uint8Array,
  maxBytes: number,
  scratch?: Scratch,
): Uint8Array {
  if (scratch !== undefined) {
    gzipDecoder ??= new ReusedStream(zlib().createGunzip());
    const content = gzipDecoder.process(bytes, within(scratch, maxBytes));
    if (content !== null) return content;
  }
  return inflate(
    "gzip",
    maxBytes,
    (options) => zlib().gunzipSync(bytes, options),
  );
}

/** @param level -131072 (fastest) to 22 (smallest); 3 if omitted. */
export function compressZstd(
  bytes: Uint8Array,
  level = 3,
  scratch?: Scratch,
): Uint8Array {
  if (scratch !== undefined && level === 3 && bytes.length < scratch.length) {
    const output = zstd().compress(bytes, scratch);
    if (output !== null) return output;
  }
  const { zstdCompressSync, constants } = zlib();
  const options = {
    // Declared in the frame, it keeps the decoder from allocating a whole window.
    pledgedSrcSize: bytes.length,
    params: { [constants.ZSTD_c_compressionLevel]: level },
  };
  return asPlainBytes(zstdCompressSync(bytes, options));
}

/** @throws {CompressError} */
export function decompressZstd(
  bytes: Uint8Array,
  maxBytes: number,
  scratch?: Scratch,
): Uint8Array {
  const reused = scratch &&
    decompressZstdInto(bytes, within(scratch, maxBytes));
  if (reused) return reused;
  const parts: Uint8Array[] = [];
  let leftBytes = maxBytes;
  for (let position = 0; position < bytes.length || position === 0;) {
    const frame = zstdFrameAt(bytes, position);
    const source = bytes.subarray(position, frame.end);
    position = frame.end;
    if (frame.isSkippable) continue;
    if (
      (frame.contentBytes ?? 0) > leftBytes ||
      frame.windowBytes > Math.max(ZSTD_WINDOW_BYTES_MAX, maxBytes)
    ) throw tooLarge("zstd", maxBytes);
    const content = inflate(
      "zstd",
      leftBytes,
      (options) => zlib().zstdDecompressSync(source, options),
    );
    leftBytes -= content.length;
    // The runtime's compressor may end with an empty frame, which is not worth a copy.
    if (content.length > 0) parts.push(content);
  }
  return parts.length === 1 ? parts[0] : concatBytes(parts);
}

function runtimeZstd(): FrameCodec {
  const decoder = new ReusedStream(zlib().createZstdDecompress());
  let encoder: ReusedStream | undefined;
  return {
    compress: (source, target) =>
      (encoder ??= new ReusedStream(zlib().createZstdCompress())).process(
        source,
        target,
      ),
    decompress: (source, target) => decoder.process(source, target),
  };
}

/** `null` if a frame is invalid, unusual or too large for `target`. */
function decompressZstdInto(
  bytes: Uint8Array,
  target: Scratch,
): Uint8Array | null {
  let sizeBytes = 0;
  for (let position = 0; position < bytes.length || position === 0;) {
    const { end, isSkippable, windowBytes, contentBytes } = zstdFrameAt(
      bytes,
      position,
    );
    const freeSpace = target.subarray(sizeBytes);
    if (
      isSkippable || windowBytes > REUSED_WINDOW_BYTES_MAX ||
      (contentBytes ?? 0) >= freeSpace.length
    ) return null;
    const content = zstd().decompress(
      bytes.subarray(position, end),
      freeSpace,
    );
    if (content === null) return null;
    sizeBytes += content.length;
    position = end;
  }
  return target.subarray(0, sizeBytes);
}

type Inflater = (
  options: { maxOutputLength: number; chunkSize?: number },
) => Uint8Array;

/** The runtime joins its chunks by a copy, so a large output starts again with a single chunk. */
function inflate(codec: string, maxBytes: number, run: Inflater): Uint8Array {
  const chunkSize = Math.min(maxBytes, LARGE_BUFFER_BYTES_MAX) + 1;
  const content =
    inflateWithin(codec, Math.min(maxBytes, LARGE_OUTPUT_BYTES), run) ??
      (maxBytes > LARGE_OUTPUT_BYTES
        ? inflateWithin(
          codec,
          maxBytes,
          (limit) => run({ ...limit, chunkSize }),
        )
        : null);
  if (content === null) throw tooLarge(codec, maxBytes);
  return content;
}

/** @returns `null` if the output exceeds `maxBytes`. */
function inflateWithin(
  codec: string,
  maxBytes: number,
  run: Inflater,
): Uint8Array | null {
  let content: Uint8Array;
  try {
    // zlib rejects a limit of 0.
    content = asPlainBytes(run({ maxOutputLength: Math.max(1, maxBytes) }));
  } catch (error) {
    const { code, message } = error as { code?: string; message: string };
    if (code === "ERR_BUFFER_TOO_LARGE") return null;
    throw new CompressError(
      "corrupt",
      `Cannot decompress ${codec}: ${message}`,
      { cause: error },
    );
  }
  return content.length > maxBytes ? null : content;
}

/** zlib returns a Buffer, whose `slice` and `toString` are not those of Uint8Array. */
function asPlainBytes(buffer: Uint8Array): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.byteLength);
}
