// A histogram that stores no values: 64 counters, each for values up to √2 times as
// large as those of the previous one.
//
// The counters decay at each tick, so that quantiles reflect the last few minutes,
// while count, mean and extremes cover all time. Both match Kafka.

import { Meter, type Tick } from "./meter.ts";

const COUNTER_COUNT = 64;
const STEPS_MAX = 2 ** 31;
/** The lower bound of each counter, in steps; the first is for values below one. */
const STARTS = Float64Array.from(
  { length: COUNTER_COUNT + 1 },
  (_, index) => index === 0 ? 0 : 2 ** ((index - 1) / 2),
);
/** Decay stops at this weight, so that old values are reported until there are new ones. */
const WEIGHT_MIN = 1e-6;

/** A decaying histogram of values. As a meter, it counts the recorded values. */
export class Histogram extends Meter {
  sum = 0;
  max = 0;
  #min = Infinity;
  #squares = 0;
  readonly #counters = new Float64Array(COUNTER_COUNT);
  readonly #steps: number;

  /** @param steps The steps per unit: microseconds for milliseconds. */
  constructor(steps = 1000) {
    super();
    this.#steps = steps;
  }

  get min(): number {
    return this.count === 0 ? 0 : this.#min;
  }

  get mean(): number {
    return this.count === 0 ? 0 : this.sum / this.count;
  }

  get deviation(): number {
    if (this.count < 2) return 0;
    const spread = Math.max(0, this.#squares - this.sum * this.mean);
    return Math.sqrt(spread / (this.count - 1));
  }

  /** @param value Not below 0. */
  add(value: number): void {
    this.count++;
    this.sum += value;
    this.#squares += value * value;
    if (value > this.max) this.max = value;
    if (value < this.#min) this.#min = value;
    const steps = Math.min(value * this.#steps, STEPS_MAX);
    const upper = 2 * (32 - Math.clz32(steps));
    this.#counters[steps < STARTS[upper] ? upper - 1 : upper]++;
  }

  /** The value that `share` of the recent ones do not exceed, to a factor of √2. */
  quantile(share: number): number {
    let left = share * this.#weight();
    for (let index = 0; index < COUNTER_COUNT; index++) {
      const here = this.#counters[index];
      if (here > 0 && left <= here) {
        const value = STARTS[index] * Math.SQRT2 ** (left / here) / this.#steps;
        return Math.min(this.max, Math.max(this.#min, value));
      }
      left -= here;
    }
    return this.max;
  }

  override tick(tick: Tick): void {
    super.tick(tick);
    if (this.#weight() < WEIGHT_MIN) return;
    for (let index = 0; index < COUNTER_COUNT; index++) {
      this.#counters[index] *= 1 - tick.weights[0];
    }
  }

  #weight(): number {
    let weight = 0;
    for (let index = 0; index < COUNTER_COUNT; index++) {
      weight += this.#counters[index];
    }
    return weight;
  }
}
