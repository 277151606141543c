// The options for validating produced records.

import type { CompressionName } from "../compress/codecs.ts";
import type { TimestampType } from "./record_batch.ts";

/** Who sends the records: a client, or the broker itself (groups, transactions). */
type RecordOrigin = "client" | "coordinator";

/** The requirements of the topic and the request. */
export interface ValidateOptions {
  /** Offset that the first record gets. */
  readonly baseOffset: number;
  readonly leaderEpoch: number;
  readonly nowMs: number;
  /** `message.timestamp.type`. */
  readonly timestampType: TimestampType;
  /** `compression.type`. */
  readonly compressionType: "producer" | "uncompressed" | CompressionName;
  readonly compressionLevel?: number;
  /** `max.message.bytes`. */
  readonly maxMessageBytes: number;
  /** `max.decompressed.message.bytes`, for each record that arrives compressed. */
  readonly maxRecordBytes?: number;
  /** `message.timestamp.before.max.ms`; no limit if omitted. */
  readonly timestampBeforeMaxMs?: number;
  /** `message.timestamp.after.max.ms`; no limit if omitted. */
  readonly timestampAfterMaxMs?: number;
  /** The topic is compacted: every record must have a key. */
  readonly requireKeys?: boolean;
  readonly origin?: RecordOrigin;
  /** Version of the Produce request; the newest if omitted. Below 3, magic 0 and 1 are accepted. */
  readonly produceVersion?: number;
  /** The maximum decompressed size of the records. */
  readonly maxDecompressedBytes?: number;
}
