// The record keys inside the keys of windows, joins and buffers. Pure.
//
// Source: the layouts in core/processing/streams/stores/, which are those of Kafka Streams.

import { readInt32 } from "../../platform/base/big_endian.ts";
import { isBinary } from "../cli/formats/content_types.ts";

const INT32_BYTES = 4;
const TIME_BYTES = 8;
/** The start of a window in an output topic; with a sequence number in a changelog; a session's end and start. */
const WINDOW_SUFFIXES_BYTES = [8, 12, 16];

/** Every key that a key of a state topic may wrap, and the key itself. */
export function keysWithin(key: Uint8Array): Uint8Array[] {
  const keys = [key, ...windowedKeys(key)];
  // An outer join: time, side, key.
  if (isTimeAt(key, 0) && key[TIME_BYTES] <= 1) {
    keys.push(key.subarray(TIME_BYTES + 1));
  }
  // A join's buffer: 0, time, key, sequence number.
  if (key[0] === 0 && isTimeAt(key, 1)) {
    keys.push(key.subarray(1 + TIME_BYTES, -INT32_BYTES));
  }
  // A table's history, and a foreign-key join: size, key, and then a time or the primary key.
  const end = key.length > INT32_BYTES ? INT32_BYTES + readInt32(key, 0) : 0;
  if (end > INT32_BYTES && end < key.length) {
    keys.push(key.subarray(INT32_BYTES, end), key.subarray(end));
  }
  return keys.filter(({ length }) => length > 0);
}

/** The text before the window of a key that is not text as a whole; otherwise the key. */
export function withoutWindow(key: Uint8Array): Uint8Array {
  if (!key.includes(0)) return key;
  return windowedKeys(key).find((inner) => !isBinary(inner)) ?? key;
}

function windowedKeys(key: Uint8Array): Uint8Array[] {
  return WINDOW_SUFFIXES_BYTES.map((sizeBytes) => key.length - sizeBytes)
    .filter((end) => end > 0 && isTimeAt(key, end))
    .map((end) => key.subarray(0, end));
}

/** Milliseconds since 1970 begin with two zero bytes until the year 10889. */
function isTimeAt(key: Uint8Array, at: number): boolean {
  return at + TIME_BYTES <= key.length && key[at] === 0 && key[at + 1] === 0;
}
