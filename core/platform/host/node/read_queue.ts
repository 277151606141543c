// The bytes that a connection has received ahead of its reads, and the read that waits.

import { HostError } from "../host.ts";
import { freeBuffer } from "../../base/free_buffer.ts";

interface WaitingRead {
  readonly target: Uint8Array;
  readonly resolve: (count: number | null) => void;
  readonly reject: (error: HostError) => void;
}

/** Implements `Connection.read` for a source that pushes chunks. */
export class ReadQueue {
  readonly #chunks: Uint8Array[] = [];
  readonly #onTaken: (count: number) => void;
  /** How many of the last chunks are views of memory that their source will reuse. */
  #borrowedCount = 0;
  /** How many of the first chunks are copies of borrowed ones. */
  #copiedCount = 0;
  #waiting: WaitingRead | null = null;
  #filledBytes = 0;
  /** What reads get after the last chunk: `null` at the end of the stream, or an error. */
  #end: (() => HostError) | null | undefined;

  /** @param onTaken Called with the size of each read. */
  constructor(onTaken: (count: number) => void) {
    this.#onTaken = onTaken;
  }

  /** Returns as much of the queued data as fits. */
  read(target: Uint8Array): Promise<number | null> {
    if (this.#chunks.length > 0) return Promise.resolve(this.#take(target));
    return new Promise((resolve, reject) => {
      this.#waiting = { target, resolve, reject };
      this.deliver();
    });
  }

  /** What is left of the waiting read's target; `null` if no read waits. */
  get freeSpace(): Uint8Array | null {
    return this.#waiting?.target.subarray(this.#filledBytes) ?? null;
  }

  /** The source has put bytes into `freeSpace` itself; `deliver` must follow. */
  filled(count: number): void {
    this.#filledBytes += count;
  }

  /** Adds a chunk; `deliver` must follow. A borrowed one is valid until `copyBorrowed`; a queue has only one kind. */
  push(chunk: Uint8Array, isBorrowed = false): void {
    this.#chunks.push(chunk);
    if (isBorrowed) this.#borrowedCount++;
  }

  copyBorrowed(): void {
    const chunks = this.#chunks;
    const first = Math.max(0, chunks.length - this.#borrowedCount);
    for (let index = first; index < chunks.length; index++) {
      chunks[index] = chunks[index].slice();
    }
    this.#copiedCount += chunks.length - first;
    this.#borrowedCount = 0;
  }

  /** Ends the stream after the queued data. */
  end(): void {
    this.#end ??= null;
    this.deliver();
  }

  /** Fails the reads after the queued data. */
  fail(error: () => HostError): void {
    this.#end = error;
    this.deliver();
  }

  /** Drops the queued data, and fails all reads. */
  discard(error: () => HostError): void {
    this.#chunks.length = this.#filledBytes = 0;
    this.fail(error);
  }

  /** Completes the waiting read, if there is data or the stream has ended. */
  deliver(): void {
    const waiting = this.#waiting;
    const hasData = this.#chunks.length > 0 || this.#filledBytes > 0;
    if (waiting === null || (!hasData && this.#end === undefined)) return;
    this.#waiting = null;
    if (hasData) waiting.resolve(this.#take(waiting.target));
    else if (this.#end) waiting.reject(this.#end());
    else waiting.resolve(null);
  }

  #take(target: Uint8Array): number {
    const chunks = this.#chunks;
    let count = this.#filledBytes;
    this.#filledBytes = 0;
    while (chunks.length > 0 && count < target.length) {
      const freeSpace = target.length - count;
      const chunk = chunks[0];
      if (chunk.length > freeSpace) {
        target.set(chunk.subarray(0, freeSpace), count);
        chunks[0] = chunk.subarray(freeSpace);
        count += freeSpace;
        break;
      }
      target.set(chunk, count);
      count += chunk.length;
      chunks.shift();
      if (this.#copiedCount > 0) {
        this.#copiedCount--;
        freeBuffer(chunk);
      }
    }
    this.#onTaken(count);
    return count;
  }
}

/** The error of a call on a connection that this side has closed. */
export function closedError(action: string, peer: string): HostError {
  return new HostError(
    "closed",
    `Cannot ${action} ${peer}: this side has closed the connection`,
  );
}
