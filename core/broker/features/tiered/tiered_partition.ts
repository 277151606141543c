// The periodic work of one replica of a tiered partition.
//
//   leader         applies retention, copies closed segments, deletes remote objects
//   every replica  deletes local segments past local retention, after it has verified the
//                  remote copy itself
//
// Source: KIP-405, KIP-950 (turning tiering off), KIP-1241 (copy lag).

import { eventFacts } from "../../../platform/logging/events.ts";
import { INFO } from "../../../platform/logging/logger.ts";
import { DAY_MS, MINUTE_MS } from "../../../platform/base/units.ts";
import type { Throttle } from "../../../log/compaction/throttle.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import { TIMESTAMP_READS_MAX } from "../../../log/remote/remote_part.ts";
import type { Segment } from "../../../log/segment/segment.ts";
import type { Partition } from "../../../replication/replicas/partition.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { Catalog } from "./catalog.ts";
import { isExpected, type TieredContext } from "./context.ts";
import { cover, spansAt } from "./coverage.ts";
import {
  differsFromLog,
  reportSetAside,
  setAsideForeignSegments,
  setAsideRanges,
} from "./foreign_segments.ts";
import { indexKey, partitionFolder, type SegmentIndex } from "./layout.ts";
import { resumeLog } from "./resume_log.ts";
import type { ReadTarget, RemoteReader } from "./remote_reader.ts";
import {
  advanceStart,
  deleteOrphans,
  deleteSegments,
  isTurnedOff,
  type LeaderPass,
} from "./remote_retention.ts";
import { SegmentCopy } from "./segment_copy.ts";
import { isLost, verifySegment } from "./segment_objects.ts";
import { checkRangedRead } from "../../../platform/objects/ranged_read.ts";

/** An error that persists is logged again after this long. */
const LOG_AGAIN_MS = 5 * MINUTE_MS;
const FAILED_READS_MAX = 16;

export interface PartitionContext extends TieredContext {
  readonly copyThrottle: Throttle;
  readonly reader: RemoteReader;
  /** Makes the store describe the topic. It precedes every write. */
  readonly describe: (log: PartitionLog) => Promise<void>;
  readonly isClosed: () => boolean;
}

/** What metrics and doctor show of a replica. Before its first pass, the backlog is a lower bound. */
export interface TieredStatus {
  /** Closed segments that are due and not copied; 0 on a follower. */
  readonly lagSegments: number;
  readonly lagBytes: number;
  /** For how long work has been due without progress. */
  readonly stalledMs: number;
  /** Local segments that are past local retention. */
  readonly heldBytes: number;
  /** The size of all listed objects; 0 on a follower. */
  readonly remoteBytes: number;
  /** Offsets that neither tier has; 0 on a follower. */
  readonly missingOffsets: number;
  /** Offsets in the store that are not part of the log; 0 on a follower. */
  readonly setAsideOffsets: number;
  /** The last error, if it persists; else `""`. */
  readonly error: string;
  /** Why records cannot be read, or the store cannot be used at all; else `""`. */
  readonly outage: string;
  /** Why work is behind; `""` if none is. */
  readonly reason: string;
}

/** Ends a pass: the leader or the log has changed. */
class Superseded extends Error {}

export class TieredPartition implements ReadTarget {
  readonly partition: Partition;
  readonly catalog: Catalog;
  readonly #context: PartitionContext;
  /** On the leader: the verified end of the remote copy, and the leadership it is for. */
  #copied: { leadershipId: number; endOffset: number } | null = null;
  #reportedLeadershipId = -1;
  #sweptMs = -Infinity;
  #error = "";
  /** Of the last check of the store. */
  #storeError = "";
  #offlineError = "";
  /** By offset. Each pass tries them again. */
  readonly #failedReads = new Map<number, string>();
  /** No local segment is deleted before a ranged read has worked, as fetches need it. */
  #hasReadRange = false;
  #loggedMs = -Infinity;
  #progressMs: number;

  constructor(partition: Partition, context: PartitionContext) {
    this.partition = partition;
    this.#context = context;
    this.catalog = new Catalog(
      context.store,
      partitionFolder(partition.topicId, partition.partition),
    );
    this.#progressMs = context.host.clock.monotonicMs();
  }

