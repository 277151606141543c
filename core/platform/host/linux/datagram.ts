// Sends datagrams to a local socket through the C library. The runtime's own API needs
// a startup flag, which not every way of running kq can pass. Linux only.
//
// Source: unix(7), sendto(2).

import { encodeUtf8 } from "../../base/bytes.ts";

const SYMBOLS = {
  socket: { parameters: ["i32", "i32", "i32"], result: "i32" },
  sendto: {
    parameters: ["i32", "buffer", "usize", "i32", "buffer", "u32"],
    result: "isize",
  },
  close: { parameters: ["i32"], result: "i32" },
} as const;

const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const MSG_DONTWAIT = 0x40;

/**
 * Sends a text, and never waits.
 *
 * @param path The socket's path; with `@` in front, its abstract name.
 * @returns False if it was not sent.
 */
export function sendDatagram(path: string, text: string): boolean {
  if (Deno.build.os !== "linux") return false;
  let library: Deno.DynamicLibrary<typeof SYMBOLS>;
  try {
    library = Deno.dlopen("libc.so.6", SYMBOLS);
  } catch {
    return false; // Another C library, or no permission to call it.
  }
  const { socket, sendto, close } = library.symbols;
  const name = encodeUtf8(path.replace(/^@/, "\0"));
  const address = Uint8Array.of(AF_UNIX, 0, ...name);
  const bytes = encodeUtf8(text);
  const size = BigInt(bytes.length);
  const fd = socket(AF_UNIX, SOCK_DGRAM, 0);
  const sent = sendto(fd, bytes, size, MSG_DONTWAIT, address, address.length);
  close(fd);
  library.close();
  return sent === size;
}
