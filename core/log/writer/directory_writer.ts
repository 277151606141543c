// The queue of one log directory's disk calls, which a thread runs in order.
//
//   append       queued; the caller waits for `written` before it acknowledges
//   index write  queued, and nothing waits for them
//   other calls  queued, and the main thread waits a few milliseconds for the result.
//                If the disk is slower than that, the call stays queued and counts as done.
//
// On a nearly full disk, the main thread waits for appends and index writes too, and longer.
//
// Reads see the effect of queued calls (`directory_view.ts`). Since calls run in order, a
// killed process leaves the effect of a prefix of them, as it does without the thread.
//
// If an append fails, the later appends to its file fail too, and the log rolls back
// (`unwritten_appends.ts`). Any other call whose caller has moved on is retried while the
// disk is full, as if the disk were slow. After any other failure of such a call, nothing
// more is run and the directory goes offline.
//
// Until the thread is started and ready, and on hosts without threads, callers use the
// disk directly.

import { type Logger, WARN } from "../../platform/logging/logger.ts";
import { MIB } from "../../platform/base/units.ts";
import {
  type Clock,
  type Disk,
  type DiskThread,
  HostError,
} from "../../platform/host/host.ts";
import { isTransient } from "../directories/log_directory_state.ts";
import type { DirectWrites } from "./direct_writes.ts";
import type { QueuedCall } from "./queued_call.ts";
import { StallDetector, TICK_MS } from "./stall_detector.ts";
import { NameChanges } from "./name_changes.ts";
import { eventFacts } from "../../platform/logging/events.ts";

/** How long the main thread waits for a call other than an append. */
const WAIT_MS = 10;
/** How long it waits for any call on a nearly full disk, where a failure that comes in time does no harm. */
const CAUTIOUS_WAIT_MS = 1000;
/** After a wait times out, only a longer one is tried for this many times `WAIT_MS`. */
const WAIT_BACKOFF = 10;
/** How long one turn of the event loop may spend on feeding a backlog to the thread. */
const CATCH_UP_MS = 1;
/** From this many queued bytes on, producers are held back. */
const BACKLOG_BYTES = 16 * MIB;
/** From this many on, appends are rejected. */
const FULL_BYTES = 128 * MIB;
/** From this many on, other writes block the main thread. */
const BLOCKING_BYTES = 2 * FULL_BYTES;
/** What a queued call costs besides its bytes. */
const CALL_BYTES = 512;
/** Up to this size, appends wait for the requests that arrived with them, and share a wake-up. */
const WAKE_BYTES = 120 * 1024;
const SLOW_LOG_INTERVAL_MS = 10_000;
/** How long a call is retried without a free descriptor. Meanwhile the directory is only stalled. */
const SHORTAGE_MS_MAX = 600_000;

const CHECK_DEVICE = "Check the device's latency";
const RESOLVED = Promise.resolve();

/** The log directory that uses a writer. */
interface WriterOwner {
  /** `log.dir.stall.timeout.ms`. */
  stallTimeoutMs(): number;
  /** Whether the disk may fill up at any moment. */
  isNearlyFull(): boolean;
  /** A call has found the disk full. */
  onFull(): void;
  /** The error of a write to the journal that waits for space. */
  blockedBy(): HostError | null;
  onStallChanged(): void;
  /** A call has failed after its caller moved on. */
  onFailure(error: HostError): void;
  readonly report: Logger;
}

export class DirectoryWriter {
  readonly path: string;
  /** The queued calls that change names. Only the first, and independent ones, can be submitted. */
  readonly nameChanges: NameChanges = new NameChanges();
  /** `null` if every append goes to the thread. */
  directWrites: DirectWrites | null = null;
  readonly #clock: Clock;
  readonly #disk: Disk;
  /** Oldest first; the first `#submittedCount` are in the thread's queue. */
  #calls: QueuedCall[] = [];
  #submittedCount = 0;
  #queuedBytes = 0;
  #owner: WriterOwner | null = null;
  #thread: DiskThread | null = null;
  #state: "off" | "starting" | "running" | "unavailable" = "off";
  #failure: HostError | null = null;
  /** The call that the main thread is waiting for. */
  #awaited: QueuedCall | null = null;
  /** The oldest call when a wait last timed out. */
  #overdue: QueuedCall | null = null;
  /** Why the oldest call has failed, until a retry of it succeeds. */
  #retried: HostError | null = null;
  /** Whether nothing is submitted until the next tick. */
  #isBackingOff = false;
  #waitsFromMs = -Infinity;
  /** The length of the last wait that timed out. A longer one may still succeed. */
  #timedOutMs = WAIT_MS;
  #skipsWaits = false;
  #isWakeDue = false;
  #unannouncedBytes = 0;
  readonly #stalls = new StallDetector();
  #cancelTick: (() => void) | null = null;
  #slowLoggedMs = -Infinity;
  #isStalled = false;
  readonly #stallWatchers = new Set<() => void>();

