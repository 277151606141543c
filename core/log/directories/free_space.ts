// Tracks a log directory's free space and whether it is enough to accept records from
// clients. When those are rejected, there must still be space for the broker's own
// writes: offset commits, checkpoints, compaction, and the operations that eventually
// free space. Replication may use the first half of that reserve, and never the second.
// A fetch that does not fit makes the directory full, so that the follower leaves the ISR.
//
// The file system is queried once a second, and also whenever half of the space above
// the limit has been appended. An append itself only increments a counter.

import type { Logger } from "../../platform/logging/logger.ts";
import { KIB, MIB, MINUTE_MS } from "../../platform/base/units.ts";
import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";
import { type Host, HostError } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { DelayedRemovals } from "./delayed_removals.ts";
import { eventFacts } from "../../platform/logging/events.ts";

/** The default limit: enough for the broker's own writes, or a share of a small file system. */
const DEFAULT_MIN_FREE_BYTES = 256 * MIB;
const DEFAULT_SHARE = 1 / 20;
/** The trash leaves twice the limit free, plus that share of the disk up to this size. */
const TIGHT_MAX_BYTES = 10_240 * MIB;
/** Records are accepted again with this much more than the limit, so that the state does not flap. */
const MARGIN = 1 / 8;
/** With fewer bytes between two checks, it would check all the time. */
const LOOK_MIN_BYTES = MIB;
/** With less free space than this, even small batches soon do not fit. */
const EXHAUSTED_BYTES = 4096;
/** Smaller steps of compaction would lose more to their index files than they free. */
const WORK_BYTES_MIN = 32 * KIB;
/** One step of compaction may write this share of the free space. */
const WORK_SHARE = 3 / 4;
/**
 * Limits a compacted segment to this share of `log.dirs.min.free.bytes`. Replication may use half
 * of that reserve, and the cleaner's copy of a segment must fit into the other half.
 */
const SEGMENT_SHARE = 1 / 3;
/** After a write has failed for lack of space, the disk counts as nearly full for this many checks: about a minute. */
const CAUTIOUS_LOOKS = 60;
/** Batches that were in flight behind a rejected one arrive within this time. */
const IN_FLIGHT_MS = 5000;
const NEARLY_FULL_MS = 10 * MINUTE_MS;
/** Shorter than the interval of retention checks, so that their copies do not keep a disk full. */
const JUST_FULL_MS = MINUTE_MS;

/** The journal repeats a blocked write many times within this time. */
const BLOCKED_MS = 1000;

interface DiskSpaceOptions {
  readonly host: Host;
  readonly path: string;
  /** `log.dirs.min.free.bytes`: `null` if it is not set, 0 for no limit. */
  readonly minFreeBytes: number | null;
  /** `brokers.per.machine`: each of these brokers counts only its own appends. 1 if omitted. */
  readonly brokerCount?: number;
  /** Logs one line when records are rejected, and when they are accepted again. */
  readonly report: Logger;
}

interface Measurement {
  readonly freeBytes: number;
  /** With less free space, clients' records are rejected. */
  readonly limitBytes: number;
  /** With less free space, the trash and delayed removals give way. */
  readonly tightBytes: number;
  readonly compactedSegmentBytes: number;
}

/** How much compaction may write before it frees the files that it replaces. */
export interface WorkSpace {
  /** This much leaves space for the directory's other writes. */
  readonly preferredBytes: number;
  /** For a step that cannot be made smaller. */
  readonly maxBytes: number;
}

export const UNLIMITED_SPACE: WorkSpace = {
  preferredBytes: Infinity,
  maxBytes: Infinity,
};

/** The free space with which compaction may write a segment of this size. */
export function freeBytesToRewrite(sizeBytes: number): number {
  return Math.ceil(sizeBytes / WORK_SHARE);
}

function workSpaceOf({ freeBytes, limitBytes }: Measurement): WorkSpace {
  // The reserve is used only if clients have all but reached it.
  const aboveBytes = freeBytes - limitBytes;
  const usableBytes = aboveBytes > limitBytes * MARGIN ? aboveBytes : freeBytes;
  return {
    preferredBytes: Math.max(WORK_BYTES_MIN, usableBytes / 2),
    maxBytes: freeBytes * WORK_SHARE,
  };
}