  readonly onError = ({ message }: Error, offset: number): void => {
    this.#failedReads.set(offset, message);
    if (this.#failedReads.size > FAILED_READS_MAX) {
      this.#failedReads.delete(offset);
    }
    this.#log(message, "read from");
  };

  /** @param message Why the leader's empty log is held offline; `""` once it is not. */
  onOffline(message: string): void {
    this.#offlineError = message;
    if (message !== "") this.#log(message, "read from");
  }

  /** Called at each interval, also while a pass is queued or in progress. */
  tick(log: PartitionLog): void {
    const isIdle = this.#dueSegments(log).length === 0 &&
      this.#expiredSegments(log).length === 0;
    if (isIdle) this.#progressMs = this.#context.host.clock.monotonicMs();
  }

  /**
   * Does what is due, but copies at most one segment, so that partitions take turns.
   *
   * @returns Whether there is more to do at once.
   */
  async run(): Promise<boolean> {
    const { partition, catalog } = this;
    const { log, leadership: { leaderEpoch } } = partition;
    if (log === null || !log.isOpen || log.remote.isRestarting) return false;
    const { metrics, isClosed } = this.#context;
    const check = () => {
      const isSame = partition.log === log && log.isOpen && !isClosed() &&
        partition.leadership.leaderEpoch === leaderEpoch;
      if (!isSame || !isLeading(partition)) throw new Superseded();
    };
    const pass = { ...this.#context, partition, log, catalog, check };
    let error = "";
    // A store that is full still deletes, so one step's failure does not skip the others.
    const step = async <T>(run: () => T, errors?: { count: number }) => {
      try {
        return await run();
      } catch (thrown) {
        if (thrown instanceof Superseded || !log.isOpen || isClosed()) return;
        if (!isExpected(thrown)) throw thrown;
        if (errors) errors.count++;
        error ||= thrown.message;
      }
    };
    await step(() => preloadTimestamps(log, pass.host.clock.wallMs()));
    const isSameLog = partition.log === log && log.isOpen;
    if (!isSameLog || log.remote.isRestarting || isClosed()) return false;
    await step(() => this.#prepare(log));
    let hasCopied = false;
    const mayWrite = await step(
      () =>
        pass.ownership.mayWrite().then((mayWrite) => {
          this.#storeError = "";
          return mayWrite;
        }, (error) => {
          this.#storeError = error.message;
          throw error;
        }),
      metrics.copyErrors,
    );
    if (!partition.isLeader || !mayWrite) this.#copied = null;
    else if (await step(() => this.#lead(pass), metrics.copyErrors)) {
      await step(() => this.#expire(pass), metrics.deleteErrors);
      hasCopied = await step(() => this.#copyNext(pass), metrics.copyErrors) ??
        false;
    }
    if (mayWrite) await step(() => this.#deleteLocal(log));
    await step(() => this.#retryReads(log));
    if (error !== "") {
      this.#log(`Tiering of ${log.name} failed: ${error}`, "update");
    } else if (this.#error !== "") {
      this.#context.logger(`Tiering of ${log.name} works again`, INFO);
    }
    this.#error = error;
    return hasCopied;
  }

  /** The end of the verified remote copy; `null` if this broker does not know it yet. */
  get copiedEndOffset(): number | null {
    const { isLeader, leadershipId } = this.partition;
    return isLeader && this.#copied?.leadershipId === leadershipId
      ? this.#copied.endOffset
      : null;
  }

  status(log: PartitionLog): TieredStatus {
    const nowMs = this.#context.host.clock.monotonicMs();
    const sum = (all: readonly { sizeBytes: number }[]) =>
      all.reduce((total, { sizeBytes }) => total + sizeBytes, 0);
    const [due, held] = [this.#dueSegments(log), this.#expiredSegments(log)];
    const listing = this.copiedEndOffset === null ? null : this.catalog.listing;
    const spans = listing === null ? [] : cover(
      listing.segments,
      log.leaderEpochs.entries,
      { startOffset: log.earliestOffset, endOffset: log.logStartOffset },
    );
    const isBehind = due.length + held.length > 0;
    const gaps = spans.filter(({ segment }) => segment === null);
    const readError = (this.partition.isLeader ? this.#offlineError : "") ||
      (this.#failedReads.values().next().value ?? "");
    const missing = gaps.length === 0
      ? ""
      : `offsets ${gaps[0].startOffset} to ${
        gaps[0].endOffset - 1
      } of ${log.name} are missing from the store`;
    return {
      lagSegments: due.length,
      lagBytes: sum(due),
      stalledMs: isBehind ? Math.round(nowMs - this.#progressMs) : 0,
      heldBytes: sum(held),
      remoteBytes: sum(listing?.segments ?? []),
      missingOffsets: countOffsets(gaps),
      setAsideOffsets: countOffsets(
        setAsideRanges(listing?.segments ?? [], log),
      ),
      error: this.#error || readError,
      outage: this.#storeError || readError || missing,
      reason: isBehind ? this.#error || this.#reasonOf(log, due[0]) : "",
    };
  }

  #reasonOf(log: PartitionLog, next: Segment | undefined): string {
    const blocker = blockerOf(log);
    if (blocker !== null) return blocker;
    if (!this.partition.isLeader) return "the leader has not copied them yet";
    const endOffset = next === undefined ? 0 : endOf(log, next);
    if (log.highWatermark < endOffset) {
      return `the high watermark is at offset ${log.highWatermark}`;
    }
    return log.lastStableOffset < endOffset
      ? `a transaction is open at offset ${log.lastStableOffset}`
      : "the copy is queued, throttled, or waiting for the store";
  }

  /** Closed segments that the leader should copy now. */
  #dueSegments(log: PartitionLog): Segment[] {
    const { config, segments } = log;
    const isCopied = config["remote.storage.enable"] &&
      !config["remote.log.copy.disable"];
    if (!this.partition.isLeader || !isCopied) return [];
    const nowMs = this.#context.host.clock.wallMs();
    const local = log.remote.localRetention;
    const limit = (lag: number, retention: number) =>
      lag >= 0 ? lag : retention >= 0 ? retention : Infinity;
    const lagMs = limit(config["remote.copy.lag.ms"], local.ms);
    const lagBytes = limit(config["remote.copy.lag.bytes"], local.bytes);
    const copiedEnd = Math.max(this.copiedEndOffset ?? 0, log.logStartOffset);
    const due: Segment[] = [];
    let laterBytes = log.sizeBytes;
    let readCount = 0;
    for (let i = 0; i < segments.count - 1; i++) {
      const segment = segments.at(i)!;
      laterBytes -= segment.sizeBytes;
      if (segments.at(i + 1)!.baseOffset <= copiedEnd) continue;
      if (lagMs !== 0 && laterBytes < lagBytes) {
        if (
          !segment.isLargestTimestampKnown && ++readCount > TIMESTAMP_READS_MAX
        ) break;
        if (distanceMs(segment, nowMs) < lagMs) break;
      }
      due.push(segment);
    }
    return due;
  }

  /**
   * Closed segments that are past local retention. One that ends at the log start offset
   * needs no copy: the next retention check deletes it.
   */
  #expiredSegments(log: PartitionLog): Segment[] {
    if (!log.config["remote.storage.enable"]) return [];
    const nowMs = this.#context.host.clock.wallMs();
    const count = log.remote.countLocallyExpired(nowMs);
    return log.segments.all().slice(0, Math.min(count, log.segments.count - 1))
      .filter((segment) => endOf(log, segment) > log.logStartOffset);
  }

  async #retryReads(log: PartitionLog): Promise<void> {
    for (const offset of [...this.#failedReads.keys()]) {
      const isRemote = offset >= log.earliestOffset &&
        offset < log.logStartOffset;
      if (isRemote && !await this.#context.reader.canRead(this, log, offset)) {
        return;
      }
      this.#failedReads.delete(offset);
    }
  }

  /** Rolls an active segment that would otherwise never be copied. */
  #prepare(log: PartitionLog): void {
    if (isTurnedOff(log)) return log.followStart(log.logStartOffset);
    const { active, count } = log.segments;
    if (active.sizeBytes === 0 || blockerOf(log) !== null) return;
    const nowMs = this.#context.host.clock.wallMs();
    if (
      log.remote.countLocallyExpired(nowMs) === count ||
      nowMs - active.createdMs > log.config["segment.ms"]
    ) log.roll();
  }

  /** Finds out, once per leadership, how far the log is copied. */
  async #lead(pass: LeaderPass): Promise<true> {
    const { log, check } = pass;
    check();
    if (this.copiedEndOffset === null) await this.#compareWithStore(pass);
    if (isTurnedOff(log)) this.#copied!.endOffset = 0;
    return true;
  }

  async #compareWithStore(pass: LeaderPass): Promise<void> {
    const { partition, log, catalog, check } = pass;
    const { segments } = await catalog.refresh();
    check();
    if (
      log.config["remote.storage.enable"] &&
      segments.some(({ endOffset }) => endOffset > log.logEndOffset)
    ) await resumeLog(pass, partition, log);
    const { leadershipId } = partition;
    const checked = await setAsideForeignSegments(pass).finally(() => {
      if (catalog.listing!.segments !== segments) {
        this.#context.reader.forget(this);
      }
    });
    if (this.#reportedLeadershipId !== leadershipId) {
      reportSetAside(pass, segments);
    }
    this.#reportedLeadershipId = leadershipId;
    const endOffset = await this.#verifiedEnd(log, log.logEndOffset, checked);
    check();
    this.#copied = { leadershipId, endOffset };
  }

  async #expire(pass: LeaderPass): Promise<void> {
    await advanceStart(pass);
    await deleteSegments(pass);
    const nowMs = pass.host.clock.monotonicMs();
    if (nowMs - this.#sweptMs < DAY_MS) return;
    await deleteOrphans(pass);
    this.#sweptMs = nowMs;
  }

  async #copyNext(pass: LeaderPass): Promise<boolean> {
    const { log } = pass;
    if (!log.config["remote.storage.enable"]) return false;
    await this.#context.describe(log);
    pass.check();
    const [segment] = this.#dueSegments(log);
    if (segment === undefined || blockerOf(log) !== null) return false;
    if (endOf(log, segment) > log.lastStableOffset) return false;
    if (log.remote.uploadHoldCount > 0) return false;
    log.remote.uploadEndOffset = endOf(log, segment);
    await this.#copy(pass, segment).finally(() =>
      log.remote.uploadEndOffset = 0
    );
    return true;
  }

  async #copy(pass: LeaderPass, segment: Segment): Promise<void> {
    const { log, catalog, metrics, host } = pass;
    const copied = this.#copied!;
    const baseOffset = Math.max(copied.endOffset, log.logStartOffset);
    const nextEpoch = log.leaderEpochs.entries
      .find(({ startOffset }) => startOffset > baseOffset);
    metrics.copyRequests.count++;
    const remote = await new SegmentCopy({
      ...pass,
      throttle: this.#context.copyThrottle,
      folder: catalog.folder,
      segment,
      range: {
        baseOffset,
        endOffset: Math.min(
          endOf(log, segment),
          nextEpoch?.startOffset ?? Infinity,
        ),
        epoch: log.leaderEpochs.epochOf(baseOffset),
      },
      check: () => {
        pass.check();
        if (!log.segments.all().includes(segment)) throw new Superseded();
      },
    }).run().catch((error) => {
      // The index may have been written all the same.
      this.#copied = null;
      throw error;
    });
    await catalog.update(({ segments }) => ({
      segments: [...segments.filter(({ id }) => id !== remote.id), remote]
        .sort((a, b) => a.baseOffset - b.baseOffset),
    }));
    copied.endOffset = remote.endOffset;
    metrics.copyBytes.count += remote.sizeBytes;
    this.#progressMs = host.clock.monotonicMs();
  }

  async #deleteLocal(log: PartitionLog): Promise<void> {
    const { host, logger } = this.#context;
    const copied = this.copiedEndOffset === null ? null : this.#copied;
    if (this.partition.isLeader && copied === null) return;
    const ends = this.#expiredSegments(log).map((each) => endOf(log, each))
      .filter((offset) => offset <= (copied?.endOffset ?? Infinity));
    if (ends.length === 0) return;
    const { segments } = await this.catalog.refresh();
    const { leaderEpochs, leaderEpochs: { revision }, logStartOffset } = log;
    const verifiedEnd = await this.#verifiedEnd(log, ends.at(-1)!);
    // An object was lost since the copy: the leader copies the range again.
    if (copied !== null && verifiedEnd < ends.at(-1)!) {
      copied.endOffset = verifiedEnd;
    }
    const offset = ends.findLast((end) => end <= verifiedEnd);
    if (offset === undefined) return;
    const newest = segments.at(-1);
    if (!this.#hasReadRange && newest !== undefined) {
      await checkRangedRead(this.#context.store, indexKey(newest));
      this.#hasReadRange = true;
    }
    // The copy may have gone to a bare mount point.
    await this.#context.ownership.verify();
    const isVerified = () =>
      leaderEpochs.revision === revision &&
      log.logStartOffset === logStartOffset &&
      log.config["remote.storage.enable"];
    if (!await log.remote.deleteLocalBefore(offset, isVerified)) return;
    this.#progressMs = host.clock.monotonicMs();
    logger(
      `Deleted the local segments of ${log.name} before offset ${offset}: they are past local retention and verified in tiered storage`,
      INFO,
    );
  }

  /**
   * How far the local log is in the store without a gap; it looks no further than needed.
   *
   * @param checked The indexes of segments that were just compared with the log.
   */
  async #verifiedEnd(
    log: PartitionLog,
    neededEnd: number,
    checked?: ReadonlyMap<string, SegmentIndex>,
  ): Promise<number> {
    const { store, ownership } = this.#context;
    const { segments } = await this.catalog.load();
    const epochs = [...log.leaderEpochs.entries];
    let offset = log.logStartOffset;
    for (let before = -1; before < offset && offset < neededEnd;) {
      before = offset;
      for (const { segment, endOffset } of spansAt(segments, epochs, offset)) {
        try {
          const known = checked?.get(segment.id);
          const index = await verifySegment(store, segment, known);
          const isTrusted = known !== undefined ||
            index.storeId === ownership.storeId;
          if (!isTrusted && await differsFromLog(store, log, segment, index)) {
            continue;
          }
          offset = endOffset;
          break;
        } catch (error) {
          if (!isLost(error)) throw error;
          this.#log(
            `Ignoring a remote copy of ${log.name}: ${error.message}`,
            "read from",
          );
        }
      }
    }
    return offset;
  }

