// Sends the connections for a broker's address to another address, or through a SOCKS5 proxy.
// Everything above the socket keeps the broker's own address, so TLS and Kerberos verify that name.

import { quoted } from "../platform/base/command_call.ts";
import { withDeadline } from "../platform/host/deadline.ts";
import {
  type Address,
  type ClientHost,
  type Connection,
  type ConnectOptions,
  HostError,
  type HostErrorKind,
} from "../platform/host/host.ts";
import { socksHandshake } from "../platform/host/socks.ts";
import { formatAddress } from "../platform/rpc/client.ts";

/** How a connection fails if nothing accepts it. */
export const UNREACHABLE: readonly HostErrorKind[] = [
  "refused",
  "unresolved",
  "timedOut",
  "other",
];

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

/** The failure of a connection that does not use the client's tunnel. */
export class BypassError extends HostError {}

/** For the error of a connection to a schema registry, a token endpoint or a KDC. */
export function explainBypass(
  error: unknown,
  tunnel: Tunnel | undefined,
): unknown {
  // A subclass, such as for an HTTP status, shows that the server was reached.
  const isUnreachable = error instanceof HostError &&
    error.constructor === HostError && UNREACHABLE.includes(error.kind);
  return tunnel === undefined || !isUnreachable ? error : new BypassError(
    error.kind,
    `${error.message} (this connection does not use the tunnel; make that address reachable from this machine)`,
    { cause: error },
  );
}

/** The flags that set up the same tunnel, for a printed command; each follows a space. */
export function tunnelFlagsText(tunnel: Tunnel | undefined): string {
  if (tunnel === undefined) return "";
  const { mappings, proxy } = tunnel;
  return [
    ...[...mappings].map(([from, to]) =>
      ` ${TUNNEL_FLAGS.mapping} ${quoted(`${from}=${formatAddress(to)}`)}`
    ),
    proxy
      ? ` ${TUNNEL_FLAGS.proxy} ${quoted(`socks5://${formatAddress(proxy)}`)}`
      : "",
  ].join("");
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
