// A connection whose socket is on a TLS thread, as the main thread sees it.
//
// The thread's queue acts as a socket's send buffer: a write of bytes is done when they are
// in it, and a close still sends them. A write of file ranges is done when they are read.

import type { Socket } from "node:net";
import type { FileRange } from "../../../base/file_range.ts";
import type { RingWriter } from "../../deno/shared_ring.ts";
import { fileChangeCount } from "../../file_changes.ts";
import { type Connection, HostError, WRITTEN } from "../../host.ts";
import { noteColdRead } from "../../linux/prefetch.ts";
import { currentPathOf, lostRange } from "../../linux/send_file.ts";
import { joinHostPort, nodeError, peerOf } from "../../node/connection.ts";
import {
  AHEAD_MAX_BYTES,
  BUSY_AFTER_BYTES,
  BUSY_AHEAD_MAX_BYTES,
} from "../../node/read_ahead.ts";
import { closedError, ReadQueue } from "../../node/read_queue.ts";
import {
  errorOf,
  type Failure,
  fromPayload,
  ToMain,
  toPayload,
  ToThread,
} from "./messages.ts";

/** One of the two is called, at most once. */
export interface HandshakeEvents {
  secured(connection: Connection): void;
  /** @param reason `null` if the client has sent nothing. */
  failed(reason: string | null): void;
}

export class ThreadConnection implements Connection {
  readonly peer: string;
  readonly local: string;
  certificate: Uint8Array | null = null;
  /** The main thread may use it only if the thread has died without claiming it. */
  readonly descriptor: number;
  readonly adoptedMs = performance.now();
  readonly received = new ReadQueue((count) => this.#onConsumed(count));
  readonly #id: number;
  readonly #writer: RingWriter;
  /** `null` after the handshake. */
  #handshake: HandshakeEvents | null;
  #consumedBytes = 0;
  #unreportedBytes = 0;
  #receivedBytes = 0;
  #isStarved = false;
  readonly #currentWindowBytes: () => number;
  /** The send window that the thread knows. */
  #windowBytes: number;
  /** Bytes in the thread's queue. */
  #queuedBytes = 0;
  /** The ranges that the thread has yet to read, in order. */
  readonly #ranges: FileRange[] = [];
  #wakeWrite: (() => void) | null = null;
  /** Set once nothing more can be sent. */
  #failure: ((action: string) => HostError) | null = null;
  #isOpen = true;

  constructor(
    { id, descriptor, socket }: {
      id: number;
      descriptor: number;
      socket: Socket;
    },
    writer: RingWriter,
    handshake: HandshakeEvents,
    sendWindowBytes: () => number,
  ) {
    this.#currentWindowBytes = sendWindowBytes;
    this.#windowBytes = sendWindowBytes();
    this.peer = peerOf(socket);
    this.local = joinHostPort(socket.localAddress ?? "", socket.localPort);
    this.descriptor = descriptor;
    this.#id = id;
    this.#writer = writer;
    this.#handshake = handshake;
  }

  read(target: Uint8Array): Promise<number | null> {
    return this.received.read(target);
  }

  write(source: Uint8Array): Promise<void> {
    const fits = this.#failure === null &&
      this.#queuedBytes + source.length <= this.#windowBytes;
    if (!fits) return this.writePieces([source]);
    this.#postBytes(source);
    return WRITTEN;
  }

  async writePieces(
    pieces: readonly (Uint8Array | FileRange)[],
  ): Promise<void> {
    for (const piece of pieces) {
      this.#mustBeWritable();
      if (!(piece instanceof Uint8Array)) {
        this.#postRange(piece);
        continue;
      }
      for (let start = 0; start < piece.length;) {
        while (this.#queuedBytes >= this.#windowBytes) await this.#progress();
        const end = start + this.#currentWindowBytes();
        this.#postBytes(piece.subarray(start, end));
        start = end;
      }
    }
    while (this.#ranges.length > 0) await this.#progress();
  }

  abort(): void {
    this.#close(ToThread.abort);
  }

  close(): void {
    // The rest of an unfinished write never follows.
    this.#close(this.#wakeWrite === null ? ToThread.close : ToThread.abort);
  }

  onMessage(kind: number, value: number, payload: Uint8Array): void {
    if (!this.#isOpen) return;
    switch (kind) {
      case ToMain.bytes:
        this.#receivedBytes += payload.length;
        return this.received.push(payload, true);
      case ToMain.starved:
        this.#isStarved = true;
        return this.#onConsumed(0);
      case ToMain.bytesTaken:
        this.#queuedBytes -= value;
        return this.#wake();
      case ToMain.rangesRead:
        this.#ranges.splice(0, value);
        return this.#wake();
      case ToMain.secured:
        if (payload.length > 0) this.certificate = payload.slice();
        return this.#endHandshake()?.secured(this);
      case ToMain.rejected:
        return this.#endHandshake()?.failed(fromPayload(payload));
      case ToMain.ended:
        return this.received.end();
      case ToMain.verify:
        return this.#verifyRange();
      case ToMain.coldRead:
        return noteColdRead();
      case ToMain.readFailed:
        return this.#onReadFailed(errorOf(fromPayload(payload)));
      case ToMain.closed:
        return this.#onClosed(fromPayload(payload));
    }
  }

  onThreadDeath(): void {
    this.#endHandshake()?.failed("its TLS thread failed");
    this.#fail((action) =>
      new HostError(
        "reset",
        `Cannot ${action} ${this.peer}: its TLS thread failed`,
      )
    );
  }

  #endHandshake(): HandshakeEvents | null {
    const handshake = this.#handshake;
    this.#handshake = null;
    return handshake;
  }

  /** Reports in steps of half the thread's limit or less, so that it never stays paused. */
  #onConsumed(count: number): void {
    this.#consumedBytes += count;
    this.#unreportedBytes += count;
    const isBusy = this.#consumedBytes > 2 * BUSY_AFTER_BYTES;
    const limitBytes = isBusy ? BUSY_AHEAD_MAX_BYTES : AHEAD_MAX_BYTES;
    const isDue = this.#isStarved
      ? this.#consumedBytes === this.#receivedBytes
      : this.#unreportedBytes >= limitBytes / 4;
    if (!isDue) return;
    this.#isStarved = false;
    if (this.#unreportedBytes === 0) return;
    this.#writer.post(ToThread.consumed, this.#id, this.#unreportedBytes);
    this.#unreportedBytes = 0;
  }

  #postBytes(bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    this.#queuedBytes += bytes.length;
    this.#windowBytes = this.#currentWindowBytes();
    this.#writer.post(ToThread.bytes, this.#id, this.#windowBytes, bytes);
  }

  #postRange(range: FileRange): void {
    const { position, sizeBytes, isReadOnce, origin } = range;
    if (sizeBytes === 0) return;
    const path = currentPathOf(range);
    if (path === null || origin?.isTruncated) {
      const error = lostRange(range, path === null ? "deleted" : "truncated");
      this.#failAndAbort(error);
      throw error;
    }
    this.#ranges.push(range);
    const payload = toPayload({ path, position, sizeBytes, isReadOnce });
    this.#writer.post(ToThread.range, this.#id, fileChangeCount()[0], payload);
  }

