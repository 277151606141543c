// How a server resolves names: the address it listens on, and its own host name. Both
// follow Java, whose clients try only the address family that comes first. In Java a
// name's IPv4 addresses come before its IPv6 ones, whatever their order in the hosts
// file.

import { HostError } from "./host.ts";

/** Names and addresses, as a hosts file and the DNS have them. */
export interface NameService {
  /** This machine's host name. */
  hostname(): string;
  /**
   * All addresses of a name, at least one.
   *
   * @throws {HostError} `unresolved` if it has none.
   */
  addressesOf(name: string): Promise<readonly string[]>;
  /**
   * The name of an address.
   *
   * @throws {HostError} `unresolved` if it has none.
   */
  nameOf(address: string): Promise<string>;
}

/**
 * The address to listen on for a host that is a name or an address already.
 *
 * @returns `""` for all interfaces, which `0.0.0.0` means as well.
 * @throws {HostError} `unresolved` if the name has no address.
 */
export async function addressToBind(
  names: NameService,
  host: string,
): Promise<string> {
  if (host === "0.0.0.0") return "";
  return host === "" || isAddress(host)
    ? host
    : await firstAddress(names, host);
}

/**
 * The canonical name of a host, by default of this machine: the name of its address if that resolves back to the
 * address, otherwise the address itself.
 *
 * @throws {HostError} `unresolved` if its host name has no address.
 */
export async function canonicalName(
  names: NameService,
  host: string = names.hostname(),
): Promise<string> {
  const address = await firstAddress(names, host);
  try {
    const name = await names.nameOf(address);
    const back = await names.addressesOf(name);
    return back.includes(address) ? name : address;
  } catch (error) {
    if (error instanceof HostError) return address;
    throw error;
  }
}

/** See `Net.addressesOf`. */
export async function preferredAddresses(
  names: NameService,
  name: string,
): Promise<string[]> {
  const addresses = [...new Set(await names.addressesOf(name))];
  const ipv4 = addresses.filter((address) => !address.includes(":"));
  return ipv4.length > 0 ? ipv4 : addresses;
}

async function firstAddress(names: NameService, name: string) {
  return (await preferredAddresses(names, name))[0];
}

/** False for a name. An IPv6 address may name its interface, as `fe80::1%eth0` does. */
export function isAddress(host: string): boolean {
  return host.includes(":") || /^\d+(\.\d+){3}$/.test(host);
}
