// One client's connection: frames in, responses and events out.
//
//   word     four letters before anything else: gets a text response, then closed
//   connect  ConnectRequest, then ConnectResponse; begins or resumes a session
//   serve    RequestHeader and body, then ReplyHeader and body
//
// Responses go out in request order. A read behind the client's own unfinished writes
// waits for them; otherwise it is served at once. Watch events go out as changes are
// applied, and so before any response that shows those changes.
//
// Reading from the client pauses if too many requests are outstanding or the client is
// not reading its responses.
//
// Source: ZooKeeper documentation, "ZooKeeper Programmer's Guide"; ZooKeeper's
// published jute files (3.8).

import { type Connection, HostError } from "../../platform/host/host.ts";
import type { Turn } from "../../platform/host/turns.ts";
import type { BufferPool } from "../../platform/rpc/buffer_pool.ts";
import {
  type Frame,
  FrameError,
  FrameReader,
} from "../../platform/rpc/frame_reader.ts";
import { readLoop, type Served } from "../../platform/rpc/read_loop.ts";
import { DecodeError, Reader } from "../../platform/wire/reader.ts";
import { Writer } from "../../platform/wire/writer.ts";
import {
  rejectionCode,
  zkErrors,
} from "../../platform/wire/zookeeper/errors.ts";
import {
  SaslError,
  type SaslLogin,
  type SaslServer,
} from "../../platform/security/sasl/mechanism.ts";
import { juteCodec } from "../../platform/wire/zookeeper/jute.ts";
import {
  getSaslRequest,
  OpCode,
} from "../../platform/wire/zookeeper/records.ts";
import { addressIdentity, type Identity } from "../tree/acl.ts";
import { Durations } from "../durations.ts";
import { isClientWrite } from "../tree/write_request.ts";
import { writeBuffer, writeOutcome, writeText } from "./reply_bytes.ts";
import { SYNC_CONNECTED } from "./event_type.ts";
import { type ConnectRequest, decodeConnect } from "./handshake.ts";
import { handleRead, isRead } from "./read_request.ts";
import { hasSessionMoved, type Outcome, type Replica } from "./replica.ts";
import { PASSWORD_BYTES, sessionPassword } from "./session_password.ts";
import type { WatchTable } from "../tree/watch_table.ts";
import type { WriterPool } from "./writer_pool.ts";

/** What a connection needs from its server. */
export interface ConnectionOwner {
  readonly pool: BufferPool;
  readonly writers: WriterPool;
  readonly watches: WatchTable<ClientConnection>;
  readonly frameMaxBytes: number;
  /** The most outstanding requests of one connection before reading pauses. */
  readonly inFlightMax: number;
  /** Whether ACL checks are skipped. */
  readonly skipsAcl: boolean;
  nowMs(): number;
  newTurn(): Turn;
  /** `null` while the server does not serve. */
  replica(): Replica | null;
  /** Creates or resumes the session that a client requests. */
  connect(connection: ClientConnection, request: ConnectRequest): void;
  /** @returns The identities that a verified certificate proves. */
  certified(certificate: Uint8Array): readonly Identity[];
  /** @returns The identities that the bytes prove; `null` if authentication fails. */
  authenticate(scheme: string, auth: Uint8Array): readonly Identity[] | null;
  /** Whether a client is sufficiently authenticated to be served. */
  isProved(identities: readonly Identity[]): boolean;
  /** Begins SASL authentication; `null` if no users are known. */
  beginSasl(): SaslServer | null;
  /** @returns The identities that a SASL authentication proves. */
  identitiesOf(login: SaslLogin): readonly Identity[];
  /** @returns The response to a four-letter command; `null` if it is not one. */
  runFourLetterWord(word: string, peerHost: string): Promise<string> | null;
  onResponse(latencyMs: number): void;
  received(): void;
  gone(connection: ClientConnection): void;
}

