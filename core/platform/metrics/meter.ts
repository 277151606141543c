// A total and its recent rates. The hot path increments a field; rates are computed at
// each tick as moving averages, like a machine's load average.

/** The interval between ticks. */
export const TICK_MS = 5000;

/** The time since the previous tick, computed once for all meters. */
export class Tick {
  readonly seconds: number;
  /** The weight of the new sample in the averages of 1, 5 and 15 minutes. */
  readonly weights: readonly number[];

  constructor(elapsedMs: number) {
    this.seconds = Math.max(1, elapsedMs) / 1000;
    this.weights = [60, 300, 900].map((span) =>
      1 - Math.exp(-this.seconds / span)
    );
  }
}

/** A counter with moving-average rates. Rates are per second. */
export class Meter {
  count = 0;
  oneMinuteRate = 0;
  fiveMinuteRate = 0;
  fifteenMinuteRate = 0;
  /** The time from its creation to the last tick. */
  seconds = 0;
  #tickedCount = 0;

  get meanRate(): number {
    return this.seconds === 0 ? 0 : this.#tickedCount / this.seconds;
  }

  tick({ seconds, weights }: Tick): void {
    const rate = (this.count - this.#tickedCount) / seconds;
    if (this.seconds === 0) {
      this.oneMinuteRate = this.fiveMinuteRate = this.fifteenMinuteRate = rate;
    }
    this.oneMinuteRate += weights[0] * (rate - this.oneMinuteRate);
    this.fiveMinuteRate += weights[1] * (rate - this.fiveMinuteRate);
    this.fifteenMinuteRate += weights[2] * (rate - this.fifteenMinuteRate);
    this.#tickedCount = this.count;
    this.seconds += seconds;
  }
}

/** Ticks every field of `owner` that is a meter. */
export function tickFields(owner: object, tick: Tick): void {
  for (const field of Object.values(owner)) {
    if (field instanceof Meter) field.tick(tick);
  }
}
