// The content of a log file as rows, one per entry. The caller prints them.

import type { Int64 } from "../../platform/base/int64.ts";
import type { CompressionName } from "../../platform/compress/codecs.ts";
import type { TimestampType } from "../../platform/record/batch_header.ts";
import type { Record } from "../../platform/record/record_batch.ts";
import type { TransactionMarker } from "../producers/producer_batch.ts";
import type { ProducerSnapshotEntry } from "../producers/producer_snapshot.ts";
import type { AbortedTransaction } from "../index/transaction_index.ts";

/** A batch (or a message of magic 0 and 1) of a `.log`. */
export interface BatchRow {
  readonly kind: "batch";
  readonly position: number;
  readonly sizeBytes: number;
  readonly magic: number;
  readonly baseOffset: number;
  readonly lastOffset: number;
  readonly recordCount: number;
  readonly baseSequence: number;
  readonly lastSequence: number;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly partitionLeaderEpoch: number;
  readonly isTransactional: boolean;
  readonly isControl: boolean;
  /** `null` if not set. */
  readonly deleteHorizonMs: number | null;
  readonly timestampType: TimestampType | "NoTimestamp";
  readonly maxTimestampMs: Int64;
  /** `unknown` for numbers that no codec has. */
  readonly compression: CompressionName | "unknown";
  readonly crc: number;
  readonly isValid: boolean;
}

/** A record of the batch before it. */
export interface RecordRow extends Record {
  readonly kind: "record";
  /** -1 without idempotence. */
  readonly sequence: number;
  /** In a control batch: how a transaction ended; else `null`. */
  readonly marker: TransactionMarker | null;
}

/** An entry of an `.index`. */
interface OffsetIndexRow {
  readonly kind: "offsetIndex";
  readonly offset: number;
  readonly position: number;
}

/** An entry of a `.timeindex`. */
interface TimeIndexRow {
  readonly kind: "timeIndex";
  readonly timestampMs: Int64;
  readonly offset: number;
}

/** An entry of a `.txnindex`. */
interface TransactionIndexRow extends AbortedTransaction {
  readonly kind: "transactionIndex";
}

/** A producer of a `.snapshot`. */
export interface ProducerRow extends ProducerSnapshotEntry {
  readonly kind: "producer";
}

/** A line of a `leader-epoch-checkpoint`. */
interface LeaderEpochRow {
  readonly kind: "leaderEpoch";
  readonly epoch: number;
  readonly startOffset: number;
}

/** A line of a log directory's checkpoint. */
interface CheckpointRow {
  readonly kind: "checkpoint";
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** The content of `partition.metadata`. */
interface PartitionMetadataRow {
  readonly kind: "partitionMetadata";
  /** Base64url. */
  readonly topicId: string;
}

/** Invalid bytes; the rest of the file, or of the batch, is not read. */
interface FaultRow {
  readonly kind: "fault";
  /** In bytes; `null` if the file as a whole is meant. */
  readonly position: number | null;
  readonly reason: string;
}

export type DumpRow =
  | BatchRow
  | RecordRow
  | OffsetIndexRow
  | TimeIndexRow
  | TransactionIndexRow
  | ProducerRow
  | LeaderEpochRow
  | CheckpointRow
  | PartitionMetadataRow
  | FaultRow;
