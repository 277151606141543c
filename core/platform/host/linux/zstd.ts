// Zstd decompression with the system's libzstd. It takes two thirds of the time of the
// runtime's build, which can only decode as a stream.
//
// Source: zstd.h, "Simple API" and "Explicit context".

import { usesFastPaths } from "./fast_paths.ts";

const CALLS = {
  ZSTD_versionNumber: { parameters: [], result: "u32" },
  ZSTD_createDCtx: { parameters: [], result: "pointer" },
  // Sizes are below 2 GiB here, and error codes are small negative numbers.
  ZSTD_decompressDCtx: {
    parameters: ["pointer", "buffer", "usize", "buffer", "usize"],
    result: "i32",
  },
} as const;

/** 1.5.0. */
const VERSION_MIN = 10_500;

interface Decoder {
  /** @returns A view of `target`; `null` if the frame is invalid or does not fit. */
  decompress(source: Uint8Array, target: Uint8Array): Uint8Array | null;
}

/** @returns `null` if the system has no such library, or an old one. */
export function systemZstd(): Decoder | null {
  if (!usesFastPaths()) return null;
  try {
    const { symbols } = Deno.dlopen("libzstd.so.1", CALLS);
    if (symbols.ZSTD_versionNumber() < VERSION_MIN) return null;
    const context = symbols.ZSTD_createDCtx();
    return context === null ? null : {
      decompress(source, target) {
        const sizeBytes = symbols.ZSTD_decompressDCtx(
          context,
          target as Uint8Array<ArrayBuffer>,
          BigInt(target.length),
          source as Uint8Array<ArrayBuffer>,
          BigInt(source.length),
        );
        return sizeBytes < 0 ? null : target.subarray(0, sizeBytes);
      },
    };
  } catch {
    return null; // No such library, or no permission to call it.
  }
}
