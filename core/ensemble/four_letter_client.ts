// Sends a four-letter command to any ZooKeeper server, kq's or another.
//
// Source: ZooKeeper documentation, "The Four Letter Words".

import { withDeadline } from "../platform/host/deadline.ts";
import { decodeUtf8Lossy, encodeUtf8 } from "../platform/base/bytes.ts";
import { MIB } from "../platform/base/units.ts";
import { type Address, type Host, HostError } from "../platform/host/host.ts";

const RESPONSE_BYTES_MAX = 4 * MIB;
const FIRST_READ_BYTES = 16 * 1024;

/**
 * Sends one four-letter command.
 *
 * @returns The whole response; `""` if the server closes the connection without one.
 * @throws {HostError} If the server cannot be reached or takes too long.
 */
export async function askWord(
  host: Host,
  address: Address,
  word: string,
  timeoutMs: number,
): Promise<string> {
  const io = await host.net.connect(address, { timeoutMs });
  const ask = async () => {
    await io.write(encodeUtf8(word));
    return await readAll(io);
  };
  try {
    return await withDeadline(host.clock, timeoutMs, ask(), () => {
      throw new HostError(
        "timedOut",
        `${io.peer} did not answer ${word} in time`,
      );
    });
  } finally {
    io.close();
  }
}

async function readAll(
  io: { read(target: Uint8Array): Promise<number | null> },
): Promise<string> {
  let bytes = new Uint8Array(FIRST_READ_BYTES);
  let size = 0;
  while (size < RESPONSE_BYTES_MAX) {
    if (size === bytes.length) {
      const larger = new Uint8Array(bytes.length * 2);
      larger.set(bytes);
      bytes = larger;
    }
    const count = await io.read(bytes.subarray(size));
    if (count === null) break;
    size += count;
  }
  return decodeUtf8Lossy(bytes.subarray(0, size));
}

/**
 * The values of a response of lines `name\tvalue` or `name: value` or `name=value`, by
 * name.
 */
export function responseFields(reply: string): Map<string, string> {
  const fields = new Map<string, string>();
  for (const line of reply.split("\n")) {
    const parts = /^([^\t:=]+)(?:\t|: |=)(.*)$/.exec(line);
    if (parts !== null) fields.set(parts[1], parts[2]);
  }
  return fields;
}
