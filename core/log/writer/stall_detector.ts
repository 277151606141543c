// Decides when a queue of disk calls is slow, and when it is stalled. Time counts in
// ticks of a timer, so that a pause of the whole process is not blamed on the disk.

import type { QueuedCall } from "./queued_call.ts";

export const TICK_MS = 250;
const SLOW_MS = 1000;

export class StallDetector {
  #tick = 0;
  /** How many calls have succeeded, and when the last one did. */
  #doneCount = 0;
  #progressTick = 0;
  /** The syncs in progress, and when the last one ended or the first began. */
  #syncCount = 0;
  #syncTick = 0;

  /** @param oldest The oldest queued call. A sync waits for a slow queue, which is judged by itself. */
  tick(oldest: QueuedCall | undefined): void {
    this.#tick++;
    if (oldest !== undefined && this.ageMs(oldest) > 0) {
      this.#syncTick = this.#tick;
    }
  }

  noteQueued(queued: QueuedCall): void {
    queued.tick = this.#tick;
    queued.doneCountBefore = this.#doneCount;
  }

  noteDone(count: number): void {
    this.#doneCount += count;
    this.#progressTick = this.#tick;
  }

  noteSyncBegun(): void {
    if (this.#syncCount++ === 0) this.#syncTick = this.#tick;
  }

  noteSyncEnded(): void {
    this.#syncCount--;
    this.#syncTick = this.#tick;
  }

  get isSyncing(): boolean {
    return this.#syncCount > 0;
  }

  /** For how long syncs have been in progress without any ending, at least. */
  get syncWaitMs(): number {
    return this.isSyncing ? this.#msSince(this.#syncTick) : -Infinity;
  }

  /** How long a call has waited, at least. */
  ageMs(queued: QueuedCall): number {
    return this.#msSince(queued.tick);
  }

  /** A long queue that finishes a call per second is only slow. */
  judge(oldest: QueuedCall, timeoutMs: number): "fine" | "slow" | "stalled" {
    const ageMs = this.ageMs(oldest);
    const isCrawling =
      this.#doneCount - oldest.doneCountBefore < ageMs / SLOW_MS;
    const isStill = this.#msSince(this.#progressTick) >= timeoutMs;
    if (ageMs >= timeoutMs && (isCrawling || isStill)) return "stalled";
    return ageMs >= SLOW_MS ? "slow" : "fine";
  }

  #msSince(tick: number): number {
    return (this.#tick - tick - 1) * TICK_MS;
  }
}
