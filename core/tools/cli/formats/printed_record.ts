// A record as commands print it, wherever it came from.

import { newBytes } from "../../../platform/base/new_bytes.ts";

export interface PrintedHeader {
  readonly key: string;
  readonly value: Uint8Array | null;
}

export interface PrintedRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** -1 if the record has none. */
  readonly timestampMs: number;
  /** The timestamp with full precision, if a number cannot hold it. */
  readonly wideTimestampMs?: bigint;
  readonly timestampType: "CreateTime" | "LogAppendTime" | "NoTimestampType";
  /** -1 if it is not known. */
  readonly leaderEpoch: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly PrintedHeader[];
  /** With `--mark-decoded`: the sides that were decoded. */
  readonly decoded?: readonly ("key" | "value")[];
}

/** A copy with another key and value. `{...record}` would lack the fields that are getters. */
export function withContent(
  record: PrintedRecord,
  key: Uint8Array | null,
  value: Uint8Array | null,
  decoded: PrintedRecord["decoded"] = record.decoded,
): PrintedRecord {
  const {
    topic,
    partition,
    offset,
    timestampMs,
    wideTimestampMs,
    timestampType,
    leaderEpoch,
    headers,
  } = record;
  return {
    topic,
    partition,
    offset,
    timestampMs,
    wideTimestampMs,
    timestampType,
    leaderEpoch,
    key,
    value,
    headers,
    decoded,
  };
}

/** A copy that may be kept. A fetched record's bytes are views of a whole response. */
export function detached(record: PrintedRecord): PrintedRecord {
  const copy = withContent(record, copyOf(record.key), copyOf(record.value));
  return copy.headers.length === 0 ? copy : {
    ...copy,
    headers: copy.headers.map(({ key, value }) => ({
      key,
      value: copyOf(value),
    })),
  };
}

function copyOf(bytes: Uint8Array | null): Uint8Array | null {
  if (bytes === null) return null;
  const copy = newBytes(bytes.length);
  copy.set(bytes);
  return copy;
}

/** A record as commands read it, to be sent. Its bytes are valid until the next one is read. */
export interface InputRecord {
  readonly partition?: number;
  readonly timestampMs?: number;
  /** As in `PrintedRecord`. */
  readonly wideTimestampMs?: bigint;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly PrintedHeader[];
  /** As in `PrintedRecord`. If it is given, any other side holds the stored bytes. */
  readonly decoded?: PrintedRecord["decoded"];
}