/** A read that waits for the client's earlier writes. */
interface WaitingRead {
  readonly xid: number;
  readonly opCode: number;
  readonly body: Uint8Array;
  readonly sinceMs: number;
}

/** Responses are buffered up to this size before they are written to the socket. */
const UNSENT_MAX_BYTES = 1024 * 1024;
/** The size of a busy connection's read buffer, unless a request is larger. */
const BUSY_BYTES = 64 * 1024;
/** With more than this many bytes lent out, idle connections keep only small buffers. */
const SCARCE_BYTES = 8 * 1024 * 1024;
const EVENT_XID = -1;
const PING_XID = -2;

/**
 * Serves one client connection: reads its requests and sends responses and watch events
 * in order.
 */
export class ClientConnection {
  readonly peer: string;
  readonly peerHost: string;
  readonly openedMs: number;
  /** 0n before the session has begun. */
  sessionId = 0n;
  timeoutMs = 0;
  identities: readonly Identity[];
  receivedCount = 0;
  sentCount = 0;
  lastXid = 0;
  lastOpCode = 0;
  lastZxid = 0n;
  /** From each request's arrival to its response. */
  readonly latency = new Durations();
  readonly #io: Connection;
  readonly #owner: ConnectionOwner;
  readonly #reader: FrameReader;
  /** Writes in order (`null`), and the reads that wait behind them. */
  readonly #queue: (WaitingRead | null)[] = [];
  /** The bytes to send next; `null` if there are none. */
  #unsent: Writer | null = null;
  #isWriting = false;
  #isFlushing = false;
  #isOpen = true;
  #isEnding = false;
  #isServing = false;
  #isClosingSession = false;
  #closeReason: string | null = null;
  #sasl: SaslServer | null = null;
  #wake: (() => void) | null = null;

