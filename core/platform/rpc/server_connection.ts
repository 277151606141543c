// One client's connection on the server's side: requests in, responses out.
//
// Requests start in arrival order, and responses are sent in that order. A request
// starts when the previous one is done or has allowed it to start early. Reading pauses
// at `inFlightMax` requests or `unsentMaxBytes` of unsent responses, so a client that
// does not read its responses fills its own socket, not our memory.
//
// A connection that has used up its turn on the event loop waits for the next one.
// Responses leave in batches, together with those of other connections.
//
// When the memory budget is spent, a client's connection is not read until its request has
// a buffer. Requests that fit the connection's own buffer never wait, and other nodes have a
// reserve.
//
// If a listener requires authentication, a connection is a "stranger" until `admit`:
// its frames must be small and arrive promptly, and they use a memory budget that all
// unauthenticated connections share.
//
// Source: Kafka protocol guide, "Network": "the server guarantees that on a
// single TCP connection, requests will be processed in the order they are sent".

import type { FileRange } from "../base/file_range.ts";
import { type Connection, HostError, WRITTEN } from "../host/host.ts";
import type { Turn } from "../host/turns.ts";
import type { LeftOut } from "../wire/writer.ts";
import { type Granted, isTooSlow, MemoryWaits } from "./connection_memory.ts";
import {
  type Frame,
  FrameError,
  FrameReader,
  SCARCE_BYTES,
} from "./frame_reader.ts";
import type { MemoryBudget } from "./memory_budget.ts";
import { readLoop, type Served } from "./read_loop.ts";
import type { ResponseBatch } from "./response_batch.ts";

/** Bytes to send; `release` is called once, after all of them have been sent. */
export interface Reply {
  readonly bytes: Uint8Array;
  /** Ranges that are sent from files between these bytes; only if the connection supports that. */
  readonly leftOut?: readonly LeftOut[];
  readonly watch?: SendWatch;
  release(): void;
}

/** Called when a response has been sent, with the timing of the send. */
export interface SendWatch {
  sent(sizeBytes: number, sendingMs: number, sentMs: number): void;
}

/** Turns what a request has waited for into its response. Both methods may throw as a `FrameHandler` does. */
export interface Completion {
  complete(result: unknown): Reply | null;
  recover(error: unknown): Reply | null;
}

const AS_IT_IS: Completion = {
  complete: (result) => result as Reply | null,
  recover: (error) => {
    throw error;
  },
};

/** A response that completes asynchronously. */
export class PendingReply {
  readonly result: Promise<unknown>;
  /** True if the connection's next request may start before this response is ready. */
  readonly letsNextStart: boolean;
  readonly completion: Completion;

  constructor(reply: Promise<Reply | null>, letsNextStart: boolean);
  /** Saves a promise for each request, compared with `result.then(…)`. */
  constructor(
    result: Promise<unknown>,
    letsNextStart: boolean,
    completion: Completion,
  );
  constructor(
    result: Promise<unknown>,
    letsNextStart: boolean,
    completion = AS_IT_IS,
  ) {
    this.result = result;
    this.letsNextStart = letsNextStart;
    this.completion = completion;
  }

  /** The response, for a caller that takes the connection's place. Call it once. */
  respond(): Promise<Reply | null> {
    return this.result.then(
      (result) => this.completion.complete(result),
      (error) => this.completion.recover(error),
    );
  }
}

/** `null` if the request gets no response. */
export type Outcome = Reply | PendingReply | null;

/**
 * Handles one frame; its bytes are valid until the outcome is available.
 *
 * @throws {FrameError} If the frame is malformed and the connection must be closed.
 */
export type FrameHandler = (
  frame: Uint8Array,
  connection: ServerConnection,
) => Outcome;

/** Nodes may use the reserve of memory. They and administrators are served beyond the connection limits. */
export type ConnectionRole = "client" | "administrator" | "node";

