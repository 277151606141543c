// Keys of windows as bytes, in stores and in their changelogs.
//
//   time window in a store: key, int64 start, int32 sequence
//   session everywhere:     key, int64 end, int64 start
//
// Laid out by time: int64 start (session: end, start) first, then the rest.
//
// Source: what Kafka Streams writes to changelogs.

import {
  readInt64,
  writeInt32,
  writeInt64,
} from "../../../platform/base/big_endian.ts";
import { newBytes } from "../../../platform/base/new_bytes.ts";

const INT32_BYTES = 4;
const INT64_BYTES = 8;
export const WINDOW_SUFFIX_BYTES = INT64_BYTES + INT32_BYTES;
export const SESSION_SUFFIX_BYTES = 2 * INT64_BYTES;
/** The highest sequence number; the next one is 0. */
export const SEQUENCE_MAX = 0x7fffffff;

/** The parts of a window's key. */
export interface WindowKey {
  readonly key: Uint8Array;
  readonly startMs: number;
}

/** The parts of a session's key. */
export interface SessionKey extends WindowKey {
  readonly endMs: number;
}

export function windowKey(
  key: Uint8Array,
  startMs: number,
  sequence: number,
): Uint8Array {
  const bytes = newBytes(key.length + WINDOW_SUFFIX_BYTES);
  bytes.set(key);
  writeInt64(bytes, key.length, startMs);
  writeInt32(bytes, key.length + INT64_BYTES, sequence);
  return bytes;
}

export function readWindowKey(bytes: Uint8Array): WindowKey {
  const end = bytes.length - WINDOW_SUFFIX_BYTES;
  return { key: bytes.subarray(0, end), startMs: readInt64(bytes, end) };
}

export function sessionKey(
  key: Uint8Array,
  startMs: number,
  endMs: number,
): Uint8Array {
  const bytes = newBytes(key.length + SESSION_SUFFIX_BYTES);
  bytes.set(key);
  writeInt64(bytes, key.length, endMs);
  writeInt64(bytes, key.length + INT64_BYTES, startMs);
  return bytes;
}

export function readSessionKey(bytes: Uint8Array): SessionKey {
  const end = bytes.length - SESSION_SUFFIX_BYTES;
  return {
    key: bytes.subarray(0, end),
    endMs: readInt64(bytes, end),
    startMs: readInt64(bytes, end + INT64_BYTES),
  };
}

/** A key with its last bytes, which hold the time, in front. */
export function byTime(bytes: Uint8Array, timeBytes: number): Uint8Array {
  const moved = newBytes(bytes.length);
  const keyBytes = bytes.length - timeBytes;
  moved.set(bytes.subarray(keyBytes));
  moved.set(bytes.subarray(0, keyBytes), timeBytes);
  return moved;
}

/** Eight bytes that sort before all keys laid out by time from a time on. */
export function timePrefix(timeMs: number): Uint8Array {
  const bytes = newBytes(INT64_BYTES);
  writeInt64(bytes, 0, timeMs);
  return bytes;
}
