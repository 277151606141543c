// Sends the connections for a broker's address to another address, or through a SOCKS5 proxy.
// Everything above the socket keeps the broker's own address, so TLS and Kerberos verify that name.

import { withDeadline } from "../platform/host/deadline.ts";
import {
  type Address,
  type ClientHost,
  type Connection,
  type ConnectOptions,
  HostError,
} from "../platform/host/host.ts";
import { socksHandshake } from "../platform/host/socks.ts";
import { formatAddress } from "../platform/rpc/client.ts";

export interface Tunnel {
  /** Where connections go, by `mappingKey` of the address that they are for. */
  readonly mappings: ReadonlyMap<string, Address>;
  readonly proxy: Address | null;
}

/** Host names are not case-sensitive. */
export function mappingKey(address: Address): string {
  return formatAddress(address).toLowerCase();
}

/** The address that `connect.to` gives for another, if any. */
export function mappedAddress(
  tunnel: Tunnel | undefined,
  address: Address,
): Address | undefined {
  return tunnel?.mappings.get(mappingKey(address));
}

/** How connections to an address travel, such as `through the proxy 127.0.0.1:1080`; `null` if directly. */
export function routeText(
  tunnel: Tunnel | undefined,
  address: Address,
): string | null {
  const mapped = mappedAddress(tunnel, address), proxy = tunnel?.proxy;
  return [
    ...mapped ? [`to ${formatAddress(mapped)}`] : [],
    ...proxy ? [`through the proxy ${formatAddress(proxy)}`] : [],
  ].join(" ") || null;
}

/** How errors name the options that set up a client's tunnel. */
export interface TunnelOptionNames {
  readonly mapping: string;
  readonly proxy: string;
  /** Where they are set, if they are settings and not flags. */
  readonly location?: string;
}

export const TUNNEL_FLAGS: TunnelOptionNames = {
  mapping: "--connect-to",
  proxy: "--proxy",
};

/** The options that reach an advertised address through a tunnel. */
export function tunnelAdvice(
  tunnel: Tunnel | undefined,
  address: Address,
  { mapping, proxy, location }: TunnelOptionNames = TUNNEL_FLAGS,
): string {
  const options = [
    [mapping, `${formatAddress(address)}=127.0.0.1:PORT`],
    ...tunnel === undefined ? [[proxy, "socks5://HOST:PORT"]] : [],
  ].map((option) => option.join(location ? "=" : " ")).join(" or ");
  return location
    ? `for a tunnel, add ${options} to ${location}`
    : `for a tunnel, ${tunnel === undefined ? "pass" : "add"} ${options}`;
}

/** A host whose connections use the tunnel, if there is one. */
export function tunneledHost(
  host: ClientHost,
  tunnel: Tunnel | undefined,
): ClientHost {
  if (tunnel === undefined) return host;
  const connect = (address: Address, options: ConnectOptions = {}) =>
    connectThrough(host, tunnel, address, options);
  return { ...host, net: { connect } };
}

async function connectThrough(
  { net, clock }: ClientHost,
  tunnel: Tunnel,
  address: Address,
  options: ConnectOptions,
): Promise<Connection> {
  const target = mappedAddress(tunnel, address) ?? address, { proxy } = tunnel;
  const { tls, timeoutMs = Infinity } = options;
  if (tls) {
    return await net.connect(target, {
      ...options,
      tls: { ...tls, serverName: address.host, socksProxy: proxy ?? undefined },
    });
  }
  if (proxy === null) return await net.connect(target, options);
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  const connection = await net.connect(proxy, options);
  try {
    await withDeadline(
      clock,
      deadlineMs - clock.monotonicMs(),
      socksHandshake(connection, target),
      () => {
        throw new HostError(
          "timedOut",
          `no response within ${Math.round(timeoutMs)} ms`,
        );
      },
    );
    return connection;
  } catch (error) {
    connection.close();
    if (!(error instanceof HostError)) throw error;
    throw new HostError(
      error.kind,
      `Cannot connect to ${formatAddress(target)}: ${error.message}`,
      { cause: error },
    );
  }
}
