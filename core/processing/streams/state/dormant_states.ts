// The state of tasks that now run elsewhere. It is kept for a while, since the tasks
// may come back, and reported to the group leader, which then knows where little needs
// restoring.
//
// Source: KIP-441; Kafka documentation, "state.cleanup.delay.ms".

import type { TaskName } from "../runtime/task_name.ts";
import type { InstanceState } from "./instance_state.ts";

interface Dormant {
  readonly offsetSum: number;
  readonly erasureCount: number;
  readonly sinceMs: number;
}

export class DormantStates {
  readonly #instance: InstanceState;
  readonly #nowMs: () => number;
  readonly #states = new Map<TaskName, Dormant>();

  /** Finds the state that earlier runs have left. */
  constructor(instance: InstanceState, nowMs: () => number) {
    this.#instance = instance;
    this.#nowMs = nowMs;
    for (const task of instance.tasks()) this.add(task);
  }

  /** Sums of the changelogs' offsets, by task. */
  offsetSums(): [TaskName, number][] {
    return [...this.#states].map(([task, { offsetSum }]) => [task, offsetSum]);
  }

  /** The tasks whose state is from before an erasure. */
  erased(countOf: (task: TaskName) => number): TaskName[] {
    return [...this.#states].flatMap(([task, { erasureCount }]) =>
      erasureCount < countOf(task) ? [task] : []
    );
  }

  /** Adds the state of a task that has been closed. */
  add(task: TaskName): void {
    const state = this.#instance.open(task);
    const offsetSum = state.offsetSum(), { erasureCount } = state;
    state.close();
    this.#states.set(task, { offsetSum, erasureCount, sinceMs: this.#nowMs() });
  }

  /** Called when a task is assigned here again. */
  remove(task: TaskName): void {
    this.#states.delete(task);
  }

  /** Deletes state that has been unused for this long. */
  cleanUp(delayMs: number): void {
    if (this.#states.size === 0) return;
    const beforeMs = this.#nowMs() - delayMs;
    const old = [...this.#states].filter(([, { sinceMs }]) =>
      sinceMs < beforeMs
    );
    for (const [task] of old) {
      this.#instance.remove(task);
      this.#states.delete(task);
    }
  }
}
