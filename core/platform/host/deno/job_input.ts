// The nameless file that a job gets as its standard input.

import { KIB } from "../../base/units.ts";

/** Linux keeps access times here, also on machines whose disks are mounted with `noatime`. */
const MEMORY_DIRECTORY = "/dev/shm";

/**
 * Opens a nameless file with this content; `null` if no temporary directory has room for it.
 *
 * @param isWatched Whether `unreadBytesOf` will be called.
 */
export function openInputFile(
  content: Uint8Array,
  isWatched: boolean,
): number | null {
  return (isWatched ? openIn(MEMORY_DIRECTORY, content) : null) ??
    openIn(undefined, content);
}

function openIn(dir: string | undefined, content: Uint8Array): number | null {
  const fs = process.getBuiltinModule("node:fs");
  let fd: number | null = null;
  try {
    const path = Deno.makeTempFileSync({ dir, prefix: "kq-job-" });
    try {
      fd = fs.openSync(path, "r+");
    } finally {
      Deno.removeSync(path);
    }
    // Writes at a position leave the file offset at 0, where the program starts to read.
    for (let at = 0; at < content.length;) {
      at += fs.writeSync(fd, content, at, content.length - at, at);
    }
    fs.futimesSync(fd, 0, 1);
    return fd;
  } catch {
    if (fd !== null) fs.closeSync(fd);
    return null;
  }
}

/**
 * The bytes after the file offset, which the job shares with this process. A program that maps the
 * file, or opens /dev/stdin on Linux, does not move that offset. Only the access time shows such a
 * read, which counts as complete.
 */
export function unreadBytesOf(fd: number): number {
  const fs = process.getBuiltinModule("node:fs");
  const { size, atimeMs } = fs.fstatSync(fd);
  const buffer = new Uint8Array(64 * KIB);
  let unreadBytes = 0, count: number;
  do unreadBytes += count = fs.readSync(
    fd,
    buffer,
    0,
    buffer.length,
    null,
  ); while (count > 0);
  return unreadBytes === size && atimeMs > 0 ? 0 : unreadBytes;
}
