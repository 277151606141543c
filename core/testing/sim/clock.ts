// The clock of one simulated node: virtual time with its own drift, and a wall clock that
// may jump.

import type { Clock } from "../../platform/host/host.ts";
import { SimCrash, type SimLife } from "./process.ts";
import type { SimLoop } from "./loop.ts";

/** 2025-01-01T00:00:00Z: the default start of the wall clock. */
const WALL_START_MS = 1_735_689_600_000;

export interface SimClockOptions {
  /** Added to the wall clock, in milliseconds. */
  readonly skewMs?: number;
  /** Drift in parts per million; negative if the clock runs slow. */
  readonly driftPpm?: number;
}

/** A node's clocks. They survive the node's crashes, as hardware does. */
export class SimClock {
  readonly #loop: SimLoop;
  readonly #rate: number;
  #wallStartMs: number;

  constructor(loop: SimLoop, options: SimClockOptions = {}) {
    this.#loop = loop;
    this.#rate = 1 + (options.driftPpm ?? 0) / 1e6;
    this.#wallStartMs = WALL_START_MS + (options.skewMs ?? 0);
  }

  monotonicMs(): number {
    return this.#loop.nowMs * this.#rate;
  }

  wallMs(): number {
    return Math.floor(this.#wallStartMs + this.monotonicMs());
  }

  /** Moves the wall clock, forward or back; the monotonic one stays. */
  jumpWall(byMs: number): void {
    this.#wallStartMs += byMs;
  }

  /** The virtual time in which this clock advances by the delay. Rounding never makes a timer early. */
  #virtualMs(delayMs: number): number {
    if (delayMs === 0) return 0;
    const { nowMs } = this.#loop;
    const dueMs = this.monotonicMs() + delayMs;
    let virtualMs = delayMs / this.#rate;
    while ((nowMs + virtualMs) * this.#rate < dueMs) {
      virtualMs += (nowMs + virtualMs) * Number.EPSILON;
    }
    return virtualMs;
  }

  /** The clock for one run of the node's process; its timers end with that run. */
  during(life: SimLife): Clock {
    const clock: Clock = {
      monotonicMs: () => this.monotonicMs(),
      wallMs: () => this.wallMs(),
      afterOthers: (run) => void clock.after(0, run),
      after: (delayMs, run) => {
        if (life.isOver) return () => {};
        const virtualMs = this.#virtualMs(Math.max(0, delayMs || 0));
        let isCalledOff = false;
        const ring = () => {
          if (life.isOver || isCalledOff) return;
          try {
            run();
          } catch (error) {
            if (!(error instanceof SimCrash)) throw error;
          }
        };
        const callOff = this.#loop.schedule(
          virtualMs,
          () => life.whenAwake(this.#loop, ring),
        );
        return () => {
          isCalledOff = true;
          callOff();
        };
      },
    };
    return clock;
  }
}
