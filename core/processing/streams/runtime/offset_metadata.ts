// The metadata stored with the committed offset of an application's partition: the
// partition time, and when operators last checked for closed windows.
//
//   base64( 2:int8 partitionMs:int64 [count:int32 (size:int32 name:utf8 ms:int64)…] )
//
// Version 1 ends after the partition's time.
//
// Source: Apache Kafka 3.9.1, TopicPartitionMetadata and ProcessorMetadata; KIP-825.

import {
  decodeBase64,
  decodeUtf8,
  encodeBase64,
  encodeUtf8,
} from "../../../platform/base/bytes.ts";
import { Reader } from "../../../platform/wire/reader.ts";
import { Writer } from "../../../platform/wire/writer.ts";

const VERSION = 2;

export interface OffsetMetadata {
  /** The highest time of the partition's records so far; -1 if it is not known. */
  readonly partitionMs: number;
  /** When each operator that waits for windows to close last checked, by store. */
  readonly emitted: ReadonlyMap<string, number>;
}

const NOTHING: OffsetMetadata = { partitionMs: -1, emitted: new Map() };

export function encodeOffsetMetadata(
  { partitionMs, emitted }: OffsetMetadata,
): string {
  const writer = new Writer();
  writer.int8(VERSION);
  writer.int64(partitionMs);
  if (emitted.size > 0) {
    writer.int32(emitted.size);
    for (const [name, ms] of emitted) {
      const bytes = encodeUtf8(name);
      writer.int32(bytes.length);
      writer.raw(bytes);
      writer.int64(ms);
    }
  }
  return encodeBase64(writer.written());
}

/** Decodes metadata; metadata of another program is ignored. */
export function decodeOffsetMetadata(text: string): OffsetMetadata {
  if (text === "") return NOTHING;
  try {
    const reader = new Reader(decodeBase64(text));
    const version = reader.int8();
    if (version !== 1 && version !== VERSION) return NOTHING;
    const partitionMs = reader.int64();
    const emitted = new Map<string, number>();
    const count = version === VERSION && reader.remaining > 0
      ? reader.int32()
      : 0;
    for (let i = 0; i < count; i++) {
      const name = decodeUtf8(reader.view(reader.int32()));
      emitted.set(name, reader.int64());
    }
    return { partitionMs, emitted };
  } catch {
    return NOTHING;
  }
}
