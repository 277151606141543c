// POSIX record locks (fcntl). Java locks files with them, and Linux keeps them apart
// from the flock(2) locks that Deno takes, so neither program would see the other's.
//
// Source: fcntl(2), "Open file description locks".

import { linux, openDescriptor } from "./libc.ts";

const F_OFD_GETLK = 36;
const F_OFD_SETLK = 37;
const F_WRLCK = 1;
const F_UNLCK = 2;

/** A `struct flock` for writing the whole file. */
function wholeFile(): Int16Array<ArrayBuffer> {
  const lock = new Int16Array(16);
  lock[0] = F_WRLCK;
  return lock;
}

/** Whether another holder has a record lock on a file; false if that cannot be determined. */
export function hasRecordLock(path: string): boolean {
  const system = linux();
  const descriptor = system ? openDescriptor(system, path, "read") : -1;
  if (system === null || descriptor < 0) return false;
  const lock = wholeFile();
  const result = system.fcntlLock(descriptor, F_OFD_GETLK, lock);
  system.close(descriptor);
  return result === 0 && lock[0] !== F_UNLCK;
}

/**
 * Takes a record lock if it can, and returns a function that releases it. On NFS it
 * cannot, and need not: the caller's flock is a record lock there.
 */
export function tryRecordLock(path: string): () => void {
  const system = linux();
  const descriptor = system ? openDescriptor(system, path, "write") : -1;
  if (system === null || descriptor < 0) return () => {};
  system.fcntlLock(descriptor, F_OFD_SETLK, wholeFile());
  return () => void system.close(descriptor);
}
