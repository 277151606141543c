// First phase of a cleaner run: reads the dirty part of a log and records the offset of
// each key's last record.
//
// The checksum of each batch is verified here, before its keys cause any record to be
// dropped.

import { batchRecordCount } from "../../platform/record/batch_header.ts";
import { readControlRecordType } from "../../platform/record/control_record.ts";
import {
  readMessage,
  recordsOfMessage,
} from "../../platform/record/message_set.ts";
import { decodeBatch } from "../../platform/record/record_batch.ts";
import {
  type BatchSummary,
  checksumIsValid,
  summarize,
} from "../segment/batch_summary.ts";
import type { BatchReader } from "./batch_reader.ts";
import type { CleanedTransactions } from "./cleaned_transactions.ts";
import type { OffsetMap } from "./offset_map.ts";

/** The state of the first phase. */
export interface KeyMapping {
  /** The first dirty offset. */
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
  const { transactions, map, firstOffset } = mapping;
  while (reader.next()) {
    const { bytes, start } = reader;
    const batch = summarize(bytes, start, 0, false);
    if (batch.lastOffset >= firstOffset) {
      if (!checksumIsValid(bytes, start)) throw reader.fault("wrong checksum");
      if (!mapBatch(reader, batch, mapping)) return false;
      map.latestOffset = batch.lastOffset;
    } else if (batch.isControl) {
      transactions.hasOutlived(batch, controlTypeOf(bytes, start));
    } else transactions.meetsAborted(batch);
  }
  return true;
}

/** @returns False if not all of it fit into the map. */
function mapBatch(
  reader: BatchReader,
  batch: BatchSummary,
  mapping: KeyMapping,
): boolean {
  const { bytes, start } = reader;
  if (batch.isControl) {
    mapping.transactions.hasOutlived(batch, controlTypeOf(bytes, start));
    return true;
  }
  if (mapping.transactions.meetsAborted(batch)) return true;
  return batch.magic === 2
    ? mapRecords(reader, batch, mapping)
    : mapMessage(reader, mapping);
}

function mapRecords(
  reader: BatchReader,
  { baseOffset }: BatchSummary,
  { map, firstOffset }: KeyMapping,
): boolean {
  const { bytes, start } = reader;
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

/** The type of a control batch; `null` for one that was emptied. */
export function controlTypeOf(bytes: Uint8Array, start: number) {
  if (batchRecordCount(bytes, start) === 0) return null;
  const [record] = decodeBatch(bytes, start, { checkCrc: false });
  return record === undefined
    ? null
    : readControlRecordType(record.key) ?? "other";
}
