// Validates the data to append and splits it into batches.

import type { TopicConfig } from "../platform/config/topic/topic_config.ts";
import {
  compressionByName,
  type CompressionName,
} from "../platform/compress/codecs.ts";
import {
  batchCompressionId,
  batchIsControl,
  setBaseOffset,
  setPartitionLeaderEpoch,
} from "../platform/record/batch_header.ts";
import {
  type Inspection,
  inspectProduced,
  stampProduced,
} from "../platform/record/validate.ts";
import { type ValidateOptions } from "../platform/record/validate_options.ts";
import { checkBatchSize } from "../platform/record/validate_checks.ts";
import { KafkaError } from "../platform/wire/kafka/errors.ts";
import {
  BATCH_PREFIX_BYTES,
  type BatchSummary,
  checksumIsValid,
  prefixFault,
  summarize,
} from "./segment/batch_summary.ts";
import type { AppendOrigin } from "./producers/producer_state.ts";
import type { VerificationGuard } from "./producers/verifications.ts";

/** The options of an append. */
export interface AppendOptions {
  /** The write may be left to the writer thread, and may be rolled back: `durable` reports the outcome. */
  readonly mayDefer?: boolean;
  /** `durable` does not wait for the disk, as with `acks=1` or a redundant record. The records become durable within a second. */
  readonly skipsSync?: boolean;
  /** Epoch of the leader: stamped into what clients and coordinators append. */
  readonly leaderEpoch: number;
  readonly nowMs: number;
  readonly origin: AppendOrigin;
  /** On a follower: the leader epoch of the fetch request; batches of a later one are dropped. */
  readonly leaderEpochMax?: number;
  /** Version of the Produce request; the newest if omitted. */
  readonly produceVersion?: number;
  /** True for one magic 2 batch that this broker has just built itself: only its size is checked again. */
  readonly isOwnWork?: boolean;
  /**
   * Proof that the transaction coordinator knows of a batch's transaction; `null` if one
   * has to be open, omitted if no verification is required.
   */
  readonly verification?: VerificationGuard | null;
  /** The result of validating the records ahead of the append. */
  readonly inspected?: InspectedAppend;
  /** Notified of a producer id that the log does not know yet. */
  readonly onNewProducer?: (producerId: number) => void;
}

export interface InspectedAppend {
  /** What it was validated against. If the log has another by now, it is validated again. */
  readonly config: TopicConfig;
  /** What `inspectProduced` returned or threw. */
  readonly outcome: Inspection | Error | null;
}

/** Batches as they will be stored in the log. */
export interface PreparedAppend {
  readonly bytes: Uint8Array;
  /** Positions count from the start of `bytes`. */
  readonly batches: readonly BatchSummary[];
  /** How many records have no key; -1 if they were not counted. */
  readonly keylessCount: number;
}

/**
 * Prepares a leader's append: offsets from `baseOffset` on and the leader epoch are
 * stamped into the bytes.
 *
 * @throws {KafkaError} As `inspectProduced`.
 */
export function prepareLeaderAppend(
  bytes: Uint8Array,
  baseOffset: number,
  config: TopicConfig,
  options: AppendOptions,
): PreparedAppend {
  if (options.isOwnWork === true && staysAsMade(bytes, config)) {
    if (!batchIsControl(bytes)) {
      checkBatchSize(bytes, { maxMessageBytes: config["max.message.bytes"] });
    }
    setBaseOffset(bytes, 0, baseOffset);
    setPartitionLeaderEpoch(bytes, 0, options.leaderEpoch);
    return { bytes, batches: [summarize(bytes, 0, 0, true)], keylessCount: -1 };
  }
  const rules = validateOptions(baseOffset, config, options);
  const outcome = options.inspected?.config === config
    ? options.inspected.outcome
    : inspectProduced(bytes, rules);
  if (outcome instanceof Error) throw outcome;
  if (outcome === null) {
    return { bytes: bytes.subarray(0, 0), batches: [], keylessCount: -1 };
  }
  const ready = stampProduced(bytes, outcome, rules);
  return {
    bytes: ready,
    batches: [summarize(ready, 0, 0, true)],
    keylessCount: outcome.keylessCount,
  };
}

