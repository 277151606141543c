// Reads standard input in chunks, into memory that is reused.

import type { CommandContext } from "../cli/command.ts";
import type { ReadChunk } from "../cli/formats/byte_scanner.ts";

/** What a pipe holds. */
export const CHUNK_BYTES = 64 * 1024;

/** Ends on an interrupt, since standard input may never end. */
export function stdinChunks(
  { process: own, interrupted }: CommandContext,
): ReadChunk {
  let [chunk, spare] = [
    new Uint8Array(CHUNK_BYTES),
    new Uint8Array(CHUNK_BYTES),
  ];
  let ahead: Promise<number | null> | null = null;
  let stop = (_: null) => {};
  interrupted.addEventListener("abort", () => stop(null));
  return async () => {
    if (interrupted.aborted) return null;
    const size = await new Promise<number | null>((resolve, reject) => {
      stop = resolve;
      (ahead ?? own.readStdin(spare)).then(resolve, reject);
    });
    [chunk, spare] = [spare, chunk];
    // After a full chunk more is waiting, and is read while this one is parsed.
    ahead = size === CHUNK_BYTES ? own.readStdin(spare) : null;
    ahead?.catch(() => {});
    return size === null ? null : chunk.subarray(0, size);
  };
}