  #log(message: string, action: "read from" | "update"): void {
    const nowMs = this.#context.host.clock.monotonicMs();
    if (nowMs - this.#loggedMs < LOG_AGAIN_MS) return;
    this.#loggedMs = nowMs;
    const { topic: name, partition, leadership, brokerId } = this.partition;
    // The message may hold the store's address, which is not for everyone who may describe the topic.
    this.#context.logger(
      message,
      eventFacts({
        kind: "tiering-failed",
        topics: [{
          name,
          partitions: [partition],
          epochs: [leadership.leaderEpoch],
        }],
        brokerId,
        cause:
          `broker ${brokerId} could not ${action} the tiered store; its log has the error`,
      }),
    );
  }
}

/** Reads, in turns, the timestamps that local retention and the copy lag depend on. */
async function preloadTimestamps(
  log: PartitionLog,
  nowMs: number,
): Promise<void> {
  const lagMs = log.config["remote.copy.lag.ms"];
  const { ms } = log.remote.localRetention;
  const ageMs = Math.min(ms >= 0 ? ms : Infinity, lagMs > 0 ? lagMs : Infinity);
  if (ageMs === Infinity || !log.config["remote.storage.enable"]) return;
  await log.lookups.preload(0, (each) => distanceMs(each, nowMs) >= ageMs);
}

