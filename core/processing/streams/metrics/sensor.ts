// Counts and sums one kind of event, for all time and for the current and the previous
// sample window. Rates, averages and extremes come from those windows.

export class Sensor {
  /** Events so far. */
  count = 0;
  /** The sum of their values. */
  sum = 0;
  #min = Infinity;
  #max = -Infinity;
  /** Count and sum when the present span began. */
  #present = { count: 0, sum: 0 };
  /** The same of the former span, with its extremes. */
  #former = { count: 0, sum: 0, min: Infinity, max: -Infinity };

  /** Records events that have one value each. */
  record(value: number, count = 1): void {
    this.count += count;
    this.sum += value * count;
    if (value < this.#min) this.#min = value;
    if (value > this.#max) this.#max = value;
  }

  /** Begins another span. */
  roll(): void {
    this.#former = { ...this.#present, min: this.#min, max: this.#max };
    this.#present = { count: this.count, sum: this.sum };
    this.#min = Infinity;
    this.#max = -Infinity;
  }

  /** Over both spans; NaN if they had no event. */
  recent(): Record<"count" | "avg" | "min" | "max", number> {
    const former = this.#former;
    const count = this.count - former.count;
    if (count === 0) return { count, avg: NaN, min: NaN, max: NaN };
    return {
      count,
      avg: (this.sum - former.sum) / count,
      min: Math.min(this.#min, former.min),
      max: Math.max(this.#max, former.max),
    };
  }
}
