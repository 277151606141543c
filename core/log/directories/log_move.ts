// Moves one log to another directory of the same broker while it is in use.
//
//   1  a new log is created in `topic-partition.<32 hex>-future`
//   2  records are copied into it from the old one, in slices, within the rate limit
//   3  once it has caught up and is synced, it replaces the old log in one step
//   4  once it is synced up to there, and in the manifest: the old folder is renamed to
//      `…-delete`, and when that is durable, the new one to `topic-partition`
//
// Until step 4 the old log has everything that must survive a power failure. From step
// 3 on, the new log is longer as soon as anything is appended. So a start that finds
// both takes the longer one (see `log_moves.ts`).
//
// Source: KIP-113.

import { assert } from "../../platform/base/assert.ts";
import { type Host, sleep } from "../../platform/host/host.ts";
import { type Throttle, THROTTLE_STEP_MS } from "../compaction/throttle.ts";
import type { LogDirectory } from "./log_directory.ts";
import type { PartitionLog } from "../partition_log.ts";

/** Bytes that are copied in one turn of the event loop. */
const SLICE_BYTES = 1024 * 1024;

interface LogMoveOptions {
  readonly host: Host;
  readonly source: PartitionLog;
  readonly from: LogDirectory;
  readonly to: LogDirectory;
  /** Shared by all moves of the broker. */
  readonly throttle: Throttle;
  /** Called in the turn in which the new log replaces the old one. */
  readonly onSwap: (log: PartitionLog) => void;
}

/** One move. */
export class LogMove {
  readonly #options: LogMoveOptions;
  /** The future log in the other directory. */
  readonly future: PartitionLog;
  #state: "copying" | "swapped" | "ended" = "copying";

  /** @throws {KafkaError} KAFKA_STORAGE_ERROR if the folder cannot be created. */
  constructor(options: LogMoveOptions) {
    this.#options = options;
    const { source, to } = options;
    this.future = to.createFuture({
      topic: source.topic,
      partition: source.partition,
      topicId: source.topicId,
      config: source.config,
    });
    // What was clean before the move is clean in the copy too; no more is known.
    this.future.cleanedOffset = source.cleanedOffset;
  }

  get source(): PartitionLog {
    return this.#options.source;
  }

  get origin(): LogDirectory {
    return this.#options.from;
  }

  get target(): LogDirectory {
    return this.#options.to;
  }

  /** Whether the old log is still the one in use. */
  get isCopying(): boolean {
    return this.#state === "copying";
  }

  /** Records that are not copied yet. */
  get offsetLag(): number {
    return Math.max(0, this.source.logEndOffset - this.future.logEndOffset);
  }

