// What one socket of a TLS thread has yet to send: bytes and file ranges, in order.
//
// They are gathered into blocks, with one write in flight. A file is read only when the
// socket has buffer space, so a client that does not read holds one block. Blocks are small
// while the thread's writes in flight exceed their budget. Sockets with much to send take
// turns; the others send at once.

import type { FileRange } from "../../../base/file_range.ts";
import { newBytes } from "../../../base/new_bytes.ts";
import { KIB } from "../../../base/units.ts";
import type { TlsStream } from "../../deno/tls_stream.ts";
import { freeBuffer } from "../../../base/free_buffer.ts";
import { systemHost } from "../../system_host.ts";
import { failureOf, SEND_WINDOW_BYTES, ToMain, toPayload } from "./messages.ts";
import { RangeReader } from "../range_reader.ts";
import { SendTurns } from "../send_turns.ts";
import { NARROW_BYTES, socketBuffers } from "../../node/socket_buffers.ts";

/** What a socket needs from its thread. */
export interface ThreadContext {
  /** Sends a message of this connection to the main thread. */
  readonly post: (kind: number, value?: number, payload?: Uint8Array) => void;
  readonly fileChangeCount: Int32Array<SharedArrayBuffer>;
}

const BLOCK_BYTES = 256 * KIB;
const SMALL_BYTES = BLOCK_BYTES / 4;
const RESOLVED = Promise.resolve();
const FREE_BLOCKS_MAX = 16;
const freeBlocks: Uint8Array<ArrayBuffer>[] = [];
/** The memory of the writes in flight of all sockets of this thread. */
let totalWritingBytes = 0;
const turns = new SendTurns(systemHost.clock);

export class SendQueue {
  readonly #socket: Pick<TlsStream, "write">;
  readonly #context: ThreadContext;
  readonly #onError: (error: Error) => void;
  readonly #items: (Uint8Array | RangeReader)[] = [];
  /** What has left the queue and is not reported yet. */
  #takenBytes = 0;
  #readRangeCount = 0;
  #windowBytes = SEND_WINDOW_BYTES;
  #writingBytes = 0;
  /** False while a send is scheduled or in flight, or the first range cannot be read yet. */
  #isIdle = true;
  #onSent: (() => void) | null = null;
  #isOpen = true;

  constructor(
    socket: Pick<TlsStream, "write">,
    context: ThreadContext,
    onError: (error: Error) => void,
  ) {
    this.#socket = socket;
    this.#context = context;
    this.#onError = onError;
  }

  /** Copies the bytes. */
  addBytes(bytes: Uint8Array, windowBytes: number): void {
    this.#windowBytes = windowBytes;
    const copy = newBytes(bytes.length);
    copy.set(bytes);
    this.#add(copy);
  }

  /** @param changeCount The count of file changes at which the range was verified. */
  addRange(range: FileRange, changeCount: number): void {
    this.#add(
      new RangeReader(range, changeCount, this.#context.fileChangeCount),
    );
  }

