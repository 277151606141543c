// `.kq-boot` lets startup detect that only the process has ended since a directory was
// opened: neither the kernel, nor the mount of its file system. Every completed write is
// then in the page cache or on disk, and startup need not read the records to verify that.
//
//   0 LF
//   <Disk.bootId: boot, device and inode> SP <Disk.mountId> LF
//
// Why this is safe: a kill undoes no write. At most it interrupts the write in progress
// and leaves a prefix of it, so the file ends inside a batch, which the batch header
// reveals. So reading the headers, from the recovery point's segment on, gives all the
// information that the checksums could. The last batch is verified nevertheless, and
// any inconsistency causes that log to be recovered as after a power failure.
//
// The file's life cycle:
//   written   once all logs of the directory are open: what a power failure left is
//             verified and truncated by then. If corruption was found it is not
//             written, so that the next start finds that again.
//   removed   at once when the directory goes offline, by a failed write or fsync;
//             before a clean shutdown writes its marker; by a repair.
// Nothing of this is synced: it is valid only as long as the page cache is.
//
// A later writeback failure shows up in an fsync. Without an fsync the recovery point
// does not advance, and a failed fsync takes the directory offline and the file with
// it. A run that follows a kill relies on the same, since everything it found above the
// recovery point is treated as not synced.
//
// A copy of a directory has a different inode, and every boot and every mount has a
// different id. Where the system has no such ids, the file is never trusted. It does not
// decide whether the journal is replayed, and a replay that finds a torn write refutes it.

import { bytesEqual, encodeUtf8 } from "../../platform/base/bytes.ts";
import { type Disk, HostError } from "../../platform/host/host.ts";
import { isTransient } from "../directories/log_directory_state.ts";
import {
  readWhole,
  writeFileUnsynced,
} from "../../platform/host/replace_file.ts";

/** The file's name. */
export const KERNEL_LIFE = ".kq-boot";

/** Whether the page cache has lasted since the directory was opened, without a failure. */
export function isCacheKept(disk: Disk, directory: string): boolean {
  const wanted = contentFor(disk, directory);
  if (wanted === null || disk.mountId(directory) === null) return false;
  const found = readWhole(disk, `${directory}/${KERNEL_LIFE}`);
  return found !== null && bytesEqual(found, wanted);
}

/** A failure removes the file. Without one, the page cache has nothing that an fsync would not write. */
export function mayHaveFailedSync(disk: Disk, directory: string): boolean {
  return disk.stat(`${directory}/${KERNEL_LIFE}`) === null;
}

/**
 * Writes the file, if the boot can be identified; a full disk is not an error.
 *
 * @throws {HostError}
 */
export function noteKernelLife(disk: Disk, directory: string): void {
  const content = contentFor(disk, directory);
  if (content === null) return;
  try {
    writeFileUnsynced(disk, `${directory}/${KERNEL_LIFE}`, content);
  } catch (error) {
    if (!isTransient(error)) throw error;
  }
}

/** Removes the file: the next start verifies everything. @throws {HostError} */
export function forgetKernelLife(disk: Disk, directory: string): void {
  const path = `${directory}/${KERNEL_LIFE}`;
  if (disk.stat(path) !== null) disk.remove(path);
}

/** Removes the file from a failed directory, if possible. */
export function distrustKernelLife(
  disk: Disk,
  directory: string,
  report: (text: string) => void,
): void {
  try {
    forgetKernelLife(disk, directory);
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    report(
      `${error.message}; remove it before the next start, which trusts it`,
    );
  }
}

function contentFor(disk: Disk, directory: string): Uint8Array | null {
  const boot = disk.bootId(directory);
  return boot === null
    ? null
    : encodeUtf8(`0\n${boot} ${disk.mountId(directory) ?? ""}\n`);
}
