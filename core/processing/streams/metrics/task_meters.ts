// The metrics of a task, of its sources and sinks, and of its stores.

import type { DropCause, StorePlan } from "../topology/plan.ts";
import { type MeterGroup, Meters } from "./meters.ts";
import type { Sensor } from "./sensor.ts";

/** Of one store. */
export interface StoreMeters {
  readonly gets: Sensor;
  readonly puts: Sensor;
  /** 1 for a cache hit, 0 for a miss; `null` without a cache. */
  readonly hits: Sensor | null;
}

export class TaskMeters extends Meters {
  readonly own: MeterGroup = this.group("stream-task-metrics");
  readonly dropped: Sensor = this.own.events("dropped-records");
  /** kq's own, which also cover the drops that Kafka Streams does not count. */
  readonly droppedBy: Readonly<Record<DropCause, Sensor>> = {
    late: this.own.events("dropped-late"),
    nullKey: this.own.events("dropped-null-key"),
    nullValue: this.own.events("dropped-null-value"),
    timestamp: this.own.events("dropped-timestamp"),
    skipped: this.own.events("dropped-skipped"),
  };
  readonly lateness: Sensor = this.own.values("record-lateness", "max");
  readonly processed: Sensor = this.own.timed("process");
  readonly punctuated: Sensor = this.own.timed("punctuate");
  readonly restored: Sensor = this.own.events("restore");

  store(plan: StorePlan): StoreMeters {
    // Dashboards query persistent stores by the name of Java's database.
    const place = plan.isPersistent ? "rocksdb" : "in-memory";
    const kind = plan.of === "keyValue" ? place : `${place}-${plan.of}`;
    const state = this.group("stream-state-metrics", {
      [`${kind}-state-id`]: plan.name,
    });
    const tags = { "record-cache-id": plan.name };
    return {
      gets: state.events(plan.of === "keyValue" ? "get" : "fetch"),
      puts: state.events("put"),
      hits: plan.hasCache
        ? this.group("stream-record-cache-metrics", tags).values("hit-ratio")
        : null,
    };
  }
}

/** Of a source or a sink. */
export class EdgeMeters {
  readonly #ages: Sensor;
  readonly #topics = new Map<string, Sensor>();
  readonly #newTopic: (topic: string) => Sensor;

  constructor(meters: Meters, node: string, way: "consumed" | "produced") {
    const tags = { "processor-node-id": node };
    const group = meters.group("stream-processor-node-metrics", tags);
    this.#ages = group.values("record-e2e-latency", "min", "max");
    if (way === "consumed") group.events("process", this.#ages);
    this.#newTopic = (topic) =>
      meters.group("stream-topic-metrics", { ...tags, topic }).traffic(way);
  }

  /** Counts a record that has passed. */
  record(
    topic: string,
    sizeBytes: number,
    ageMs: number,
  ): void {
    let sizes = this.#topics.get(topic);
    if (sizes === undefined) {
      this.#topics.set(topic, sizes = this.#newTopic(topic));
    }
    sizes.record(sizeBytes);
    this.#ages.record(ageMs);
  }
}
