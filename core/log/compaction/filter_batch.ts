// Second phase of a cleaner run: decides which records of each batch are retained, and
// writes them.
//
//   all records stay        the bytes as they are
//   some stay               a batch of the same offsets, producer, sequence and
//                           compression, with fewer records
//   none, but it is the     a header without records: it preserves the
//   last of its producer    producer's last sequence number
//   none, but it is the     the bytes as they are: without them, readers would
//   last of the log         never reach the end
//   none                    nothing
//
// A batch with a retained tombstone (a record without a value) gets a delete horizon
// (attribute bit 6: the base timestamp holds that time). So does a transaction marker
// that has outlived its records. Old message formats have no such field, so for them
// the segment's age decides.
//
// Source: Kafka documentation, "Log Compaction"; KIP-534.

import { readInt64 } from "../../platform/base/big_endian.ts";
import { compressions } from "../../platform/compress/codecs.ts";
import {
  BASE_TIMESTAMP_POSITION,
  BATCH_HEADER_BYTES,
  batchAttributes,
  batchBaseOffset,
  batchIsControl,
  batchLastOffset,
  batchMagic,
  batchRecordCount,
  COMPRESSION_MASK,
  DELETE_HORIZON_FLAG,
  LOG_APPEND_TIME_FLAG,
} from "../../platform/record/batch_header.ts";
import {
  encodeMessageSet,
  type Message,
  readMessage,
  recordsOfMessage,
} from "../../platform/record/message_set.ts";
import { type Record, timeOf } from "../../platform/record/record.ts";
import { checksumIsValid } from "../segment/batch_summary.ts";
import type { AbortedTransaction } from "../index/transaction_index.ts";
import type { BatchReader } from "./batch_reader.ts";
import { CleanedBatches } from "./cleaned_batches.ts";
import { CleanedTransactions } from "./cleaned_transactions.ts";
import { KeptRecords } from "./kept_records.ts";
import type { OffsetMap } from "./offset_map.ts";
import type { RecordMarks } from "./record_marks.ts";
import { writeEmpty, writeKept } from "./rewrite_batch.ts";

/** What holds for a whole run. */
export interface FilterRules {
  /** The offsets that the map was built from: their checksums were just verified. */
  readonly mappedFrom: number;
  /** When the run began, milliseconds since 1970 UTC. */
  readonly nowMs: number;
  /** Tombstones and markers whose delete horizon is not after this time are dropped. */
  readonly expiredMs: number;
  /** `delete.retention.ms`. */
  readonly deleteRetentionMs: number;
  /** Offset of the last record of the log. */
  readonly lastOffset: number;
}

/** What only the main thread knows about a chunk. */
export interface ChunkFacts {
  /** Where the batches start that are the last of their producer, ascending. */
  readonly lastOfProducers: Int32Array;
  /** Whether tombstones in old formats are retained. */
  readonly keepsOldTombstones: boolean;
  /**
   * Whether the run has skipped an earlier segment. Tombstones and markers then neither
   * expire nor get a delete horizon, because that segment may still need them.
   */
  readonly followsSkipped: boolean;
}

/** What a filter has read and kept. */
export interface FilterCounts {
  recordsRead: number;
  recordsKept: number;
  /** Records without a key: dropped. */
  recordsInvalid: number;
}

/** Filters one batch after another. */
export class BatchFilter {
  readonly counts: FilterCounts = {
    recordsRead: 0,
    recordsKept: 0,
    recordsInvalid: 0,
  };
  readonly output: CleanedBatches = new CleanedBatches();
  /** The aborted transactions whose marker is in the output. */
  readonly retainedAborted: AbortedTransaction[] = [];
  readonly transactions: CleanedTransactions = new CleanedTransactions(
    (transaction) => this.retainedAborted.push(transaction),
  );
  /** Set when a batch is dropped or rewritten; the caller resets it. */
  hasChanges = false;
  readonly #map: OffsetMap;
  readonly #marks: RecordMarks | null;
  readonly #rules: FilterRules;
  readonly #kept = new KeptRecords();

  constructor(map: OffsetMap, marks: RecordMarks | null, rules: FilterRules) {
    this.#marks = marks;
    this.#map = map;
    this.#rules = rules;
  }

  /**
   * Adds the retained part of a chunk to the output. It may overwrite the chunk.
   *
   * @throws {CorruptFileError} If a batch is corrupt.
   * @throws {KafkaError} If its compressed records are corrupt.
   */
  filter(reader: BatchReader, facts: ChunkFacts): void {
    const { lastOfProducers, keepsOldTombstones, followsSkipped } = facts;
    for (let next = 0; reader.next();) {
      const { bytes, start } = reader;
      const isLastOfProducer = next < lastOfProducers.length &&
        lastOfProducers[next] === start;
      if (isLastOfProducer) next++;
      if (batchMagic(bytes, start) < 2) {
        this.#filterMessage(reader, keepsOldTombstones || followsSkipped);
      } else if (!this.#retain(reader, followsSkipped)) {
        this.#drop(reader, isLastOfProducer);
      }
    }
  }

