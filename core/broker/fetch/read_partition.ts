// Reads one partition for one fetch: from an offset up to the limit that the client may
// see, in a message format that it supports.

import type { LogRead, ReadOptions } from "../../log/log_slice.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { concatBytes } from "../../platform/base/bytes.ts";
import {
  BATCH_HEADER_BYTES,
  batchLastOffset,
  batchMagic,
  batchRecordCount,
} from "../../platform/record/batch_header.ts";
import { downConvert } from "../../platform/record/convert.ts";
import type { OldMagic } from "../../platform/record/message_set.ts";
import { encodeBatch } from "../../platform/record/record_batch.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { fetchResponse } from "../../platform/wire/kafka/messages/fetch.ts";
import type { InferInput } from "../../platform/wire/kafka/schema.ts";
import {
  type RecordData,
  recordSize,
  type RecordSource,
} from "../../platform/wire/writer.ts";
import type { RemoteLogs } from "../common/remote_logs.ts";
import type {
  ResponsePartition,
  WantedPartition,
} from "../common/consumer_session.ts";
import type { Partition } from "../../replication/replicas/partition.ts";

type PartitionResponse = InferInput<
  typeof fetchResponse
>["responses"][number]["partitions"][number];

/** The first versions that support magic 1 and magic 2. */
const MAGIC_1_SINCE = 2;
export const MAGIC_2_SINCE = 4;

/** The first version in which the first batch may exceed the size limits; a partial batch is useless then. */
export const WHOLE_BATCH_SINCE = 3;

/**
 * KafkaJS, whose last version is 11, fetches the same offset forever if a response has only batches
 * without records. An erasure can leave such batches at the end of a segment.
 */
const EMPTY_BATCHES_SINCE = 12;

/**
 * kafka-go's reader, whose last version is 10, panics at two adjacent batches without records. After a
 * response that has only one such batch, it goes back to offset 1, unless a truncated batch follows.
 */
const ADJACENT_EMPTY_BATCHES_SINCE = 11;

/** The result of a read, and its response fields. */
export interface PartitionRead extends ResponsePartition {
  /** The size of the records as stored in the log, which the request's limits count. */
  readonly logBytes: number;
  /** Whether waiting cannot add to them; see `LogRead`. */
  readonly isInOlderSegment: boolean;
  readonly fields: PartitionResponse;
  /** With `defersConversion`: what belongs into `fields.records` once it is converted. */
  readonly conversion?: Conversion;
}

/** What a fetch found in one partition. */
export interface Found {
  readonly wanted: WantedPartition;
  /** Missing if this broker does not know the partition. */
  readonly partition: Partition | undefined;
  readonly read: PartitionRead;
}

/** Records that the reader needs in an older format. */
export interface Conversion {
  readonly source: RecordSource;
  readonly magic: OldMagic;
  readonly firstOffset: number;
  /** See `DownConvertOptions`. */
  readonly isAtEnd: boolean;
}

interface PartitionReadOptions
  extends Pick<ReadOptions, "onCold" | "expectsCold"> {
  /** Without it, only local records are read. */
  readonly tiered?: Pick<RemoteLogs, "read" | "newReplicaStart">;
  readonly apiVersion: number;
  readonly maxBytes: number;
  /** Returns one whole batch, even if it exceeds `maxBytes`. */
  readonly minOneBatch: boolean;
  /** Excludes open transactions, and lists the aborted ones. */
  readonly isCommittedOnly: boolean;
  /** A follower reads to the log end offset, not to the high watermark. */
  readonly isFollower?: boolean;
  /** Any replica will do, not just the leader. */
  readonly fromAnyReplica?: boolean;
  /** The caller down-converts; see `PartitionRead.conversion`. */
  readonly defersConversion?: boolean;
}

/**
 * Determines what a fetcher gets from a partition on this broker. Records are not read
 * yet, unless they must be converted.
 *
 * @throws {KafkaError} OFFSET_OUT_OF_RANGE, NOT_LEADER_OR_FOLLOWER,
 * FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH, UNSUPPORTED_COMPRESSION_TYPE,
 * UNSUPPORTED_VERSION, KAFKA_STORAGE_ERROR, OFFSET_MOVED_TO_TIERED_STORAGE.
 */
