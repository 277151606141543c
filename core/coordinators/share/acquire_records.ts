// Drives a share partition over its log for one ShareFetch, and collects the batches
// that hold the acquired records. They are sent straight from the file, except for a large
// batch of which only a small part was acquired.

import { MemorySlice, type ReadableLog } from "../../log/log_slice.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { RecordSource } from "../../platform/wire/writer.ts";
import type { Acquisition } from "./acquisition.ts";
import type { BatchTrimmer } from "./batch_trimmer.ts";
import type { DeliveryRules } from "./delivery_rules.ts";
import { deliveryTimeOf } from "./delivery_time.ts";
import { type LocatedBatch, LogCursor, recordsOf } from "./log_cursor.ts";
import type { LogBatch, SharePartition } from "./share_partition.ts";

/** Bounds the time that one fetch spends on records that it skips or delays. */
const IDLE_STEPS_MAX = 2000;
/** A delivery time is read again at least this often, to follow the clock and the setting. */
const RECHECK_MS = 60_000;

interface AcquireOptions {
  readonly log: ReadableLog;
  readonly trimmer: BatchTrimmer;
  readonly rules: DeliveryRules;
  readonly maxBytes: number;
  /** Takes the first batch even if it exceeds `maxBytes`. */
  readonly minOneBatch: boolean;
  readonly wallMs: number;
  /** Called for a record whose delivery time is invalid; it is delivered at once. */
  readonly onInvalidTime: (offset: number) => void;
}

export interface AcquiredBatches {
  readonly records: RecordSource;
  /** True if the search stopped early, so that another fetch may find more at once. */
  readonly isInterrupted: boolean;
}

/**
 * Acquires as many records as the limits allow.
 *
 * @throws {KafkaError} If the log cannot be read, and nothing was acquired before.
 */
export function acquireRecords(
  partition: SharePartition,
  acquisition: Acquisition,
  options: AcquireOptions,
): AcquiredBatches {
  const { log, rules, maxBytes, minOneBatch } = options;
  const cursor = new LogCursor(log, rules.isReadCommitted);
  const sent: LocatedBatch[] = [];
  let sizeBytes = 0;
  let idleSteps = 0;
  let current: { located: LocatedBatch; batch: LogBatch } | undefined;
  try {
    while (idleSteps < IDLE_STEPS_MAX) {
      const offset = partition.nextOffset(acquisition, rules);
      const located = offset === null ? null : cursor.batchAt(offset);
      if (located === null) break;
      const isSent = sent.at(-1) === located;
      const fits = isSent || located.isSkipped ||
        sizeBytes + located.sizeBytes <= maxBytes ||
        (minOneBatch && sizeBytes === 0);
      if (!fits) break;
      if (current?.located !== located) {
        current = { located, batch: logBatchOf(located, options) };
      }
      if (!partition.acquire(current.batch, acquisition, rules)) idleSteps++;
      else if (!isSent) {
        sent.push(located);
        sizeBytes += located.sizeBytes;
      }
    }
    for (const [index, batch] of sent.entries()) {
      const bytes = options.trimmer.trim(log.name, batch, acquisition.acquired);
      if (bytes === null) continue;
      const slice = new MemorySlice(bytes);
      sent[index] = { ...batch, slice, position: 0, sizeBytes: bytes.length };
      sizeBytes -= batch.sizeBytes - bytes.length;
    }
  } catch (error) {
    // The next fetch starts at the unreadable batch, and reports it.
    if (sent.length === 0 || !(error instanceof KafkaError)) throw error;
  }
  return {
    records: sourceOf(sent, sizeBytes),
    isInterrupted: idleSteps >= IDLE_STEPS_MAX,
  };
}

function logBatchOf(located: LocatedBatch, options: AcquireOptions): LogBatch {
  const { baseOffset, lastOffset, isSkipped } = located;
  const header = options.rules.deliveryTimeHeader;
  let delays: ReadonlyMap<number, number> | undefined;
  const delayOf = header === null
    ? null
    : (offset: number) =>
      (delays ??= delaysIn(located, header, options)).get(offset) ?? 0;
  return { baseOffset, lastOffset, isSkipped, delayOf };
}

/** The remaining delays of a batch's records, by offset. */
function delaysIn(
  batch: LocatedBatch,
  header: string,
  { wallMs, onInvalidTime }: AcquireOptions,
): Map<number, number> {
  const delays = new Map<number, number>();
  for (const { offset, headers } of recordsOf(batch)) {
    const timeMs = deliveryTimeOf(headers, header) ?? 0;
    if (Number.isNaN(timeMs)) onInvalidTime(offset);
    else if (timeMs > wallMs) {
      delays.set(offset, Math.min(timeMs - wallMs, RECHECK_MS));
    }
  }
  return delays;
}

/** Joins adjacent batches, so that the usual response is one range of one file. */
function sourceOf(
  batches: readonly LocatedBatch[],
  sizeBytes: number,
): RecordSource {
  const parts: RecordSource[] = [];
  for (let i = 0; i < batches.length;) {
    const { slice, position } = batches[i];
    let end = position;
    while (batches[i]?.slice === slice && batches[i].position === end) {
      end += batches[i++].sizeBytes;
    }
    parts.push(slice.part(position, end - position));
  }
  if (parts.length === 1) return parts[0];
  return {
    sizeBytes,
    readInto(target: Uint8Array): void {
      let position = 0;
      for (const part of parts) {
        part.readInto(target.subarray(position, position += part.sizeBytes));
      }
    },
  };
}