  constructor(io: Connection, owner: ConnectionOwner) {
    this.#io = io;
    this.#owner = owner;
    this.peer = io.peer;
    this.peerHost = hostOf(io.peer);
    this.identities = [
      ...(io.certificate === null ? [] : owner.certified(io.certificate)),
      addressIdentity(this.peerHost),
    ];
    this.openedMs = owner.nowMs();
    this.#reader = new FrameReader(owner.pool, owner.frameMaxBytes, {
      busyBytes: BUSY_BYTES,
      scarceBytes: SCARCE_BYTES,
      limitName: "jute.maxbuffer",
    });
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Why this side closed it; `null` if the client did. */
  get closeReason(): string | null {
    return this.#closeReason;
  }

  /** Requests that have no response yet. */
  get outstandingCount(): number {
    return this.#queue.length;
  }

  /** Resets the counters. */
  resetCounts(): void {
    this.receivedCount = 0;
    this.sentCount = 0;
    this.latency.reset();
  }

  /** Serves the connection until it ends. */
  async run(): Promise<void> {
    try {
      if (await this.#isWord()) return;
      const turn = this.#owner.newTurn();
      await readLoop(this.#io, this.#reader, turn, {
        serve: () => this.#serveFrames(turn),
      });
    } catch (error) {
      if (error instanceof FrameError || error instanceof DecodeError) {
        this.#closeReason ??= error instanceof FrameError
          ? `Len error: ${error.message}`
          : error.message;
      } else if (!(error instanceof HostError)) throw error;
    } finally {
      this.#reader.close();
      this.close();
    }
  }

  /** Sends the connect response; a timeout of 0 means that there is no session. */
  connected(
    sessionId: bigint,
    timeoutMs: number,
    request: ConnectRequest,
  ): void {
    if (!this.#isOpen) return;
    this.sessionId = sessionId;
    this.timeoutMs = timeoutMs;
    const out = this.#out;
    const start = out.position;
    out.int32(0);
    out.int32(0);
    out.int32(timeoutMs);
    out.bigInt64(sessionId);
    writeBuffer(
      out,
      timeoutMs === 0
        ? new Uint8Array(PASSWORD_BYTES)
        : sessionPassword(sessionId),
    );
    if (request.readOnly !== null) {
      out.bool(this.#owner.replica()?.role === "readOnly");
    }
    this.#endFrame(start);
    if (timeoutMs === 0) return this.finish("its session has expired");
    this.#isServing = true;
    this.#wake?.();
  }

  /** Sends a watch event to the client. */
  event(type: number, path: string): void {
    if (!this.#isOpen) return;
    const out = this.#out;
    const start = this.#beginReply(EVENT_XID, -1n, 0);
    out.int32(type);
    out.int32(SYNC_CONNECTED);
    writeText(out, path);
    this.#endFrame(start);
  }

  /** Sends the buffered output, then closes the connection. */
  finish(reason: string): void {
    this.#closeReason ??= reason;
    this.#isEnding = true;
    this.#flush();
    if (!this.#isWriting) this.close();
  }

  /** Closes the connection, unless its client waits for the response to its own close request. */
  sessionEnded(): void {
    if (!this.#isClosingSession) this.close("its session has expired");
  }

  /** Closes the connection now. */
  close(reason?: string): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    if (reason !== undefined) this.#closeReason ??= reason;
    this.#wake?.();
    this.#io.close();
    if (this.#unsent !== null) this.#owner.writers.give(this.#unsent);
    this.#unsent = null;
    this.#owner.gone(this);
  }

  /** Checks the first bytes for a four-letter command before they are read as a frame size. */
  async #isWord(): Promise<boolean> {
    const freeSpace = this.#reader.freeSpace();
    let count = 0;
    while (count < 4) {
      const more = await this.#io.read(freeSpace.subarray(count));
      if (more === null) return true;
      count += more;
    }
    const word = String.fromCharCode(...freeSpace.subarray(0, 4));
    // The command counts itself, because its output may include this connection.
    this.receivedCount = 1;
    const reply = this.#owner.runFourLetterWord(word, this.peerHost);
    if (reply === null) {
      this.receivedCount = 0;
      this.#reader.received(count);
      return false;
    }
    const text = await reply;
    await this.#io.write(new TextEncoder().encode(text));
    return true;
  }

  #serveFrames(turn: Turn): Served {
    while (this.#isOpen && !this.#isEnding) {
      const frame = this.#reader.next();
      if (frame === null) return true;
      const beganMs = this.#owner.nowMs();
      this.#serve(frame);
      const isTurnOver = turn.use(this.#owner.nowMs() - beganMs);
      if (isTurnOver) return turn.next().then(() => this.#pause());
      if (this.#mustPause()) return this.#pause();
    }
    return false;
  }

  async #pause(): Promise<void> {
    while (this.#mustPause()) {
      await new Promise<void>((wake) => this.#wake = wake);
      this.#wake = null;
    }
  }

  #mustPause(): boolean {
    if (!this.#isOpen || this.#isEnding) return false;
    return !this.#isServing || this.#queue.length >= this.#owner.inFlightMax ||
      (this.#unsent?.position ?? 0) > UNSENT_MAX_BYTES;
  }

  #serve(frame: Frame): void {
    try {
      this.receivedCount++;
      this.#owner.received();
      if (this.#isServing) this.#request(frame.bytes);
      else this.#owner.connect(this, decodeConnect(frame.bytes));
    } finally {
      frame.release();
    }
  }

  #request(bytes: Uint8Array): void {
    const replica = this.#owner.replica();
    if (replica === null) {
      return this.close("this server has left its ensemble");
    }
    replica.touch(this.sessionId, this.timeoutMs);
    const reader = new Reader(bytes);
    const xid = reader.int32();
    const opCode = reader.int32();
    if (opCode === OpCode.auth) return this.#auth(xid, reader);
    if (opCode === OpCode.sasl) return this.#logIn(xid, reader);
    if (!this.#owner.isProved(this.identities)) {
      const { code } = zkErrors.SESSION_CLOSED_REQUIRE_SASL_AUTH;
      this.#endFrame(this.#beginReply(xid, 0n, code));
      return this.finish(
        "it has not authenticated, which this server requires",
      );
    }
    const body = bytes.subarray(reader.position);
    const sinceMs = this.#owner.nowMs();
    if (opCode === OpCode.sync || isClientWrite(opCode)) {
      return this.#order(replica, { xid, opCode, body, sinceMs });
    }
    if (opCode !== OpCode.ping && !isRead(opCode)) {
      return this.#reject(xid, opCode);
    }
    const read = { xid, opCode, body, sinceMs };
    if (this.#queue.length === 0) this.#respond(replica, read);
    else this.#queue.push({ ...read, body: body.slice() });
  }

  #order(replica: Replica, { xid, opCode, body, sinceMs }: WaitingRead): void {
    const request = {
      sessionId: this.sessionId,
      cxid: xid,
      opCode,
      body,
      identities: this.identities,
    };
    // Its path is the response.
    const asked = opCode === OpCode.sync ? body.slice() : null;
    this.#queue.push(null);
    if (opCode === OpCode.closeSession) this.#isClosingSession = true;
    const done = (outcome: Outcome) => {
      if (!this.#isOpen) return;
      // This may be the client's only connection, if another server was late in handling an
      // attempt that the client had abandoned. Reconnecting makes a server the owner again.
      if (hasSessionMoved(outcome)) {
        return this.close("its session has moved to another server");
      }
      this.#queue.shift();
      const start = this.#beginReply(xid, outcome.zxid, outcome.errorCode);
      if (outcome.errorCode === 0) {
        if (asked !== null) this.#out.raw(asked);
        else writeOutcome(this.#out, outcome);
      }
      this.#endReply(start, xid, opCode, outcome.zxid, sinceMs);
      if (opCode === OpCode.closeSession) return this.finish("");
      if (outcome.errorCode === zkErrors.MARSHALLING_ERROR.code) {
        return this.finish(`malformed request of operation ${opCode}`);
      }
      this.#replyToWaiting();
      this.#wake?.();
    };
    if (asked !== null) replica.sync(request, done);
    else replica.submit(request, done);
  }

  /** Responds to the reads that waited behind the write that just completed. */
  #replyToWaiting(): void {
    const replica = this.#owner.replica();
    while (this.#queue.length > 0 && this.#queue[0] !== null) {
      const read = this.#queue.shift()!;
      if (replica !== null) this.#respond(replica, read);
    }
  }

  #respond(
    replica: Replica,
    { xid, opCode, body, sinceMs }: WaitingRead,
  ): void {
    const { tree } = replica;
    const out = this.#out;
    const zxid = tree.lastZxid;
    // Events that the request itself causes come before its response.
    const reply = replyBody;
    reply.position = 0;
    let errorCode = 0;
    let isMalformed = false;
    if (opCode !== OpCode.ping) {
      try {
        handleRead(
          opCode,
          new Reader(body),
          {
            tree,
            watches: this.#owner.watches,
            watcher: this,
            sessionId: this.sessionId,
            identities: this.identities,
            skipsAcl: this.#owner.skipsAcl,
          },
          reply,
        );
      } catch (error) {
        reply.position = 0;
        errorCode = rejectionCode(error);
        isMalformed = error instanceof DecodeError;
      }
    }
    const start = this.#beginReply(
      opCode === OpCode.ping ? PING_XID : xid,
      zxid,
      errorCode,
    );
    out.raw(reply.written());
    this.#endReply(start, xid, opCode, zxid, sinceMs);
    if (isMalformed) {
      this.finish(`malformed request of operation ${opCode}`);
    }
  }

  /** An unsupported operation closes the connection. */
  #reject(xid: number, opCode: number): void {
    this.#endFrame(this.#beginReply(xid, -1n, zkErrors.UNIMPLEMENTED.code));
    this.finish(`there is no operation ${opCode}`);
  }

  /** Handles a SASL token; a failed authentication closes the connection. */
  #logIn(xid: number, reader: Reader): void {
    const { token } = juteCodec(getSaslRequest).decode(reader);
    this.#sasl ??= this.#owner.beginSasl();
    try {
      if (this.#sasl === null) throw new SaslError("no users are configured");
      const reply = this.#sasl.respond(token ?? new Uint8Array(0));
      // All mechanisms that ZooKeeper supports complete synchronously.
      if (reply instanceof Promise) throw new SaslError("it takes time");
      if (reply.login !== null) {
        this.#prove(this.#owner.identitiesOf(reply.login));
        this.#sasl = null;
      }
      const start = this.#beginReply(xid, 0n, 0);
      writeBuffer(this.#out, reply.token);
      this.#endFrame(start);
    } catch (error) {
      if (!(error instanceof SaslError)) throw error;
      const start = this.#beginReply(xid, 0n, zkErrors.AUTH_FAILED.code);
      // Java clients read the token before they look at the error code.
      writeBuffer(this.#out, null);
      this.#endFrame(start);
      this.finish(`its SASL authentication failed: ${error.message}`);
    }
  }

  #auth(xid: number, reader: Reader): void {
    reader.int32();
    // A null scheme or password has the size -1.
    const scheme = reader.utf8(Math.max(0, reader.int32()));
    const auth = reader.view(Math.max(0, reader.int32()));
    const proven = this.#owner.authenticate(scheme, auth);
    const code = proven === null ? zkErrors.AUTH_FAILED.code : 0;
    this.#endFrame(this.#beginReply(xid, 0n, code));
    if (proven === null) {
      return this.finish(`authentication by ${scheme} failed`);
    }
    this.#prove(proven);
  }

  #prove(proven: readonly Identity[]): void {
    for (const each of proven) {
      const isKnown = this.identities.some(({ scheme, id }) =>
        scheme === each.scheme && id === each.id
      );
      if (!isKnown) this.identities = [...this.identities, each];
    }
  }

  get #out(): Writer {
    return this.#unsent ??= this.#owner.writers.take();
  }

  #beginReply(xid: number, zxid: bigint, errorCode: number): number {
    const out = this.#out;
    const start = out.position;
    out.reserve(20);
    out.int32(0);
    out.int32(xid);
    out.bigInt64(zxid);
    out.int32(errorCode);
    return start;
  }

  #endReply(
    start: number,
    xid: number,
    opCode: number,
    zxid: bigint,
    sinceMs: number,
  ): void {
    this.lastXid = xid;
    this.lastOpCode = opCode;
    this.lastZxid = zxid;
    const nowMs = this.#owner.nowMs();
    this.latency.add(nowMs - sinceMs, nowMs);
    this.#owner.onResponse(nowMs - sinceMs);
    this.#endFrame(start);
  }

  #endFrame(start: number): void {
    this.#out.patchInt32(start, this.#out.position - start - 4);
    this.sentCount++;
    if (this.#isFlushing || this.#isWriting) return;
    // One flush for all responses of this turn.
    this.#isFlushing = true;
    queueMicrotask(() => {
      this.#isFlushing = false;
      this.#flush();
    });
  }

  #flush(): void {
    const sending = this.#unsent;
    if (this.#isWriting || !this.#isOpen || sending === null) return;
    this.#unsent = null;
    this.#isWriting = true;
    this.#io.write(sending.written()).then(
      () => this.#written(sending),
      () => this.close(),
    );
  }

  #written(sent: Writer): void {
    this.#isWriting = false;
    this.#owner.writers.give(sent);
    if (!this.#isOpen) return;
    if (this.#unsent !== null) return this.#flush();
    if (this.#isEnding) this.close();
    else this.#wake?.();
  }
}

/** Shared by all connections: a response is copied out before the next is made. */
const replyBody = new Writer();

/** `host` of `host:port`, without the brackets of IPv6. */
function hostOf(peer: string): string {
  const host = peer.slice(0, peer.lastIndexOf(":"));
  return host.startsWith("[") ? host.slice(1, -1) : host;
}