/** The free space of one directory. */
export class FreeSpace {
  readonly removals: DelayedRemovals;
  readonly #options: DiskSpaceOptions;
  /** Why records are rejected; `null` if they are not. */
  #rejection: string | null = null;
  #appendedBytes = 0;
  #isTight = false;
  /** Free bytes above half of the limit, at the last check. */
  #replicaBytes = Infinity;
  /** The size of a fetch that has not fit yet; 0 if there is none. */
  #waitingBytes = 0;
  #cautiousLooks = 0;
  /** When a check last found that the disk may fill up. */
  #nearlyFullMs = -Infinity;
  /** When a check last found that clients have all but reached the reserve. */
  #fullMs = -Infinity;
  #rejectedMs = -Infinity;
  #blocked: { readonly error: HostError; readonly timeMs: number } | null =
    null;
  #compactedSegmentBytes = Infinity;
  /** Appended bytes after which to check again. */
  #lookAfterBytes = LOOK_MIN_BYTES;

  constructor(options: DiskSpaceOptions) {
    this.#options = options;
    this.removals = new DelayedRemovals(
      options.host.clock,
      () => this.mayFillUp || this.#wasJustFull,
    );
  }

  /** Whether clients' records are rejected. */
  get isLow(): boolean {
    return this.#rejection !== null;
  }

  /** Whether replication has used up its half of the reserved space. */
  get isExhausted(): boolean {
    return this.#blocked !== null ||
      this.#replicaBytes < Math.max(EXHAUSTED_BYTES, this.#waitingBytes);
  }

  /**
   * The size up to which segments of a compacted log grow, so that the reserve is enough to
   * rewrite each. A size that the operator has set wins, unless the disk is nearly full.
   */
  compactedSegmentBytes({ isSegmentSizeSet }: TopicConfig): number {
    return isSegmentSizeSet && !this.mayFillUp
      ? Infinity
      : this.#compactedSegmentBytes;
  }

  /** Whether a follower may append this much. */
  hasSpaceToReplicate(sizeBytes: number): boolean {
    return this.#appendedBytes + sizeBytes <= this.#replicaBytes;
  }

