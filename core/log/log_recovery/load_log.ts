// Opens a partition's log from its folder, after a clean shutdown or after a crash.
//
// After a clean shutdown only the end of the last segment is read. After a crash, or if
// the files turn out to be inconsistent, `recover_log.ts` finds the end of the log.

import type { ScanFault } from "../segment/batch_scan.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import { type LeaderEpoch, LeaderEpochs } from "../leader_epochs.ts";
import type { LogEnvironment, LogIdentity } from "../log_parts.ts";
import { parseFileOffset, partitionName } from "../partition_files.ts";
import { PartitionLog } from "../partition_log.ts";
import { PARTITION_METADATA } from "../partition_metadata.ts";
import { LEADER_EPOCH_CHECKPOINT } from "../partition_state_files.ts";
import { ProducerSnapshots } from "../producers/producer_snapshots.ts";
import { ProducerState } from "../producers/producer_state.ts";
import { RecentStates } from "../producers/recent_states.ts";
import { recoverLog } from "./recover_log.ts";
import { orderFault } from "./recover_segment.ts";
import { isRenewed } from "../directories/recreated_logs.ts";
import {
  joinEpochs,
  readRemoteHistory,
  REMOTE_CHECKPOINT,
  type RemoteHistory,
} from "../remote/remote_checkpoint.ts";
import { replayProducers } from "../producers/replay_producers.ts";
import {
  OFFSET_INDEX_SUFFIX,
  offsetName,
  Segment,
  TIME_INDEX_SUFFIX,
  TRANSACTION_INDEX_SUFFIX,
} from "../segment/segment.ts";
import { SegmentList } from "../segment/segment_list.ts";
import { newSegmentOptions } from "../segment/segment_writer.ts";
import { syncedEndOffset } from "../manifest/find_gaps.ts";
import {
  closedEndOffset,
  type Expectation,
  LogInspection,
} from "../manifest/log_inspection.ts";
import { isSmall, SMALL_LOG_BYTES } from "./small_log.ts";
import { sweepFolder } from "./sweep_folder.ts";
import {
  checkedCleanedOffset,
  checkedStartOffset,
} from "../manifest/file_checks.ts";
import type { Doubt } from "../manifest/log_integrity.ts";
import type { BatchSummary } from "../segment/batch_summary.ts";
import {
  NO_EPOCH_CHECKPOINT,
  readEpochCheckpoint,
  readTopicId,
  rebuildEpochs,
} from "./state_files.ts";
import { checkUnlistedSegments, moveToStray } from "./unlisted_segments.ts";

/** What the log directory knows of a log. */
interface LoadOptions extends LogIdentity, Expectation {
  /** Whether the checkpoint has a log start offset. */
  readonly isStartSaved?: boolean;
  /** From the checkpoint; `null` or omitted if it has none. */
  readonly cleanedOffset?: number | null;
  /** Reports corruption and truncation, one line each. */
  readonly report: (text: string) => void;
}

/**
 * Opens the log in a folder.
 *
 * @throws {HostError} If the disk failed.
 */
export function loadLog(
  environment: LogEnvironment,
  options: LoadOptions,
): PartitionLog {
  return new LogLoader(environment, options).load();
}

/** The checkpoint values of a log that has no entries. */
const NOTHING_KNOWN = {
  recoveryPoint: 0,
  logStartOffset: 0,
  isStartSaved: false,
  highWatermark: null,
  cleanedOffset: null,
  expected: undefined,
} as const;

class LogLoader {
  readonly #environment: LogEnvironment;
  #options: LoadOptions;
  readonly #segments = new SegmentList();
  readonly #producers: ProducerState;
  readonly #recentStates: RecentStates;
  readonly #topicId: string | null;
  /** The folder's content after the sweep. */
  readonly #names: ReadonlySet<string>;
  readonly #snapshots: ProducerSnapshots;
  #epochs = new LeaderEpochs();
  /** The content of the leader epoch checkpoint; `null` if the epochs must be rebuilt from the log. */
  #savedEpochs: readonly LeaderEpoch[] | null = null;
  #logEndOffset = 0;
  #recoveryPoint: number;
  #isTruncated = false;
  #epochCheckpoint = NO_EPOCH_CHECKPOINT;
  #doubt: Doubt | undefined;
  #suspectOffset: number | undefined;

