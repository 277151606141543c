// An in-memory connection, for a node that connects to its own controller.

import { type Connection, HostError } from "../../platform/host/host.ts";

const ADDRESS = "127.0.0.1:0";

/** Creates the two ends of a connection. */
export function createPipe(): [Connection, Connection] {
  const one = new ByteQueue();
  const other = new ByteQueue();
  return [endOf(one, other), endOf(other, one)];
}

function endOf(input: ByteQueue, output: ByteQueue): Connection {
  return {
    peer: ADDRESS,
    local: ADDRESS,
    certificate: null,
    read: (target) => input.read(target),
    write: (source) => output.write(source),
    close: () => {
      input.end();
      output.end();
    },
  };
}

/** One direction. Its size is bounded by the requests that a session has in flight. */
class ByteQueue {
  readonly #chunks: Uint8Array[] = [];
  #hasEnded = false;
  #wake = () => {};

  write(source: Uint8Array): Promise<void> {
    if (this.#hasEnded) {
      return Promise.reject(new HostError("closed", "The pipe is closed"));
    }
    if (source.length > 0) this.#chunks.push(source.slice());
    this.#wake();
    return Promise.resolve();
  }

  async read(target: Uint8Array): Promise<number | null> {
    while (this.#chunks.length === 0) {
      if (this.#hasEnded) return null;
      await new Promise<void>((wake) => this.#wake = wake);
    }
    const [chunk] = this.#chunks;
    const count = Math.min(chunk.length, target.length);
    target.set(chunk.subarray(0, count));
    if (count === chunk.length) this.#chunks.shift();
    else this.#chunks[0] = chunk.subarray(count);
    return count;
  }

  end(): void {
    this.#hasEnded = true;
    this.#wake();
  }
}