export function readPartition(
  partition: Partition,
  wanted: WantedPartition,
  options: PartitionReadOptions,
): PartitionRead {
  const log = logFor(partition, wanted, options);
  const { highWatermark, lastStableOffset, earliestOffset: logStartOffset } =
    log;
  // If the log start offset has passed the fetcher, there is no epoch to compare.
  const diverging = wanted.fetchOffset < logStartOffset
    ? null
    : divergence(log, wanted);
  const read = diverging === null
    ? readVisible(partition, log, wanted, options)
    : null;
  const source = usableRecords(read, options.apiVersion);
  const conversion = conversionOf(
    source,
    read?.isInOlderSegment,
    wanted,
    options,
  );
  const emptyTail = conversion === undefined && source !== null &&
      skipsEmptyFor(options) === "adjacent"
    ? paddedIfEmpty(source)
    : null;
  const records = conversion === undefined
    ? emptyTail ?? source ?? NO_RECORDS
    : options.defersConversion
    ? NO_RECORDS
    : convert(conversion);
  return {
    errorCode: 0,
    highWatermark,
    logStartOffset,
    recordBytes: recordSize(records),
    // kafka-go fetches an empty tail again and again, so that fetch waits as one without records does.
    logBytes: emptyTail === null ? read?.source.sizeBytes ?? 0 : 0,
    isInOlderSegment: emptyTail === null && (read?.isInOlderSegment ?? false),
    hasDivergingEpoch: diverging !== null,
    conversion: options.defersConversion ? conversion : undefined,
    fields: {
      partitionIndex: wanted.partition,
      errorCode: 0,
      highWatermark,
      lastStableOffset,
      logStartOffset,
      divergingEpoch: diverging ?? undefined,
      skipsSync: options.isFollower === true && recordSize(records) > 0 &&
        wanted.fetchOffset >= log.durableEnd.awaitedOffset,
      abortedTransactions: read?.abortedTransactions?.map((
        { producerId, firstOffset },
      ) => ({ producerId, firstOffset })) ?? null,
      records,
    },
  };
}

function skipsEmptyFor(
  { apiVersion, isFollower }: PartitionReadOptions,
): ReadOptions["skipsEmpty"] {
  if (isFollower === true || apiVersion >= EMPTY_BATCHES_SINCE) return;
  return apiVersion < ADJACENT_EMPTY_BATCHES_SINCE ? "adjacent" : "leading";
}

/** An empty batch, and the header of a truncated one, which clients ignore. `null` for any other records. */
function paddedIfEmpty(source: RecordSource): Uint8Array | null {
  if (source.sizeBytes !== BATCH_HEADER_BYTES) return null;
  const empty = new Uint8Array(BATCH_HEADER_BYTES);
  source.readInto(empty);
  if (batchMagic(empty) < 2 || batchRecordCount(empty) > 0) return null;
  const next = encodeBatch({
    baseOffset: batchLastOffset(empty) + 1,
    records: [{ key: null, value: null, timestampMs: 0 }],
  });
  return concatBytes([empty, next.subarray(0, BATCH_HEADER_BYTES)]);
}

function readVisible(
  partition: Partition,
  log: PartitionLog,
  wanted: WantedPartition,
  options: PartitionReadOptions,
): LogRead {
  checkFormat(log, options.apiVersion);
  if (options.isFollower === true && log.remote.isInUse) {
    checkIsLocal(partition, log, wanted, options);
  }
  const isFull = options.maxBytes === 0 && !options.minOneBatch;
  const visibleEnd = options.isFollower === true
    ? log.writtenEndOffset
    : options.isCommittedOnly
    ? log.lastStableOffset
    : log.highWatermark;
  const limits = {
    maxBytes: options.maxBytes,
    minOneBatch: options.minOneBatch,
    // If the response is full, only the offset is checked.
    upToOffset: isFull ? 0 : visibleEnd,
    withAborted: options.isCommittedOnly,
    skipsEmpty: skipsEmptyFor(options),
    onCold: options.onCold,
    expectsCold: options.expectsCold,
    skipsColdHeaders: options.isFollower,
  };
  return options.tiered?.read(partition, log, wanted.fetchOffset, limits) ??
    log.read(wanted.fetchOffset, limits);
}