  constructor(environment: LogEnvironment, options: LoadOptions) {
    const { disk } = environment.host;
    this.#environment = environment;
    this.#options = isRenewed(disk, options.place.path)
      ? { ...options, ...NOTHING_KNOWN }
      : options;
    this.#producers = new ProducerState(nameOf(options));
    this.#recentStates = new RecentStates(this.#producers);
    this.#names = new Set(sweepFolder(disk, options.place.path));
    this.#topicId = this.#names.has(PARTITION_METADATA)
      ? readTopicId(disk, this.#options)
      : null;
    const listedId = options.expected?.topicId ?? this.#topicId;
    if (listedId !== (this.#topicId ?? listedId)) {
      this.#options = { ...this.#options, expected: undefined };
    }
    this.#recoveryPoint = Math.max(
      this.#options.recoveryPoint,
      syncedEndOffset(this.#options.expected),
    );
    this.#snapshots = new ProducerSnapshots(disk, options.place, [
      ...this.#names,
    ]);
  }

  load(): PartitionLog {
    for (const name of this.#names) {
      const baseOffset = parseFileOffset(name);
      if (baseOffset === null) continue;
      this.#segments.push(Segment.open(this.#segmentOptions(baseOffset)));
    }
    this.#readEpochs();
    this.#checkStartOffset(this.#segments.all().at(-1)?.baseOffset ?? 0);
    const history = this.#readRemote();
    const { options } = this.#view();
    this.#dropDeleted();
    this.#doubt = checkUnlistedSegments(
      this.#environment.host,
      this.#segments,
      { ...options, isCompacted: this.#isCompacted },
    );
    const inspection = new LogInspection(
      this.#segments,
      options,
      this.#recoveryPoint,
    );
    const hasIndexes = inspection.firstUnindexed === Infinity;
    if (this.#segments.count === 0) this.#startAt(options.logStartOffset);
    else if (!options.isClean || !hasIndexes || !this.#takeCleanEnd()) {
      this.#recover(inspection.firstUnindexed);
    }

    if (history === null) this.#checkStartOffset(this.#logEndOffset);
    const logStartOffset = this.#logStartOffset();
    if (this.#logEndOffset < logStartOffset) this.#startAt(logStartOffset);
    this.#epochs.truncateEnd(this.#logEndOffset);
    this.#epochs.truncateStart(logStartOffset);
    const remote = history?.localStartOffset === logStartOffset &&
        history.startOffset < logStartOffset
      ? history
      : null;
    if (remote !== null) this.#epochs = joinEpochs(remote, this.#epochs);
    else if (history !== null) {
      const { disk } = this.#environment.host;
      disk.remove(`${options.place.path}/${REMOTE_CHECKPOINT}`);
    }
    this.#snapshots.keepOnly(
      new Set(this.#segments.all().map((segment) => segment.baseOffset)),
    );
    if (!options.isClean) this.#snapshots.distrust();
    const highWatermark = options.highWatermark ?? logStartOffset;
    // What a shutdown (see LogStorage.finish) or a kill left in the page cache.
    const isEmpty = this.#segments.count === 1 &&
      this.#segments.active.sizeBytes === 0;
    if (isEmpty) this.#segments.active.isNew = true;
    const findings = inspection.findings(this.#logEndOffset, this.#doubt);
    return new PartitionLog(this.#environment, options, {
      segments: this.#segments,
      logStartOffset,
      isStartSaved: options.isStartSaved,
      logEndOffset: this.#logEndOffset,
      recoveryPoint: Math.min(this.#recoveryPoint, this.#logEndOffset),
      highWatermark: Math.min(
        Math.max(highWatermark, logStartOffset),
        this.#logEndOffset,
      ),
      isTruncated: this.#isTruncated,
      findings: {
        ...findings,
        suspectOffset: findings.suspectOffset ?? this.#suspectOffset,
        hasLostSynced: this.#logEndOffset < this.#recoveryPoint ||
          options.expected?.lostEndOffset !== undefined,
        checkpointEpoch: this.#epochCheckpoint.latestEpoch,
      },
      epochs: this.#epochs,
      savedEpochs: this.#savedEpochs,
      areEpochsSynced: options.isClean && !isSmall(this.#segments),
      producers: this.#producers,
      recentStates: this.#recentStates,
      snapshots: this.#snapshots,
      topicId: this.#topicId,
      isNew: isEmpty || !options.isClean,
      cleanedOffset: checkedCleanedOffset(
        options.cleanedOffset ?? null,
        options.expected,
      ),
      remote,
    });
  }

  /** @param endOffset An offset that the log is known to reach. */
  #checkStartOffset(endOffset: number): void {
    const { logStartOffset: saved, expected, report } = this.#options;
    const firstOffset = this.#segments.at(0)?.baseOffset ?? 0;
    const logStartOffset = checkedStartOffset(saved, expected, {
      firstOffset,
      endOffset,
    });
    if (logStartOffset === saved || this.#keepsEarlier(logStartOffset)) return;
    if (logStartOffset < saved) {
      report(
        `The checkpoint has log start offset ${saved} for ${
          nameOf(this.#options)
        }, but the manifest has ${logStartOffset}; the records in between are kept`,
      );
    }
    this.#options = { ...this.#options, logStartOffset };
  }

  /**
   * As in Kafka, an operator can copy expired segments back: the checkpoint has no entry for a
   * log that starts with a whole segment. In a compacted log, that could bring back deleted keys.
   */
  #keepsEarlier(listedStartOffset: number): boolean {
    const index = this.#segments.floorIndex(listedStartOffset);
    return !this.#options.isStartSaved && !this.#isCompacted && index > 0 &&
      this.#segments.at(index)!.baseOffset === listedStartOffset;
  }

  /** A missing file does not raise it, unless no record is left that a fetch could skip to. */
  #logStartOffset(): number {
    const { logStartOffset, expected } = this.#options;
    const { baseOffset } = this.#segments.first;
    const listed = this.#logEndOffset > baseOffset
      ? expected?.startOffset
      : undefined;
    return Math.max(logStartOffset, Math.min(baseOffset, listed ?? Infinity));
  }

  /** Reads `remote-log-checkpoint`, and completes the local deletion that it commits. */
  #readRemote(): RemoteHistory | null {
    if (!this.#names.has(REMOTE_CHECKPOINT)) return null;
    const { options, disk } = this.#view();
    const history = readRemoteHistory(disk, options.place.path, {
      epochs: this.#epochs.entries,
      localStartOffset: Math.max(
        options.logStartOffset,
        this.#segments.at(0)?.baseOffset ?? 0,
      ),
      report: options.report,
    });
    const offset = history?.localStartOffset ?? -1;
    if (offset < options.logStartOffset) return history;
    const last = this.#segments.all().at(-1);
    if (last === undefined || last.baseOffset < offset) {
      // Only a broker that ignores the checkpoint writes past it in an earlier segment.
      if (last !== undefined && last.scanEndOffset() > offset) return history;
      for (const segment of this.#segments.removeFrom(0)) segment.remove();
      this.#segments.push(this.#newSegment(offset));
      this.#epochs.clear();
      this.#recoveryPoint = offset;
    }
    this.#options = { ...options, logStartOffset: offset };
    return history;
  }

  #view() {
    return { options: this.#options, disk: this.#environment.host.disk };
  }

  /**
   * The broker stopped after segments were deleted but before their files were unlinked;
   * any of those may be left.
   */
  #dropDeleted(): void {
    const { logStartOffset, isClean, isStartSaved, expected } = this.#options;
    const count = this.#segments.floorIndex(logStartOffset);
    if (count <= 0) return;
    const deleted = this.#segments.removeFirst(count);
    if (
      isStartSaved || expected === undefined || !(isClean || this.#isCompacted)
    ) {
      return deleted.forEach((segment) => segment.remove());
    }
    // No checkpoint has committed their deletion, so they may have been copied here on purpose.
    this.#setAside(deleted, `below its log start offset ${logStartOffset}`);
  }

  #setAside(segments: readonly Segment[], where: string): void {
    const folder = moveToStray(this.#environment.host, this.#options, segments);
    this.#options.report(
      `${
        nameOf(this.#options)
      } had segments ${where}. They were moved to "${folder}"; read them with kq log dump`,
    );
  }

  /**
   * Trusts the files: the end of the log is the end of its last segment.
   *
   * @returns False if they turn out to be inconsistent.
   */
  #takeCleanEnd(): boolean {
    const { options } = this.#view();
    const { active } = this.#segments;
    try {
      const end = isSmall(this.#segments)
        ? this.#readSmall()
        : active.findEnd();
      if (end.fault !== null) {
        options.report(
          `Corrupt despite a clean shutdown: "${active.log.path}" at ` +
            `position ${end.fault.position}: ${end.fault.reason}`,
        );
        return false;
      }
      this.#logEndOffset = end.offset;
      // Recovery finds out whether the offset of the last batch is corrupt.
      const closedEnd = closedEndOffset(options) ?? end.offset;
      if (end.offset !== closedEnd && closedEnd > active.baseOffset) {
        return false;
      }
      if (!isSmall(this.#segments)) this.#checkLastEpoch();
    } catch (error) {
      if (!(error instanceof CorruptFileError)) throw error;
      options.report(error.message);
      return false;
    }
    // A clean shutdown synced everything.
    this.#recoveryPoint = this.#logEndOffset;
    this.#snapshots.removeAbove(this.#logEndOffset);
    if (this.#savedEpochs === null) {
      this.#epochs = rebuildEpochs(this.#segments, Infinity);
    }
    replayProducers(this.#producers, this.#snapshots, this.#segments, {
      endOffset: this.#logEndOffset,
    });
    return true;
  }

  /**
   * Reads a small log, whose other files a shutdown does not sync: rebuilds its indexes,
   * and trusts the epochs only if they match the batches.
   */
  #readSmall(): {
    readonly offset: number;
    readonly fault: ScanFault | null;
  } {
    const { options } = this.#view();
    const { active } = this.#segments;
    const config = { ...options.config, "segment.index.bytes": 0 };
    active.resetIndexes();
    const scan = active.scan(0, SMALL_LOG_BYTES);
    let offset = active.baseOffset;
    for (let batch = scan.next(); batch !== null; batch = scan.next()) {
      const fault = orderFault(batch, active, offset);
      if (fault !== null) return { offset, fault };
      active.noteBatch(batch, batch.position, config);
      offset = batch.lastOffset + 1;
      this.#checkEpoch(batch);
    }
    const name = offsetName(active.baseOffset);
    const isWhole = [OFFSET_INDEX_SUFFIX, TIME_INDEX_SUFFIX].every((suffix) =>
      this.#names.has(name + suffix)
    );
    if (!isWhole) active.isDirty = true; // The next shutdown creates the files.
    return { offset, fault: scan.fault };
  }

  /** @param firstUnindexed The index of the first segment that has lost its `.txnindex`. */
  #recover(firstUnindexed: number): void {
    const recovered = recoverLog({
      ...this.#options,
      segments: this.#segments,
      producers: this.#producers,
      recentStates: this.#recentStates,
      snapshots: this.#snapshots,
      recoveryPoint: this.#recoveryPoint,
      savedEpochs: this.#savedEpochs === null ? null : this.#epochs,
      confirmedEndOffset: this.#epochCheckpoint.confirmedEndOffset,
      firstUnindexed,
      isCompacted: this.#isCompacted,
      newSegment: (baseOffset) => this.#newSegment(baseOffset),
      setAside: (segments, where) => this.#setAside(segments, where),
    });
    this.#logEndOffset = recovered.logEndOffset;
    this.#epochs = recovered.epochs;
    this.#isTruncated = recovered.isTruncated;
    this.#doubt ??= recovered.doubt;
  }

  get #isCompacted(): boolean {
    return this.#options.config["cleanup.policy"].includes("compact");
  }

