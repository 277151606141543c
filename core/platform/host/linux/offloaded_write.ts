// A connection's writes through the send thread. Such a write counts as done at once, as if
// the thread's ring were part of the socket's buffer. The connection's next write, and its
// close, wait until the bytes are really in the socket.

import type { FilePart, SendOwner, SocketSender } from "./socket_sender.ts";

/** What an offloaded write needs of its connection. */
interface OffloadedSocket {
  readonly descriptor: number;
  /** The socket's own write, which waits for buffer space. */
  write(bytes: Uint8Array): Promise<void>;
  /** Ends the connection, because it is unknown what the peer has got. */
  abort(): void;
}

export class OffloadedWrites implements SendOwner {
  readonly #sender: SocketSender;
  readonly #socket: OffloadedSocket;
  #isInThread = false;
  #unsentFileBytes = 0;
  #returned: PromiseWithResolvers<void> | null = null;
  /** The main thread's write of the bytes that the sender thread left unsent. A failed write is kept, so that `pending` rejects. */
  #rest: Promise<void> | null = null;

  constructor(sender: SocketSender, socket: OffloadedSocket) {
    this.#sender = sender;
    this.#socket = socket;
  }

  /** Call it only if `pending` returns `null`. @returns False if the caller has to write the bytes. */
  tryWrite(bytes: Uint8Array | FilePart): boolean {
    const { descriptor } = this.#socket;
    return this.#isInThread = this.#sender.submit(descriptor, bytes, this);
  }

  /** As `tryWrite`. Resolves with the number of bytes sent; `null` if the caller has to send them. */
  trySendFile(part: FilePart): Promise<number> | null {
    this.#unsentFileBytes = part.sizeBytes;
    if (!this.tryWrite(part)) return null;
    return Promise.resolve(this.inThread()).then(() =>
      part.sizeBytes - this.#unsentFileBytes
    );
  }

  /** Resolves when the thread no longer uses the descriptor; `null` if it does not. */
  inThread(): Promise<void> | null {
    if (this.#isInThread) this.#sender.collect();
    if (this.#isInThread) this.#sender.requestReport();
    if (!this.#isInThread) return null;
    return (this.#returned ??= Promise.withResolvers()).promise;
  }

  /** Settles when the last write is in the socket or has failed; `null` if it is there. */
  pending(): Promise<void> | null {
    return this.inThread()?.then(() => this.#rest ?? undefined) ?? this.#rest;
  }

  onSent(rest: Uint8Array | number | null | "unknown"): void {
    this.#isInThread = false;
    if (rest === "unknown") this.#socket.abort();
    else if (typeof rest === "number") this.#unsentFileBytes = rest;
    else if (rest !== null) {
      this.#rest = this.#socket.write(rest).then(() => {
        this.#rest = null;
      });
      this.#rest.catch(() => {});
    }
    this.#returned?.resolve();
    this.#returned = null;
  }
}
