// Tracks segments that were removed from a log until their files are deleted.
//
// Segments replaced by compaction are renamed at once, so that startup ignores them,
// and unlinked when no read can still be using them (`file.delete.delay.ms`), or as soon as
// the disk is tight.
//
// Segments removed from the front, when the log start offset advances, are deleted in
// an order in which a crash at any step leaves no gap in the log:
//
//   leave ─► the new start is in the checkpoint, durably ─► .deleted ─► fsync of the
//   folder ─► file.delete.delay.ms ─► unlink
//
// Startup drops any segment before the log start offset. If the disk is too full to
// write the checkpoint, the segments are renamed one by one, each durably before the
// next. A crash then leaves a contiguous suffix of the log, which needs no checkpoint.

import { Serial } from "../../platform/base/serial.ts";
import type { Clock } from "../../platform/host/host.ts";
import { finalSync } from "../../platform/host/final_sync.ts";
import type { LogDirectoryState } from "../directories/log_directory_state.ts";
import type { Segment } from "./segment.ts";
import { JobTurn, runInTurn } from "../../platform/host/turns.ts";
import { BACKGROUND_BACKOFF_MS } from "../../platform/base/backoff.ts";
import type { DelayedRemovals } from "../directories/delayed_removals.ts";

/** The files of this many segments are renamed in one step, or fewer if the disk is slow. */
const STEP_SEGMENTS = 8;

/** What a removal needs of its log. */
interface RemovalsOptions {
  readonly clock: Clock;
  readonly directory: LogDirectoryState;
  /** Without it, files always wait for their whole delay. */
  readonly delayed?: DelayedRemovals;
  /** Makes names in the log's folder survive a crash. */
  readonly syncFolder: () => Promise<void>;
  /**
   * Writes the log start offset to its checkpoint.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  readonly saveStart: () => Promise<void>;
  /** Called when segments that were removed from the front have been renamed, in steps up to an offset. */
  readonly onRenamed: (endOffset: number) => void;
  /** Called when files have been unlinked after their delay. */
  readonly onUnlinked: () => void;
}

/** The segments of one log that wait to be unlinked. */
export class SegmentRemovals {
  readonly #options: RemovalsOptions;
  readonly #cancels = new Set<() => void>();
  readonly #unlinks = new Serial();
  readonly #lettingGo = new Set<Promise<void>>();
  /** All that still have files. */
  readonly #waiting = new Set<Segment>();
  /** Those among them that a start may still find under their own names. */
  #leaving: readonly Segment[] = [];
  #isStopped = false;

  constructor(options: RemovalsOptions) {
    this.#options = options;
  }

  /** Segments that were removed from the front and that a crash may bring back, oldest first. */
  get leaving(): readonly Segment[] {
    return this.#leaving;
  }

  /**
   * Renames the files of segments now, and unlinks them later.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed.
   */
  add(segments: readonly Segment[], delayMs: number): void {
    for (const segment of segments) this.#waiting.add(segment);
    this.#rename(segments);
    this.#unlinkLater(segments, delayMs);
  }

  /**
   * Deletes segments at the front, after the log start offset has moved past them. A disk
   * failure meanwhile takes the directory offline.
   */
  leave(segments: readonly Segment[], delayMs: number): void {
    for (const segment of segments) this.#waiting.add(segment);
    this.#leaving = [...this.#leaving, ...segments];
    this.#startLettingGo(segments, delayMs);
  }

  /** Immediately unlinks the files that only wait for readers: there are none any more. */
  async finish(): Promise<void> {
    await Promise.all(this.#lettingGo);
    await this.#unlink([...this.#waiting].filter((each) => each.isDeleted));
  }

  /** Leaves what still waits to the next start. */
  stop(): void {
    this.#isStopped = true;
    for (const cancel of this.#cancels) cancel();
    this.#cancels.clear();
    for (const segment of this.#waiting) segment.close();
    this.#waiting.clear();
  }

  #startLettingGo(segments: readonly Segment[], delayMs: number): void {
    const running = this.#letGo(segments, delayMs).catch((error) => {
      this.#options.directory.toStorageError(error);
      if (!this.#goesOn) return;
      // For example, too many open files.
      this.#after(
        BACKGROUND_BACKOFF_MS,
        () => this.#startLettingGo(segments, delayMs),
      );
    }).finally(() => this.#lettingGo.delete(running));
    this.#lettingGo.add(running);
  }

  async #letGo(segments: readonly Segment[], delayMs: number): Promise<void> {
    const isStartSaved = await this.#isStartSaved();
    const groups = isStartSaved ? [segments] : segments.map((each) => [each]);
    for (const group of groups) {
      await this.#inSteps(group, (segment) => this.#rename([segment]));
      if (!this.#goesOn) return;
      await finalSync(this.#options.syncFolder);
    }
    if (!this.#goesOn) return;
    const renamed = new Set(segments);
    this.#leaving = this.#leaving.filter((each) => !renamed.has(each));
    await this.#inSteps(
      segments,
      (_, next) => this.#options.onRenamed(next?.baseOffset ?? Infinity),
    );
    if (this.#goesOn) this.#unlinkLater(segments, delayMs);
  }

  /** Even the first step takes its turn: many logs may have waited for the same checkpoint. */
  async #inSteps(
    segments: readonly Segment[],
    visit: (segment: Segment, next: Segment | undefined) => void,
  ): Promise<void> {
    const { clock } = this.#options;
    let at = 0;
    const step = (): void => {
      const turn = new JobTurn(clock);
      const end = Math.min(at + STEP_SEGMENTS, segments.length);
      while (at < end && this.#goesOn) {
        visit(segments[at], segments[at + 1]);
        at++;
        if (turn.isOver()) return;
      }
    };
    while (at < segments.length && this.#goesOn) await runInTurn(clock, step);
  }

  async #isStartSaved(): Promise<boolean> {
    try {
      await this.#options.saveStart();
      return true;
    } catch {
      // The directory is offline, or full.
      return false;
    }
  }

  get #goesOn(): boolean {
    return !this.#isStopped && this.#options.directory.isOnline;
  }

  #rename(segments: readonly Segment[]): void {
    this.#options.directory.guardWhole(() => {
      for (const segment of segments) {
        if (!segment.isDeleted) segment.markDeleted();
      }
    });
  }

  #unlinkLater(segments: readonly Segment[], delayMs: number): void {
    const { clock, delayed = clock } = this.#options;
    const cancel = delayed.after(delayMs, async () => {
      this.#cancels.delete(cancel);
      await runInTurn(clock, () => this.#unlink(segments));
      if (this.#goesOn) this.#options.onUnlinked();
    });
    this.#cancels.add(cancel);
  }

  #after(delayMs: number, run: () => void): void {
    const cancel = this.#options.clock.after(delayMs, () => {
      this.#cancels.delete(cancel);
      run();
    });
    this.#cancels.add(cancel);
  }

  #unlink(segments: readonly Segment[]): Promise<void> {
    return this.#unlinks.run(() => this.#unlinkEach(segments));
  }

  async #unlinkEach(segments: readonly Segment[]): Promise<void> {
    try {
      for (const segment of segments) {
        if (!this.#goesOn || !this.#waiting.has(segment)) continue;
        await segment.unlink();
        this.#waiting.delete(segment);
      }
    } catch (error) {
      // The folder of a log that was deleted meanwhile has another name.
      if (!this.#isStopped) this.#options.directory.toStorageError(error);
    }
  }
}
