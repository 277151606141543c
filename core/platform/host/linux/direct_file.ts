// Synced writes that bypass the page cache. Each is one system call on another thread, where a
// buffered write and an fdatasync are two, and cost the kernel more.
//
// Source: open(2), O_DIRECT and O_DSYNC.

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
  return {
    async write(source, position) {
      for (let at = 0; at < source.length;) {
        const count = isOpen
          ? await system.pwriteOffLoop(
            descriptor,
            source.subarray(at) as Uint8Array<ArrayBuffer>,
            BigInt(source.length - at),
            BigInt(position + at),
          )
          : -1;
        // The other thread has the errno.
        if (count <= 0) {
          throw new HostError(
            "io",
            `Cannot write "${path}": the file system has rejected a synced write; see the kernel's log`,
          );
        }
        at += count;
      }
    },
    close() {
      if (isOpen) system.close(descriptor);
      isOpen = false;
    },
  };
}

/** See `Disk.allocateAligned`. */
export function allocateAligned(sizeBytes: number): Uint8Array {
  if (linux() === null) return new Uint8Array(sizeBytes);
  const memory = new Uint8Array(sizeBytes + ALIGNMENT_BYTES);
  const address = Deno.UnsafePointer.value(Deno.UnsafePointer.of(memory));
  const start = ALIGNMENT_BYTES - Number(address % BigInt(ALIGNMENT_BYTES));
  return memory.subarray(start, start + sizeBytes);
}