  /** Whether a follower may append a fetch. If not, the directory is full until it may. */
  admitFetch(sizeBytes: number): boolean {
    // The machine's other brokers may have appended as much since the last check.
    const { brokerCount = 1 } = this.#options;
    if ((this.#appendedBytes + sizeBytes) * brokerCount <= this.#replicaBytes) {
      return true;
    }
    this.#waitingBytes = Math.max(this.#waitingBytes, sizeBytes);
    this.look();
    return this.hasSpaceToReplicate(sizeBytes);
  }

  /** Whether the disk is close enough to the limit that the trash has to give way. */
  get isTight(): boolean {
    return this.#isTight;
  }

  /** Whether a write may well fail for lack of space. */
  get mayFillUp(): boolean {
    return this.#isTight || this.#cautiousLooks > 0;
  }

  /** As `mayFillUp`, but it lasts, so that a purge frees all its partitions and not only the first. */
  get wasNearlyFull(): boolean {
    const nowMs = this.#options.host.clock.monotonicMs();
    return this.mayFillUp || nowMs - this.#nearlyFullMs < NEARLY_FULL_MS;
  }

  /** A write was rejected although there seemed to be space, as under a quota. */
  noteFull(): void {
    this.#cautiousLooks = CAUTIOUS_LOOKS;
    this.#rejectedMs = this.#options.host.clock.monotonicMs();
  }

  /** A write that acknowledgements wait for has found no space, whatever the file system reports. */
  noteBlocked(error: HostError): void {
    const isNew = this.#blocked === null;
    this.#blocked = { error, timeMs: this.#options.host.clock.monotonicMs() };
    this.noteFull();
    if (isNew) this.look();
  }

  /** The error of that write, until a check finds that it is no longer repeated. */
  get blockedBy(): HostError | null {
    return this.#blocked?.error ?? null;
  }

  /** Whether a batch was rejected for lack of space a moment ago. */
  get hasJustRejected(): boolean {
    const nowMs = this.#options.host.clock.monotonicMs();
    return nowMs - this.#rejectedMs < IN_FLIGHT_MS;
  }

  /** Counts what was appended. */
  appended(sizeBytes: number): void {
    this.#appendedBytes += sizeBytes;
    if (this.#appendedBytes >= this.#lookAfterBytes) this.look();
  }

  /** @throws {KafkaError} KAFKA_STORAGE_ERROR if clients' records are rejected. */
  assertEnough(): void {
    if (this.#rejection === null) return;
    this.#rejectedMs = this.#options.host.clock.monotonicMs();
    throw new KafkaError("KAFKA_STORAGE_ERROR", this.#rejection);
  }

  /** The space for a rewrite. Runs the delayed removals first if the disk would become tight. */
  async workSpace(wantedBytes: number): Promise<WorkSpace> {
    let space = this.#measure();
    if (
      space !== null && space.freeBytes - 2 * wantedBytes < space.tightBytes
    ) {
      await this.removals.runNow();
      space = this.#measure();
    }
    return space === null ? UNLIMITED_SPACE : workSpaceOf(space);
  }

  /**
   * The largest copy that may be written in order to free a segment. The reserve stays usable for
   * a moment after the disk was full, so that the first copy does not lower the limit for the next.
   *
   * @returns The limit after a number of bytes have been freed.
   */
  copyLimit(): (freedBytes: number) => number {
    const space = this.#measure();
    if (space === null) return () => Infinity;
    const usesReserve = this.#wasJustFull;
    return (freedBytes) => {
      const { preferredBytes, maxBytes } = workSpaceOf({
        ...space,
        freeBytes: space.freeBytes + freedBytes,
      });
      return usesReserve ? maxBytes : Math.min(preferredBytes, maxBytes);
    };
  }

  get #wasJustFull(): boolean {
    const nowMs = this.#options.host.clock.monotonicMs();
    return this.isLow || nowMs - this.#fullMs < JUST_FULL_MS;
  }

  /** Queries the file system. */
  look(): void {
    const { path, report, brokerCount = 1 } = this.#options;
    this.#appendedBytes = 0;
    if (this.#cautiousLooks > 0) this.#cautiousLooks--;
    const nowMs = this.#options.host.clock.monotonicMs();
    if (nowMs - (this.#blocked?.timeMs ?? 0) >= BLOCKED_MS) {
      this.#blocked = null;
    }
    const space = this.#measure();
    if (space === null) return;
    const { freeBytes, limitBytes, tightBytes } = space;
    this.#compactedSegmentBytes = space.compactedSegmentBytes;
    this.#isTight = freeBytes < tightBytes;
    this.#lookAfterBytes = Math.max(
      Math.min(LOOK_MIN_BYTES, limitBytes / 4 || Infinity),
      (freeBytes - limitBytes) / 2,
    ) / brokerCount;
    this.#replicaBytes = limitBytes === 0
      ? Infinity
      : freeBytes - limitBytes / 2;
    if (this.#waitingBytes <= this.#replicaBytes) this.#waitingBytes = 0;
    const isWaiting = this.#waitingBytes > 0;
    this.#isTight ||= isWaiting;
    if (this.mayFillUp) {
      this.#nearlyFullMs = nowMs;
      void this.removals.runNow();
    }
    if (isWaiting || freeBytes <= limitBytes * (1 + MARGIN)) {
      this.#fullMs = nowMs;
    }
    const wasLow = this.isLow;
    const { blockedBy } = this;
    if (
      blockedBy !== null || isWaiting ||
      freeBytes < (wasLow ? limitBytes * (1 + MARGIN) : limitBytes)
    ) {
      const waiting = isWaiting
        ? `replication needs ${this.#waitingBytes}, `
        : "";
      this.#rejection = blockedBy !== null
        ? `Log directory "${path}" is full: ${blockedBy.message}; writes resume when there is enough free space.`
        : `Log directory "${path}" is nearly full: ${freeBytes} bytes are ` +
          `free, ${waiting}and log.dirs.min.free.bytes keeps ${limitBytes}; writes ` +
          "resume when there is enough free space.";
      if (!wasLow) {
        report(
          this.#rejection,
          eventFacts({ kind: "disk-full", cause: this.#rejection }),
        );
      }
    } else if (wasLow) {
      this.#rejection = null;
      report(
        `Log directory "${path}" accepts writes again: ${freeBytes} bytes ` +
          "are free.",
        eventFacts({
          kind: "disk-recovered",
          cause:
            `"${path}" has ${freeBytes} bytes free, and accepts writes again`,
        }),
      );
    }
  }

  /** `null` if the file system reports nothing: it counts as large enough until a write fails. */
  #measure(): Measurement | null {
    const { host, path, minFreeBytes } = this.#options;
    try {
      const { freeBytes, totalBytes } = host.disk.space(path);
      const shareBytes = Math.floor(totalBytes * DEFAULT_SHARE);
      const defaultBytes = Math.min(DEFAULT_MIN_FREE_BYTES, shareBytes);
      const limitBytes = minFreeBytes ?? defaultBytes;
      const tightBytes = 2 * limitBytes + Math.min(TIGHT_MAX_BYTES, shareBytes);
      // A lower limit than the default would create too many files.
      const compactedSegmentBytes = Math.max(
        WORK_BYTES_MIN,
        Math.floor(Math.max(limitBytes, defaultBytes) * SEGMENT_SHARE),
      );
      return { freeBytes, limitBytes, tightBytes, compactedSegmentBytes };
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      return null;
    }
  }
}
