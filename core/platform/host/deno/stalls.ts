// Detects event loop stalls and slow synchronous disk calls in this process.

import { monotonicMs } from "../linux/clock.ts";
import type { Delays } from "../vitals.ts";

/** Delays from this length on are counted. */
export const COUNTED_MS = 100;
/** Delays from this length on are also logged. */
const LOGGED_MS = 1000;
/** A stall is measured as the lateness of a timer, so up to this much too short. */
const SAMPLE_MS = 100;
/** At most one line of each kind is logged in this time. */
const LOG_INTERVAL_MS = 10_000;

/** Counts delays of one kind, and decides which ones are logged. */
export class DelayCounter implements Delays {
  count = 0;
  seconds = 0;
  #loggedMs = -Infinity;

  /** @returns Whether to log this delay. */
  add(durationMs: number, nowMs: number): boolean {
    if (durationMs < COUNTED_MS) return false;
    this.count++;
    this.seconds += durationMs / 1000;
    if (durationMs < LOGGED_MS || nowMs - this.#loggedMs < LOG_INTERVAL_MS) {
      return false;
    }
    this.#loggedMs = nowMs;
    return true;
  }
}

export const loopStalls = new DelayCounter();
export const slowDiskCalls = new DelayCounter();

let warn: ((line: string) => void) | null = null;
/** Time in synchronous disk calls since the last sample. */
let diskMs = 0;

/** Records a synchronous disk call that began at `beganMs` of `performance.now()`. @returns Its duration. */
export function diskCallEnded(
  beganMs: number,
  action: string,
  path: string,
): number {
  const nowMs = monotonicMs();
  const durationMs = nowMs - beganMs;
  diskMs += durationMs;
  if (!slowDiskCalls.add(durationMs, nowMs) || warn === null) return durationMs;
  const line = `Slow disk: it took ${Math.round(durationMs)} ms to ${action} ` +
    `"${path}", and no request was served meanwhile. Check the device's latency`;
  // Later, because the caller may be in the middle of a change.
  queueMicrotask(() => warn?.(line));
  return durationMs;
}

/** Records that the main thread has waited for a writer thread. */
export function waitedForDisk(durationMs: number): void {
  diskMs += durationMs;
}

/** Starts to sample the event loop. The timer does not keep the process alive. */
export function watchStalls(onWarning: (line: string) => void): void {
  const isWatching = warn !== null;
  warn = onWarning;
  if (isWatching) return;
  let sampledMs = performance.now();
  diskMs = 0;
  Deno.unrefTimer(setInterval(() => {
    const nowMs = performance.now();
    const lateMs = nowMs - sampledMs - SAMPLE_MS;
    if (loopStalls.add(lateMs, nowMs)) warn!(stallLine(lateMs, diskMs));
    sampledMs = nowMs;
    diskMs = 0;
  }, SAMPLE_MS));
}

function stallLine(stallMs: number, inDiskCallsMs: number): string {
  const advice = inDiskCallsMs > stallMs / 2
    ? "Check the latency of the data disks"
    : "Check CPU limits, swapping and the request log";
  return `The event loop stalled for ${Math.round(stallMs)} ms, ` +
    `${
      Math.round(Math.min(stallMs, inDiskCallsMs))
    } ms of them in disk calls. ${advice}`;
}
