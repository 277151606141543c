// Appends batches to a log's files, and updates what is derived from them: leader epochs,
// producers and aborted transactions. `log_storage.ts` owns the log end offset.

import type { LogDirectoryState } from "./directories/log_directory_state.ts";
import type { LogParts } from "./log_parts.ts";
import type { PartitionStateFiles } from "./partition_state_files.ts";
import { applyToProducers } from "./producers/replay_producers.ts";
import type { BatchSummary } from "./segment/batch_summary.ts";
import type { SegmentAppend, SegmentWriter } from "./segment/segment_writer.ts";
import type { QueuedCall } from "./writer/queued_call.ts";
import type { UnwrittenAppends } from "./writer/unwritten_appends.ts";

interface AppenderParts
  extends Pick<LogParts, "segments" | "epochs" | "producers" | "recentStates"> {
  readonly directory: LogDirectoryState;
  readonly writer: SegmentWriter;
  readonly stateFiles: PartitionStateFiles;
  readonly unwritten: UnwrittenAppends;
}

/** The two steps of an append: `write`, and then `updateState`. */
export class LogAppender {
  readonly #parts: AppenderParts;

  constructor(parts: AppenderParts) {
    this.#parts = parts;
  }

  /**
   * Writes batches to the active segment, or queues that write.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed; then nothing was
   * written, or the directory is offline.
   */
  write(
    bytes: Uint8Array,
    batches: readonly BatchSummary[],
    at: SegmentAppend,
  ): void {
    const { directory, segments, unwritten } = this.#parts;
    if (batches.some((batch) => batch.marker !== null)) {
      // Read now: once the marker is written, it cannot be undone.
      directory.guard(() => segments.active.transactions.entries);
    }
    const queued = this.#writeWithEpochs(bytes, batches, at);
    if (queued === null) return;
    const position = segments.active.sizeBytes - bytes.length;
    unwritten.add(queued, at.logEndOffset, position);
  }

  /**
   * Applies written batches to the producers and the transaction index.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the directory has gone offline.
   */
  updateState(batches: readonly BatchSummary[], sizeBytes: number): void {
    const { directory, segments, producers, recentStates, stateFiles, writer } =
      this.#parts;
    const { transactions } = segments.active;
    for (const batch of batches) {
      const completed = applyToProducers(producers, batch);
      if (completed?.isAborted !== true) continue;
      transactions.append(completed);
      directory.tryWrite(() => transactions.flush());
    }
    recentStates.appended(
      batches[batches.length - 1].lastOffset + 1,
      sizeBytes,
      writer.config["segment.bytes"],
    );
    // Retries a write that a full disk has prevented.
    directory.tryWrite(() => stateFiles.writeEpochs());
  }

  /**
   * Writes new leader epochs before their batches. After a kill, recovery trusts the epoch
   * checkpoint up to the saved high watermark, which a truncation does not lower at once.
   */
  #writeWithEpochs(
    bytes: Uint8Array,
    batches: readonly BatchSummary[],
    at: SegmentAppend,
  ): QueuedCall | null {
    const { directory, epochs, stateFiles, unwritten, writer } = this.#parts;
    const { latestEpoch } = epochs;
    const { logEndOffset } = at;
    for (const batch of batches) {
      epochs.assign(batch.partitionLeaderEpoch, batch.baseOffset);
    }
    try {
      if ((epochs.entries.at(-1)?.startOffset ?? -1) >= logEndOffset) {
        unwritten.pin();
        directory.tryWrite(() => stateFiles.writeEpochs());
      }
      return writer.write(bytes, batches, at);
    } catch (error) {
      if (epochs.latestEpoch !== latestEpoch) epochs.truncateEnd(logEndOffset);
      throw error;
    }
  }
}