  /** The main thread has verified the first range again. */
  onVerified(path: string | null, changeCount: number): void {
    (this.#items[0] as RangeReader).renew(path, changeCount);
    this.#send();
  }

  /** Calls `run` once the socket has taken everything. */
  whenSent(run: () => void): void {
    if (this.#isIdle) run();
    else this.#onSent = run;
  }

  close(): void {
    this.#isOpen = false;
    this.#setWriting(0);
    for (const item of this.#items.splice(0)) {
      if (item instanceof RangeReader) item.close();
    }
  }

  #add(item: Uint8Array | RangeReader): void {
    this.#items.push(item);
    if (!this.#isIdle) return;
    this.#isIdle = false;
    void RESOLVED.then(this.#send); // The next messages may belong in the same block.
  }

  readonly #send = (): void => {
    if (!this.#isOpen) return;
    if (this.#items.length === 0) {
      this.#isIdle = true;
      return this.#onSent?.();
    }
    if (this.#queuedBytes() > SMALL_BYTES) turns.take(this.#sendInTurn);
    else this.#sendBlock();
  };

  readonly #sendInTurn = (): void => {
    if (!this.#isOpen) return;
    const beganMs = performance.now();
    this.#sendBlock();
    turns.use(performance.now() - beganMs);
  };

  #sendBlock(): void {
    const items = this.#items;
    const [first] = items;
    if (first instanceof Uint8Array && items.length === 1) {
      items.length = 0;
      this.#takenBytes += first.length;
      return this.#write(first);
    }
    const block = this.#newBlock();
    const count = this.#fill(block);
    if (count > 0) this.#write(block.subarray(0, count));
    else recycle(block);
  }

  /** Exact only up to `SMALL_BYTES`. */
  #queuedBytes(): number {
    let sizeBytes = 0;
    for (const item of this.#items) {
      sizeBytes += item instanceof Uint8Array ? item.length : BLOCK_BYTES;
      if (sizeBytes > SMALL_BYTES) break;
    }
    return sizeBytes;
  }

  #newBlock(): Uint8Array<ArrayBuffer> {
    const sizeBytes = this.#queuedBytes();
    if (totalWritingBytes > socketBuffers.maxBytes) {
      return newBytes(Math.min(sizeBytes, NARROW_BYTES));
    }
    if (sizeBytes <= SMALL_BYTES) return newBytes(sizeBytes);
    return freeBlocks.pop() ?? new Uint8Array(BLOCK_BYTES);
  }

  /** @returns How many bytes it has put into the block. With 0, `#send` is called later. */
  #fill(block: Uint8Array<ArrayBuffer>): number {
    const items = this.#items;
    let count = 0;
    while (items.length > 0 && count < block.length) {
      const [item] = items;
      if (item instanceof Uint8Array) {
        const part = item.subarray(0, block.length - count);
        block.set(part, count);
        count += part.length;
        this.#takenBytes += part.length;
        if (part.length < item.length) items[0] = item.subarray(part.length);
        else recycle(items.shift() as Uint8Array);
        continue;
      }
      const result = item.read(block.subarray(count));
      if (typeof result !== "number") {
        if (count === 0) this.#waitFor(result);
        break;
      }
      count += result;
      if (!item.isDone) continue;
      items.shift();
      this.#readRangeCount++;
    }
    return count;
  }

  #waitFor(obstacle: Promise<void> | Error | "changed"): void {
    // The main thread must know which range is the first.
    this.#report(true);
    if (obstacle === "changed") this.#context.post(ToMain.verify);
    else if (obstacle instanceof Error) {
      this.#context.post(ToMain.readFailed, 0, toPayload(failureOf(obstacle)));
    } else {
      this.#context.post(ToMain.coldRead);
      void obstacle.then(this.#send);
    }
  }

  #write(bytes: Uint8Array): void {
    this.#report(this.#items.length === 0);
    this.#setWriting(2 * bytes.length); // With the encrypted copy.
    this.#socket.write(bytes, (error) => {
      this.#setWriting(0);
      if (error) return this.#onError(error);
      recycle(bytes);
      this.#send();
    });
  }

  #setWriting(sizeBytes: number): void {
    totalWritingBytes += sizeBytes - this.#writingBytes;
    this.#writingBytes = sizeBytes;
  }

  /** Each message may wake the main thread, so progress is reported only when it can use it. */
  #report(withRanges: boolean): void {
    if (this.#takenBytes >= this.#windowBytes / 2) {
      this.#context.post(ToMain.bytesTaken, this.#takenBytes);
      this.#takenBytes = 0;
    }
    if (withRanges && this.#readRangeCount > 0) {
      this.#context.post(ToMain.rangesRead, this.#readRangeCount);
      this.#readRangeCount = 0;
    }
  }
}

/** Keeps or frees the memory behind bytes that are no longer needed. */
function recycle(bytes: Uint8Array): void {
  const buffer = bytes.buffer as ArrayBuffer;
  if (
    buffer.byteLength === BLOCK_BYTES && freeBlocks.length < FREE_BLOCKS_MAX
  ) {
    freeBlocks.push(new Uint8Array(buffer));
  } else freeBuffer(bytes);
}
