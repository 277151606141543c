// Finds a socket's file descriptor among those of this process, on Linux. Deno exposes
// only the descriptors of accepted connections.
//
// Source: getsockname(2), getpeername(2), proc(5).

import { addressBits } from "../../base/ip_network.ts";
import { type Linux, linux } from "./libc.ts";

const AF_INET = 2;
const AF_INET6 = 10;

/** struct sockaddr_in or sockaddr_in6. Only the family is in the machine's byte order. */
const address = new DataView(new ArrayBuffer(28));
const addressFamily = new Uint16Array(address.buffer);

/** By both addresses, as of the last scan: many connections may time out together. */
let seen = new Map<string, number>();

/** @param peer `null` for a listener. */
export function findDescriptor(
  local: Deno.NetAddr,
  peer: Deno.NetAddr | null,
): number | null {
  const system = linux();
  if (system === null) return null;
  const key = `${textOf(local)} ${peer === null ? "" : textOf(peer)}`;
  if (keyOf(system, seen.get(key) ?? -1) !== key) {
    seen = new Map(
      openDescriptors().map((each) => [keyOf(system, each), each]),
    );
  }
  return seen.get(key) ?? null;
}

function textOf({ hostname, port }: Deno.NetAddr): string {
  const bits = addressBits(hostname);
  return `${bits?.size}/${bits?.value}/${port}`;
}

function keyOf(system: Linux, descriptor: number): string {
  const textBy = (call: Linux["getsockname"]): string => {
    if (call(descriptor, address, Uint32Array.of(address.byteLength)) !== 0) {
      return "";
    }
    const port = address.getUint16(2);
    if (addressFamily[0] === AF_INET) {
      return `32/${address.getUint32(4)}/${port}`;
    }
    if (addressFamily[0] !== AF_INET6) return "";
    return `128/${
      address.getBigUint64(8) << 64n | address.getBigUint64(16)
    }/${port}`;
  };
  return `${textBy(system.getsockname)} ${textBy(system.getpeername)}`;
}

function openDescriptors(): number[] {
  try {
    return Array.from(Deno.readDirSync("/proc/self/fd"), ({ name }) => +name);
  } catch {
    return []; // No such folder, or no permission to read it.
  }
}
