// Reads the keys and values of input records, without creating views of their bytes
// unless needed.

import { decodeUtf8, decodeUtf8At } from "../../../platform/base/bytes.ts";
import { RecordInPlace } from "../../../platform/record/record_in_place.ts";
import { settled } from "../operators/settled.ts";
import type { Serde } from "../serde.ts";
import type { InputRecord } from "./task_host.ts";

export function keyOf(
  record: InputRecord,
  serde: Serde<unknown>,
  topic: string,
): unknown {
  return isTextInPlace(record, serde) &&
      record.keySize >= 0
    ? decodeUtf8At(record.bytes, record.keyAt, record.keySize)
    : decoded(record.key, serde, topic);
}

export function valueOf(
  record: InputRecord,
  serde: Serde<unknown>,
  topic: string,
): unknown {
  return isTextInPlace(record, serde) &&
      record.valueSize >= 0
    ? decodeUtf8At(record.bytes, record.valueAt, record.valueSize)
    : decoded(record.value, serde, topic);
}

/** Of key and value together, in bytes. */
export function sizeOf(record: Pick<InputRecord, "key" | "value">): number {
  return record instanceof RecordInPlace
    ? Math.max(0, record.keySize) + Math.max(0, record.valueSize)
    : (record.key?.length ?? 0) + (record.value?.length ?? 0);
}

/** The record as programs get it: one that can be copied and printed. */
export function plainRecord(record: InputRecord): InputRecord {
  if (!(record instanceof RecordInPlace)) return record;
  const { offset, timestampMs, key, value, headers } = record;
  return { offset, timestampMs, key, value, headers };
}

function isTextInPlace(
  record: InputRecord,
  serde: Serde<unknown>,
): record is RecordInPlace {
  return record instanceof RecordInPlace && serde.decode === decodeUtf8;
}

function decoded(
  bytes: Uint8Array | null,
  serde: Serde<unknown>,
  topic: string,
): unknown {
  return bytes === null ? null : settled(serde.decode(bytes, topic));
}
