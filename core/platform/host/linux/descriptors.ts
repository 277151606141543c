// Finds a socket's file descriptor among those of this process, on Linux. Deno exposes
// only the descriptors of accepted connections.
//
// Source: getsockname(2), getpeername(2), proc(5).

import { type Linux, linux } from "./libc.ts";

const AF_INET = 2;
const AF_INET6 = 10;

/** The start of struct sockaddr: the family, then the port in network byte order. */
const address = new DataView(new ArrayBuffer(4));
const addressFamily = new Uint16Array(address.buffer);

/** By family and ports, as of the last scan: many connections may time out together. */
let seen = new Map<string, number>();

/** @param peerPort 0 for a listener. */
export function findDescriptor(
  local: Deno.NetAddr,
  peerPort: number,
): number | null {
  const system = linux();
  if (system === null) return null;
  const family = local.hostname.includes(":") ? AF_INET6 : AF_INET;
  const key = `${family} ${local.port} ${peerPort}`;
  if (keyOf(system, seen.get(key) ?? -1) !== key) {
    seen = new Map(
      openDescriptors().map((each) => [keyOf(system, each), each]),
    );
  }
  return seen.get(key) ?? null;
}

function keyOf(system: Linux, descriptor: number): string {
  const portBy = (ask: Linux["getsockname"]) => {
    const size = Uint32Array.of(address.byteLength);
    return ask(descriptor, address, size) === 0 ? address.getUint16(2) : 0;
  };
  const ports = `${portBy(system.getsockname)} ${portBy(system.getpeername)}`;
  return `${addressFamily[0]} ${ports}`;
}

function openDescriptors(): number[] {
  try {
    return Array.from(Deno.readDirSync("/proc/self/fd"), ({ name }) => +name);
  } catch {
    return []; // No such folder, or no permission to read it.
  }
}
