// Keys that carry a window, as Kafka Streams writes them: the key, then the start,
// or the end and the start of a session, each as int64.

import { concatBytes } from "../../../platform/base/bytes.ts";
import { partitionForKey } from "../../../platform/base/murmur2.ts";
import { RecordError } from "../formats/format.ts";
import type { KeyWindow } from "../plan/source.ts";

interface WindowedKey {
  readonly key: Uint8Array;
  readonly startMs: number;
  readonly endMs: number;
}

export function splitWindowedKey(
  bytes: Uint8Array,
  { kind, sizeMs }: KeyWindow,
): WindowedKey {
  const sizeBytes = kind === "SESSION" ? 16 : 8;
  const keyEnd = bytes.length - sizeBytes;
  if (keyEnd < 0) {
    throw new RecordError(`a key of ${bytes.length} bytes has no window in it`);
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset + keyEnd, sizeBytes);
  const first = Number(view.getBigInt64(0));
  const key = bytes.subarray(0, keyEnd);
  return kind === "SESSION"
    ? { key, startMs: Number(view.getBigInt64(8)), endMs: first }
    : { key, startMs: first, endMs: first + sizeMs! };
}

export function joinWindowedKey(
  { key, startMs, endMs }: WindowedKey,
  kind: KeyWindow["kind"],
): Uint8Array {
  const times = kind === "SESSION" ? [endMs, startMs] : [startMs];
  const suffix = new Uint8Array(times.length * 8);
  const view = new DataView(suffix.buffer);
  times.forEach((ms, index) => view.setBigInt64(index * 8, BigInt(ms)));
  return concatBytes([key, suffix]);
}

/** All windows of a key go to the partition of the plain key. */
export function partitionOfKey(
  key: Uint8Array,
  window: KeyWindow | null,
  count: number,
): number {
  return partitionForKey(
    window === null ? key : splitWindowedKey(key, window).key,
    count,
  );
}
