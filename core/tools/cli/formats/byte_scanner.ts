// Reads bytes from a stream, up to a delimiter or by count.

import { NO_BYTES } from "../../../platform/base/bytes.ts";
import type { ReadChunk } from "../../../platform/base/read_chunk.ts";
import { UsageError } from "../usage_error.ts";
import { findPositions } from "./byte_positions.ts";

export type { ReadChunk };

/** The size limit for a single read. */
export interface TakeLimit {
  readonly sizeBytes: number;
  /** Called when more than `sizeBytes` are unread. Returns the error message, or a higher limit. */
  readonly onExceeded: (unread: Uint8Array) => Promise<string | TakeLimit>;
}

/** The range of a line, without its line feed. */
export interface Line {
  readonly bytes: Uint8Array;
  /** The memory that `bytes` begins: a view of it is cheaper than `subarray`. */
  readonly buffer: ArrayBufferLike;
  readonly start: number;
  readonly end: number;
}

const LINE_FEED = 10;
const LINE_END = Uint8Array.of(LINE_FEED);

/** A buffer that outgrows this gets twice the size of the limit, up to twice `RESERVED_MAX_BYTES`. */
const DOUBLING_MAX_BYTES = 8 * 1024 * 1024;
const RESERVED_MAX_BYTES = 128 * 1024 * 1024;

/** The input exceeds the size limit. The caller knows its position. */
export class TooLongError extends UsageError {
  /** The same error, with a location such as `line 3`. */
  at(place: string): TooLongError {
    return new TooLongError(`${place}: ${this.message}`);
  }
}

/** Reads a stream piece by piece; the returned bytes belong to the caller. */
export class ByteScanner {
  readonly #read: ReadChunk;
  /** Unread bytes are from `#position` to `#end`; the space after them is free. */
  #buffer: Uint8Array = NO_BYTES;
  /** The memory of `#buffer`. */
  #memory: ArrayBufferLike = NO_BYTES.buffer;
  /** The buffered line feeds, and the index of the next one. */
  readonly #lineEnds: number[] = [];
  #lineIndex = 0;
  /** How many of `#lineEnds` are valid; `null` after any other read. */
  #lineCount: number | null = null;
  #position = 0;
  #end = 0;
  #isEnded = false;
  #limit: TakeLimit | null;

  /** @param limit The size limit for a single read. */
  constructor(read: ReadChunk, limit: TakeLimit | null = null) {
    this.#read = read;
    this.#limit = limit;
  }

  /** True if no byte is left. */
  async atEnd(): Promise<boolean> {
    return this.#size() === 0 && !await this.#fill();
  }

  /**
   * Consumes a line with its line feed, if both are buffered.
   *
   * @returns `null` if the stream has to be read. The line is valid until the next call of any method.
   */
  bufferedLine(): Line | null {
    if (this.#lineCount === null) {
      this.#lineCount = findPositions(
        this.#lineEnds,
        LINE_FEED,
        this.#buffer,
        this.#position,
        this.#end,
      );
      this.#lineIndex = 0;
    }
    if (this.#lineIndex === this.#lineCount) return null;
    const end = this.#lineEnds[this.#lineIndex++];
    const line = {
      bytes: this.#buffer,
      buffer: this.#memory,
      start: this.#position,
      end,
    };
    this.#position = end + 1;
    return line;
  }

