// First phase of a cleaner run: reads the dirty part of a log and records the offset of
// each key's last record.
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
      if (!mapMessage(reader, mapping)) return false;
      // A compressed message has the offset of its last record.
      map.latestOffset = batchBaseOffset(bytes, start);
      continue;
    }
    if (batchIsControl(bytes, start)) transactions.hasOutlived(bytes, start);
    else if (
      !transactions.meetsAborted(bytes, start) && !mapRecords(reader, mapping)
    ) return false;
    map.latestOffset = batchLastOffset(bytes, start);
  }
  return true;
}

function mapRecords(
  reader: BatchReader,
  { map, firstOffset }: KeyMapping,
): boolean {
  const { bytes, start } = reader;
  const baseOffset = batchBaseOffset(bytes, start);
  const cursor = reader.records();
  for (let i = batchRecordCount(bytes, start); i > 0; i--) {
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
    if (keySize >= 0 && offset >= firstOffset) {
      if (keyEnd > bodyEnd) throw reader.fault("its records are corrupt");
      if (map.isFull) return false;
      map.put(cursor.bytes, cursor.position, keyEnd, offset);
    }
    cursor.position = bodyEnd;
  }
  return true;
}

function mapMessage(
  reader: BatchReader,
  { map, firstOffset }: KeyMapping,
): boolean {
  const message = readMessage(
    reader.bytes.subarray(0, reader.end),
    reader.start,
  );
  for (const { key, offset } of recordsOfMessage(message)) {
    if (key === null || offset < firstOffset) continue;
    if (map.isFull) return false;
    map.put(key, 0, key.length, offset);
  }
  return true;
}
