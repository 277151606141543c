// `--analyze`: the time spent in each step of a query.

import type { Clock } from "../../../platform/host/host.ts";
import type { Arrivals } from "../input/arrivals.ts";
import type { Row } from "../../values/sql_type.ts";

export class StepTimes {
  readonly #clock: Clock;
  readonly #beganMs: number;
  readonly #read = { count: 0, ms: 0 };
  /** Includes the time spent waiting for reads. */
  readonly #computed = { count: 0, ms: 0 };

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#beganMs = clock.monotonicMs();
  }

  reading(arrivals: AsyncIterable<Arrivals>): AsyncIterable<Arrivals> {
    return this.#timed(arrivals, this.#read, ({ records }) => records.length);
  }

  computing(
    rows: AsyncIterable<readonly Row[]>,
  ): AsyncIterable<readonly Row[]> {
    return this.#timed(rows, this.#computed, ({ length }) => length);
  }

  async *#timed<T>(
    items: AsyncIterable<T>,
    sum: { count: number; ms: number },
    countOf: (item: T) => number,
  ): AsyncGenerator<T> {
    let sinceMs = this.#clock.monotonicMs();
    for await (const item of items) {
      sum.ms += this.#clock.monotonicMs() - sinceMs;
      sum.count += countOf(item);
      yield item;
      sinceMs = this.#clock.monotonicMs();
    }
  }

  lines(): string[] {
    const [read, computed] = [this.#read, this.#computed];
    const restMs = this.#clock.monotonicMs() - this.#beganMs - computed.ms;
    return [
      `fetch: ${read.count} records in ${Math.round(read.ms)} ms`,
      `decode and compute: ${computed.count} rows in ${
        Math.round(computed.ms - read.ms)
      } ms`,
      `open and print: ${Math.round(restMs)} ms`,
    ];
  }
}
