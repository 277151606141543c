// Writes the `.cleaned` files that will replace a group of segments.

import { RELATIVE_OFFSET_MAX } from "../index/offset_index.ts";
import { type BatchSummary, summarize } from "../segment/batch_summary.ts";
import type { Segment, SegmentConfig } from "../segment/segment.ts";
import { MIB } from "../../platform/base/units.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { AbortedTransaction } from "../index/transaction_index.ts";
import { freeBytesToRewrite } from "../directories/free_space.ts";
import type { CleanerRun, RunOptions } from "./cleaner_run.ts";

const SYNC_BYTES = 32 * MIB;

/** Even the smallest step of a run does not fit the disk. */
export class NoWorkSpaceError extends KafkaError {
  /** @param sizeBytes Of the segment that it would write. */
  constructor(sizeBytes: number) {
    super(
      "KAFKA_STORAGE_ERROR",
      `the disk has too little free space to rewrite a segment, which needs ${
        freeBytesToRewrite(sizeBytes)
      } free bytes`,
    );
  }
}

export class CleanedSegment {
  readonly segment: Segment;
  readonly #run: CleanerRun<RunOptions>;
  readonly #maxBytes: number;
  /** A sync of what was written so far, in progress. */
  #earlySync: Promise<void> | null = null;
  #earlySyncedBytes = 0;

  /** @param maxBytes Beyond this size, it fails instead of filling the disk. */
  constructor(run: CleanerRun<RunOptions>, first: Segment, maxBytes: number) {
    this.#run = run;
    this.#maxBytes = maxBytes;
    this.segment = run.onDisk(() => run.log.createCleaned(first));
  }

  /** Appends whole batches, and takes over their memory. */
  async append(bytes: Uint8Array<ArrayBuffer>): Promise<void> {
    const run = this.#run;
    const sizeBytes = this.segment.sizeBytes + bytes.length;
    if (sizeBytes > this.#maxBytes) throw new NoWorkSpaceError(sizeBytes);
    run.onDisk(() => appendBatches(this.segment, bytes, run.log.config));
    run.writtenBytes += bytes.length;
    run.reader.recycle(bytes);
    await run.pause();
    await this.#syncEarly();
  }

  /** Appends the batches before a position of a segment, as they are. */
  async copy(source: Segment, end: number): Promise<void> {
    this.#run.totalBytes += end;
    for (let position = 0; position < end;) {
      const { chunk } = await this.#run.read(source, position, end - position);
      position += chunk.bytes.length;
      await this.append(chunk.bytes);
    }
  }

  /** Adds the transactions whose abort marker it has. */
  addAborted(aborted: readonly AbortedTransaction[]): void {
    const { transactions } = this.segment;
    this.#run.onDisk(() => {
      for (const each of aborted) transactions.append(each);
      transactions.flush();
    });
  }

  /** Completes and syncs the files. @param last The segment whose modification time it takes. */
  async finish(last: Segment): Promise<void> {
    const run = this.#run;
    const { segment } = this;
    run.onDisk(() => segment.finish());
    run.phase = "sync";
    await run.awaitSync(this.#earlySync);
    await run.awaitSync(segment.sync());
    run.phase = "clean";
    run.onDisk(() => run.log.setModified(segment, run.log.modifiedMs(last)));
  }

  /**
   * Flushes the page cache early: if too much accumulates, the kernel blocks the next
   * write, and with it the whole broker.
   */
  async #syncEarly(): Promise<void> {
    const { sizeBytes, log } = this.segment;
    const { syncBytes = SYNC_BYTES } = this.#run.options;
    if (sizeBytes - this.#earlySyncedBytes < syncBytes) return;
    this.#earlySyncedBytes = sizeBytes;
    await this.#run.awaitSync(this.#earlySync);
    this.#earlySync = this.#run.onDisk(() => log.sync());
    this.#earlySync.catch(() => {});
  }
}

/** @throws {RangeError} If the segment's indexes cannot address the batches. */
export function appendBatches(
  segment: Segment,
  bytes: Uint8Array,
  config: SegmentConfig,
): void {
  if (bytes.length === 0) return;
  // Tombstones grow a little when they get a delete horizon.
  if (segment.sizeBytes + bytes.length > RELATIVE_OFFSET_MAX) {
    throw new RangeError(
      `"${segment.log.path}" would be longer than ${RELATIVE_OFFSET_MAX} bytes; lower "segment.bytes" of the topic`,
    );
  }
  const batches: BatchSummary[] = [];
  for (let at = 0; at < bytes.length;) {
    const batch = summarize(bytes, at, at, false);
    if (!segment.fits(batch.lastOffset)) {
      throw new RangeError(
        `Offset ${batch.lastOffset} does not fit the segment "${segment.log.path}"`,
      );
    }
    batches.push(batch);
    at += batch.sizeBytes;
  }
  // Its index files are not preallocated: they are complete when it joins the log.
  segment.append(bytes, batches, {
    "index.interval.bytes": config["index.interval.bytes"],
    "segment.index.bytes": 0,
  });
}
