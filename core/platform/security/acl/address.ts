// Addresses as written in ACLs. They are compared as addresses: Java writes `::1` as
// `0:0:0:0:0:0:0:1`, and IPv4 may be mapped into IPv6.

import { addressBits, inNetwork, type Network } from "../../base/ip_network.ts";

const MAPPED_IPV4 = 0xffffn;

/** The canonical form of an address; other text is returned unchanged. */
export function plainAddress(text: string): string {
  const bits = addressBits(text);
  if (bits === null) return text;
  const { value, size } = bits;
  if (size === 32 || value >> 32n === MAPPED_IPV4) {
    const low = Number(value & 0xffffffffn);
    return [24, 16, 8, 0].map((shift) => low >>> shift & 255).join(".");
  }
  return Array.from(
    { length: 8 },
    (_, index) => (value >> BigInt(112 - 16 * index) & 0xffffn).toString(16),
  ).join(":");
}

/** The `isRange` field of a new ACL, in a cluster that supports ranges. */
export function rangeField(host: string): { readonly isRange?: true } {
  return host.includes("/") ? { isRange: true } : {};
}

/** @param address As returned by `plainAddress`. */
export function isInRange(address: string, range: Network): boolean {
  const bits = addressBits(address);
  return bits !== null && inNetwork(bits, range);
}
