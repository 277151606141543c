// Writes to a file descriptor that has O_NONBLOCK set. Deno's write to standard output
// cannot be retried after EAGAIN: it may already have written or buffered part of the
// data, and does not report how much.
//
// Source: fcntl(2), F_GETFL; write(2).

import { linux } from "./libc.ts";

const F_GETFL = 3;
const O_NONBLOCK = 0o4000;
const EAGAIN = 11;

/**
 * Writes as much as fits, if the descriptor is non-blocking.
 *
 * @returns The number of bytes written, 0 if the descriptor is full. `null` if the
 *   caller must use Deno's write: the descriptor is blocking, the C library is not
 *   available, or the write failed, which Deno's write will then report.
 */
export function writeNonBlocking(fd: number, bytes: Uint8Array): number | null {
  const system = linux();
  if (system === null) return null;
  const flags = system.fcntl(fd, F_GETFL);
  if (flags < 0 || (flags & O_NONBLOCK) === 0) return null;
  const errno = new Deno.UnsafePointerView(system.__errno_location()!);
  const count = system.write(
    fd,
    bytes as Uint8Array<ArrayBuffer>,
    BigInt(bytes.length),
  );
  if (count >= 0) return count;
  return errno.getInt32() === EAGAIN ? 0 : null;
}
