// Zero-copy transfer with sendfile: the kernel passes a file's pages to the socket.
// Sending a megabyte to a consumer or follower costs a third as much as reading and
// writing it.
//
// Linux only. Deno's sockets never block. If one does not accept everything at once, an
// ordinary write of a few bytes waits for buffer space and reports whether the
// connection has closed.
//
// Smaller ranges are read straight into a pooled response frame: one copy and one write,
// at half the CPU time of fresh buffers, which is mostly page faults.
//
// Source: sendfile(2), send(2), open(2).

import type { FileRange } from "../../base/file_range.ts";
import { KIB, MIB } from "../../base/units.ts";
import { hostError } from "../deno/error.ts";
import { lastError, linux, openDescriptor } from "./libc.ts";
import type { OffloadedWrites } from "./offloaded_write.ts";
import { bringIn, isOnDeviceOnly } from "./page_cache.ts";
import { isReadingCold, noteColdRead, prefetch } from "./prefetch.ts";
import { sendAtOnce } from "./socket.ts";
import { HostError } from "../host.ts";

/** Sent by an ordinary write if the socket is full. */
const WAITING_BYTES = 4096;
/** A reader of data that is not in the page cache will want what follows too. */
const AHEAD_BYTES = 4 * MIB;

/** A smaller range costs less than the reply of the send thread. */
const OFFLOADED_BYTES_MIN = 256 * KIB;

/** Where in its file a call of sendfile begins. */
const place = new BigInt64Array(new ArrayBuffer(8));

/** A socket of this process, by its descriptor. */
interface Sending {
  /** Valid only while the socket is open: afterwards it may be another's. @throws {HostError} `closed`. */
  descriptor(): number;
  /** The socket's own write, which waits for buffer space. */
  write(bytes: Uint8Array): Promise<void>;
}

/**
 * Sends pieces in order.
 *
 * @param offloaded Lets the send thread take large ranges.
 * @throws {HostError} If a file is gone or ends too early; the peer then waits for bytes
 * that never come, so the connection must be closed.
 */
export async function sendPieces(
  socket: Sending,
  pieces: readonly (Uint8Array | FileRange)[],
  offloaded: OffloadedWrites | null = null,
): Promise<void> {
  for (let index = 0; index < pieces.length; index++) {
    const piece = pieces[index];
    if (!(piece instanceof Uint8Array)) {
      await sendFile(socket, piece, offloaded);
    } else {
      const isLast = index === pieces.length - 1;
      const sent = sendAtOnce(socket.descriptor(), piece, isLast);
      if (sent < piece.length) await socket.write(piece.subarray(sent));
    }
  }
}

/** The path of a range's file now; `null` if it has been deleted. */
export function currentPathOf({ path, origin }: FileRange): string | null {
  return origin === undefined ? path : origin.currentPath;
}

/** The error for a range that can no longer be sent. */
export function lostRange(
  { path, position }: FileRange,
  how: "truncated" | "deleted",
): HostError {
  return new HostError(
    "other",
    `Cannot send "${path}" at ${position}: it was ${how} meanwhile`,
  );
}

/** Loads a cold range of an open file off the event loop; `null` if it is in the page cache. */
export function loadIfCold(
  file: number,
  range: FileRange,
): Promise<void> | null {
  if (isReadingCold()) return prefetch(range, AHEAD_BYTES);
  const { position, sizeBytes } = range;
  if (!isOnDeviceOnly(linux()!, file, position + sizeBytes - 1)) return null;
  noteColdRead();
  return bringIn(linux()!, file, position, sizeBytes);
}

async function sendFile(
  socket: Sending,
  range: FileRange,
  offloaded: OffloadedWrites | null,
): Promise<void> {
  const { position, sizeBytes } = range;
  const path = currentPathOf(range);
  if (path === null) throw lostRange(range, "deleted");
  const system = linux()!;
  const file = openDescriptor(system, path, "read");
  if (file < 0) {
    throw hostError(`open "${path}" to send`, lastError());
  }
  try {
    const end = position + sizeBytes;
    const loading = loadIfCold(file, range);
    if (loading !== null) await loading;
    let at = position;
    if (offloaded !== null && sizeBytes >= OFFLOADED_BYTES_MIN) {
      // Throws if the connection was closed during a wait.
      socket.descriptor();
      // The last byte is left for the loop, so a range that is truncated meanwhile never completes.
      const sending = offloaded.trySendFile({
        file,
        position,
        sizeBytes: sizeBytes - 1,
      });
      if (sending !== null) at += await sending;
    }
    while (at < end) {
      if (range.origin?.isTruncated) throw lostRange(range, "truncated");
      place[0] = BigInt(at);
      const left = BigInt(end - at);
      const sent = system.sendfile(socket.descriptor(), file, place, left);
      if (sent > 0) {
        at += sent;
        continue;
      }
      const bytes = new Uint8Array(Math.min(end - at, WAITING_BYTES));
      const count = system.pread(file, bytes, BigInt(bytes.length), BigInt(at));
      if (count <= 0) {
        throw new HostError(
          "other",
          `Cannot send "${path}" at ${at}: it ends there`,
        );
      }
      await socket.write(bytes.subarray(0, count));
      at += count;
    }
  } finally {
    system.close(file);
  }
}
