// Copies offset ranges of one topic to the same partitions of another.
//
// Each partition has one fetch and one idempotent producer in flight, so memory is bounded, order is
// kept, and a retry after a leader's failure writes nothing twice. Batches are decoded only to
// select some of their records.

import { type Pack, packsOf, repack } from "../../client/batches/repack.ts";
import { mapConcurrently } from "../../platform/base/concurrency.ts";
import { compressions } from "../../platform/compress/codecs.ts";
import {
  batchRecordCount,
  readBatchHeader,
  type Record,
} from "../../platform/record/record_batch.ts";
import { checkInterrupted, RetryError } from "../transfer/retries.ts";
import { isDenied } from "../inventory/read_errors.ts";
import type { PartitionProgress } from "./checkpoint.ts";
import { Copy } from "./copy.ts";
import type { Chunk } from "./copy_source.ts";
import { WrittenRecords } from "./written_records.ts";
import { asError } from "../../client/client_error.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";

const PARTITIONS_IN_FLIGHT = 8;
/** Longer than a leader election. */
const LATER_RETRY_TIMEOUT_MS = 15_000;
/** Selected records of uncompressed batches are merged up to this many. */
const MERGED_RECORDS_MAX = 2000;

export class RecordCopy extends Copy {
  /** What is left of `--max-messages`, without the records in flight. */
  #selectableCount = this.options.checkpoint.leftCount;

  /** A partition that fails does not stop the others. @throws The first partition's error. */
  protected async copyPartitions(): Promise<void> {
    const errors: unknown[] = [];
    await mapConcurrently(
      this.options.checkpoint.partitions,
      PARTITIONS_IN_FLIGHT,
      (progress, hasFailed) =>
        this.#copyPartition(progress, hasFailed).catch((error) => {
          if (!isOfOnePartition(error)) throw error;
          if (errors.push(error) > 1) {
            this.job.note(
              `warning: partition ${progress.partition} has failed too: ${
                asError(error).message
              }`,
            );
          }
          // One broker may lead many partitions, so the others do not wait as long again.
          this.job.retryTimeoutMs = Math.min(
            this.job.retryTimeoutMs,
            LATER_RETRY_TIMEOUT_MS,
          );
        }),
    );
    if (errors.length > 0) throw errors[0];
  }

  async #copyPartition(
    progress: PartitionProgress,
    hasFailed: () => boolean,
  ): Promise<void> {
    const { partition, end } = progress,
      { checkpoint, isResumed } = this.options;
    if (progress.next >= end) return;
    if (isResumed) await this.#skipWritten(progress);
    const write = this.writerOf(partition, ({ batch, runs }, baseOffset) => {
      const [first, length] = runs.at(-1)!, count = batchRecordCount(batch);
      progress.next = first + length;
      progress.targetEnd = baseOffset + count;
      checkpoint.leftCount -= count;
      this.count(partition, count);
    });
    for await (const chunk of this.source.chunksOf(progress)) {
      if (hasFailed() || this.#selectableCount === 0) return;
      checkInterrupted(this.job);
      this.source.noteIfDeleted(progress, chunk);
      for await (const packs of this.#packsOf(progress, chunk)) {
        await write(packs);
      }
      // The limit may have ended the chunk early.
      if (this.#selectableCount === 0) return;
      progress.next = Math.min(chunk.next, end);
      this.showProgress();
    }
  }

  async *#packsOf(
    progress: PartitionProgress,
    { batches, next }: Chunk,
  ): AsyncGenerator<Pack[], void> {
    const { filter, target } = this.options;
    const maxBytes = target?.maxBatchBytes ?? Infinity;
    const isWhole = filter === null && next <= progress.end &&
      this.#selectableCount === Infinity;
    if (isWhole) {
      const from = progress.next;
      return yield repack(batches, {
        from,
        maxBytes,
        compression: "none",
        repairAdvice: () => this.source.repairAdvice(progress.partition),
      });
    }
    let merged: Record[] = [];
    for (const batch of batches) {
      const { name } = compressions[readBatchHeader(batch).compressionId];
      if (name !== "none" || merged.length >= MERGED_RECORDS_MAX) {
        yield packsOf(merged, "none", maxBytes);
        merged = [];
      }
      const records = (await this.source.select(progress, batch))
        .slice(0, this.#selectableCount);
      this.#selectableCount -= records.length;
      if (name === "none") merged = merged.concat(records);
      else yield packsOf(records, name, maxBytes);
      if (this.#selectableCount === 0) break;
    }
    yield packsOf(merged, "none", maxBytes);
  }

  async #skipWritten(progress: PartitionProgress): Promise<void> {
    const { target, checkpoint } = this.options;
    if (target === null) return;
    const written = await WrittenRecords.open(
      this.job,
      target,
      progress.partition,
      progress.targetEnd,
    );
    if (written.isDone) return;
    for await (const original of this.source.selectedRecords(progress)) {
      if (
        this.#selectableCount === 0 ||
        !await written.has(original, checkpoint.isExact === true)
      ) return;
      progress.next = original.offset + 1;
      progress.targetEnd = written.offset;
      this.#selectableCount--;
      checkpoint.leftCount--;
    }
  }
}

/** False if the error would stop every other partition too. */
function isOfOnePartition(error: unknown): boolean {
  return error instanceof RetryError ||
    (error instanceof KafkaError && !isDenied(error));
}