  /**
   * Copies and swaps.
   *
   * @returns Resolves once the new folder has its name, or the move was cancelled.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if a directory failed or is full,
   * CORRUPT_MESSAGE if the log is corrupt: then nothing has changed.
   */
  async run(): Promise<void> {
    const { throttle } = this.#options;
    while (this.#state === "copying") {
      while (this.#state === "copying" && !this.#isLevel) {
        if (this.#needsSeed) {
          const { remote, segments } = this.source;
          await this.future.remote.restartFrom(
            remote.seedAt(segments.first.baseOffset),
            () => this.isCopying,
          );
          continue;
        }
        if (this.#commonEnd < this.future.logEndOffset) {
          await this.future.truncate(this.#commonEnd);
          if (this.isCopying) await this.future.flush();
          continue;
        }
        throttle.add(this.#copySlice());
        const { written } = this.future;
        if (written !== null) await written;
        await this.#waitForThrottle();
      }
      if (this.#state !== "copying") return;
      await this.future.flush();
      if (this.isCopying && this.#isClose()) this.#swap();
    }
    if (this.#state === "swapped") await this.#finish();
  }

  /** Waits only for what is copied so far, so that another move cannot starve this one. */
  async #waitForThrottle(): Promise<void> {
    const { host: { clock }, throttle } = this.#options;
    let leftMs = Math.ceil(throttle.delayMs);
    do {
      const stepMs = Math.min(leftMs, THROTTLE_STEP_MS);
      await sleep(clock, stepMs);
      leftMs = Math.min(leftMs - stepMs, Math.ceil(throttle.delayMs));
    } while (this.isCopying && leftMs > 0);
  }

  /** Cancels an unfinished move, and deletes its folder. */
  cancel(): void {
    if (this.#state !== "copying") return;
    this.#state = "ended";
    this.#options.to.dropFuture(this.future);
  }

  /** The move cannot continue: its folder is deleted if possible. */
  fail(): void {
    if (this.#options.to.state.isOnline) this.cancel();
    else this.abandon();
  }

  /** The topic was deleted after the swap: deletes the old log too. */
  deleteSource(): void {
    const { from, source } = this.#options;
    if (!source.isDeleted && from.state.isOnline) from.removals.delete(source);
  }

  /** Releases the move, and leaves the folder: the next start restarts it. */
  abandon(): void {
    if (this.#state !== "copying") return;
    this.#state = "ended";
    this.future.abandon();
  }

  /** Whether the copy has all that the log has, and nothing else. */
  get #isLevel(): boolean {
    return this.offsetLag === 0 &&
      this.#commonEnd === this.future.logEndOffset && !this.#needsSeed;
  }

  /** Whether the copy must restart to get the history of what is only in the object store. */
  get #needsSeed(): boolean {
    const { source, future } = this;
    const isPartlyRemote = future.remote.startOffset !== null;
    if (isPartlyRemote && this.#commonEnd < future.logStartOffset) return true;
    return source.remote.startOffset !== null &&
      (future.logEndOffset < source.logStartOffset ||
        future.earliestOffset > source.earliestOffset);
  }

  /**
   * The offset up to which the copy matches the log: a follower may since have truncated
   * its log, and replicated other records from a later leader.
   */
  get #commonEnd(): number {
    const { source, future } = this;
    const known = source.endOffsetForEpoch(future.leaderEpochs.latestEpoch);
    // If the log knows only older epochs than the copy, it ends in its latest.
    const { epoch, endOffset } = known.endOffset < 0
      ? {
        epoch: source.leaderEpochs.latestEpoch,
        endOffset: source.logEndOffset,
      }
      : known;
    const own = future.endOffsetForEpoch(epoch).endOffset;
    return Math.min(endOffset, own < 0 ? Infinity : own, future.logEndOffset);
  }

  /** Copies the next batches; returns the number of bytes. */
  #copySlice(): number {
    const { source, future } = this;
    const { host, to } = this.#options;
    to.freeSpace.assertEnough();
    const offset = Math.max(future.logEndOffset, source.logStartOffset);
    const read = source.read(offset, {
      maxBytes: Math.min(SLICE_BYTES, source.config["segment.bytes"]),
      minOneBatch: true,
      upToOffset: source.logEndOffset,
    });
    const isGap = offset > future.logEndOffset;
    if (isGap) {
      // Deleted before it was copied, or never present; the batch that holds the log
      // start offset may begin before it.
      future.truncateFullyTo(Math.min(read.baseOffset, offset));
    }
    if (read.source.sizeBytes === 0) {
      // A compacted log may end with offsets that no record has any more.
      future.skipTo(source.logEndOffset);
      return 0;
    }
    const bytes = new Uint8Array(read.source.sizeBytes);
    read.source.readInto(bytes);
    const { sizeBytes } = future.append(bytes, {
      origin: "replica",
      leaderEpoch: source.leaderEpochs.latestEpoch,
      nowMs: host.clock.wallMs(),
      skipsSync: true,
    });
    assert(sizeBytes > 0, "A copy must get on");
    return sizeBytes;
  }

  /** Whether the rest can be copied in this turn. */
  #isClose(): boolean {
    for (let slices = 0; slices < 4; slices++) {
      if (this.offsetLag === 0 || this.#needsSeed) break;
      if (this.#commonEnd < this.future.logEndOffset) return false;
      this.#copySlice();
    }
    return this.#isLevel;
  }

  #swap(): void {
    const { source, future } = this;
    this.#state = "swapped";
    source.maintenance.abort();
    future.updateConfig(source.config);
    future.takeStateOf(source);
    this.#options.to.receive(future);
    this.#options.onSwap(future);
  }

  async #finish(): Promise<void> {
    const { from, to } = this.#options;
    await this.future.flush();
    await to.manifest.saveOrRemove();
    this.deleteSource();
    if (from.state.isOnline) await from.syncNames();
    // The topic may have been deleted meanwhile, and its folder been renamed.
    if (!this.future.isDeleted) await to.takeOver(this.future);
    this.#state = "ended";
  }
}
