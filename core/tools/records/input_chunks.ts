// Reads standard input or a pipe in chunks, into memory that is reused.

import type { Pipe } from "../../platform/host/host.ts";
import type { CommandContext } from "../cli/command.ts";
import type { ReadChunk } from "../cli/formats/byte_scanner.ts";

/** What a pipe holds. */
export const CHUNK_BYTES = 64 * 1024;

export function stdinChunks(context: CommandContext): ReadChunk {
  return pipeChunks(context, (target) => context.process.readStdin(target));
}

/** Ends on an interrupt, since a pipe may never end. So at the end, the caller must check `interrupted`. */
export function pipeChunks(
  { interrupted }: CommandContext,
  read: Pipe["read"],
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
      (ahead ?? read(spare)).then(resolve, reject);
    });
    [chunk, spare] = [spare, chunk];
    // After a full chunk more is waiting, and is read while this one is parsed.
    ahead = size === CHUNK_BYTES ? read(spare) : null;
    ahead?.catch(() => {});
    return size === null ? null : chunk.subarray(0, size);
  };
}
