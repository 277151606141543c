// Takes an accepted socket through its handshake, on the main thread or on a worker thread.
//
//   first bytes ─► its turn ─┬─ TLS ─► handshake ─► certificate verified ─► ready
//                            └─ other ─► ready as it is, or rejected with the reason
//
// A handshake costs about a millisecond of CPU time. Those of one thread start in order and
// in turns, so that a burst of them does not delay the established connections.

import type { Socket } from "node:net";
import { systemHost } from "../system_host.ts";
import { Turn } from "../turns.ts";
import { acceptTls, offersNoSuite } from "./server.ts";
import type { TlsListening } from "./tls.ts";

/** The first byte of a TLS connection: a record of its handshake. */
const HANDSHAKE_RECORD = 0x16;

/** The alert `unexpected_message`, by which a client can tell that this is TLS. */
const NOT_TLS_ALERT = Uint8Array.of(0x15, 3, 3, 0, 2, 2, 10);

/** The alert `handshake_failure`. */
const NO_SUITE_ALERT = Uint8Array.of(0x15, 3, 3, 0, 2, 2, 40);

interface HandshakeOutcome {
  /** @param certificate The client's, verified; `null` if it has none. */
  ready(stream: Socket, certificate: Uint8Array | null): void;
  /**
   * The caller closes the socket. Only the first call counts.
   *
   * @param reason `null` if the client has left without an alert.
   */
  failed(reason: string | null): void;
}

/** Destroying the socket cancels the handshake, and is reported as a failure. */
export function startHandshake(
  socket: Socket,
  tls: Pick<TlsListening, "server" | "allowsPlain">,
  outcome: HandshakeOutcome,
): void {
  let isReady = false;
  const ready: HandshakeOutcome["ready"] = (stream, certificate) => {
    isReady = true;
    outcome.ready(stream, certificate);
  };
  // The runtime sometimes reports the error after the close.
  socket.once("close", () => {
    if (!isReady) setImmediate(() => outcome.failed(null));
  });
  const begin = () => {
    if (socket.destroyed) return;
    // Read all available bytes at once: a second piece would reach a handshake that the
    // first has already failed.
    const start = socket.read() as Uint8Array | null;
    if (start === null) return void socket.destroy();
    const isTls = start[0] === HANDSHAKE_RECORD;
    if (!isTls && !tls.allowsPlain) {
      socket.write(NOT_TLS_ALERT);
      return outcome.failed(
        "it does not use TLS, and this listener requires it",
      );
    }
    socket.unshift(start);
    if (!isTls) return ready(socket, null);
    const server = tls.server();
    if (offersNoSuite(start, server.cipherSuites)) {
      socket.write(NO_SUITE_ALERT);
      return outcome.failed("it offers no cipher suite of ssl.cipher.suites");
    }
    acceptTls(socket, server, { secured: ready, failed: outcome.failed });
  };
  socket.once("readable", () => {
    if (waiting.push(begin) === 1) void beginInTurns();
  });
}

/** The first one is in progress. */
const waiting: (() => void)[] = [];

let turn: Turn | undefined;

async function beginInTurns(): Promise<void> {
  turn ??= new Turn(systemHost.clock);
  for (; waiting.length > 0; waiting.shift()) {
    const beganMs = performance.now();
    waiting[0]();
    // The runtime processes the ClientHello in the next tick.
    await new Promise((done) => process.nextTick(done));
    if (turn.use(performance.now() - beganMs)) await turn.next();
  }
}