export interface ConnectionLimits {
  readonly frameMaxBytes: number;
  /** How errors name that limit, if not by its setting alone. */
  readonly frameLimitName?: string;
  /** The largest frame before authentication, if the listener requires it. */
  readonly strangerFrameMaxBytes: number;
  /** Requests of one connection that have been read and have no response yet. */
  readonly inFlightMax: number;
  /** Bytes of responses of one connection that its socket has not taken. */
  readonly unsentMaxBytes: number;
  /** A connection that is idle for this long is closed. */
  readonly idleMs: number;
  /** Once started, the first request must arrive completely within this time. */
  readonly handshakeMs: number;
}

/** The state that connections share with the server. */
export interface ServerShared {
  readonly requestMemory: MemoryBudget;
  readonly responseMemory: MemoryBudget;
  /** For the requests of unauthenticated connections. */
  readonly strangerMemory: MemoryBudget;
  /** Requests of all connections whose handlers wait. */
  pendingCount: number;
  /** See `ServerConnection.claimPlace`. */
  readonly claimPlace: (connection: ServerConnection) => boolean;
  readonly limits: ConnectionLimits;
  readonly responses: ResponseBatch;
  readonly nowMs: () => number;
  readonly after: (delayMs: number, run: () => void) => () => void;
  readonly newTurn: () => Turn;
  readonly counts: { bytesReceived: number; bytesSent: number };
  /** Called with unexpected errors that no caller is waiting for. */
  readonly onFatal: (error: unknown) => void;
}

/** A place in the order of responses. */
interface Slot {
  isReady: boolean;
  reply: Reply | null;
}

/** How long a closing connection waits for its last responses. */
const LINGER_MS = 2000;

/** Responses up to this size are coalesced with adjacent ones. */
const JOINED_MAX_BYTES = 16 * 1024;

/** What a waiting request takes outside the pool: its objects, and at most a connection's own buffer. */
const PENDING_BYTES = 4 * 1024;

export class ServerConnection {
  role: ConnectionRole = "client";
  /** Whether it has a node's name, and has not shown its role yet. A follower's first Fetch may need the reserve. */
  mayBeNode = false;
  /** Names the client. Connections with the same owner share one turn for memory. */
  owner: string;
  /** The connection limit that it exceeds, while it is in the server's reserve. */
  exceededLimit: string | null = null;
  /** Whether `closeReason` is routine, and so is not logged as a warning. */
  isCloseRoutine = false;
  readonly id: number;
  readonly peer: string;
  readonly peerHost: string;
  readonly listenerName: string;
  /** The client's (X.509, DER), where TLS has verified one. */
  readonly certificate: Uint8Array | null;
  /** Resolves when the connection has ended and nothing of it is in progress. */
  readonly closed: Promise<void>;
  /** State that the layer above attaches to the connection. */
  attachment: unknown = null;
  /** For the most recently started request: when its last byte was read, and when its handling began. */
  receivedMs = 0;
  beganMs = 0;
  readonly #io: Connection;
  readonly #shared: ServerShared;
  readonly #handler: FrameHandler;
  readonly #reader: FrameReader;
  readonly #turn: Turn;
  #budget: MemoryBudget;
  readonly #memoryWaits = new MemoryWaits();
  /** The frames of the requests that wait. */
  #pendingBytes = 0;
  /** The memory of the write in progress. */
  #writingBytes = 0;
  /** Since when no response has left, while they hold memory that others wait for. */
  #blockingSinceMs: number | null = null;
  #isStranger: boolean;
  readonly #slots: Slot[] = [];
  #unsentBytes = 0;
  #isWriting = false;
  #isOpen = true;
  #isReading = true;
  #hasServed = false;
  /** Before then no request is served. */
  #quietUntilMs = -Infinity;
  /** While this is not 0, no request is served. */
  #holdCount = 0;
  #closeReason: string | null = null;
  #successor: ((io: Connection) => void) | null = null;
  #wakeReader: (() => void) | null = null;
  #tellClosed: () => void = () => {};
  /** When the last complete frame or response was transferred, and when the current frame began. */
  #movedMs: number;
  #frameBeganMs: number | null = null;

