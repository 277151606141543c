// An accepted connection whose TLS runs on the main thread.
//
// It reads file ranges block by block, as its socket takes them. As on a TLS thread, a
// consumer that does not read then holds one block, and nothing of the response budget.

import type { Socket } from "node:net";
import type { FileRange } from "../../base/file_range.ts";
import { MIB } from "../../base/units.ts";
import { duplicateDescriptor } from "../deno/tls_handle.ts";
import { STEP_BYTES } from "../deno/tls_stream.ts";
import type { Connection } from "../host.ts";
import { usesFastPath } from "../linux/fast_paths.ts";
import { linux } from "../linux/libc.ts";
import { currentPathOf, lostRange } from "../linux/send_file.ts";
import { limitUnsentBytes } from "../linux/unsent_bytes.ts";
import { NodeConnection, nodeError } from "../node/connection.ts";
import { NARROW_BYTES, socketBuffers } from "../node/socket_buffers.ts";
import { systemHost } from "../system_host.ts";
import { Turn } from "../turns.ts";
import { RangeReader } from "./range_reader.ts";
import { SendTurns } from "./send_turns.ts";

type Piece = Uint8Array | FileRange;

const BLOCK_BYTES = 4 * STEP_BYTES;
/** Small requests never wait for a turn here, but the reads of a narrow socket do. */
const COUNTED_MIN_BYTES = NARROW_BYTES / 2;
/** An estimate, because the runtime decrypts before it calls us. */
const READ_BYTES_PER_MS = MIB;
/** A block of each of these takes less than one turn, so they need not wait for turns. */
const FEW_SENDERS = 16;
/** This thread verifies a range before each read, so no change can come in between. */
const NO_CHANGES = new Int32Array(1);

/** For all connections, because a write copies it at once. */
let block: Uint8Array<ArrayBuffer> | undefined;
let turns: SendTurns | undefined;
let senderCount = 0;
/** The blocks in flight of all connections. */
let writingBytes = 0;

export class AcceptedConnection extends NodeConnection {
  readonly writePieces?: Connection["writePieces"];
  readonly #socket: Socket;
  readonly #readTurn = new Turn(systemHost.clock);
  #isTurnOver = false;
  #isNarrow = false;

  constructor(socket: Socket, certificate: Uint8Array | null) {
    // In a round of the event loop, it reads about as much as another connection can send.
    super(socket, certificate, BLOCK_BYTES);
    this.#socket = socket;
    if (this.copiesAtOnce && usesFastPath("sendFile") && linux() !== null) {
      this.writePieces = this.#writePieces;
    }
  }

  /** Large reads take turns. Otherwise they would prolong the round for which followers and small requests wait. */
  override read(target: Uint8Array): Promise<number | null> {
    if (this.#isTurnOver) {
      this.#isTurnOver = false;
      return this.#readTurn.next().then(() => this.read(target));
    }
    const reading = super.read(target);
    // A connection with small requests has a small buffer, and is spared a promise.
    return target.length < STEP_BYTES ? reading : reading.then(this.#countRead);
  }

  readonly #countRead = (count: number | null): number | null => {
    this.#isTurnOver = count !== null && count >= COUNTED_MIN_BYTES &&
      this.#readTurn.use(count / READ_BYTES_PER_MS);
    return count;
  };

  async #writePieces(pieces: readonly Piece[]): Promise<void> {
    const source = new PieceSource(pieces);
    senderCount++;
    try {
      while (!source.isDone) {
        await (senderCount > FEW_SENDERS
          ? this.#writeInTurn(source)
          : this.#writeBlock(source));
      }
    } finally {
      senderCount--;
      source.close();
    }
  }

  #writeInTurn(source: PieceSource): Promise<void> {
    const queue = turns ??= new SendTurns(systemHost.clock);
    return new Promise((resolve) =>
      queue.take(() => {
        const beganMs = performance.now();
        resolve(this.#writeBlock(source));
        queue.use(performance.now() - beganMs);
      })
    );
  }

  async #writeBlock(source: PieceSource): Promise<void> {
    this.#setNarrow(writingBytes > socketBuffers.maxBytes);
    block ??= new Uint8Array(BLOCK_BYTES);
    const count = source.fill(
      this.#isNarrow ? block.subarray(0, NARROW_BYTES) : block,
    );
    if (count instanceof Promise) return await count;
    writingBytes += count;
    try {
      await this.write(block.subarray(0, count));
    } finally {
      writingBytes -= count;
    }
  }

  /** The kernel's buffers count against a container's limit too. */
  #setNarrow(isNarrow: boolean): void {
    if (isNarrow === this.#isNarrow || this.#socket.destroyed) return;
    this.#isNarrow = isNarrow;
    const descriptor = duplicateDescriptor(this.#socket);
    if (descriptor === null) return;
    // 0 is the system's default.
    limitUnsentBytes(descriptor, isNarrow ? 2 * NARROW_BYTES : 0);
    linux()!.close(descriptor);
  }
}

/** The bytes of several pieces, in order. */
class PieceSource {
  readonly #pieces: Piece[];
  /** Of the first piece, if that is a range. */
  #reader: RangeReader | null = null;

  constructor(pieces: readonly Piece[]) {
    this.#pieces = pieces.filter((piece) =>
      piece instanceof Uint8Array || piece.sizeBytes > 0
    );
  }

  get isDone(): boolean {
    return this.#pieces.length === 0;
  }

  /** @returns The number of bytes, or a promise if the next ones are being loaded into the page cache. */
  fill(target: Uint8Array<ArrayBuffer>): number | Promise<void> {
    let count = 0;
    while (!this.isDone && count < target.length) {
      const [piece] = this.#pieces;
      const rest = target.subarray(count);
      const result = piece instanceof Uint8Array
        ? this.#copy(piece, rest)
        : this.#read(piece, rest);
      if (result instanceof Promise) return count > 0 ? count : result;
      count += result;
    }
    return count;
  }

  close(): void {
    this.#reader?.close();
  }

  #copy(bytes: Uint8Array, target: Uint8Array): number {
    const part = bytes.subarray(0, target.length);
    target.set(part);
    if (part.length < bytes.length) {
      this.#pieces[0] = bytes.subarray(part.length);
    } else this.#pieces.shift();
    return part.length;
  }

  #read(
    range: FileRange,
    target: Uint8Array<ArrayBuffer>,
  ): number | Promise<void> {
    if (range.origin?.isTruncated) throw lostRange(range, "truncated");
    const reader = this.#reader ??= new RangeReader(range, 0, NO_CHANGES);
    reader.renew(currentPathOf(range), 0);
    const result = reader.read(target);
    if (result instanceof Promise) return result;
    if (typeof result !== "number") {
      const error = nodeError(
        `read "${range.path}" at ${range.position}`,
        result,
      );
      if (error.kind === "io") range.origin?.readFailed(error);
      throw error;
    }
    if (reader.isDone) {
      this.#reader = null;
      this.#pieces.shift();
    }
    return result;
  }
}
