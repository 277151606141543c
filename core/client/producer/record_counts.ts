import type { ProducerBatch } from "./producer_batch.ts";

/** Completes batches, and counts their records by outcome. */
export class RecordCounts {
  written = 0;
  /** Before compression. */
  writtenBytes = 0;
  retried = 0;
  failed = 0;

  succeed(
    batch: ProducerBatch,
    baseOffset: number,
    logAppendTimeMs: number,
  ): void {
    if (batch.isDone) return;
    this.written += batch.recordCount;
    this.writtenBytes += batch.sizeBytes;
    batch.succeed(baseOffset, logAppendTimeMs);
  }

  fail(batch: ProducerBatch, errorOf: (index: number) => Error): void {
    if (batch.isDone) return;
    this.failed += batch.recordCount;
    batch.fail(errorOf);
  }
}
