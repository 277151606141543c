// The server side of a TLS handshake, for Kafka, ZooKeeper, JMX and HTTP ports alike.

import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { SecureContext, TLSSocket } from "node:tls";
import { certificatesIn, chainProblem } from "./chain.ts";
import { alertReason } from "./handshake_errors.ts";
import { peerChain, suiteProblem, versionRange } from "./peer.ts";
import { CIPHER_SUITES, type TlsServer } from "./tls.ts";

export interface HandshakeEvents {
  /** @param certificate The client's, verified; `null` if it has none. */
  secured(socket: TLSSocket, certificate: Uint8Array | null): void;
  /**
   * The caller closes the socket.
   *
   * @param reason `null` if the client has left without an alert, as one does that exits while it connects.
   */
  failed(reason: string | null): void;
}

/** Java rejects longer certificate chains. */
const CHAIN_MAX = 10;
const CLIENT_HAS_LEFT: readonly unknown[] = ["ECONNRESET", "EPIPE"];
const contexts = new WeakMap<TlsServer, SecureContext>();

function contextOf(server: TlsServer): SecureContext {
  let context = contexts.get(server);
  if (context !== undefined) return context;
  const { identity, authorities, versions } = server;
  // The CAs tell clients which certificate to pick, but Deno also appends them to the chain.
  const fits = certificatesIn(identity.chain + authorities).length <= CHAIN_MAX;
  context = process.getBuiltinModule("node:tls").createSecureContext({
    cert: identity.chain,
    key: identity.privateKey,
    ca: fits ? authorities ?? undefined : undefined,
    ...versionRange(versions),
  });
  contexts.set(server, context);
  return context;
}

/** Runs the handshake on an accepted socket. Never throws; reports at most one event. */
export function acceptTls(
  plain: Socket | Duplex,
  server: TlsServer,
  events: HandshakeEvents,
  protocols?: string[],
): void {
  let isOver = false;
  const fail = (reason: string | null) => {
    if (!isOver) events.failed(reason);
    isOver = true;
  };
  try {
    const socket = new (process.getBuiltinModule("node:tls").TLSSocket)(
      plain as Socket,
      {
        isServer: true,
        secureContext: contextOf(server),
        requestCert: server.clientCertificate !== "none",
        // Without a tls.Server this only makes a certificate mandatory; it is verified below.
        rejectUnauthorized: server.clientCertificate === "required",
        ALPNProtocols: protocols,
      },
    );
    socket.on(
      "error",
      (error: Error & { code?: string }) =>
        fail(
          alertReason(`${error.code} ${error.message}`) ??
            (CLIENT_HAS_LEFT.includes(error.code) ? null : error.message),
        ),
    );
    // After the handshake, a socket without a tls.Server reports errors only this way.
    socket.on("_tlsError", () => socket.destroy());
    socket.once("end", () => fail(null));
    socket.once("secure", () => {
      const chain = server.clientCertificate === "none"
        ? null
        : peerChain(socket);
      const problem = suiteProblem(socket, server.cipherSuites) ??
        clientProblem(chain, server);
      if (problem !== null) return fail(problem);
      if (isOver) return;
      isOver = true;
      events.secured(
        Object.assign(socket, { secureConnecting: false }),
        chain?.[0] ?? null,
      );
    });
  } catch (error) {
    fail((error as Error).message);
  }
}

/** Also runs for resumed sessions, which all listeners of a process share. */
function clientProblem(
  chain: readonly Uint8Array[] | null,
  { authorities, clientCertificate }: TlsServer,
): string | null {
  if (chain === null) {
    return clientCertificate === "required" ? "it sent no certificate" : null;
  }
  return authorities === null
    ? "it sent a certificate, but this listener has no trust store"
    : chainProblem(chain, authorities, Date.now(), { role: "client" });
}

/** Whether a ClientHello visibly offers none of the allowed cipher suites. */
export function offersNoSuite(
  hello: Uint8Array,
  allowed: readonly string[] | undefined,
): boolean {
  if (allowed === undefined) return false;
  // Record header, handshake header, version and random; then the session id.
  const start = 44 + hello[43] + 2;
  const end = start + (hello[start - 2] << 8 | hello[start - 1]);
  if (!(end <= Math.min(hello.length, 5 + (hello[3] << 8 | hello[4])))) {
    return false;
  }
  const numbers = allowed.map((name) => CIPHER_SUITES[name]);
  for (let i = start; i < end; i += 2) {
    if (numbers.includes(hello[i] << 8 | hello[i + 1])) return false;
  }
  return true;
}
