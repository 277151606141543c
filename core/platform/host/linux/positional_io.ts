// Reads and writes a file that Deno has opened at a position, in one system call. With Deno's
// own calls, a read between two appends takes two seeks, and every call searches a table of
// all open files, which adds a fifth to a small write if there are thousands.
//
// Deno hides a file's descriptor. It is the lowest one that was free, unless another thread
// has opened or closed something meanwhile, so the guess is tested.
//
// Source: pread(2), open(2).

import { linux } from "./libc.ts";

const F_DUPFD_CLOEXEC = 1030;
const SEEK_CUR = 1;

/** The descriptor that the next open will probably get; -1 if it is unknown. */
export function nextDescriptor(): number {
  const system = linux();
  if (system === null) return -1;
  const descriptor = system.fcntlNumber(0, F_DUPFD_CLOEXEC, 0);
  if (descriptor >= 0) system.close(descriptor);
  return descriptor;
}

/** Whether a descriptor is that of a file. It moves the file's cursor. */
export function isDescriptorOf(descriptor: number, file: Deno.FsFile): boolean {
  // No other file's cursor is at two random places in a row.
  return descriptor >= 0 && [0, 1].every(() => {
    const position = 1 + Math.floor(Math.random() * 2 ** 30);
    file.seekSync(position, Deno.SeekMode.Start);
    return Number(linux()!.lseek(descriptor, 0n, SEEK_CUR)) === position;
  });
}

/** @returns How many bytes were read; below 0 after an error. */
export function readAtPosition(
  descriptor: number,
  target: Uint8Array,
  position: number,
): number {
  const bytes = target as Uint8Array<ArrayBuffer>;
  const sizeBytes = BigInt(bytes.length);
  return linux()!.pread(descriptor, bytes, sizeBytes, BigInt(position));
}

/** @returns How many bytes were written; below 0 after an error. */
export function writeAtPosition(
  descriptor: number,
  source: Uint8Array,
  position: number,
): number {
  const bytes = source as Uint8Array<ArrayBuffer>;
  const sizeBytes = BigInt(bytes.length);
  return linux()!.pwrite(descriptor, bytes, sizeBytes, BigInt(position));
}