  /**
   * An empty log from an offset on. The recovery point stays until the next flush, because
   * a crash can bring back the old segments with their torn tail.
   */
  #startAt(offset: number): void {
    if (this.#segments.count > 0) {
      this.#options.report(
        `"${this.#options.place.path}" ends at ${this.#logEndOffset}, before ` +
          `its start ${offset}: it restarts there`,
      );
    }
    for (const segment of this.#segments.removeFrom(0)) segment.remove();
    this.#segments.push(this.#newSegment(offset));
    this.#snapshots.removeAbove(-1);
    this.#producers.load([]);
    this.#recentStates.truncate(-1);
    this.#epochs.clear();
    this.#logEndOffset = offset;
  }

  #newSegment(baseOffset: number): Segment {
    return Segment.create(this.#segmentOptions(baseOffset));
  }

  #segmentOptions(baseOffset: number) {
    const { host, pool } = this.#environment;
    const transactions = offsetName(baseOffset) + TRANSACTION_INDEX_SUFFIX;
    return {
      ...newSegmentOptions(host, pool, { ...this.#options, baseOffset }),
      hasNoTransactions: !this.#names.has(transactions),
    };
  }

  #readEpochs(): void {
    const { options, disk } = this.#view();
    if (!this.#names.has(LEADER_EPOCH_CHECKPOINT)) return;
    this.#epochCheckpoint = readEpochCheckpoint(disk, options);
    this.#savedEpochs = this.#epochCheckpoint.entries;
    this.#epochs = new LeaderEpochs(this.#savedEpochs ?? []);
  }

  /** Elections and followers rely on the last epoch, so it needs the manifest or its batch to confirm it. */
  #checkLastEpoch(): void {
    if (this.#logEndOffset <= this.#epochCheckpoint.confirmedEndOffset) return;
    const segment = this.#segments.all().findLast(({ sizeBytes }) =>
      sizeBytes > 0
    );
    const found = segment?.find(this.#logEndOffset - 1);
    const batch = found && segment!.scan(found.position).next();
    if (batch) this.#checkEpoch(batch);
  }

  /** If a batch and the checkpoint disagree, the manifest decides which one is suspect. */
  #checkEpoch(
    { partitionLeaderEpoch: epoch, baseOffset, lastOffset }: BatchSummary,
  ): void {
    const offset = Math.max(baseOffset, this.#options.logStartOffset);
    if (
      epoch < 0 || offset > lastOffset || this.#epochs.epochOf(offset) === epoch
    ) return;
    if (offset < this.#epochCheckpoint.confirmedEndOffset) {
      this.#suspectOffset ??= offset;
    } else this.#savedEpochs = null;
  }
}

function nameOf(identity: LogIdentity): string {
  return partitionName(identity.topic, identity.partition);
}