  constructor(
    identity: {
      readonly id: number;
      readonly listenerName: string;
      readonly mustLogIn?: boolean;
    },
    io: Connection,
    shared: ServerShared,
    handler: FrameHandler,
  ) {
    this.id = identity.id;
    this.listenerName = identity.listenerName;
    this.closed = new Promise((done) => this.#tellClosed = done);
    this.peer = io.peer;
    this.owner = this.peerHost = hostOf(io.peer);
    this.certificate = io.certificate;
    this.#io = io;
    this.#shared = shared;
    this.#handler = handler;
    this.#turn = shared.newTurn();
    const { limits, requestMemory, strangerMemory } = shared;
    const isStranger = this.#isStranger = identity.mustLogIn === true;
    this.#budget = isStranger ? strangerMemory : requestMemory;
    this.#reader = new FrameReader(
      this.#budget,
      isStranger ? limits.strangerFrameMaxBytes : limits.frameMaxBytes,
      {
        limitName: isStranger
          ? "sasl.server.max.receive.size"
          : limits.frameLimitName,
        scarceBytes: Math.min(SCARCE_BYTES, requestMemory.maxBytes / 4),
      },
    );
    this.#movedMs = shared.nowMs();
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Requests that have been read and have no response yet. */
  get inFlightCount(): number {
    return this.#slots.length;
  }

  /** Responses that wait for those before them. */
  get queuedResponseCount(): number {
    return this.#slots.filter(({ isReady }) => isReady).length;
  }

  /** Why this side ended the connection; `null` if the client did. */
  get closeReason(): string | null {
    return this.#closeReason;
  }

  /** The client has authenticated: the normal connection limits now apply. */
  admit(): void {
    if (!this.#isStranger) return;
    this.#isStranger = false;
    const { requestMemory, limits } = this.#shared;
    this.#budget = requestMemory;
    this.#reader.renew(
      requestMemory,
      limits.frameMaxBytes,
      limits.frameLimitName,
    );
  }

  /** For a connection that exceeds a limit: whether it may be served, by its role or because a place is free. */
  claimPlace(): boolean {
    return this.#shared.claimPlace(this);
  }

  /** 0 while a request waits for its response. */
  idleMs(nowMs: number): number {
    return this.#slots.length > 0 ? 0 : nowMs - this.#movedMs;
  }

  /** The memory that its requests and responses hold or wait for. */
  get memoryBytes(): number {
    return this.#pendingBytes + this.#memoryWaits.sizeBytes +
      this.#responseBytes() +
      (this.#reader.isInsideFrame ? this.#reader.pooledBytes : 0);
  }

  /** A buffer for a large response, within the budget. */
  takeResponseBuffer(sizeBytes: number): Granted {
    if (!this.#isOpen) return Promise.resolve(null);
    return this.#requestMemory(this.#shared.responseMemory, sizeBytes);
  }

  /** Serves no further request for a while; responses are still sent. */
  quiet(delayMs: number): void {
    const untilMs = this.#shared.nowMs() + delayMs;
    this.#quietUntilMs = Math.max(this.#quietUntilMs, untilMs);
  }

  /** Serves no further request until a promise settles; responses are still sent. */
  holdUntil(settled: Promise<unknown>): void {
    const release = () => {
      if (--this.#holdCount === 0) this.#wakeReader?.();
    };
    this.#holdCount++;
    settled.then(release, release);
  }

  /** Serves the connection until it ends. */
  async run(): Promise<void> {
    try {
      await readLoop(this.#io, this.#reader, this.#turn, {
        serve: () => this.#serveFrames(),
        onReceived: (sizeBytes) => {
          this.#shared.counts.bytesReceived += sizeBytes;
          this.receivedMs = this.#shared.nowMs();
        },
      });
    } catch (error) {
      if (error instanceof FrameError) this.#closeReason ??= error.message;
      else if (!(error instanceof HostError)) throw error;
    } finally {
      this.#isReading = false;
      this.#reader.close();
      this.#flush();
      if (this.#slots.length === 0 && !this.#isWriting) this.close();
    }
  }

  /** False once no more requests will come, although responses may still be sent. */
  get isReading(): boolean {
    return this.#isReading;
  }

  /** Whether responses may leave out what is sent from files. */
  get sendsFiles(): boolean {
    return this.#io.writePieces !== undefined;
  }

  /** Stops reading, and closes once all pending responses are sent. */
  finish(reason: string): void {
    this.#closeReason ??= reason;
    this.#isReading = false;
    this.#wakeReader?.();
    if (this.#slots.length === 0 && !this.#isWriting) this.close();
  }

  /**
   * Reads no further request. Once the pending responses are sent, the connection ends
   * here and `accept` gets its byte stream. Bytes that were read ahead are dropped.
   */
  handOver(accept: (io: Connection) => void): void {
    this.#successor = accept;
    this.#isReading = false;
  }

  /** Ends the connection now. */
  close(reason?: string): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#isReading = false;
    if (reason !== undefined) this.#closeReason ??= reason;
    this.#wakeReader?.();
    this.#memoryWaits.cancel();
    const isFlushed = this.#slots.length === 0 && !this.#isWriting;
    if (this.#successor !== null && isFlushed && this.#closeReason === null) {
      this.#successor(this.#io);
    } else this.#io.close();
    if (!this.#isWriting) this.#dropReplies();
    this.#tellClosed();
  }

  /** As `close`, for a reason that needs no operator's attention. */
  closeRoutinely(reason: string): void {
    this.isCloseRoutine ||= this.#closeReason === null;
    this.close(reason);
  }

  /** Closes the connection if it has been idle for too long. */
  checkIdle(nowMs: number): void {
    const { idleMs, handshakeMs } = this.#shared.limits;
    // A throttled connection is not idle.
    const stillMs = nowMs - Math.max(this.#movedMs, this.#quietUntilMs);
    if (this.role !== "node" && this.#blocksMemory(nowMs)) {
      this.close(
        `${this.owner} is too slow to send its request or to read its responses, and other clients wait for that memory`,
      );
    } else if (
      this.exceededLimit !== null && this.role === "client" &&
      stillMs > handshakeMs
    ) {
      this.close(this.exceededLimit);
    } else if (!this.#isReading) {
      // The client has closed its side, or is being disconnected: responses that are
      // ready may still be sent.
      if (stillMs > LINGER_MS) this.close();
    } else if (this.#frameBeganMs !== null) {
      const isKnown = this.#hasServed && !this.#isStranger;
      const allowedMs = isKnown ? idleMs : handshakeMs;
      if (nowMs - this.#frameBeganMs > allowedMs) {
        this.close(`a request took more than ${allowedMs} ms to arrive`);
      }
    } else if (
      stillMs > idleMs && (this.#slots.length === 0 || this.#isWriting)
    ) {
      this.closeRoutinely(`idle for more than ${idleMs} ms`);
    }
  }

  /** Whether the client has held memory that others wait for longer than it may. */
  #blocksMemory(nowMs: number): boolean {
    const { responseMemory } = this.#shared;
    const sizeBytes = responseMemory.waitingCount > 0
      ? this.#responseBytes()
      : 0;
    if (sizeBytes === 0) this.#blockingSinceMs = null;
    else {
      const tookMs = nowMs - (this.#blockingSinceMs ??= nowMs);
      if (isTooSlow(responseMemory, { sizeBytes, tookMs, silentMs: tookMs })) {
        return true;
      }
    }
    const beganMs = this.#frameBeganMs;
    if (beganMs === null || this.#budget.waitingCount === 0) return false;
    return isTooSlow(this.#budget, {
      sizeBytes: this.#reader.pooledBytes,
      tookMs: nowMs - beganMs,
      silentMs: nowMs - Math.max(beganMs, this.receivedMs),
    });
  }

  #responseBytes(): number {
    return this.#slots.reduce(
      (sum, { reply }) => sum + (reply?.bytes.length ?? 0),
      this.#writingBytes,
    );
  }

  /** Makes sure that the reader's `freeSpace` stays within the budget. @returns `null` unless it has to wait. */
  #reserveMemory(): Promise<void> | null {
    const { neededBytes } = this.#reader;
    const budget = this.#budget;
    if (neededBytes === 0 || budget.hasPlenty(neededBytes)) return null;
    const frameBytes = this.#reader.shrink();
    if (frameBytes === 0) return null;
    const granted = this.#requestMemory(budget, frameBytes);
    if (granted instanceof Uint8Array) {
      this.#reader.adopt(granted);
      return null;
    }
    // The wait is not the client's fault.
    if (!this.#isStranger) this.#frameBeganMs = null;
    return granted.then((buffer) => {
      if (buffer !== null) this.#reader.adopt(buffer);
    });
  }

  #requestMemory(budget: MemoryBudget, sizeBytes: number): Granted {
    const usesReserve = this.role === "node" || this.mayBeNode;
    return this.#memoryWaits.add(
      budget.request(sizeBytes, this.owner, usesReserve),
    );
  }

  #serveFrames(): Served {
    while (this.#isReading) {
      const frame = this.#reader.next();
      if (frame === null) return this.#prepareRead();
      this.#frameBeganMs = null;
      // Other clients' responses must not wait for a request that may take long.
      if (frame.bytes.length > JOINED_MAX_BYTES) this.#shared.responses.send();
      this.beganMs = this.#shared.nowMs();
      const pending = this.#serve(frame);
      this.#movedMs = this.#shared.nowMs();
      const isTurnOver = this.#turn.use(this.#movedMs - this.beganMs);
      if (
        pending !== null || isTurnOver || this.#isFull() ||
        this.#quietUntilMs > this.beganMs
      ) {
        return this.#waitForNextRequest(pending, isTurnOver);
      }
    }
    return false;
  }

  async #waitForNextRequest(
    pending: Promise<void> | null,
    isTurnOver: boolean,
  ): Promise<void> {
    if (pending !== null) {
      this.#flush();
      await pending;
    }
    if (isTurnOver) {
      this.#flushInBatch(this.#movedMs);
      await this.#turn.next();
    }
    while (this.#isReading && this.#isFull()) await this.#pause();
    while (this.#isReading && this.#quietUntilMs > this.beganMs) {
      const quietMs = this.#quietUntilMs - this.#shared.nowMs();
      if (quietMs <= 0) break;
      await this.#pause(quietMs);
    }
  }

  #prepareRead(): Served {
    this.#flushInBatch(this.#movedMs);
    if (!this.#isReading) return false;
    const reserving = this.#reserveMemory();
    if (reserving === null && this.#reader.isInsideFrame) {
      this.#frameBeganMs ??= this.#shared.nowMs();
    }
    return reserving ?? true;
  }

  /** Waits until the state changes or the delay has passed. */
  async #pause(delayMs?: number): Promise<void> {
    await new Promise<void>((wake) => {
      this.#wakeReader = wake;
      if (delayMs !== undefined) {
        const stop = this.#shared.after(delayMs, wake);
        this.#wakeReader = () => {
          stop();
          wake();
        };
      }
      // Last, because a write that completes at once already wakes the reader.
      this.#flush();
    });
    this.#wakeReader = null;
  }