  /** As `bufferedLine`, but reads the stream. The last line needs no line feed; then comes `null`. */
  async line(): Promise<Line | null> {
    // Most lines end in the next chunk, and need no copy.
    const line = this.bufferedLine() ??
      (await this.#fill() ? this.bufferedLine() : null);
    if (line !== null || this.#size() === 0) return line;
    const { bytes } = await this.until(LINE_END);
    return { bytes, buffer: bytes.buffer, start: 0, end: bytes.length };
  }

  /**
   * Consumes a delimiter and the bytes before it.
   *
   * @returns The bytes; `found` is false if the stream ended without the delimiter.
   */
  async until(
    mark: Uint8Array,
  ): Promise<{ bytes: Uint8Array; found: boolean }> {
    let searched = 0;
    for (;;) {
      const at = indexOf(
        this.#buffer,
        mark,
        this.#position + Math.max(0, searched - mark.length + 1),
        this.#end,
      );
      if (at !== -1) {
        const bytes = this.#take(at - this.#position);
        this.#position += mark.length;
        return { bytes, found: true };
      }
      searched = this.#size();
      if (!await this.#fill()) {
        return { bytes: this.#take(this.#size()), found: false };
      }
    }
  }

  /** Consumes `count` bytes; fewer only if the stream ends. */
  async exactly(count: number): Promise<Uint8Array> {
    while (
      this.#size() < count && await this.#fill()
    );
    return this.#take(Math.min(count, this.#size()));
  }

  /** Consumes all remaining bytes. */
  async rest(): Promise<Uint8Array> {
    while (await this.#fill());
    return this.#take(this.#size());
  }

  /** Returns the next byte without consuming it; `null` at the end. */
  async peek(): Promise<number | null> {
    if (await this.atEnd()) return null;
    return this.#buffer[this.#position];
  }

  /** Consumes bytes while `goesOn` returns true. */
  async while(goesOn: (byte: number) => boolean): Promise<Uint8Array> {
    let count = 0;
    for (;;) {
      while (count < this.#size()) {
        if (!goesOn(this.#buffer[this.#position + count])) {
          return this.#take(count);
        }
        count++;
      }
      if (!await this.#fill()) {
        return this.#take(count);
      }
    }
  }

  #size(): number {
    return this.#end - this.#position;
  }

  #take(count: number): Uint8Array {
    const bytes = this.#buffer.slice(this.#position, this.#position + count);
    this.#position += count;
    this.#lineCount = null;
    return bytes;
  }

  /** A caller that needs more has found no end in the buffered bytes. */
  async #fill(): Promise<boolean> {
    if (this.#isEnded) return false;
    while (this.#limit !== null && this.#size() > this.#limit.sizeBytes) {
      const next = await this.#limit.onExceeded(
        this.#buffer.subarray(this.#position, this.#end),
      );
      if (typeof next === "string") {
        throw new TooLongError(next);
      }
      this.#limit = next;
    }
    let chunk = await this.#read();
    while (chunk !== null && chunk.length === 0) chunk = await this.#read();
    if (chunk === null) {
      this.#isEnded = true;
      return false;
    }
    this.#makeSpace(chunk.length);
    this.#buffer.set(chunk, this.#end);
    this.#end += chunk.length;
    this.#lineCount = null;
    return true;
  }

  // Doubling keeps the cost of a large piece in proportion to its size, but the old buffers add up.
  // So a very large piece gets all its space at once: pages cost memory only once they are written.
  #makeSpace(sizeBytes: number): void {
    const leftBytes = this.#size(), neededBytes = leftBytes + sizeBytes;
    const isNearStart = this.#position < DOUBLING_MAX_BYTES;
    if (this.#end + sizeBytes <= this.#buffer.length && isNearStart) return;
    const limitBytes = neededBytes > DOUBLING_MAX_BYTES
      ? Math.min(this.#limit?.sizeBytes ?? 0, RESERVED_MAX_BYTES)
      : 0;
    const target = neededBytes <= this.#buffer.length
      ? this.#buffer
      : new Uint8Array(2 * Math.max(neededBytes, limitBytes));
    target.set(this.#buffer.subarray(this.#position, this.#end));
    this.#buffer = target;
    this.#memory = target.buffer;

    this.#position = 0;
    this.#end = leftBytes;
  }
}

/** A view of a part of a line. */
export function partOf(
  line: Line,
  start: number,
  end: number = line.end,
): Uint8Array {
  return new Uint8Array(line.buffer, start, end - start);
}

/** Where a delimiter begins between `from` and `end`; -1 if it is not there. */
export function indexOf(
  bytes: Uint8Array,
  mark: Uint8Array,
  from: number,
  end: number,
): number {
  const count = mark.length;
  for (let at = from; at + count <= end; at++) {
    let size = 0;
    while (size < count && bytes[at + size] === mark[size]) size++;
    if (size === count) return at;
  }
  return -1;
}

/** A scanner over bytes in memory. */
export function scannerOf(bytes: Uint8Array): ByteScanner {
  let isRead = false;
  return new ByteScanner(() => {
    const chunk = isRead ? null : bytes;
    isRead = true;
    return Promise.resolve(chunk);
  });
}