  #verifyRange(): void {
    const [range] = this.#ranges;
    if (range.origin?.isTruncated) {
      return this.#failAndAbort(lostRange(range, "truncated"));
    }
    const path = toPayload(currentPathOf(range));
    this.#writer.post(ToThread.verified, this.#id, fileChangeCount()[0], path);
  }

  #onReadFailed(cause: Error): void {
    const [range] = this.#ranges;
    const error = nodeError(`read "${range.path}" at ${range.position}`, cause);
    this.#failAndAbort(error);
    if (error.kind === "io") range.origin?.readFailed(error);
  }

  #onClosed(failure: Failure | null): void {
    if (failure !== null) {
      return this.#fail((action) =>
        nodeError(`${action} ${this.peer}`, errorOf(failure))
      );
    }
    this.#failure ??= (action) =>
      new HostError(
        "reset",
        `Cannot ${action} ${this.peer}: the connection has ended`,
      );
    this.received.end();
    this.#wake();
  }

  /** The client waits for bytes that never come, so the connection must end. */
  #failAndAbort(error: HostError): void {
    this.#writer.post(ToThread.abort, this.#id);
    this.#fail(() => error);
  }

  #fail(failure: (action: string) => HostError): void {
    const first = this.#failure ??= failure;
    this.received.fail(() => first("read from"));
    this.#wake();
  }

  #close(how: number): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#writer.post(how, this.#id);
    this.#failure = (action) => closedError(action, this.peer);
    this.received.discard(() => closedError("read from", this.peer));
    this.#wake();
  }

  /** Waits until the thread has taken something from the queue. */
  async #progress(): Promise<void> {
    this.#mustBeWritable();
    await new Promise<void>((wake) => this.#wakeWrite = wake);
    this.#mustBeWritable();
  }

  #wake(): void {
    this.#wakeWrite?.();
    this.#wakeWrite = null;
  }

  #mustBeWritable(): void {
    if (this.#failure !== null) throw this.#failure("write to");
  }
}
