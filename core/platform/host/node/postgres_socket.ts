// Opens a connection to PostgreSQL, which negotiates TLS inside its own protocol.
//
// Source: PostgreSQL's manual, "Frontend/Backend Protocol", "SSL Session Encryption".

import type { Socket } from "node:net";
import { type ConnectLimit, limitConnect } from "../connect_limit.ts";
import { type Address, type Connection, HostError } from "../host.ts";
import { systemHost } from "../system_host.ts";
import { startTls } from "../tls/client.ts";
import type { TlsClient } from "../tls/tls.ts";
import { connected, joinHostPort, NodeConnection } from "./connection.ts";

const SSL_REQUEST = Uint8Array.of(0, 0, 0, 8, 4, 210, 22, 47);

export interface PostgresTransport {
  readonly tls: TlsClient | null;
  /** Whether to continue without TLS if the server has none. */
  readonly allowsPlain: boolean;
}

/**
 * @param address A host that starts with `/` is the folder of a Unix socket, which needs no TLS.
 * @returns The connection, and the server's certificate if it is encrypted.
 */
export async function connectPostgres(
  address: Address,
  { tls, allowsPlain }: PostgresTransport,
  limit: ConnectLimit,
): Promise<{ connection: Connection; certificate: Uint8Array | null }> {
  const { host, port } = address, net = process.getBuiltinModule("node:net");
  const isLocal = host.startsWith("/");
  const socket = isLocal
    ? net.connect(`${host}/.s.PGSQL.${port}`)
    : net.connect(port, host);
  await connected(
    socket,
    "connect",
    address,
    limit,
    () => socket.on("error", () => {}),
  );
  if (!isLocal) socket.setKeepAlive(true, 10_000);
  if (
    !isLocal && tls !== null &&
    await offersTls(socket, address, allowsPlain, limit)
  ) {
    return await startTls(socket, address, tls, limit);
  }
  return { connection: new NodeConnection(socket), certificate: null };
}

function offersTls(
  socket: Socket,
  { host, port }: Address,
  allowsPlain: boolean,
  limit: ConnectLimit,
): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const fail = (kind: HostError["kind"], reason: string): void => {
      stopTimer();
      socket.destroy();
      reject(
        new HostError(
          kind,
          `Cannot connect to ${joinHostPort(host, port)}: ${reason}`,
        ),
      );
    };
    const stopTimer = limitConnect(systemHost.clock, limit, fail);
    const onClose = (): void => fail("reset", "it closed the connection");
    socket.once("close", onClose).once("data", (bytes: Uint8Array) => {
      // Further bytes would be taken for encrypted ones.
      const reply = bytes.length === 1 ? String.fromCharCode(bytes[0]) : "";
      if (reply !== "S" && reply !== "N") {
        return fail(
          "other",
          "its response to the TLS request is not PostgreSQL's; check the port",
        );
      }
      if (reply === "N" && !allowsPlain) {
        return fail(
          "untrusted",
          "the server has no TLS, which sslmode requires",
        );
      }
      stopTimer();
      socket.off("close", onClose);
      resolve(reply === "S");
    });
    socket.write(SSL_REQUEST);
  });
}
