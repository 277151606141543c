// Rebases the timestamps of magic 2 records. All other bytes are unchanged, and no
// record is decoded into an object.

import type { Int64 } from "../base/int64.ts";
import {
  VarintCursor,
  varintSize,
  varlongSize,
  writeVarint,
  writeVarlong,
} from "../base/varint.ts";

/** One record's fields up to its timestamp, and where the rest lies. */
interface Prefix {
  readonly attributes: number;
  readonly timestampDelta: Int64;
  readonly restStart: number;
  readonly restEnd: number;
}

function nextPrefix(cursor: VarintCursor): Prefix {
  const bodySize = cursor.varint();
  const restEnd = cursor.position + bodySize;
  const attributes = cursor.bytes[cursor.position];
  cursor.skip(1);
  const timestampDelta = cursor.wideVarlong();
  const restStart = cursor.position;
  cursor.position = restEnd;
  return { attributes, timestampDelta, restStart, restEnd };
}

function bodySizeOf(record: Prefix, timestampDelta: Int64): number {
  return 1 + varlongSize(timestampDelta) + record.restEnd - record.restStart;
}

/**
 * The same records with other timestamp deltas.
 *
 * @param content `recordCount` decompressed records that `walkRecords` found valid.
 * @param deltaOf Returns a record's new delta.
 */
export function rebaseRecords(
  content: Uint8Array,
  recordCount: number,
  deltaOf: (timestampDelta: Int64) => Int64,
): Uint8Array {
  const measured = new VarintCursor(content);
  let sizeBytes = 0;
  for (let i = 0; i < recordCount; i++) {
    const record = nextPrefix(measured);
    const bodySize = bodySizeOf(record, deltaOf(record.timestampDelta));
    sizeBytes += varintSize(bodySize) + bodySize;
  }
  const rebased = new Uint8Array(sizeBytes);
  const cursor = new VarintCursor(content);
  let position = 0;
  for (let i = 0; i < recordCount; i++) {
    const record = nextPrefix(cursor);
    const delta = deltaOf(record.timestampDelta);
    position = writeVarint(rebased, position, bodySizeOf(record, delta));
    rebased[position++] = record.attributes;
    position = writeVarlong(rebased, position, delta);
    rebased.set(content.subarray(record.restStart, record.restEnd), position);
    position += record.restEnd - record.restStart;
  }
  return rebased;
}
