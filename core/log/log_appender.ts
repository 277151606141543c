// Appends batches to a log's files, and updates what is derived from them: leader epochs,
// producers and aborted transactions. `log_storage.ts` owns the log end offset.

import type { LogDirectoryState } from "./directories/log_directory_state.ts";
import type { LogParts } from "./log_parts.ts";
import type { PartitionStateFiles } from "./partition_state_files.ts";
import type { CompletedTransaction } from "./producers/producer_state.ts";
import { applyToProducers } from "./producers/replay_producers.ts";
import type { BatchSummary } from "./segment/batch_summary.ts";
import type { SegmentAppend, SegmentWriter } from "./segment/segment_writer.ts";
import type { QueuedCall } from "./writer/queued_call.ts";
import type { UnwrittenAppends } from "./writer/unwritten_appends.ts";

/** The parts of a log that an append changes. */
interface AppendTarget
  extends Pick<LogParts, "segments" | "epochs" | "producers" | "recentStates"> {
  readonly directory: LogDirectoryState;
  readonly writer: SegmentWriter;
  readonly stateFiles: PartitionStateFiles;
  readonly unwritten: UnwrittenAppends;
}

/**
 * The first step of an append: writes batches to the active segment, or queues that write.
 *
 * New leader epochs are written before their batches. After a kill, recovery trusts the epoch
 * checkpoint up to the saved high watermark, which a truncation does not lower at once.
 *
 * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed; then nothing was
 * written, or the directory is offline.
 */
export function writeBatches(
  log: AppendTarget,
  bytes: Uint8Array,
  batches: readonly BatchSummary[],
  at: SegmentAppend,
): void {
  const { epochs, unwritten } = log;
  const { latestEpoch } = epochs;
  const { logEndOffset } = at;
  if (batches.some(isMarker)) loadTransactionIndex(log);
  for (const batch of batches) {
    epochs.assign(batch.partitionLeaderEpoch, batch.baseOffset);
  }
  let queued: QueuedCall | null;
  try {
    if (epochs.latestStartOffset >= logEndOffset) {
      unwritten.pin();
      tryWriteEpochs(log);
    }
    queued = log.writer.write(bytes, batches, at);
  } catch (error) {
    if (epochs.latestEpoch !== latestEpoch) epochs.truncateEnd(logEndOffset);
    throw error;
  }
  if (queued === null) return;
  const position = log.segments.active.sizeBytes - bytes.length;
  unwritten.add(queued, logEndOffset, position);
}

/**
 * The second step: applies the batches to the producers and the transaction index.
 *
 * @throws {KafkaError} KAFKA_STORAGE_ERROR if the directory has gone offline.
 */
export function applyBatches(
  log: AppendTarget,
  batches: readonly BatchSummary[],
  sizeBytes: number,
): void {
  for (const batch of batches) {
    const completed = applyToProducers(log.producers, batch);
    if (completed?.isAborted) indexAborted(log, completed);
  }
  log.recentStates.appended(
    batches[batches.length - 1].lastOffset + 1,
    sizeBytes,
    log.writer.config["segment.bytes"],
  );
  if (!log.epochs.isWritten) tryWriteEpochs(log);
}

/** If the disk is full, the next append tries again. */
export function tryWriteEpochs({ directory, stateFiles }: AppendTarget): void {
  directory.tryWrite(() => stateFiles.writeEpochs());
}

function isMarker({ marker }: BatchSummary): boolean {
  return marker !== null;
}

/** Comes before a marker, whose write cannot be undone. */
function loadTransactionIndex({ directory, segments }: AppendTarget): void {
  directory.guard(() => segments.active.transactions.entries);
}

function indexAborted(
  { directory, segments }: AppendTarget,
  aborted: CompletedTransaction,
): void {
  const { transactions } = segments.active;
  transactions.append(aborted);
  directory.tryWrite(() => transactions.flush());
}
