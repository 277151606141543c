// Synced writes that bypass the page cache. Each is one system call on another thread, where a
// buffered write and an fdatasync are two, and cost the kernel more.
//
// Source: open(2), O_DIRECT and O_DSYNC.

import { hostError } from "../deno/error.ts";
import { type DirectFile, HostError } from "../host.ts";
import { usesFastPath } from "./fast_paths.ts";
import { linux, openDescriptor } from "./libc.ts";

const ALIGNMENT_BYTES = 4096;

/** See `Disk.openDirect`. */
export function openDirect(path: string): DirectFile | null {
  const system = linux();
  if (system === null || !usesFastPath("directJournal")) return null;
  const descriptor = openDescriptor(system, path, "writeDirect");
  if (descriptor < 0) return null;
  let isOpen = true;
  let hasWorked = false;
  return {
    async write(source, position) {
      for (let at = 0; at < source.length;) {
        if (!isOpen) {
          throw new HostError("closed", `Cannot write "${path}": it is closed`);
        }
        const count = await system.pwriteOffLoop(
          descriptor,
          source.subarray(at) as Uint8Array<ArrayBuffer>,
          BigInt(source.length - at),
          BigInt(position + at),
        );
        if (count <= 0) {
          if (hasWorked) return await writeBuffered(path, source, position);
          throw new HostError(
            "unsupported",
            `Cannot write "${path}": the file system has rejected direct I/O`,
          );
        }
        at += count;
      }
      hasWorked = true;
    },
    close() {
      if (isOpen) system.close(descriptor);
      isOpen = false;
    },
  };
}

/**
 * Repeats a failed write whole, to learn its errno, which stays on the thread that made the call.
 * If this write succeeds, the bytes are durable.
 */
async function writeBuffered(
  path: string,
  source: Uint8Array,
  position: number,
): Promise<void> {
  try {
    using file = await Deno.open(path, { write: true });
    await file.seek(position, Deno.SeekMode.Start);
    for (let at = 0; at < source.length;) {
      at += await file.write(source.subarray(at));
    }
    await file.syncData();
  } catch (error) {
    throw hostError(`write "${path}"`, error);
  }
}

/** See `Disk.allocateAligned`. */
export function allocateAligned(sizeBytes: number): Uint8Array {
  if (linux() === null) return new Uint8Array(sizeBytes);
  const memory = new Uint8Array(sizeBytes + ALIGNMENT_BYTES);
  const address = Deno.UnsafePointer.value(Deno.UnsafePointer.of(memory));
  const start = ALIGNMENT_BYTES - Number(address % BigInt(ALIGNMENT_BYTES));
  return memory.subarray(start, start + sizeBytes);
}
