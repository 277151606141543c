// The result of a read: a range of a segment's file, not its bytes. The bytes are read
// when the response is written, straight into its frame.
//
// The range stays valid if its segment is deleted meanwhile, since the file is only
// renamed until `file.delete.delay.ms` has passed.

import type { FileRange, RangeOrigin } from "../platform/base/file_range.ts";
import { HostError } from "../platform/host/host.ts";
import type { RecordSource } from "../platform/wire/writer.ts";
import type { FileVersion, PooledFile } from "./segment/file_pool.ts";
import type { ColdRead } from "./segment/segment_prefetch.ts";
import type { LogDirectoryState } from "./directories/log_directory_state.ts";
import type { AbortedTransaction } from "./index/transaction_index.ts";

/** Batches in a file. */
export class LogSlice implements RecordSource, RangeOrigin {
  readonly sizeBytes: number;
  /** See `FileRange`. */
  isReadOnce = false;
  readonly #file: PooledFile;
  readonly #position: number;
  readonly #directory: LogDirectoryState;
  readonly #version: FileVersion;
  /** What `file` returned last. */
  #range: FileRange | undefined;

  constructor(
    file: PooledFile,
    range: { readonly position: number; readonly sizeBytes: number },
    directory: LogDirectoryState,
    version = file.version(),
  ) {
    this.#version = version;
    this.#file = file;
    this.#position = range.position;
    this.sizeBytes = range.sizeBytes;
    this.#directory = directory;
  }

  /** The range under the file's current name; `undefined` until the disk has it under that name. */
  get file(): FileRange | undefined {
    const range = {
      path: this.#file.path,
      position: this.#position,
      sizeBytes: this.sizeBytes,
      isReadOnce: this.isReadOnce,
      origin: this,
    };
    return this.#range = this.#file.canOpenByPath(range) ? range : undefined;
  }

  get currentPath(): string | null {
    const { path, isRemoved } = this.#file;
    const range = this.#range;
    // Until the rename is carried out, the new name may still be another file's.
    const isMoving = range !== undefined && path !== range.path &&
      !this.#file.canOpenByPath({ ...range, path });
    return isRemoved || isMoving ? null : path;
  }

  get isTruncated(): boolean {
    const end = this.#position + this.sizeBytes;
    let later = this.#version.truncation;
    while (later !== null && later.sizeBytes >= end) {
      later = later.next.truncation;
    }
    return later !== null;
  }

  readFailed(error: Error): void {
    this.#directory.toStorageError(error);
  }

  /** A range within this one; `position` counts from its start. */
  part(position: number, sizeBytes: number): LogSlice {
    const range = { position: this.#position + position, sizeBytes };
    return new LogSlice(this.#file, range, this.#directory, this.#version);
  }

  /**
   * Reads the batches into `target`, which has exactly `sizeBytes`.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed.
   * @throws {HostError} If the range was truncated, or unlinked, meanwhile.
   */
  readInto(target: Uint8Array): void {
    if (this.#file.isRemoved) {
      throw new HostError(
        "other",
        `Cannot read "${this.#file.path}" at ${this.#position}: it was deleted meanwhile`,
      );
    }
    const count = this.#directory.guard(() =>
      this.#file.readAt(target, this.#position)
    );
    if (count === target.length && !this.isTruncated) return;
    throw new HostError(
      "other",
      `Cannot read "${this.#file.path}" at ${this.#position}: it was ` +
        "truncated meanwhile",
    );
  }
}

/** Batches in memory, such as those from tiered storage. */
export class MemorySlice implements RecordSource {
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get sizeBytes(): number {
    return this.#bytes.length;
  }

  /** A range within this one. */
  part(position: number, sizeBytes: number): MemorySlice {
    return new MemorySlice(
      this.#bytes.subarray(position, position + sizeBytes),
    );
  }

  readInto(target: Uint8Array): void {
    target.set(this.#bytes);
  }
}

/** What a reader needs of a log, in one synchronous step. */
export interface ReadableLog {
  readonly name: string;
  readonly earliestOffset: number;
  readonly lastStableOffset: number;
  readonly highWatermark: number;
  readonly logEndOffset: number;
  /** Returns no batches while they are loaded from tiered storage. */
  read(offset: number, options: ReadOptions): LogRead;
}

/**
 * No batches: at the log end offset, or if no more may be sent. It has a class of its own,
 * because V8 shares the shape of a literal with others, and may then deoptimize its readers forever.
 */
export const NO_BATCHES: RecordSource = new class {
  readonly sizeBytes = 0;
  readInto(): void {}
}();

/** The result of a log read. */
export interface LogRead {
  /** Starts with the batch that holds the offset; its last batch may be partial. */
  readonly source: RecordSource;
  /** Offset of the first batch; the requested offset if there is none. */
  readonly baseOffset: number;
  /** True if `maxBytes` truncated the first batch: the reader can do nothing with it. */
  readonly isFirstBatchCut: boolean;
  /**
   * True if a later segment may be read already: a read ends with its segment, so
   * waiting adds nothing.
   */
  readonly isInOlderSegment: boolean;
  /** For `read_committed` consumers: the aborted transactions in the range; otherwise `null`. */
  readonly abortedTransactions: readonly AbortedTransaction[] | null;
}

export interface ReadOptions {
  /** The most bytes to return. */
  readonly maxBytes: number;
  /** Returns the first batch whole, even if it is larger than `maxBytes`. */
  readonly minOneBatch: boolean;
  /** Exclusive: records from here on are not returned (a high watermark, or a last stable offset). */
  readonly upToOffset: number;
  /** Lists the aborted transactions. */
  readonly withAborted?: boolean;
  /**
   * Starts after batches without records, or at the last of them if the reader may see no later records.
   * With `adjacent`, the read also ends before it would have two such batches in a row.
   */
  readonly skipsEmpty?: "leading" | "adjacent" | undefined;
  /** If set, a read that would wait for the device calls this and returns no batches. */
  readonly onCold?: (read: ColdRead) => void;
  /** Probes the page cache for `onCold`, even if no recent read was cold. */
  readonly expectsCold?: boolean;
  /** For followers, which check each batch themselves: the read does not wait for the device to check headers. */
  readonly skipsColdHeaders?: boolean;
}