  #isFull(): boolean {
    const { inFlightMax, unsentMaxBytes } = this.#shared.limits;
    return this.#slots.length >= inFlightMax || this.#holdCount > 0 ||
      this.#unsentBytes >= unsentMaxBytes || this.#hasItsShare();
  }

  /** While memory is short, a client cannot pile up requests or responses. */
  #hasItsShare(): boolean {
    if (this.role === "node") return false;
    const { pendingCount, requestMemory, responseMemory } = this.#shared;
    return (this.#unsentBytes > 0 && responseMemory.isSpent) ||
      (this.#slots.length > 1 &&
        pendingCount * PENDING_BYTES > requestMemory.maxBytes);
  }

  /** Starts one request; returns a promise if the next one must wait for it. */
  #serve(frame: Frame): Promise<void> | null {
    let outcome: Outcome;
    try {
      outcome = this.#handler(frame.bytes, this);
    } catch (error) {
      frame.release();
      throw error;
    }
    this.#hasServed = true;
    if (!(outcome instanceof PendingReply)) {
      frame.release();
      if (outcome !== null) this.#queue({ isReady: true, reply: outcome });
      return null;
    }
    return this.#await(frame, outcome);
  }

  #await(frame: Frame, pending: PendingReply): Promise<void> | null {
    const slot: Slot = { isReady: false, reply: null };
    this.#slots.push(slot);
    this.#shared.pendingCount++;
    this.#pendingBytes += frame.bytes.length;
    const done = pending.result.then(
      (result) => this.#settle(slot, frame, pending, true, result),
      (error) => this.#settle(slot, frame, pending, false, error),
    );
    return pending.letsNextStart ? null : done;
  }

  /** @param value The result if `isResolved`, or else the error. */
  #settle(
    slot: Slot,
    frame: Frame,
    { completion, letsNextStart }: PendingReply,
    isResolved: boolean,
    value: unknown,
  ): void {
    let reply: Reply | null = null;
    try {
      reply = isResolved
        ? completion.complete(value)
        : completion.recover(value);
    } catch (error) {
      if (error instanceof FrameError) this.finish(error.message);
      else if (letsNextStart) return this.#shared.onFatal(error);
      else throw error;
    } finally {
      this.#shared.pendingCount--;
      this.#pendingBytes -= frame.bytes.length;
      frame.release();
      slot.isReady = true;
    }
    if (reply !== null && !this.#isOpen) {
      reply.release();
      reply = null;
    }
    slot.reply = reply;
    this.#unsentBytes += reply === null ? 0 : sizeOf(reply);
    if (!this.#isOpen) this.#dropReplies();
    else this.#flushInBatch(this.#shared.nowMs());
  }

  #queue(slot: Slot): void {
    if (!this.#isOpen) {
      slot.reply?.release();
      return;
    }
    this.#slots.push(slot);
    this.#unsentBytes += sizeOf(slot.reply!);
  }

  /** Whether there is something to send at the head of the order, and no write in progress. */
  get #canFlush(): boolean {
    return this.#slots.length > 0 && this.#slots[0].isReady &&
      !this.#isWriting && this.#isOpen;
  }

  #flushInBatch(nowMs: number): void {
    if (this.#canFlush) this.#shared.responses.add(this.#flushLater, nowMs);
  }

  readonly #flushLater = (isOneOfMany: boolean) => this.#flush(isOneOfMany);

  /**
   * Sends what is ready at the head of the order, unless that is in progress. Plain
   * callbacks: of what a small request costs, promises were a tenth.
   */
  #flush(isOneOfMany = false): void {
    if (!this.#canFlush) return;
    const replies = this.#takeReady();
    if (replies.length === 0) return this.#goOn();
    this.#isWriting = true;
    const piece = this.#join(replies);
    this.#writingBytes = piece.bytes.length;
    const sendingMs = this.#shared.nowMs();
    const writing = this.#write(piece, isOneOfMany);
    if (writing === WRITTEN) {
      return this.#written(piece, null, replies, sendingMs);
    }
    this.#awaitWrite(writing, piece, replies, sendingMs);
  }

  #awaitWrite(
    writing: Promise<void>,
    piece: Reply,
    replies: readonly Reply[],
    sendingMs: number,
  ): void {
    writing.then(
      () => this.#written(piece, null, replies, sendingMs),
      (error) => this.#written(piece, error, replies, sendingMs),
    );
  }

  #write({ bytes, leftOut }: Reply, isOneOfMany: boolean): Promise<void> {
    if (!leftOut?.length) return this.#io.write(bytes, isOneOfMany);
    const pieces: (Uint8Array | FileRange)[] = [];
    let from = 0;
    for (const { at, file } of leftOut) {
      pieces.push(bytes.subarray(from, at), file);
      from = at;
    }
    if (from < bytes.length) pieces.push(bytes.subarray(from));
    return this.#io.writePieces!(pieces, isOneOfMany);
  }

  #written(
    piece: Reply,
    error: unknown,
    replies: readonly Reply[],
    sendingMs: number,
  ): void {
    try {
      if (error === null) {
        this.#shared.counts.bytesSent += sizeOf(piece);
        this.#movedMs = this.#shared.nowMs();
        for (const reply of replies) {
          reply.watch?.sent(sizeOf(reply), sendingMs, this.#movedMs);
        }
      } else if (error instanceof HostError) this.close();
      else this.#shared.onFatal(error);
      this.#unsentBytes -= sizeOf(piece);
      piece.release();
      this.#writingBytes = 0;
      this.#blockingSinceMs = null;
      this.#isWriting = false;
      if (this.#isOpen) this.#goOn();
      else this.#dropReplies();
    } catch (fault) {
      this.#shared.onFatal(fault);
    }
  }

  /** Some response slots were freed: resumes whatever waited for that. */
  #goOn(): void {
    if (!this.#isFull()) this.#wakeReader?.();
    this.#flush();
    if (this.#isReading || this.#isWriting) return;
    if (this.#slots.length === 0) this.close();
  }

  /** Takes the responses for one write: a large one, or several small ones. */
  #takeReady(): Reply[] {
    if (this.#slots.length === 1) {
      const { reply } = this.#slots.pop()!;
      return reply === null ? [] : [reply];
    }
    const replies: Reply[] = [];
    let byteCount = 0;
    while (this.#slots.length > 0 && this.#slots[0].isReady) {
      const reply = this.#slots[0].reply;
      if (reply !== null) {
        byteCount += sizeOf(reply);
        if (replies.length > 0 && byteCount > JOINED_MAX_BYTES) break;
        replies.push(reply);
      }
      this.#slots.shift();
    }
    return replies;
  }

  /** Concatenates responses into one buffer. */
  #join(replies: Reply[]): Reply {
    if (replies.length === 1) return replies[0];
    let byteCount = 0;
    for (const { bytes } of replies) byteCount += bytes.length;
    const pool = this.#shared.responseMemory;
    const joined = pool.take(byteCount);
    let position = 0;
    for (const reply of replies) {
      joined.set(reply.bytes, position);
      position += reply.bytes.length;
    }
    return {
      bytes: joined.subarray(0, byteCount),
      // A released response may have lost its size, which is reported after the write.
      release: () => {
        for (const reply of replies) reply.release();
        pool.give(joined);
      },
    };
  }

  #dropReplies(): void {
    for (const slot of this.#slots) slot.reply?.release();
    this.#slots.length = 0;
    this.#unsentBytes = 0;
  }
}

function sizeOf({ bytes, leftOut }: Reply): number {
  if (!leftOut?.length) return bytes.length;
  let size = bytes.length;
  for (const { file } of leftOut) size += file.sizeBytes;
  return size;
}

/** `host` of `host:port`, without the brackets of IPv6. */
export function hostOf(peer: string): string {
  const host = peer.slice(0, peer.lastIndexOf(":"));
  return host.startsWith("[") ? host.slice(1, -1) : host;
}
