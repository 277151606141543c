// The client side of TLS. node:tls is loaded for the first such connection: it takes 40 ms.

import { type Address, type Connection, HostError } from "../host.ts";
import { isAddress } from "../name_service.ts";
import { connected, joinHostPort } from "../node/connection.ts";
import { chainProblem } from "./chain.ts";
import { peerChain, suiteProblem, versionRange } from "./peer.ts";
import type { TlsClient } from "./tls.ts";

/**
 * Connects, and verifies the server before any data is sent.
 *
 * @throws {HostError} `untrusted`, with the reason, if the handshake or verification fails.
 */
export async function connectTls(
  address: Address,
  tls: TlsClient,
  timeoutMs: number | undefined,
): Promise<Connection> {
  const host = address.host || "localhost";
  const { port } = address;
  const socket = process.getBuiltinModule("node:tls").connect({
    host,
    port,
    ...(isAddress(host) ? {} : { servername: host }),
    cert: tls.identity?.chain,
    key: tls.identity?.privateKey,
    // The chain and the host name are verified below.
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
    ...versionRange(tls.versions),
  });
  let problem: string | null = "the handshake did not complete";
  socket.once("secureConnect", () => {
    problem = suiteProblem(socket, tls.cipherSuites) ??
      (tls.trustsAll
        ? null
        : chainProblem(peerChain(socket) ?? [], tls.authorities, Date.now(), {
          role: "server",
          host: tls.checksHost ? host : undefined,
        }));
  });
  const connection = await connected(
    socket,
    "secureConnect",
    { host, port },
    timeoutMs,
  );
  if (problem === null) return connection;
  connection.close();
  throw new HostError(
    "untrusted",
    `Cannot connect to ${joinHostPort(host, port)}: ${problem}`,
  );
}
