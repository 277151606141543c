// Batch scheduling: under heavy load, a server does not preempt other processes to
// serve each request the moment it arrives. If a core is free this changes nothing. If
// none is, requests accumulate for a millisecond or two and are served together with
// warm CPU caches, in two thirds of the CPU time.
//
// The cost: requests wait one time slice longer.
//
// Source: sched(7), SCHED_BATCH.

import { MIB } from "../../base/units.ts";
import { usesTuningCalls } from "./fast_paths.ts";
import { linux } from "./libc.ts";

const SCHED_OTHER = 0;
const SCHED_BATCH = 3;

/** Traffic counts as bulk from this many bytes in this time, in reads of at least this size. */
const BULK_BYTES = MIB;
const LOOK_MS = 200;
export const BULK_READ_BYTES = 8192;

/** Detects when bulk traffic begins and ends; without any it sets no timer. */
export class BulkWatch {
  readonly #later: typeof unlessEnded;
  readonly #onChange: (isBulk: boolean) => void;
  #bytes = 0;
  #isBulk = false;

  constructor(later = unlessEnded, onChange = scheduleForBulk) {
    this.#later = later;
    this.#onChange = onChange;
  }

  received(count: number): void {
    if (count < BULK_READ_BYTES) return;
    const isLooking = this.#isBulk || this.#bytes > 0;
    this.#bytes += count;
    if (!isLooking) this.#lookLater();
  }

  #lookLater(): void {
    this.#later(LOOK_MS, () => this.#look());
  }

  #look(): void {
    const isBulk = this.#bytes >= BULK_BYTES;
    this.#bytes = 0;
    if (isBulk !== this.#isBulk) this.#onChange(this.#isBulk = isBulk);
    if (isBulk) this.#lookLater();
  }
}

function unlessEnded(delayMs: number, run: () => void): void {
  Deno.unrefTimer(setTimeout(run, delayMs));
}

let isOursToChoose: boolean | undefined;
let isBulkNow = false;

/** Starts a thread with the ordinary policy. It would otherwise inherit SCHED_BATCH and keep it. */
export function withoutBulkScheduling<T>(start: () => T): T {
  if (!isBulkNow) return start();
  scheduleForBulk(false);
  try {
    return start();
  } finally {
    scheduleForBulk(true);
  }
}

/** Sets the calling thread's policy. A policy that it was started with stays. */
export function scheduleForBulk(isBulk: boolean): void {
  const system = linux();
  if (system === null || !usesTuningCalls()) return;
  isOursToChoose ??= system.sched_getscheduler(0) === SCHED_OTHER;
  if (!isOursToChoose) return;
  isBulkNow = isBulk;
  system.sched_setscheduler(
    0,
    isBulk ? SCHED_BATCH : SCHED_OTHER,
    new Int32Array(1),
  );
}