/**
 * Prepares what the leader sent: batches with their offsets, without a partial one at the
 * end. Batches of a later leader epoch than the fetch request's are dropped: they come
 * from a delayed response, and may not be in that leader's log.
 *
 * @throws {KafkaError} CORRUPT_MESSAGE if a batch is corrupt, OFFSET_OUT_OF_RANGE if
 * offsets do not ascend from the log end offset.
 */
export function prepareReplicaAppend(
  bytes: Uint8Array,
  logEndOffset: number,
  leaderEpochMax = Infinity,
): PreparedAppend {
  const batches: BatchSummary[] = [];
  let at = 0;
  let nextOffset = logEndOffset;
  while (bytes.length - at >= BATCH_PREFIX_BYTES) {
    const left = bytes.length - at;
    const fault = prefixFault(bytes, at, Infinity);
    if (fault !== null) throw damaged(fault);
    if (prefixFault(bytes, at, left) !== null || left < 26) break;
    if (!checksumIsValid(bytes, at)) throw damaged("wrong checksum");
    const batch = summarize(bytes, at, at, true);
    if (batch.partitionLeaderEpoch > leaderEpochMax) break;
    if (batch.baseOffset < nextOffset || batch.lastOffset < batch.baseOffset) {
      throw new KafkaError(
        "OFFSET_OUT_OF_RANGE",
        `Cannot append offsets ${batch.baseOffset} to ${batch.lastOffset}: ` +
          `the log continues at ${nextOffset}.`,
      );
    }
    nextOffset = batch.lastOffset + 1;
    batches.push(batch);
    at += batch.sizeBytes;
  }
  return {
    bytes: at === bytes.length ? bytes : bytes.subarray(0, at),
    batches,
    keylessCount: -1,
  };
}

/** Whether a batch already has the topic's timestamp type and compression. */
function staysAsMade(bytes: Uint8Array, config: TopicConfig): boolean {
  if (batchIsControl(bytes)) return true;
  if (config["message.timestamp.type"] === "LogAppendTime") return false;
  const wanted = config["compression.type"];
  if (wanted === "producer") return true;
  const name = wanted === "uncompressed" ? "none" : wanted as CompressionName;
  return compressionByName(name).id === batchCompressionId(bytes);
}

/** What a topic and an append require of records. */
export function validateOptions(
  baseOffset: number,
  config: TopicConfig,
  options: AppendOptions,
): ValidateOptions {
  const compressionType = config["compression.type"];
  return {
    baseOffset,
    leaderEpoch: options.leaderEpoch,
    nowMs: options.nowMs,
    timestampType: config["message.timestamp.type"] === "LogAppendTime"
      ? "LogAppendTime"
      : "CreateTime",
    compressionType: compressionType as ValidateOptions["compressionType"],
    compressionLevel: levelOf(compressionType as CompressionName, config),
    maxMessageBytes: config["max.message.bytes"],
    maxRecordBytes: config["max.decompressed.message.bytes"],
    timestampBeforeMaxMs: config["message.timestamp.before.max.ms"],
    timestampAfterMaxMs: config["message.timestamp.after.max.ms"],
    requireKeys: config["cleanup.policy"].includes("compact"),
    origin: options.origin === "client" ? "client" : "coordinator",
    produceVersion: options.produceVersion,
  };
}

function levelOf(
  name: CompressionName,
  config: TopicConfig,
): number | undefined {
  if (name === "gzip") return config["compression.gzip.level"];
  if (name === "lz4") return config["compression.lz4.level"];
  if (name === "zstd") return config["compression.zstd.level"];
  return undefined;
}

function damaged(reason: string): KafkaError {
  return new KafkaError(
    "CORRUPT_MESSAGE",
    `The leader sent a corrupt batch: ${reason}.`,
  );
}
