// The plaintext side of an established node:tls socket, through the runtime's handle.
//
// Node's streams allocate a buffer for each read, and several objects and ticks for each
// write. Without them, node:tls costs as little as Deno's own TLS API, which lacks client
// certificates on servers. Reads use the mechanism behind Node's `onread` option, which a
// socket that wraps an accepted one does not offer. The end of the stream and all errors
// remain events of the socket.

import type { Socket } from "node:net";
import { assert } from "../../base/assert.ts";
import { NO_BYTES } from "../../base/bytes.ts";
import { KIB } from "../../base/units.ts";
import { errnoError } from "./error.ts";
import { usesFastPath } from "../linux/fast_paths.ts";
import { BULK_BYTES, wireOf } from "./tls_handle.ts";

interface WriteRequest {
  oncomplete(status: number): void;
}

interface PlaintextHandle {
  /** Where the next plaintext goes. */
  useUserBuffer(buffer: Uint8Array): void;
  /** Copies the bytes. @returns 0 or a negative errno. */
  writeBuffer(request: WriteRequest, bytes: Uint8Array): number;
  /** Takes encrypted bytes, and also sends the next step of the current write. */
  receive?(bytes: Uint8Array): void;
}

type OnWritten = (error?: Error | null) => void;

/** @param isInPlace Whether the bytes are at the start of the buffer that `receiveInto` has named. */
type OnData = (bytes: Uint8Array, isInPlace: boolean) => void;

/** What the runtime encrypts at once. */
export const STEP_BYTES = 48 * KIB;

/** For all sockets of this thread. */
let scratch: Uint8Array | undefined;

export class TlsStream implements WriteRequest {
  readonly #socket: Socket;
  readonly #handle: PlaintextHandle;
  #target: Uint8Array | null = null;
  #onWritten: OnWritten | null = null;

  /**
   * Takes over a socket's reads and writes.
   *
   * @param onData Its bytes are valid only during the call.
   * @returns `null` if the caller has to use the socket as a stream.
   */
  static open(socket: Socket, onData: OnData): TlsStream | null {
    if (wireOf(socket) === undefined || !usesFastPath("tlsStream")) return null;
    const handle: PlaintextHandle = Reflect.get(socket, "_handle");
    const keys = Object.getOwnPropertySymbols(socket);
    const [bufferKey, callbackKey] = ["kBuffer", "kBufferCb"].map((name) =>
      keys.find(({ description }) => description === name)
    );
    if (
      !bufferKey || !callbackKey || !handle.useUserBuffer || !handle.writeBuffer
    ) return null;
    for (let early = socket.read(); early !== null; early = socket.read()) {
      onData(early, false);
    }
    const stream = new TlsStream(socket, handle);
    handle.useUserBuffer(scratch ??= new Uint8Array(BULK_BYTES));
    Reflect.set(socket, bufferKey, scratch);
    Reflect.set(socket, callbackKey, (count: number) => {
      const target = stream.#target;
      stream.receiveInto(null);
      onData((target ?? scratch!).subarray(0, count), target !== null);
    });
    socket.resume();
    return stream;
  }

  private constructor(socket: Socket, handle: PlaintextHandle) {
    this.#socket = socket;
    this.#handle = handle;
    socket.once("close", () => this.#endWrite(closedSocketError()));
  }

  /** Puts the next bytes straight into a buffer. Call it with `null` before that is used otherwise. */
  receiveInto(target: Uint8Array | null): void {
    if (target === this.#target) return;
    this.#target = target;
    this.#handle.useUserBuffer(target ?? scratch!);
  }

  /** As `Socket.write`, but one write at a time. */
  write(bytes: Uint8Array, onWritten: OnWritten): void {
    assert(this.#onWritten === null, "A socket has one write at a time");
    if (!this.#socket.writable) return onWritten(closedSocketError());
    if (bytes.length === 0) return onWritten();
    this.#onWritten = onWritten;
    const status = this.#handle.writeBuffer(this, bytes);
    if (status !== 0) return this.oncomplete(status);
    // Left alone, a socket sends one step in a round of the event loop, in which another can
    // read many times as much. Producers would then starve followers and consumers.
    for (let sent = STEP_BYTES; sent < bytes.length; sent += STEP_BYTES) {
      if (this.#onWritten === onWritten) this.#handle.receive?.(NO_BYTES);
    }
  }

  /** Called by the runtime. */
  oncomplete(status: number): void {
    if (status === 0) return this.#endWrite(null);
    const error = errnoError(status);
    this.#socket.destroy(error);
    this.#endWrite(error);
  }

  #endWrite(error: Error | null): void {
    const onWritten = this.#onWritten;
    this.#onWritten = null;
    onWritten?.(error);
  }
}

function closedSocketError(): Error {
  return Object.assign(new Error("the connection is closed"), {
    code: "EPIPE",
  });
}
