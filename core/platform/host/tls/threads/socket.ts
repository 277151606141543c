// One client's socket on a TLS thread, from its handshake to its close.

import type { Socket } from "node:net";
import { SECOND_MS } from "../../../base/units.ts";
import { TlsStream } from "../../deno/tls_stream.ts";
import { ReadAhead } from "../../node/read_ahead.ts";
import { startHandshake } from "../handshake.ts";
import type { TlsServer } from "../tls.ts";
import {
  type Failure,
  failureOf,
  fromPayload,
  SEND_WINDOW_BYTES,
  ToMain,
  toPayload,
  ToThread,
} from "./messages.ts";
import { SendQueue, type ThreadContext } from "./send_queue.ts";
import { limitUnsentBytes } from "../../linux/unsent_bytes.ts";

/** How long a closed connection may take to send what is queued. */
const LINGER_MS = 2 * SECOND_MS;

interface SocketContext extends ThreadContext {
  onClosed(): void;
}

export class ThreadSocket {
  readonly #context: SocketContext;
  /** The plain socket, and the encrypted one once the handshake is over. */
  #socket: Socket | null = null;
  #ahead: ReadAhead | null = null;
  #queue: SendQueue | null = null;
  #lingerTimer: ReturnType<typeof setTimeout> | undefined;
  #isOpen = true;
  #descriptor = -1;
  #windowBytes = SEND_WINDOW_BYTES;

  constructor(context: SocketContext) {
    this.#context = context;
  }

  /**
   * Takes over a descriptor and starts its handshake.
   *
   * @param isFirst A failure then ends the thread: the runtime may be unable to do this at all.
   */
  open(fd: number, server: TlsServer, isFirst: boolean): void {
    this.#descriptor = fd;
    try {
      const net = process.getBuiltinModule("node:net");
      this.#socket = new net.Socket({ fd, allowHalfOpen: true });
    } catch (error) {
      if (isFirst) throw error;
      return this.#reject((error as Error).message);
    }
    this.#socket.on("error", () => {});
    startHandshake(this.#socket, { server: () => server, allowsPlain: false }, {
      ready: (socket, certificate) => this.#serve(socket, certificate),
      failed: (reason) => this.#reject(reason),
    });
  }

  onMessage(kind: number, value: number, payload: Uint8Array): void {
    switch (kind) {
      case ToThread.bytes:
        this.#ahead!.tune();
        this.#limitKernel(value);
        return this.#queue!.addBytes(payload, value);
      case ToThread.range:
        return this.#queue!.addRange(fromPayload(payload), value);
      case ToThread.verified:
        return this.#queue!.onVerified(fromPayload(payload), value);
      case ToThread.consumed:
        this.#ahead!.consumed(value);
        return this.#ahead!.tune();
      case ToThread.close:
        this.#lingerTimer = setTimeout(() => this.#close(null), LINGER_MS);
        return this.#queue!.whenSent(() => this.#close(null));
      case ToThread.abort:
        return this.#close(null);
    }
  }

  /** Closes the files, which the runtime does not do when the thread dies. */
  closeFiles(): void {
    this.#queue?.close();
  }

  /** The kernel's buffers count against a container's limit too, so they follow a narrowed window. */
  #limitKernel(windowBytes: number): void {
    if (windowBytes === this.#windowBytes || this.#socket!.destroyed) return;
    this.#windowBytes = windowBytes;
    limitUnsentBytes(this.#descriptor, 2 * windowBytes);
  }

  #reject(reason: string | null): void {
    if (!this.#isOpen) return;
    this.#context.post(ToMain.rejected, 0, toPayload(reason));
    this.#close(null);
  }

  #serve(socket: Socket, certificate: Uint8Array | null): void {
    if (!this.#isOpen) return void socket.destroy();
    const { post } = this.#context;
    const ahead = this.#ahead = new ReadAhead(socket, {
      onStarved: () => this.#isOpen && post(ToMain.starved),
    });
    const fail = (error: Error) => this.#close(failureOf(error));
    this.#socket = socket;
    post(ToMain.secured, 0, certificate ?? undefined);
    const onData = (chunk: Uint8Array) => {
      if (!this.#isOpen) return;
      post(ToMain.bytes, 0, chunk);
      ahead.received(chunk.length);
    };
    const stream = TlsStream.open(socket, onData) ?? socket.on("data", onData);
    this.#queue = new SendQueue(stream, this.#context, fail);
    socket.on("end", () => this.#isOpen && post(ToMain.ended));
    socket.on("error", fail);
    socket.on("close", () => this.#close(null));
  }

  #close(failure: Failure | null): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    clearTimeout(this.#lingerTimer);
    this.#queue?.close();
    this.#socket?.destroy();
    this.#context.post(ToMain.closed, 0, toPayload(failure));
    this.#context.onClosed();
  }
}
