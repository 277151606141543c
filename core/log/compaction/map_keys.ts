// Reads keys for the first phase of a cleaner run: maps each to the offset of its last record,
// and marks the records that such a map supersedes.
//
// The checksum of each batch is verified here, before its keys cause any record to be
// dropped.

import {
  batchBaseOffset,
  batchIsControl,
  batchLastOffset,
  batchMagic,
  batchRecordCount,
} from "../../platform/record/batch_header.ts";
import {
  readMessage,
  recordsOfMessage,
} from "../../platform/record/message_set.ts";
import { checksumIsValid } from "../segment/batch_summary.ts";
import type { BatchReader } from "./batch_reader.ts";
import type { CleanedTransactions } from "./cleaned_transactions.ts";
import type { OffsetMap } from "./offset_map.ts";
import type { RecordMarks } from "./record_marks.ts";

/** The state of the first phase. */
export interface KeyMapping {
  /** The first dirty offset. The first chunk starts with the batch that holds it. */
  readonly firstOffset: number;
  readonly transactions: CleanedTransactions;
  readonly map: OffsetMap;
}

/**
 * Adds the keys of a chunk to the map: `map.latestOffset` shows how far it got.
 *
 * @returns False if not all of them fit.
 * @throws {CorruptFileError} If a batch is corrupt.
 * @throws {KafkaError} If compressed records are corrupt.
 */
export function mapKeys(reader: BatchReader, mapping: KeyMapping): boolean {
  const { transactions, map } = mapping;
  while (reader.next()) {
    const { bytes, start } = reader;
    if (!checksumIsValid(bytes, start)) throw reader.fault("wrong checksum");
    if (batchMagic(bytes, start) < 2) {
      if (visitKeys(reader, mapping, putKey) === null) return false;
      // A compressed message has the offset of its last record.
      map.latestOffset = batchBaseOffset(bytes, start);
      continue;
    }
    if (batchIsControl(bytes, start)) transactions.hasOutlived(bytes, start);
    else if (
      !transactions.meetsAborted(bytes, start) &&
      visitKeys(reader, mapping, putKey) === null
    ) return false;
    map.latestOffset = batchLastOffset(bytes, start);
  }
  return true;
}

const putKey: KeyVisitor<KeyMapping> = (
  { map, firstOffset },
  bytes,
  start,
  end,
  offset,
) => {
  if (offset < firstOffset) return true;
  if (map.isFull) return false;
  map.put(bytes, start, end, offset);
  return true;
};

/** A scan from the start of the log to the end of a map. */
export interface Marking {
  readonly marks: RecordMarks;
  /** The number of the next record. */
  recordCount: number;
  /** `full` if the marks cannot hold all records. */
  state: "scanning" | "done" | "full";
}

/** Marks the records of a chunk that the map supersedes. @throws As `mapKeys`. */
export function markKeys(
  reader: BatchReader,
  map: OffsetMap,
  marking: Marking,
): void {
  const { marks } = marking;
  const mark: KeyVisitor<OffsetMap> = (
    map,
    bytes,
    start,
    end,
    offset,
    index,
  ) => {
    const number = marking.recordCount + index;
    if (offset > map.latestOffset) marking.state = "done";
    else if (number >= marks.capacity) marking.state = "full";
    else if (!marks.has(number) && map.supersedes(bytes, start, end, offset)) {
      marks.add(number);
    }
    return marking.state === "scanning";
  };
  while (marking.state === "scanning" && reader.next()) {
    const { bytes, start } = reader;
    if (!checksumIsValid(bytes, start)) throw reader.fault("wrong checksum");
    const isControl = batchMagic(bytes, start) === 2 &&
      batchIsControl(bytes, start);
    marking.recordCount += isControl
      ? batchRecordCount(bytes, start)
      : visitKeys(reader, map, mark) ?? 0;
  }
}

/** Gets a key in `bytes`, and its record's offset and index in the batch. Returns false to stop. */
type KeyVisitor<State> = (
  state: State,
  bytes: Uint8Array,
  start: number,
  end: number,
  offset: number,
  index: number,
) => boolean;

/** @returns The batch's number of records, with those that have no key; `null` if it was stopped. */
function visitKeys<State>(
  reader: BatchReader,
  state: State,
  visit: KeyVisitor<State>,
): number | null {
  const { bytes, start } = reader;
  if (batchMagic(bytes, start) < 2) return visitMessage(reader, state, visit);
  const recordCount = batchRecordCount(bytes, start);
  if (recordCount === 0) return 0;
  const baseOffset = batchBaseOffset(bytes, start);
  const cursor = reader.records();
  for (let i = 0; i < recordCount; i++) {
    const bodySize = cursor.varint();
    const bodyEnd = cursor.position + bodySize;
    cursor.skip(1);
    cursor.wideVarlong();
    const offset = baseOffset + cursor.varint();
    const keySize = cursor.varint();
    const keyEnd = cursor.position + keySize;
    if (cursor.failed || bodySize < 0 || bodyEnd > cursor.end) {
      throw reader.fault("its records are corrupt");
    }
    if (keySize >= 0) {
      if (keyEnd > bodyEnd) throw reader.fault("its records are corrupt");
      if (!visit(state, cursor.bytes, cursor.position, keyEnd, offset, i)) {
        return null;
      }
    }
    cursor.position = bodyEnd;
  }
  return recordCount;
}

function visitMessage<State>(
  reader: BatchReader,
  state: State,
  visit: KeyVisitor<State>,
): number | null {
  const message = readMessage(
    reader.bytes.subarray(0, reader.end),
    reader.start,
  );
  const records = recordsOfMessage(message);
  const isWhole = records.every(({ key, offset }, index) =>
    key === null || visit(state, key, 0, key.length, offset, index)
  );
  return isWhole ? records.length : null;
}
