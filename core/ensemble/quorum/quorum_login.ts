// Servers authenticate to each other with DIGEST-MD5. The connecting server starts: on
// the leader's port before anything else, on the election port after its hello.
//
//   packet = magic: long, status: int (0 continue, 1 done, -1 rejected), token: buffer
//
// While an ensemble is migrating to authentication, a server accepts it but does not
// require it. The first eight bytes show whether the peer will authenticate.
//
// Source: observed beside ZooKeeper 3.8.4.

import { NO_BYTES } from "../../platform/base/bytes.ts";
import type { Secret } from "../../platform/config/secret.ts";
import {
  type Connection,
  type Host,
  HostError,
} from "../../platform/host/host.ts";
import {
  DigestClient,
  type DigestLogin,
  DigestServer,
  QUORUM_PLACE,
} from "../../platform/security/sasl/digest_md5.ts";
import { SaslError } from "../../platform/security/sasl/mechanism.ts";
import { Reader } from "../../platform/wire/reader.ts";
import { Writer } from "../../platform/wire/writer.ts";
import { readExactly } from "./read_exactly.ts";

/** How the servers of an ensemble authenticate to each other. */
export interface QuorumLogins {
  /** The passwords of the users that may authenticate here. */
  readonly users: ReadonlyMap<string, Secret>;
  /** Whether unauthenticated servers are disconnected. */
  readonly isRequired: boolean;
  /**
   * The credentials with which this server authenticates to others; `null` if it does
   * not.
   */
  readonly own: DigestLogin | null;
}

export interface QuorumLoginOptions {
  readonly host: Host;
  /** Omitted if servers do not authenticate. */
  readonly logins?: QuorumLogins;
}

const MAGIC = BigInt.asIntN(64, -0xa0dbcafecafe1234n);
const MAGIC_BYTES = 8;
const Status = { goesOn: 0, done: 1, rejected: -1 } as const;
/** RFC 2831 allows no more. */
const TOKEN_MAX_BYTES = 4096;
const LOGIN_MS = 10_000;
/**
 * If authentication is optional, a peer that sends nothing for this long is waiting for
 * this side to send first.
 */
const SILENCE_MS = 2000;

/**
 * Authenticates to the server that was connected to.
 *
 * @throws {SaslError} If that fails; the connection is closed then.
 */
export async function logInAtServer(
  io: Connection,
  { host, logins }: QuorumLoginOptions,
): Promise<void> {
  if (!logins?.own) return;
  const client = new DigestClient({
    ...logins.own,
    place: QUORUM_PLACE,
    randomBytes: (count) => host.randomBytes(count),
  });
  await inTime(io, host, async () => {
    for (let token: Uint8Array | null = client.first(); token !== null;) {
      await io.write(packet(Status.goesOn, token));
      const reply = await readPacket(io);
      if (reply.status === Status.rejected) {
        throw new SaslError("it has rejected the user or the password");
      }
      token = client.next(reply.token);
    }
  });
}

/**
 * Authenticates a server that has connected.
 *
 * @returns The connection to continue with.
 * @throws {SaslError} If authentication fails, or is required and not attempted; the
 * connection is closed then.
 */
export async function admitServer(
  io: Connection,
  { host, logins }: QuorumLoginOptions,
): Promise<Connection> {
  if (logins === undefined) return io;
  if (!logins.isRequired) {
    const start = readExactly(io, MAGIC_BYTES);
    io = beginningWith(start, io);
    if (!await isLogin(start, host)) return io;
  }
  const server = new DigestServer({
    place: QUORUM_PLACE,
    users: logins.users,
    randomBytes: (count) => host.randomBytes(count),
  });
  await inTime(io, host, () => serveLogin(io, server));
  return io;
}

/** Whether a server is reachable, and one of the two does not trust the other. */
export function isRejection(error: unknown): error is Error {
  return error instanceof SaslError ||
    (error instanceof HostError && error.kind === "untrusted");
}

async function serveLogin(io: Connection, server: DigestServer): Promise<void> {
  for (let isDone = false; !isDone;) {
    const { token } = await readPacket(io);
    try {
      const reply = server.respond(token);
      isDone = reply.login !== null;
      await io.write(
        packet(isDone ? Status.done : Status.goesOn, reply.token),
      );
    } catch (error) {
      await io.write(packet(Status.rejected, NO_BYTES));
      throw error;
    }
  }
}

async function inTime(
  io: Connection,
  { clock }: Host,
  exchange: () => Promise<void>,
): Promise<void> {
  const cancel = clock.after(LOGIN_MS, () => io.close());
  try {
    await exchange();
  } catch (error) {
    io.close();
    throw new SaslError(
      "authentication between servers failed (quorum.auth): " +
        `${(error as Error).message}`,
    );
  } finally {
    cancel();
  }
}

function isLogin(start: Promise<Uint8Array>, host: Host): Promise<boolean> {
  return new Promise((done) => {
    const cancel = host.clock.after(SILENCE_MS, () => done(false));
    start.then(isMagic, () => false).then(done).finally(cancel);
  });
}

function isMagic(bytes: Uint8Array): boolean {
  return new Reader(bytes).bigInt64() === MAGIC;
}

function packet(status: number, token: Uint8Array): Uint8Array {
  const writer = new Writer();
  writer.bigInt64(MAGIC);
  writer.int32(status);
  writer.int32(token.length);
  writer.raw(token);
  return writer.written();
}

async function readPacket(io: Connection) {
  if (!isMagic(await readExactly(io, MAGIC_BYTES))) {
    throw new SaslError("the other server does not authenticate");
  }
  const head = new Reader(await readExactly(io, 8));
  const status = head.int32();
  const size = Math.max(0, head.int32());
  if (size > TOKEN_MAX_BYTES) throw new SaslError(`a token of ${size} bytes`);
  return { status, token: await readExactly(io, size) };
}

/** A connection that first replays the bytes that were peeked. */
function beginningWith(start: Promise<Uint8Array>, io: Connection): Connection {
  let given = 0;
  const readStart = async (target: Uint8Array) => {
    const part = (await start).subarray(given, given + target.length);
    target.set(part);
    given += part.length;
    return part.length;
  };
  return {
    peer: io.peer,
    local: io.local,
    certificate: io.certificate,
    read: (target) => given < MAGIC_BYTES ? readStart(target) : io.read(target),
    write: (source) => io.write(source),
    close: () => io.close(),
  };
}
