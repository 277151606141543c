// Synced writes that bypass the page cache. Each is one system call on another thread, where a
// buffered write and an fdatasync are two, and cost the kernel more.
//
// Source: open(2), O_DIRECT and O_DSYNC.

import { hostError } from "../deno/error.ts";
import { type DirectFile, HostError } from "../host.ts";
import { usesFastPath } from "./fast_paths.ts";
import { lastError, linux, openDescriptor } from "./libc.ts";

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
        const rest = source.subarray(at) as Uint8Array<ArrayBuffer>;
        const call = [
          descriptor,
          rest,
          BigInt(rest.length),
          BigInt(position + at),
        ] as const;
        let count = isOpen ? await system.pwriteOffLoop(...call) : -1;
        if (count <= 0 && !isOpen) {
          throw new HostError("closed", `Cannot write "${path}": it is closed`);
        }
        // The other thread has the errno. The same write sends all its bytes to the device again.
        if (count <= 0) count = system.pwrite(...call);
        if (count <= 0) throw hostError(`write "${path}"`, lastError());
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
