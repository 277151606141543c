// Which of an instance's tasks may process a record now, and for how long at a time.
//
// A task that reads several partitions waits for an empty one, since an earlier record
// may still arrive there: as long as the broker has records for it, plus
// `max.task.idle.ms`.
//
// Source: KIP-353, KIP-695 (max.task.idle.ms).

import type { Clock } from "../../../platform/host/host.ts";
import type { InstanceMeters } from "../metrics/instance_meters.ts";
import type { LocalTask } from "./local_task.ts";

/** One turn of all tasks, after which the sockets are served. */
const TURN_MS = 10;
/** The records that a task processes between two checks of the clock and its timers. */
const RECORDS_AT_ONCE = 100;
/** Kafka Streams reports the latencies of tasks in nanoseconds. */
const NS_PER_MS = 1e6;

export interface TaskTurnsParts {
  readonly clock: Clock;
  readonly meters: InstanceMeters;
  /** `max.task.idle.ms`. */
  readonly idleMs: number;
  /** The number of a partition's records that are not yet fetched; `null` if unknown. */
  readonly lagOf: (topic: string, partition: number) => number | null;
}

export class TaskTurns {
  readonly #parts: TaskTurnsParts;
  /** Since when a task waits for an empty partition that is at its end. */
  readonly #idleSinceMs = new WeakMap<LocalTask, number>();
  #first = 0;

  constructor(parts: TaskTurnsParts) {
    this.#parts = parts;
  }

  /**
   * Lets each task process some records.
   *
   * @param mayGoOn Called periodically: false ends the turn.
   * @returns Whether any has more to do.
   */
  run(tasks: readonly LocalTask[], mayGoOn: () => boolean): boolean {
    const { clock } = this.#parts;
    const untilMs = clock.monotonicMs() + TURN_MS;
    let hasMore = true;
    while (hasMore && mayGoOn() && clock.monotonicMs() < untilMs) {
      hasMore = false;
      this.#first++;
      for (let i = 0; i < tasks.length; i++) {
        const task = tasks[(this.#first + i) % tasks.length];
        if (this.#runSome(task)) hasMore = true;
      }
    }
    return hasMore;
  }

  #runSome(task: LocalTask): boolean {
    const { clock, meters } = this.#parts;
    const { engine } = task;
    engine.turnMs = clock.wallMs();
    const startMs = clock.monotonicMs();
    if (engine.forwardResults()) task.hasChanged = true;
    const count = task.isAhead ? 0 : this.#process(task);
    const endMs = clock.monotonicMs();
    if (count > 0) {
      task.hasChanged = true;
      meters.processed.record((endMs - startMs) / count, count);
      engine.meters.processed.record(
        (endMs - startMs) / count * NS_PER_MS,
        count,
      );
    }
    const hasPunctuated = engine.punctuate();
    if (hasPunctuated) {
      const tookMs = clock.monotonicMs() - endMs;
      task.hasChanged = true;
      meters.punctuated.record(tookMs);
      engine.meters.punctuated.record(tookMs * NS_PER_MS);
    }
    // Records may have waited for the punctuation.
    return count > 0 ||
      hasPunctuated &&
        engine.topics.some((topic) => engine.buffered(topic) > 0);
  }

  /** @returns The number of records processed; it stops at the one that makes a timer due. */
  #process(task: LocalTask): number {
    const { engine } = task;
    const needsNoOrder = task.inputs!.length === 1 || task.isLoading;
    let count = 0;
    while (count < RECORDS_AT_ONCE && (needsNoOrder || this.#isReady(task))) {
      if (engine.process() === null) break;
      count++;
      if (engine.isTimerDue) break;
    }
    return count;
  }

  #isReady(task: LocalTask): boolean {
    const { idleMs, lagOf, clock } = this.#parts;
    if (idleMs < 0) return true;
    // Not the topology's topics: one may have fewer partitions than there are tasks.
    const empty = task.inputs!.filter(({ topic }) =>
      task.engine.buffered(topic) === 0
    );
    if (empty.length === 0) {
      this.#idleSinceMs.delete(task);
      return true;
    }
    if (empty.length === task.inputs!.length) return false;
    for (const { topic } of empty) {
      if (lagOf(topic, task.partition) !== 0) return false;
    }
    if (idleMs === 0) return true;
    const nowMs = clock.monotonicMs();
    const sinceMs = this.#idleSinceMs.get(task) ?? nowMs;
    this.#idleSinceMs.set(task, sinceMs);
    return nowMs - sinceMs >= idleMs;
  }
}