  constructor(path: string, clock: Clock, disk: Disk) {
    this.path = path;
    this.#clock = clock;
    this.#disk = disk;
  }

  /** The thread that runs the calls; `null` while callers use the disk directly. */
  get thread(): DiskThread | null {
    return this.#state === "running" ? this.#thread : null;
  }

  get isIdle(): boolean {
    return this.#calls.length === 0;
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  get isBacklogged(): boolean {
    return this.#queuedBytes >= BACKLOG_BYTES;
  }

  get isFull(): boolean {
    return this.#queuedBytes >= FULL_BYTES;
  }

  get isNearlyFull(): boolean {
    return this.#owner?.isNearlyFull() === true;
  }

  /** Whether a call for which the main thread's wait timed out is still running. */
  get isBehind(): boolean {
    return this.#overdue?.isDone === false;
  }

  /** From when the queue or a sync has hung for `log.dir.stall.timeout.ms` until both are done. */
  get isStalled(): boolean {
    return this.#isStalled;
  }

  /** The error of the call that is being retried, such as a full disk's. */
  get retried(): HostError | null {
    return this.#retried ?? this.#owner?.blockedBy() ?? null;
  }

  /** @throws {HostError} If queued calls were dropped after a failure. */
  assertIntact(): void {
    if (this.#failure !== null) throw this.#failure;
  }

  /** Allows the thread to start, once the directory's logs are loaded. */
  attach(owner: WriterOwner): void {
    this.#owner = owner;
  }

  /** Ends the thread once the queue is empty. */
  detach(): void {
    this.#owner = null;
    this.drain(WAIT_MS);
    if (this.isIdle) this.#stop();
  }

  /** Starts the thread if it is needed now for the first time. */
  start(): void {
    if (this.#state !== "off" || this.#owner === null) return;
    this.#state = "starting";
    try {
      this.#thread = this.#disk.startThread?.({
        onReady: () => this.#state = "running",
        onProgress: () => this.#progressed(),
        onDeath: (reason) => this.#died(reason),
      }) ?? null;
      if (this.#thread === null) this.#state = "unavailable";
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      this.#died(error.message);
    }
  }

  /** Queues a call without waiting for it. */
  queue(queued: QueuedCall): void {
    this.#add(queued);
    this.#unannouncedBytes += sizeOf(queued);
    if (this.#unannouncedBytes >= WAKE_BYTES) {
      this.#unannouncedBytes = 0;
      return this.#thread!.wake();
    }
    if (this.#isWakeDue) return;
    this.#isWakeDue = true;
    void RESOLVED.then(this.#wake);
  }

  /**
   * Queues a call and waits for it, unless the disk is slow.
   *
   * @throws {HostError} If it failed meanwhile.
   */
  run(queued: QueuedCall): void {
    if (this.#skipsWaits) return this.queue(queued);
    this.#add(queued);
    this.#awaited = queued;
    const waitMs = this.isNearlyFull ? CAUTIOUS_WAIT_MS : WAIT_MS;
    const isSlow = waitMs <= this.#timedOutMs &&
      (this.isBehind || this.#clock.monotonicMs() < this.#waitsFromMs);
    if (this.#queuedBytes >= BLOCKING_BYTES) this.drain(Infinity);
    else if (!isSlow && !this.drain(waitMs)) {
      this.#overdue = this.#calls[0];
      this.#timedOutMs = waitMs;
      this.#waitsFromMs = this.#clock.monotonicMs() + WAIT_BACKOFF * WAIT_MS;
    }
    this.#awaited = null;
    if (!this.isIdle) this.#thread!.wake();
    if (queued.error !== null) throw queued.error;
  }

  /** Treats the calls of `change` as on a slow disk, which saves a round trip to the thread for each. */
  withoutWaiting(change: () => void): void {
    this.#skipsWaits = true;
    try {
      change();
    } finally {
      this.#skipsWaits = false;
    }
  }

  /** Blocks until the queue is empty or the time is up. @returns Whether it is empty. */
  drain(timeoutMs: number): boolean {
    const endMs = this.#clock.monotonicMs() + timeoutMs;
    while (!this.isIdle) {
      if (this.#isBackingOff) {
        if (timeoutMs === Infinity) this.#fail(this.#retried!.message);
        break;
      }
      const leftMs = endMs - this.#clock.monotonicMs();
      const isInTime = leftMs > 0 && this.#thread!.wait(leftMs);
      this.#collect();
      if (!isInTime) break;
    }
    if (!this.isIdle) this.#thread!.wake();
    return this.isIdle;
  }

  /** Resolves when the calls that are queued now are done; `null` if there are none. */
  whenDone(): Promise<void> | null {
    return this.#calls.at(-1)?.written.catch(() => {}) ?? null;
  }

  /**
   * Waits for work on this disk; the work continues either way.
   *
   * @throws {HostError} `timedOut` if the disk is stalled, or stalls meanwhile.
   */
  unlessStalled<T>(work: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const giveUp = () =>
        reject(
          new HostError(
            "timedOut",
            `The disk of "${this.path}" does not respond`,
          ),
        );
      if (this.#isStalled) return giveUp();
      this.#stallWatchers.add(giveUp);
      work().then(resolve, reject)
        .finally(() => this.#stallWatchers.delete(giveUp));
    });
  }

  /** Lets a sync that acknowledgements wait for stall the directory, as a queued call can. */
  watchSync(sync: Promise<void>): void {
    if (this.#owner === null) return;
    this.#stalls.noteSyncBegun();
    this.#cancelTick ??= this.#clock.after(TICK_MS, this.#ticked);
    sync.then(this.#synced, this.#synced);
  }

  readonly #synced = (): void => {
    this.#stalls.noteSyncEnded();
    if (this.#isStalled && this.isIdle) this.#setStalled(false);
  };

  get #isSyncOverdue(): boolean {
    return this.#stalls.syncWaitMs >=
      (this.#owner?.stallTimeoutMs() ?? Infinity);
  }

  readonly #wake = (): void => {
    this.#isWakeDue = false;
    this.#unannouncedBytes = 0;
    this.thread?.wake();
  };

  #add(queued: QueuedCall): void {
    const { node, changesNames } = queued;
    this.#stalls.noteQueued(queued);
    this.#calls.push(queued);
    this.#queuedBytes += sizeOf(queued);
    node?.retain();
    if (changesNames) this.nameChanges.add(queued);
    if (node !== null && changesNames) node.creation = queued;
    else node?.pending.push(queued);
    this.#submit();
    // The caller may reuse its buffer.
    if (!queued.isSubmitted) queued.keepBytes();
    this.#cancelTick ??= this.#clock.after(TICK_MS, this.#ticked);
  }

  #submit(): void {
    while (this.#submittedCount < this.#calls.length && !this.#isBackingOff) {
      const next = this.#calls[this.#submittedCount];
      if (
        next.changesNames && !next.isIndependent &&
        next !== this.nameChanges.oldest
      ) return;
      if (!this.#thread!.submit(next.call)) return;
      next.isSubmitted = true;
      this.#submittedCount++;
    }
  }

  #progressed(): void {
    this.#collect();
    if (this.#submittedCount < this.#calls.length && !this.isBehind) {
      this.drain(CATCH_UP_MS);
    } else if (!this.isIdle) this.#thread!.wake();
  }

  /** Takes the thread's results, and gives it more calls. */
  #collect(): void {
    if (this.isIdle) return;
    const { doneCount, error } = this.#thread!.take();
    this.#submittedCount -= doneCount;
    if (doneCount > 0) {
      this.#retried = null;
      this.#stalls.noteDone(doneCount);
    }
    for (const done of this.#calls.splice(0, doneCount)) this.#end(done, null);
    if (error !== null) this.#firstFailed(error);
    if (!this.isIdle) return this.#submit();
    if (this.#isStalled && !this.#isSyncOverdue) this.#setStalled(false);
    if (this.#owner === null) this.#stop();
  }

  #firstFailed(error: HostError): void {
    const [failed] = this.#calls;
    this.#submittedCount = 0;
    for (const each of this.#calls) {
      if (each.isSubmitted) each.keepBytes();
      each.isSubmitted = false;
    }
    if (error.kind === "noSpace") this.#owner?.onFull();
    const dropped = failed === this.#awaited ? [failed] : undoable(failed);
    if (dropped !== null) {
      const isDropped = new Set(dropped);
      this.#calls = this.#calls.filter((each) => !isDropped.has(each));
      for (const each of dropped) this.#end(each, error);
      return;
    }
    // Descriptors may be held by calls that wait for this one, so that retry must end.
    const isHopeless = this.#owner === null ||
      (error.kind === "tooManyFiles" &&
        this.#stalls.ageMs(failed) >= SHORTAGE_MS_MAX);
    if (!isTransient(error) || isHopeless) return this.#fail(error.message);
    if (error.kind === "tooManyFiles") this.#calls = closesFirst(this.#calls);
    this.#retried = error;
    this.#overdue = failed;
    this.#isBackingOff = this.#calls[0] === failed;
  }

  #end(queued: QueuedCall, error: HostError | null): void {
    const { node, changesNames } = queued;
    this.#queuedBytes -= sizeOf(queued);
    if (changesNames) this.nameChanges.removeOldest();
    if (node !== null && changesNames) node.creation = null;
    else node?.pending.shift();
    node?.release();
    queued.finish(error);
  }

  #died(reason: string): void {
    const line = `The writer thread of "${this.path}" has ended: ${reason}`;
    if (!this.isIdle) return this.#fail(line);
    this.#owner?.report(`${line}. The main thread writes instead`, WARN);
    this.#stop();
    this.#state = "unavailable";
  }

  /** Drops all queued calls: what they leave on the disk is what a crash would. */
  #fail(message: string): void {
    const failure = this.#failure = new HostError("io", message);
    for (const each of this.#calls.splice(0)) this.#end(each, failure);
    this.#submittedCount = 0;
    this.#isBackingOff = false;
    this.#isStalled = false;
    this.#stop();
    this.#state = "unavailable";
    const owner = this.#owner;
    // Later, because the caller may be in the middle of a change.
    queueMicrotask(() => owner?.onFailure(failure));
  }

  #stop(): void {
    this.#cancelTick?.();
    this.#cancelTick = null;
    this.#thread?.close();
    this.#thread = null;
    if (this.#state !== "unavailable") this.#state = "off";
  }

  readonly #ticked = (): void => {
    this.#cancelTick = null;
    this.#stalls.tick(this.#calls[0]);
    this.#isBackingOff = false;
    this.#progressed();
    const owner = this.#owner;
    if (this.isIdle && !(owner !== null && this.#stalls.isSyncing)) return;
    this.#cancelTick ??= this.#clock.after(TICK_MS, this.#ticked);
    if (owner === null || this.#isStalled) return;
    const advice = this.retried?.message ?? CHECK_DEVICE;
    if (this.#isSyncOverdue) {
      const waitMs = this.#stalls.syncWaitMs;
      const waiting = `an fsync has waited for ${waitMs} ms`;
      return this.#stall(owner, waiting, waitMs, advice);
    }
    if (this.isIdle) return;
    const oldest = this.#calls[0];
    const ageMs = this.#stalls.ageMs(oldest);
    if (ageMs > 0) this.#overdue = oldest;
    const nowMs = this.#clock.monotonicMs();
    const waiting = `${describe(oldest)} has waited for ${ageMs} ms`;
    const verdict = this.#stalls.judge(oldest, owner.stallTimeoutMs());
    if (verdict === "stalled") {
      this.#stall(owner, waiting, ageMs, advice);
    } else if (
      verdict === "slow" && nowMs - this.#slowLoggedMs >= SLOW_LOG_INTERVAL_MS
    ) {
      this.#slowLoggedMs = nowMs;
      owner.report(
        `Slow disk: ${waiting}, and so do the other writes to its log directory. ${advice}`,
        WARN,
      );
    }
  };

  #stall(
    owner: WriterOwner,
    waiting: string,
    ageMs: number,
    advice: string,
  ): void {
    owner.report(
      `Log directory "${this.path}" is stalled: ${waiting}. ` +
        `It rejects writes and gives up its leaderships until that is done. ${advice}`,
      eventFacts({
        kind: "disk-stalled",
        cause:
          `a write to "${this.path}" has waited for ${ageMs} ms, so the directory rejects writes and gives up its leaderships`,
      }),
    );
    this.#setStalled(true);
  }

  #setStalled(isStalled: boolean): void {
    this.#isStalled = isStalled;
    const owner = this.#owner;
    for (const giveUp of isStalled ? this.#stallWatchers : []) giveUp();
    queueMicrotask(() => {
      if (!isStalled) {
        owner?.report(
          `Log directory "${this.path}" responds again`,
          eventFacts({
            kind: "disk-recovered",
            cause: `"${this.path}" responds again`,
          }),
        );
      }
      owner?.onStallChanged();
    });
  }
}

/** A failed append and those after it, if their log can still roll them back. */
function undoable({ node, call }: QueuedCall): QueuedCall[] | null {
  const isUndoable = call.kind === "append" &&
    node!.pending.every((each) =>
      each.call.kind === "append" && !each.isPinned
    );
  return isUndoable ? [...node!.pending] : null;
}

/** Moves the calls to the front that close a file for which nothing else is queued. */
function closesFirst(calls: readonly QueuedCall[]): QueuedCall[] {
  const inUse = new Set<number>();
  const closes: QueuedCall[] = [];
  const others: QueuedCall[] = [];
  for (const each of calls) {
    const { call } = each;
    const isFree = call.kind === "close" && !inUse.has(call.fileId);
    if ("fileId" in call) inUse.add(call.fileId);
    (isFree ? closes : others).push(each);
  }
  return [...closes, ...others];
}

function sizeOf({ call }: QueuedCall): number {
  return CALL_BYTES + ("bytes" in call ? call.bytes.length : 0);
}

function describe({ call, node }: QueuedCall): string {
  const path = call.path || node?.path;
  return path ? `a write to "${path}"` : "the closing of a file";
}
