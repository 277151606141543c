// A suppressed update in its changelog format, so that kq and Kafka Streams can take
// over from each other:
//
//   int64 timestamp, int64 offset, int32 size and topic, int32 partition,
//   int32 header count; each: int32 size and key, int32 size (-1 null) and value
//   prior, old (-2: the same as prior), new: each int32 size (-1 null) and bytes
//   int64 time that the buffer sorts it by
//
// Source: what Kafka Streams writes, since version 2.4 (header `v` = 3).

import {
  bytesEqual,
  concatBytes,
  decodeUtf8Lossy,
  encodeUtf8,
} from "../../../platform/base/bytes.ts";
import {
  readInt32,
  readInt64,
  writeInt32,
  writeInt64,
} from "../../../platform/base/big_endian.ts";
import type { RecordContext } from "./store_context.ts";

const NULL = -1;
const SAME_AS_PRIOR = -2;

/** A change of a table, or a record of a stream, with its origin. */
export interface BufferedValue {
  readonly context: RecordContext;
  /** The table's value before the first change that is still suppressed. */
  readonly prior: Uint8Array | null;
  /** The table's value before this change. */
  readonly old: Uint8Array | null;
  readonly value: Uint8Array | null;
}

function int32(value: number): Uint8Array {
  const bytes = new Uint8Array(4);
  writeInt32(bytes, 0, value);
  return bytes;
}

function int64(value: number): Uint8Array {
  const bytes = new Uint8Array(8);
  writeInt64(bytes, 0, value);
  return bytes;
}

function sized(bytes: Uint8Array | null): Uint8Array[] {
  return bytes === null ? [int32(NULL)] : [int32(bytes.length), bytes];
}

function isSame(a: Uint8Array | null, b: Uint8Array | null): boolean {
  return a === b || a !== null && b !== null && bytesEqual(a, b);
}

/** The bytes of a change. */
export function encodeBuffered(
  { context, prior, old, value }: BufferedValue,
  bufferMs: number,
): Uint8Array {
  const { timestampMs, offset, topic, partition, headers } = context;
  return concatBytes([
    int64(timestampMs),
    int64(offset),
    ...sized(encodeUtf8(topic ?? "")),
    int32(partition),
    int32(headers.length),
    ...headers.flatMap((header) => [
      ...sized(encodeUtf8(header.key)),
      ...sized(header.value),
    ]),
    ...sized(prior),
    ...old !== null && isSame(prior, old) ? [int32(SAME_AS_PRIOR)] : sized(old),
    ...sized(value),
    int64(bufferMs),
  ]);
}

/** The inverse of `encodeBuffered`. */
export function decodeBuffered(
  bytes: Uint8Array,
): BufferedValue & { readonly bufferMs: number } {
  let position = 0;
  const nextInt32 = () => {
    position += 4;
    return readInt32(bytes, position - 4);
  };
  const nextInt64 = () => {
    position += 8;
    return readInt64(bytes, position - 8);
  };
  const next = (size: number) => {
    if (size < 0) return null;
    position += size;
    return bytes.subarray(position - size, position);
  };
  const nextText = () => decodeUtf8Lossy(next(nextInt32()) ?? new Uint8Array());

  const timestampMs = nextInt64();
  const offset = nextInt64();
  const topic = nextText();
  const partition = nextInt32();
  const headerCount = Math.max(0, nextInt32());
  const headers = Array.from({ length: headerCount }, () => ({
    key: nextText(),
    value: next(nextInt32()),
  }));
  const prior = next(nextInt32());
  const oldSize = nextInt32();
  const old = oldSize === SAME_AS_PRIOR ? prior : next(oldSize);
  const value = next(nextInt32());
  return {
    context: { topic, partition, offset, timestampMs, headers },
    prior,
    old,
    value,
    bufferMs: nextInt64(),
  };
}

/** What Kafka Streams counts for it against the limit of a buffer. */
export function bufferedBytes(buffered: BufferedValue): number {
  const { context, prior, old, value } = buffered;
  const oldBytes = isSame(prior, old) ? 0 : old?.length ?? 0;
  let sizeBytes = 8 + 8 + 4 + (context.topic?.length ?? 0) +
    (prior?.length ?? 0) + oldBytes + (value?.length ?? 0);
  for (const header of context.headers) {
    sizeBytes += header.key.length + (header.value?.length ?? 0);
  }
  return sizeBytes;
}