/** How far a segment's newest timestamp is in the past or in the future. */
function distanceMs(segment: Segment, nowMs: number): number {
  return Math.abs(nowMs - Number(segment.largestTimestamp.timestampMs));
}

/** Why a log's segments are not copied at all; `null` if they are. */
function blockerOf({ config }: PartitionLog): string | null {
  if (!config["remote.storage.enable"]) return "remote.storage.enable is false";
  if (config["remote.log.copy.disable"]) {
    return "remote.log.copy.disable is true";
  }
  return config["cleanup.policy"].includes("compact")
    ? "cleanup.policy includes compact"
    : null;
}

function countOffsets(
  ranges: readonly { startOffset: number; endOffset: number }[],
): number {
  return ranges.reduce(
    (total, each) => total + each.endOffset - each.startOffset,
    0,
  );
}

function endOf({ segments, logEndOffset }: PartitionLog, segment: Segment) {
  return segments.endOffset(
    segments.floorIndex(segment.baseOffset),
    logEndOffset,
  );
}

/** Unlike `isLeader`, this is false on a broker that may have been replaced. */
function isLeading(partition: Partition): boolean {
  try {
    partition.leaderLog(-1);
    return true;
  } catch (error) {
    if (error instanceof KafkaError) return false;
    throw error;
  }
}
