// Reads a partition of an internal topic into the state of a shard.
//
// The log is read up to the log end offset, not only to the high watermark, because the
// leader will commit everything it has. The broker serves other requests between batches.
// Transactional records take effect at their commit marker.

import type { Clock } from "../../platform/host/host.ts";
import { KIB } from "../../platform/base/units.ts";
import { JobTurn, stepsOf } from "../../platform/host/turns.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  batchIsControl,
  batchIsTransactional,
  batchLastOffset,
  batchProducerEpoch,
  batchProducerId,
  batchRecordCount,
  batchSize,
} from "../../platform/record/batch_header.ts";
import { BatchCursor } from "../../platform/record/batch_cursor.ts";
import { DecodeError } from "../../platform/wire/reader.ts";
import { LatestRecords, type StoredRecord } from "./latest_records.ts";
import { LoadQueue } from "./load_queue.ts";
import type { InTransaction, ShardContent } from "./shard_content.ts";
import type { ShardLog } from "./shard_log.ts";
import { isCorruption } from "../../log/corrupt_file_error.ts";

interface LoadOptions {
  readonly clock: Clock;
  /** Where to begin. */
  readonly fromOffset: number;
  /** Bytes read between two pauses. */
  readonly bufferBytes: number;
  /** False once the state is no longer needed. */
  readonly isWanted: () => boolean;
  /** Notified of invalid records; they are skipped. */
  readonly report: (line: string) => void;
}

interface LoadResult {
  readonly recordCount: number;
  /** The log end offset at the last read. */
  readonly endOffset: number;
}

/** The parts of a shard's content type that a replay needs. */
type ReplayedContent<S, R> = Pick<
  ShardContent<S, R>,
  "decode" | "apply" | "endTransaction" | "isReplaceable"
>;

/** Keeps a read short, because a broker may load many shards at the same time. */
const READ_BYTES_MAX = 128 * KIB;
/** Reading the clock after each small batch would slow the load down. */
const RECORDS_PER_STEP = 64;
/** The bytes needed to know a batch's size, up to and including its length field. */
const BATCH_START_BYTES = 12;
/** Second field of a control record's key: 1 commits, 0 aborts. */
const CONTROL_COMMIT = 1;

/**
 * Replays the log.
 *
 * @throws {KafkaError} As `PartitionLog.read`; CORRUPT_MESSAGE.
 */
export async function loadShard<S, R>(
  { log, name }: Pick<ShardLog, "log" | "name">,
  content: ReplayedContent<S, R>,
  state: S,
  options: LoadOptions,
): Promise<LoadResult> {
  const apply = (
    { key, value, offset }: StoredRecord,
    transaction: InTransaction | null,
  ): void => {
    if (key === null) return;
    try {
      const record = content.decode(key, value);
      if (record !== null) content.apply(state, record, transaction);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      options.report(
        `${name}: the record at offset ${offset} is skipped: ${error.message}`,
      );
    }
  };
  const latest = content.isReplaceable &&
    new LatestRecords(content.isReplaceable);
  const applyLatest = async (turn: JobTurn): Promise<void> => {
    for (const records of stepsOf(latest!.drain(), RECORDS_PER_STEP)) {
      for (const record of records) apply(record, null);
      if (turn.isOver()) await turn.next();
    }
  };
  let recordCount = 0;
  let offset = options.fromOffset;
  let unpausedBytes = 0;
  const queue = LoadQueue.of(options.clock);
  const hasMore = (): boolean =>
    options.isWanted() && offset < log.logEndOffset;
  while (hasMore()) {
    const waiting = queue.enter();
    if (waiting !== null) await waiting;
    try {
      if (!hasMore()) break;
      const turn = new JobTurn(options.clock);
      const { source } = log.read(offset, {
        maxBytes: Math.min(options.bufferBytes, READ_BYTES_MAX),
        minOneBatch: true,
        upToOffset: log.logEndOffset,
      });
      if (source.sizeBytes === 0) {
        // Compaction removed everything between here and the log end offset.
        offset = log.logEndOffset;
        break;
      }
      const bytes = new Uint8Array(source.sizeBytes);
      source.readInto(bytes);
      let stepEnd = 0;
      for (let at = 0; bytes.length - at >= BATCH_START_BYTES;) {
        const sizeBytes = batchSize(bytes, at);
        if (sizeBytes > bytes.length - at) break;
        if (!latest?.add(bytes, at)) {
          if (latest?.isEmpty === false) await applyLatest(turn);
          replayBatch(bytes, at, content, state, apply);
        }
        recordCount += batchRecordCount(bytes, at);
        offset = batchLastOffset(bytes, at) + 1;
        at += sizeBytes;
        if (recordCount < stepEnd) continue;
        stepEnd = recordCount + RECORDS_PER_STEP;
        if (turn.isOver()) await turn.next();
        if (!options.isWanted()) break;
      }
    } catch (error) {
      if (isCorruption(error)) log.integrity.suspectCorruption(offset);
      throw error;
    } finally {
      queue.leave();
    }
    unpausedBytes += READ_BYTES_MAX;
    if (offset < log.logEndOffset && unpausedBytes >= options.bufferBytes) {
      unpausedBytes = 0;
      await sleep(options.clock, 0);
    }
  }
  if (latest?.isEmpty === false) await applyLatest(new JobTurn(options.clock));
  return { recordCount, endOffset: offset };
}

/** Applies the records of one batch. */
function replayBatch<S, R>(
  bytes: Uint8Array,
  position: number,
  content: ReplayedContent<S, R>,
  state: S,
  apply: (record: StoredRecord, transaction: InTransaction | null) => void,
): void {
  const cursor = new BatchCursor(bytes, position);
  const producerId = batchProducerId(bytes, position);
  if (batchIsControl(bytes, position)) {
    while (cursor.next()) {
      const { key } = cursor;
      if (key === null || key.length < 4) continue;
      const isCommit = key[3] === CONTROL_COMMIT;
      content.endTransaction?.(state, producerId, isCommit);
    }
    return;
  }
  const transaction: InTransaction | null =
    batchIsTransactional(bytes, position)
      ? { producerId, producerEpoch: batchProducerEpoch(bytes, position) }
      : null;
  while (cursor.next()) apply(cursor, transaction);
}