/** @throws {KafkaError} If a follower is to skip what is in tiered storage. */
function checkIsLocal(
  partition: Partition,
  log: PartitionLog,
  { fetchOffset, lastFetchedEpoch }: WantedPartition,
  { tiered }: PartitionReadOptions,
): void {
  const isEmpty = lastFetchedEpoch < 0;
  const startOffset = isEmpty && tiered !== undefined
    ? Math.max(log.logStartOffset, tiered.newReplicaStart(partition, log))
    : log.logStartOffset;
  if (fetchOffset >= log.earliestOffset && fetchOffset < startOffset) {
    throw new KafkaError("OFFSET_MOVED_TO_TIERED_STORAGE");
  }
}

/**
 * Unlike in other requests, any negative leader epoch in a fetch means that there is
 * none.
 *
 * If there is no leader, as far as is known here, this broker may have led before it
 * lost records: it must then not report any offsets.
 */
function logFor(
  partition: Partition,
  { currentLeaderEpoch }: WantedPartition,
  { fromAnyReplica }: PartitionReadOptions,
): PartitionLog {
  const epoch = Math.max(-1, currentLeaderEpoch);
  const isFollower = !partition.isLeader && partition.leadership.leaderId >= 0;
  return fromAnyReplica === true && isFollower
    ? partition.replicaLog(epoch)
    : partition.leaderLog(epoch);
}

const NO_RECORDS = new Uint8Array(0);

/** Where the fetcher's log diverges from this one; `null` if it does not, or the request does not ask. */
function divergence(
  log: PartitionLog,
  wanted: WantedPartition,
): { epoch: number; endOffset: number } | null {
  if (wanted.lastFetchedEpoch < 0) return null;
  const { epoch, endOffset } = log.endOffsetForEpoch(wanted.lastFetchedEpoch);
  if (epoch < 0 || endOffset < 0) {
    throw new KafkaError(
      "OFFSET_OUT_OF_RANGE",
      `The leader knows no epoch up to ${wanted.lastFetchedEpoch}`,
    );
  }
  return epoch < wanted.lastFetchedEpoch || endOffset < wanted.fetchOffset
    ? { epoch, endOffset }
    : null;
}

/** @throws {KafkaError} If the topic's message format cannot be served to the fetcher. */
function checkFormat({ config }: PartitionLog, apiVersion: number): void {
  if (apiVersion >= MAGIC_2_SINCE) return;
  if (config["compression.type"] === "zstd") {
    throw new KafkaError(
      "UNSUPPORTED_COMPRESSION_TYPE",
      "The topic's batches are compressed with zstd, and cannot be converted " +
        `for Fetch below version ${MAGIC_2_SINCE}`,
    );
  }
  if (!config["message.downconversion.enable"]) {
    throw new KafkaError(
      "UNSUPPORTED_VERSION",
      `Conversion for Fetch below version ${MAGIC_2_SINCE} is off (message.downconversion.enable)`,
    );
  }
}

/** `null` if the reader can use nothing of the read. */
function usableRecords(
  read: LogRead | null,
  apiVersion: number,
): RecordSource | null {
  if (read === null) return null;
  const isUseless = read.isFirstBatchCut && apiVersion >= WHOLE_BATCH_SINCE;
  return isUseless ? null : read.source;
}

/** `undefined` if the fetcher supports the records' format. */
function conversionOf(
  source: RecordSource | null,
  isInOlderSegment: boolean | undefined,
  { fetchOffset }: WantedPartition,
  { apiVersion, maxBytes }: PartitionReadOptions,
): Conversion | undefined {
  if (apiVersion >= MAGIC_2_SINCE || !source?.sizeBytes) return undefined;
  const magic = apiVersion < MAGIC_1_SINCE ? 0 : 1;
  const isAtEnd = !isInOlderSegment && source.sizeBytes < maxBytes;
  return { source, magic, firstOffset: fetchOffset, isAtEnd };
}

function convert({ source, magic, ...options }: Conversion): RecordData {
  const bytes = new Uint8Array(source.sizeBytes);
  source.readInto(bytes);
  return downConvert(bytes, magic, { ...options, maxBytes: bytes.length });
}
