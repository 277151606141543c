// Decides whether a follower of a compacted log may have missed a tombstone or a transaction
// marker. It would then keep a deleted key or an aborted record for good, so it must start over.
//
// It has missed none if one of these holds:
//
// - The fetched batches have every offset.
// - Its newest record is younger than `delete.retention.ms`: all later tombstones are too.
// - It was caught up less than `delete.retention.ms` ago, whatever the timestamps are.
// - It has copied the whole log from this leader, and stayed registered meanwhile. The leader
//   keeps tombstones and markers for such a follower (`LogCompaction.isBeingCopied`).
//
// The setting may have changed meanwhile, so the lowest value counts with which the leader has
// compacted the missing offsets. Apache Kafka and kq 0.10 do not report it.

import { isCompacted } from "../../../log/compaction/cleaner_schedule.ts";
import { COPY_HOLD_MS } from "../../../log/compaction/log_compaction.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import { DAY_MS } from "../../../platform/base/units.ts";
import { type Clock, machineClock } from "../../../platform/host/host.ts";
import {
  batchBaseOffset,
  batchLastOffset,
  batchRecordCount,
} from "../../../platform/record/batch_header.ts";
import { batchesIn } from "../../../platform/record/record_stream.ts";
import { CLOCK_TOLERANCE_MS } from "../cluster_clock.ts";
import {
  type DeleteRetention,
  lowestRetentionMs,
} from "../../../log/manifest/delete_retentions.ts";

/** A delete horizon counts from the start of a cleaner run, which may precede the copy. */
const COPY_MAX_MS = COPY_HOLD_MS - DAY_MS;

/** A copy that began with an empty log, and has not caught up yet. */
interface FullCopy {
  readonly brokerEpoch: number;
  readonly startMs: number;
}

/** Checks the responses of one leader. */
export class MissedTombstones {
  readonly #clock: Clock;
  readonly #brokerEpoch: () => number;
  readonly #copies = new WeakMap<PartitionLog, FullCopy>();
  /** The logs that have received the leader's retentions since they were last caught up, and in which broker epoch. */
  readonly #informed = new WeakMap<PartitionLog, number>();
  #requestMs = -Infinity;

  constructor(clock: Clock, brokerEpoch: () => number) {
    this.#clock = clock;
    this.#brokerEpoch = brokerEpoch;
  }

  /** The log gets another leader, which has compacted at its own pace. */
  forget(log: PartitionLog): void {
    this.#copies.delete(log);
    this.#informed.delete(log);
  }

  /** The log keeps them, because it may lead later. */
  retentionsReceived(
    log: PartitionLog,
    retentions: readonly DeleteRetention[],
  ): void {
    log.integrity.compactedWith(retentions);
    this.#informed.set(log, this.#brokerEpoch());
  }

  /** Call it before each fetch: after a pause of this process, a response may be very old. */
  beforeRequest(): void {
    this.#requestMs = this.#clock.wallMs();
  }

  /**
   * Decides what to do with a response.
   *
   * @throws {KafkaError} CORRUPT_MESSAGE.
   */
  decide(
    log: PartitionLog,
    records: Uint8Array | null,
    highWatermark: number,
  ): "append" | "requestRetentions" | "startOver" {
    if (log.logEndOffset >= highWatermark) {
      this.forget(log);
      log.compaction.caughtUpMs = this.#requestMs;
      return "append";
    }
    if (records === null || log.remote.isInUse) return "append";
    const brokerEpoch = this.#brokerEpoch();
    const nowMs = this.#clock.monotonicMs();
    if (log.logStartOffset === log.logEndOffset) {
      this.#copies.set(log, { brokerEpoch, startMs: nowMs });
      log.compaction.caughtUpMs = -Infinity;
    }
    const copy = this.#copies.get(log);
    const isAwaited = copy?.brokerEpoch === brokerEpoch &&
      nowMs - copy.startMs < COPY_MAX_MS;
    if (!skipsOffsets(records, log.logEndOffset)) return "append";
    if (this.#informed.get(log) !== brokerEpoch) return "requestRetentions";
    const isCompactedNow = isCompacted(log) || log.cleanedOffset !== null;
    const retentionMs = Math.min(
      lowestRetentionMs(log.integrity.deleteRetentions, log.logEndOffset),
      isCompactedNow ? log.config["delete.retention.ms"] : Infinity,
    );
    return isAwaited || retentionMs === Infinity ||
        this.#isRecent(log, retentionMs)
      ? "append"
      : "startOver";
  }

  #isRecent(log: PartitionLog, retentionMs: number): boolean {
    // After a suspend, the majority's time is behind until the next heartbeats.
    const nowMs = Math.max(
      this.#clock.wallMs(),
      machineClock(this.#clock).wallMs(),
    );
    const last = log.segments.all().findLast(({ sizeBytes }) => sizeBytes > 0);
    const timesMs = [
      Number(last?.largestTimestamp.timestampMs ?? -1),
      log.compaction.caughtUpMs,
    ];
    // Producers set the timestamps, so half of the time is left as a margin.
    return timesMs.map((timeMs) => nowMs - timeMs).some((ageMs) =>
      ageMs > -CLOCK_TOLERANCE_MS &&
      ageMs + CLOCK_TOLERANCE_MS < retentionMs / 2
    );
  }
}

/** A compressed message set of format 0 or 1 counts as skipping: its header has no record count. */
function skipsOffsets(records: Uint8Array, nextOffset: number): boolean {
  for (const { position, magic } of batchesIn(records)) {
    nextOffset += magic === 2 ? batchRecordCount(records, position) : 1;
    const lastOffset = magic === 2
      ? batchLastOffset(records, position)
      : batchBaseOffset(records, position);
    if (lastOffset >= nextOffset) return true;
  }
  return false;
}
