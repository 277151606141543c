// The metrics of an instance's loop, which Kafka Streams would call its only thread.

import { Meters, type StreamsMetric } from "./meters.ts";
import type { Sensor } from "./sensor.ts";

export class InstanceMeters extends Meters {
  readonly processed: Sensor;
  readonly punctuated: Sensor;
  readonly commits: Sensor;
  readonly polls: Sensor;
  readonly tasksCreated: Sensor;
  readonly tasksClosed: Sensor;
  isAlive = false;
  failureCount = 0;
  readonly #thread: Readonly<Record<string, string>>;

  constructor(clientId: string, nowMs: number) {
    super(nowMs);
    const client = this.group("stream-metrics", { "client-id": clientId });
    client.gauge("alive-stream-threads", () => Number(this.isAlive));
    client.gauge("failed-stream-threads", () => this.failureCount);
    this.#thread = { "thread-id": `${clientId}-StreamThread-1` };
    const thread = this.group("stream-thread-metrics", this.#thread);
    this.processed = thread.timed("process");
    this.punctuated = thread.timed("punctuate");
    this.commits = thread.timed("commit");
    this.polls = thread.timed("poll");
    this.tasksCreated = thread.events("task-created");
    this.tasksClosed = thread.events("task-closed");
  }

  /** Its own metrics, and those of its tasks. */
  readWith(
    nowMs: number,
    tasks: readonly { readonly id: string; readonly meters: Meters }[],
  ): StreamsMetric[] {
    return [
      ...this.read(nowMs),
      ...tasks.flatMap(({ id, meters }) =>
        meters.read(nowMs, { ...this.#thread, "task-id": id })
      ),
    ];
  }
}
