// The client side of TLS. node:tls is loaded for the first such connection: it takes 40 ms.

import type { Socket } from "node:net";
import {
  type Address,
  type Connection,
  HostError,
  type HttpProxy,
} from "../host.ts";
import type { ConnectLimit } from "../connect_limit.ts";
import { isAddress } from "../name_service.ts";
import { connected, joinHostPort, NodeConnection } from "../node/connection.ts";
import { chainProblem } from "./chain.ts";
import { peerChain, suiteProblem, versionRange } from "./peer.ts";
import type { TlsClient } from "./tls.ts";
import { openSocksTunnel, openTunnel } from "./tunnel.ts";

const TUNNEL_TIMEOUT_MS = 10_000;

/**
 * Connects, and verifies the server before any data is sent.
 *
 * @throws {HostError} `untrusted`, with the reason, if the handshake or verification fails.
 */
export async function connectTls(
  address: Address,
  tls: TlsClient,
  limit: ConnectLimit,
  proxy?: HttpProxy | null,
): Promise<Connection> {
  const host = address.host || "localhost";
  const { port } = address;
  const tunnelLimit = {
    ...limit,
    timeoutMs: limit.timeoutMs ?? TUNNEL_TIMEOUT_MS,
  };
  const startMs = performance.now();
  // TCP comes first even without a proxy: Deno never frees a TLS socket that has failed to connect.
  const plain = tls.socksProxy
    ? await openSocksTunnel(tls.socksProxy, address, tunnelLimit)
    : proxy
    ? await openTunnel(proxy, address, tunnelLimit)
    : await openSocket({ host, port }, limit);
  const timeoutMs = limit.timeoutMs &&
    Math.max(1, limit.timeoutMs - (performance.now() - startMs));
  const rest = { ...limit, timeoutMs };
  return (await startTls(plain, { host, port }, tls, rest)).connection;
}

/** Encrypts an open socket, like `connectTls`. It also returns the server's certificate. */
export async function startTls(
  plain: Socket,
  { host, port }: Address,
  tls: TlsClient,
  limit: ConnectLimit,
): Promise<{ connection: Connection; certificate: Uint8Array | null }> {
  const serverName = tls.serverName ?? host;
  const socket = process.getBuiltinModule("node:tls").connect({
    host,
    port,
    socket: plain,
    ...(isAddress(serverName) ? {} : { servername: serverName }),
    cert: tls.identity?.chain,
    key: tls.identity?.privateKey,
    // The chain and the host name are verified below.
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
    ...versionRange(tls.versions),
  });
  let problem: string | null = "the handshake did not complete";
  let chain: readonly Uint8Array[] = [];
  socket.once("secureConnect", () => {
    chain = peerChain(socket) ?? [];
    const problemAs = (name: string) =>
      chainProblem(chain, tls.authorities, Date.now(), {
        role: "server",
        host: tls.checksHost ? name : undefined,
      });
    const isTrusted = tls.trustsAll ||
      (tls.alias !== undefined && problemAs(tls.alias) === null);
    problem = suiteProblem(socket, tls.cipherSuites) ??
      (isTrusted ? null : problemAs(serverName));
  });
  const connection = await connected(
    socket,
    "secureConnect",
    { host, port },
    limit,
    (socket) => new NodeConnection(socket),
  );
  if (problem === null) return { connection, certificate: chain[0] ?? null };
  connection.close();
  throw new HostError(
    "untrusted",
    `Cannot connect to ${joinHostPort(host, port)}: ${problem}`,
  );
}

function openSocket(address: Address, limit: ConnectLimit): Promise<Socket> {
  const socket = process.getBuiltinModule("node:net").connect(
    address.port,
    address.host,
  );
  // Later errors are reported by the TLS socket.
  return connected(
    socket,
    "connect",
    address,
    limit,
    () => socket.on("error", () => {}),
  );
}
