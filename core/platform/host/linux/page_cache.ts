// Page cache hints for files. They are only advisory: if they fail, reads are slower
// but still correct.
//
// Source: preadv2(2), RWF_NOWAIT; posix_fadvise(2); cachestat(2).

import { usesTuningCalls } from "./fast_paths.ts";
import { lastErrno, type Linux, linux, openDescriptor } from "./libc.ts";

const RWF_NOWAIT = 8;
const EAGAIN = 11;
const POSIX_FADV_DONTNEED = 4;
const SEEK_END = 2;
/** The same on x86-64 and arm64. */
const SYS_CACHESTAT = 451;

const statRange = new BigUint64Array(new ArrayBuffer(16));
const statResult = new BigUint64Array(new ArrayBuffer(40));

/** A struct iovec, and behind it the byte that it points to. */
const probe = new BigUint64Array(new ArrayBuffer(24));

/** Whether a read of this byte would wait for the device. */
export function isOnDeviceOnly(
  system: Linux,
  file: number,
  position: number,
): boolean {
  if (probe[1] === 0n) {
    probe.set([
      Deno.UnsafePointer.value(Deno.UnsafePointer.of(probe)) + 16n,
      1n,
    ]);
  }
  return system.preadv2(file, probe, 1, BigInt(position), RWF_NOWAIT) < 0 &&
    lastErrno(system) === EAGAIN;
}

/**
 * Whether pages of a range are not in the page cache. Unlike `isOnDeviceOnly`, it covers
 * the whole range and starts no read. False before Linux 6.5, and under a system call filter.
 */
export function lacksPages(
  system: Linux,
  file: number,
  position: number,
  sizeBytes: number,
): boolean {
  if (!usesTuningCalls()) return false;
  const end = Math.min(
    position + sizeBytes,
    Number(system.lseek(file, 0n, SEEK_END)),
  );
  if (end <= position) return false;
  statRange[0] = BigInt(position);
  statRange[1] = BigInt(end - position);
  const pageBytes = system.getpagesize();
  const pageCount = Math.ceil(end / pageBytes) -
    Math.floor(position / pageBytes);
  return system.cachestat(SYS_CACHESTAT, file, statRange, statResult, 0) ===
      0 && statResult[0] < pageCount;
}

/** Has another thread wait for the device. */
export async function bringIn(
  system: Linux,
  file: number,
  position: number,
  sizeBytes: number,
): Promise<void> {
  const nowhere = openDescriptor(system, "/dev/null", "write");
  if (nowhere < 0) return;
  const place = new BigInt64Array(new ArrayBuffer(8)).fill(BigInt(position));
  await system.sendfileOffLoop(nowhere, file, place, BigInt(sizeBytes));
  // The other thread has used it until here, so it must not be collected earlier.
  place.fill(0n);
  system.close(nowhere);
}

/** See `Disk.uncache`. */
export async function uncache(path: string, sizeBytes: number): Promise<void> {
  const system = linux();
  // To the kernel a size of 0 means the whole file.
  if (system === null || sizeBytes === 0) return;
  const file = openDescriptor(system, path, "read");
  if (file < 0) return;
  await system.fadviseOffLoop(file, 0n, BigInt(sizeBytes), POSIX_FADV_DONTNEED);
  system.close(file);
}
