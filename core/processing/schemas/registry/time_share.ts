// Shares a registry's thread among principals. Each has one request and one batch in progress, and
// waits after a long step for as long as that took, so that the others get at least half of the time.

import { Serial } from "../../../platform/base/serial.ts";
import { type Clock, sleep } from "../../../platform/host/host.ts";

/** Shorter steps only take turns. */
const LONG_STEP_MS = 20;

/** One principal's use of the thread. */
export class TimeShare {
  readonly requests: Serial = new Serial();
  readonly batches: Serial = new Serial();
  #resumeMs = -Infinity;

  /** @param onStep Called before each step. */
  constructor(
    readonly principal: string,
    private readonly clock: Clock,
    private readonly onStep: () => void,
  ) {}

  /** Begins a step of synchronous work. @returns The function that ends it. */
  begin(): () => void {
    this.onStep();
    const startMs = this.clock.monotonicMs();
    return () => {
      const nowMs = this.clock.monotonicMs();
      if (nowMs - startMs <= LONG_STEP_MS) return;
      this.#resumeMs = Math.max(this.#resumeMs, nowMs) + nowMs - startMs;
    };
  }

  /** Runs one step, once the principal may. @returns A promise only if it must wait. */
  step<T>(work: () => T): T | Promise<T> {
    if (this.isThrottled) return this.ready().then(() => this.step(work));
    const end = this.begin();
    try {
      return work();
    } finally {
      end();
    }
  }

  get isThrottled(): boolean {
    return this.clock.monotonicMs() < this.#resumeMs;
  }

  async ready(): Promise<void> {
    while (this.isThrottled) {
      await sleep(
        this.clock,
        Math.ceil(this.#resumeMs - this.clock.monotonicMs()),
      );
    }
  }
}

export class TimeShares {
  readonly #shares = new Map<
    string,
    { readonly share: TimeShare; jobCount: number }
  >();

  constructor(
    private readonly clock: Clock,
    private readonly onStep: (principal: string) => void,
  ) {}

  async use<T>(
    principal: string,
    job: (share: TimeShare) => Promise<T>,
  ): Promise<T> {
    const entry = this.#shares.get(principal) ??
      {
        share: new TimeShare(
          principal,
          this.clock,
          () => this.onStep(principal),
        ),
        jobCount: 0,
      };
    this.#shares.set(principal, entry);
    entry.jobCount++;
    try {
      return await job(entry.share);
    } finally {
      void entry.share.ready().then(() => {
        if (--entry.jobCount === 0) this.#shares.delete(principal);
      });
    }
  }
}
