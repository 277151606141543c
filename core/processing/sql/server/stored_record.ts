// A record in the store of a pull query. A server rebuilds these stores after an upgrade, so the
// format may change: timestamp, offset, key size, value size (-1 for null), key, value, headers.

import {
  readInt32,
  readInt64,
  writeInt32,
  writeInt64,
} from "../../../platform/base/big_endian.ts";
import { newBytes } from "../../../platform/base/new_bytes.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import { HEADERS_TYPE } from "../plan/source.ts";
import { rowSerde } from "../topology/row_serde.ts";

const OFFSET_AT = 8, KEY_SIZE_AT = 16, VALUE_SIZE_AT = 20, KEY_AT = 24;
const HEADERS = rowSerde([HEADERS_TYPE]);

/** The record must have a key. */
export function encodeStored(
  { key, value, timestampMs, offset, headers }: TopicRecord,
): Uint8Array {
  const pairs = headers.map((header) => [header.key, header.value]);
  const tail = pairs.length === 0 ? null : HEADERS.encode([pairs], "");
  const valueAt = KEY_AT + key!.length;
  const headersAt = valueAt + (value?.length ?? 0);
  const bytes = newBytes(headersAt + (tail?.length ?? 0));
  writeInt64(bytes, 0, timestampMs);
  writeInt64(bytes, OFFSET_AT, offset);
  writeInt32(bytes, KEY_SIZE_AT, key!.length);
  writeInt32(bytes, VALUE_SIZE_AT, value?.length ?? -1);
  bytes.set(key!, KEY_AT);
  if (value !== null) bytes.set(value, valueAt);
  if (tail !== null) bytes.set(tail, headersAt);
  return bytes;
}

export function decodeStored(
  bytes: Uint8Array,
  partition: number,
): TopicRecord {
  const valueAt = KEY_AT + readInt32(bytes, KEY_SIZE_AT);
  const valueSize = readInt32(bytes, VALUE_SIZE_AT);
  const headersAt = valueAt + Math.max(valueSize, 0);
  const pairs = headersAt === bytes.length
    ? []
    : HEADERS.decode(bytes.subarray(headersAt), "")[0] as [
      string,
      Uint8Array,
    ][];
  return {
    key: bytes.subarray(KEY_AT, valueAt),
    value: valueSize < 0 ? null : bytes.subarray(valueAt, headersAt),
    timestampMs: readInt64(bytes, 0),
    offset: readInt64(bytes, OFFSET_AT),
    partition,
    headers: pairs.map(([key, value]) => ({ key, value })),
  };
}
