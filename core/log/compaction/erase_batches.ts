// Removes the records of an erasure from a chunk, on a cleaner thread.
//
// Unlike compaction, it never drops a batch: one without records keeps its header. So the log
// still has every offset range, which producers' retries, recovery and the comparison of replicas
// rely on. That header has no timestamp, so neither the time index nor a search by time finds it.
// Transaction markers stay as they are.

import {
  batchBaseOffset,
  batchIsControl,
  batchLastOffset,
  batchMagic,
  NO_TIMESTAMP,
} from "../../platform/record/batch_header.ts";
import {
  batchAt,
  recordsOfBatch,
} from "../../platform/record/record_stream.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { BatchReader, Chunk } from "./batch_reader.ts";
import { CleanedBatches } from "./cleaned_batches.ts";
import { KeptRecords } from "./kept_records.ts";
import { fingerprintOf, ListedRecords } from "./listed_records.ts";
import { writeEmpty, writeKept } from "./rewrite_batch.ts";

export interface ChunkErasure {
  readonly chunk: Chunk;
  /** All records before this offset are erased too. */
  readonly beforeOffset: number;
  /** See `ListedRecords`. */
  readonly listed: Uint8Array;
}

export interface ErasedChunk {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** The records that it no longer has. */
  readonly erasedCount: number;
}

/** @throws {KafkaError} If a batch is corrupt, has an old format, or has another record at a listed offset. */
export function eraseBatches(
  reader: BatchReader,
  { chunk, beforeOffset, listed }: ChunkErasure,
): ErasedChunk {
  const list = new ListedRecords(listed);
  const output = new CleanedBatches(), kept = new KeptRecords();
  let erasedCount = 0;
  while (reader.next()) {
    const erased = erasedOffsets(reader, list, beforeOffset);
    const { bytes, start, end } = reader;
    if (erased === null) {
      output.add(bytes, start, end);
      continue;
    }
    erasedCount += erased.offsets.size;
    const isValid = kept.find({
      cursor: reader.records(),
      recordCount: erased.recordCount,
      baseOffset: batchBaseOffset(bytes, start),
      map: null,
      marks: null,
      firstNumber: 0,
      keepsTombstones: true,
      erased: erased.offsets,
    });
    if (!isValid) throw reader.fault("its records are corrupt");
    if (kept.count === 0) writeEmpty(reader, output, NO_TIMESTAMP);
    else writeKept(reader, kept, output, null);
  }
  return { bytes: output.take(chunk.bytes.buffer), erasedCount };
}

/** What the reader's batch has of an erasure, and how many records in all; `null` if it has nothing. */
function erasedOffsets(
  { bytes, start }: BatchReader,
  list: ListedRecords,
  beforeOffset: number,
): { offsets: Set<number>; recordCount: number } | null {
  // The header of an old format has no first offset.
  const isOld = batchMagic(bytes, start) < 2;
  if (!isOld) {
    const baseOffset = batchBaseOffset(bytes, start);
    const isSpared = baseOffset >= beforeOffset &&
      list.ceiling(baseOffset) > batchLastOffset(bytes, start);
    if (isSpared || batchIsControl(bytes, start)) return null;
  }
  const records = recordsOfBatch(bytes, batchAt(bytes, start)!, {
    checkCrc: true,
  });
  const offsets = new Set<number>();
  for (const record of records) {
    const { offset } = record;
    const fingerprint = list.fingerprintAt(offset);
    if (fingerprint === null && offset >= beforeOffset) continue;
    if (isOld) {
      throw new KafkaError(
        "UNSUPPORTED_FOR_MESSAGE_FORMAT",
        `offset ${offset} has a message format from before Kafka 0.11, which cannot be erased in place; copy the other records with kq topic copy`,
      );
    }
    if (fingerprint !== null && fingerprint !== fingerprintOf(record)) {
      throw new KafkaError(
        "INVALID_RECORD",
        `offset ${offset} has another record than the search found, so it was not erased`,
      );
    }
    offsets.add(offset);
  }
  return offsets.size === 0 ? null : { offsets, recordCount: records.length };
}