  /** Writes the retained records of a batch. @returns False if there are none. */
  #retain(reader: BatchReader, followsSkipped: boolean): boolean {
    const { bytes, start, end } = reader;
    // An object for the header would cost as much as all other work on a small batch.
    const recordCount = batchRecordCount(bytes, start);
    const baseOffset = batchBaseOffset(bytes, start);
    const isControl = batchIsControl(bytes, start);
    const hasHorizon =
      (batchAttributes(bytes, start) & DELETE_HORIZON_FLAG) !== 0;
    this.counts.recordsRead += recordCount;
    const mayGo = isControl
      ? this.transactions.hasOutlived(bytes, start)
      : this.transactions.meetsAborted(bytes, start);
    const isPast = hasHorizon && !followsSkipped &&
      readInt64(bytes, start + BASE_TIMESTAMP_POSITION) <=
        this.#rules.expiredMs;
    if (recordCount === 0 || (mayGo && (!isControl || isPast))) return false;
    if (this.#map.supersedesAll(baseOffset, batchLastOffset(bytes, start))) {
      return false;
    }
    const kept = this.#kept;
    const isValid = kept.find({
      cursor: reader.records(),
      recordCount,
      baseOffset,
      map: isControl ? null : this.#map,
      marks: this.#marks,
      firstNumber: this.counts.recordsRead - recordCount,
      keepsTombstones: !isPast,
    });
    if (!isValid) throw reader.fault("its records are corrupt");
    this.counts.recordsInvalid += kept.invalidCount;
    if (kept.count === 0) return false;
    this.counts.recordsKept += kept.count;
    const getsHorizon = !hasHorizon && !followsSkipped &&
      (kept.hasTombstones || (isControl && mayGo));
    if (kept.count === recordCount && !getsHorizon) {
      this.output.add(bytes, start, end);
    } else this.#rewrite(reader, getsHorizon);
    return true;
  }

  /** Writes what must be preserved of a batch with no retained records. */
  #drop(
    reader: BatchReader,
    isLastOfProducer: boolean,
  ): void {
    this.#verify(reader);
    const { bytes, start, end } = reader;
    if (batchLastOffset(bytes, start) === this.#rules.lastOffset) {
      this.counts.recordsKept += batchRecordCount(bytes, start);
      this.output.add(bytes, start, end);
      return;
    }
    this.hasChanges ||= !isLastOfProducer || end - start > BATCH_HEADER_BYTES;
    if (isLastOfProducer) writeEmpty(reader, this.output);
  }

  /** Writes a batch with the retained records. */
  #rewrite(
    reader: BatchReader,
    getsHorizon: boolean,
  ): void {
    this.#verify(reader);
    this.hasChanges = true;
    const { nowMs, deleteRetentionMs } = this.#rules;
    const horizonMs = getsHorizon ? nowMs + deleteRetentionMs : null;
    writeKept(reader, this.#kept, this.output, horizonMs);
  }

  #filterMessage(reader: BatchReader, keepsTombstones: boolean): void {
    const { bytes, start, end } = reader;
    const message = readMessage(bytes.subarray(0, end), start);
    const records = recordsOfMessage(message);
    const staying = records.filter((record, index) =>
      !this.#marks?.has(this.counts.recordsRead + index) &&
      this.#keeps(record, keepsTombstones)
    );
    const isLast = records.at(-1)?.offset === this.#rules.lastOffset;
    const kept = staying.length === 0 && isLast ? records : staying;
    this.counts.recordsRead += records.length;
    this.counts.recordsKept += kept.length;
    this.hasChanges ||= kept.length < records.length;
    if (kept.length === records.length) this.output.add(bytes, start, end);
    else if (kept.length > 0) {
      const set = encodeKept(message, kept);
      this.output.add(set, 0, set.length);
    }
  }

  #keeps({ key, value, offset }: Record, keepsTombstones: boolean): boolean {
    const map = this.#map;
    if (offset > map.latestOffset) return true;
    if (key === null) {
      this.counts.recordsInvalid++;
      return false;
    }
    return !map.supersedes(key, 0, key.length, offset) &&
      (value !== null || keepsTombstones);
  }

  /** Dropping a batch, or giving it a new checksum, must not hide that it is corrupt. */
  #verify(reader: BatchReader): void {
    const baseOffset = batchBaseOffset(reader.bytes, reader.start);
    const { mappedFrom } = this.#rules;
    if (baseOffset >= mappedFrom && baseOffset <= this.#map.latestOffset) {
      return;
    }
    if (checksumIsValid(reader.bytes, reader.start)) return;
    throw reader.fault("wrong checksum");
  }
}

/** The wrapper around the retained messages of a compressed set. */
function encodeKept(message: Message, records: readonly Record[]): Uint8Array {
  const isStamped = message.magic === 1 &&
    (message.attributes & LOG_APPEND_TIME_FLAG) !== 0;
  return encodeMessageSet({
    magic: message.magic,
    records,
    compression: compressions[message.attributes & COMPRESSION_MASK].name,
    logAppendTimeMs: isStamped ? timeOf(message) : undefined,
  });
}
