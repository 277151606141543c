// The metrics of a task or an instance, under their Kafka Streams names.
//
// Source: Kafka documentation, "Monitoring: Streams Monitoring"; KIP-444, KIP-846.

import { Sensor } from "./sensor.ts";

/** Rates, averages and extremes cover one to two such spans. */
const SPAN_MS = 30_000;

type Tags = Readonly<Record<string, string>>;

/** One value, at the time when it was read. */
export interface StreamsMetric {
  /** Such as `stream-task-metrics`. */
  readonly group: string;
  /** Such as `dropped-records-total`. */
  readonly name: string;
  readonly tags: Tags;
  /** NaN for an average or extreme of nothing. */
  readonly value: number;
}

/** Values by name, given the number of seconds that recent events cover. */
type Reading = (seconds: number) => Record<string, number>;

/** Metrics of one group with the same tags. */
export class MeterGroup {
  readonly sensors: Sensor[] = [];
  readonly readings: Reading[] = [];

  /** NAME-total and NAME-rate. */
  events(name: string, sensor = this.#sensor()): Sensor {
    this.readings.push((seconds) => ({
      [`${name}-total`]: sensor.count,
      [`${name}-rate`]: sensor.recent().count / seconds,
    }));
    return sensor;
  }

  /** NAME-avg, and the requested extremes. */
  values(name: string, ...extremes: ("min" | "max")[]): Sensor {
    const sensor = this.#sensor();
    for (const kind of ["avg" as const, ...extremes]) {
      this.gauge(`${name}-${kind}`, () => sensor.recent()[kind]);
    }
    return sensor;
  }

  /** As `events`, with NAME-latency-avg and NAME-latency-max. */
  timed(name: string): Sensor {
    return this.events(name, this.values(`${name}-latency`, "max"));
  }

  /** records-WAY-total and bytes-WAY-total, of the sizes that are recorded. */
  traffic(way: "consumed" | "produced"): Sensor {
    const sensor = this.#sensor();
    this.gauge(`records-${way}-total`, () => sensor.count);
    this.gauge(`bytes-${way}-total`, () => sensor.sum);
    return sensor;
  }

  gauge(name: string, read: () => number): void {
    this.readings.push(() => ({ [name]: read() }));
  }

  #sensor(): Sensor {
    const sensor = new Sensor();
    this.sensors.push(sensor);
    return sensor;
  }
}

/** Groups that begin and end together. All times are the wall clock's. */
export class Meters {
  readonly #groups: { group: string; tags: Tags; meters: MeterGroup }[] = [];
  #formerMs: number;
  #presentMs: number;

  constructor(nowMs: number) {
    this.#formerMs = this.#presentMs = nowMs;
  }

  group(group: string, tags: Tags = {}): MeterGroup {
    const meters = new MeterGroup();
    this.#groups.push({ group, tags, meters });
    return meters;
  }

  /** Expires old samples; call it often. */
  age(nowMs: number): void {
    if (nowMs < this.#presentMs + SPAN_MS) return;
    this.#formerMs = this.#presentMs;
    this.#presentMs = nowMs;
    for (const { meters } of this.#groups) {
      for (const sensor of meters.sensors) sensor.roll();
    }
  }

  /** @param common Tags that are added to all metrics, before their own. */
  read(nowMs: number, common: Tags = {}): StreamsMetric[] {
    const seconds = Math.max(nowMs - this.#formerMs, SPAN_MS) / 1000;
    return this.#groups.flatMap(({ group, tags: own, meters }) => {
      const tags = { ...common, ...own };
      return meters.readings.flatMap((read) => Object.entries(read(seconds)))
        .map(([name, value]) => ({ group, name, tags, value }));
    });
  }
}
