// Output buffers that connections share: a connection holds a buffer only while it has
// something to send, and thousands of them are idle at any time.

import { Writer } from "../../platform/wire/writer.ts";

/** How many idle buffers are kept. */
const KEPT_COUNT = 64;
/** A buffer that grew beyond this is not kept. */
const KEPT_BYTES_MAX = 64 * 1024;

/** A pool of output buffers shared by all client connections. */
export class WriterPool {
  readonly #idle: Writer[] = [];

  /** Returns an empty buffer, which the caller owns until it gives it back. */
  take(): Writer {
    return this.#idle.pop() ?? new Writer();
  }

  /** Returns a buffer from `take` to the pool; it must not be used afterwards. */
  give(writer: Writer): void {
    const isKept = this.#idle.length < KEPT_COUNT &&
      writer.position <= KEPT_BYTES_MAX;
    if (!isKept) return;
    writer.position = 0;
    this.#idle.push(writer);
  }
}
