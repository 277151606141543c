// Reads an exact number of bytes from a connection.

import { type Connection, HostError } from "../../platform/host/host.ts";

/** The most bytes to wait for at once, whatever size was declared. */
const STEP_BYTES = 64 * 1024;

/**
 * Reads exactly `count` bytes. Memory grows with the bytes received, not with the
 * declared size.
 *
 * @throws {HostError} `closed` if the stream ends early.
 */
export async function readExactly(
  io: Connection,
  count: number,
): Promise<Uint8Array> {
  let bytes = new Uint8Array(Math.min(count, STEP_BYTES));
  let size = 0;
  while (size < count) {
    if (size === bytes.length) {
      const grown = new Uint8Array(Math.min(count, size * 2));
      grown.set(bytes);
      bytes = grown;
    }
    const more = await io.read(bytes.subarray(size));
    if (more === null) {
      throw new HostError("closed", `${io.peer} has ended the connection`);
    }
    size += more;
  }
  return bytes;
}
