// The tasks of this instance: which it has, what they read, and what waits for them.
//
//   assign (what the leader gave) → take → TaskBeginnings → running → giveUp

import type { RecordChunk } from "../../../client/consumer.ts";
import type { GroupConsumer } from "../../../client/group_consumer.ts";
import { partitionKey } from "../../../client/metadata.ts";
import type { InstanceMeters } from "../metrics/instance_meters.ts";
import { DormantStates } from "../state/dormant_states.ts";
import type { InstanceState } from "../state/instance_state.ts";
import type { GlobalState } from "../task/task_api.ts";
import type { TaskHost } from "../task/task_host.ts";
import type { TopologyPlan } from "../topology/plan.ts";
import { LocalTask } from "./local_task.ts";
import type { Restorer } from "./restorer.ts";
import type { GivenWork } from "./assignment/streams_assignor.ts";
import { TaskBeginnings, type TaskBeginningsParts } from "./task_beginnings.ts";
import type { TaskName } from "./task_name.ts";
import type { Place } from "./work_plan.ts";

export interface LocalTasksParts
  extends Pick<TaskBeginningsParts, "plan" | "admin" | "settings"> {
  readonly plan: TopologyPlan;
  readonly taskHost: Omit<TaskHost, "stores">;
  readonly instance: InstanceState;
  readonly globals: () => GlobalState | null;
  readonly meters: InstanceMeters;
  readonly consumer: GroupConsumer;
  readonly restorer: Restorer;
  /** How long the state of a task that has moved away is kept. */
  readonly cleanupMs: number;
  readonly nowMs: () => number;
  readonly onFailure: (error: Error) => void;
}

export class LocalTasks {
  readonly #parts: LocalTasksParts;
  readonly #tasks = new Map<TaskName, LocalTask>();
  /** By `partitionKey` of what it reads. */
  readonly #byInput = new Map<string, LocalTask>();
  readonly #dormant: DormantStates;
  readonly #beginnings: TaskBeginnings;
  #work: GivenWork | null = null;
  #running: readonly LocalTask[] = [];

  constructor(parts: LocalTasksParts) {
    this.#parts = parts;
    this.#dormant = new DormantStates(parts.instance, parts.nowMs);
    this.#beginnings = new TaskBeginnings({
      ...parts,
      isHere: (task) => this.#tasks.get(task.name) === task,
      renew: (task) => this.#renew(task),
    });
  }

  get running(): readonly LocalTask[] {
    return this.#running;
  }

  /** Copies and those that are being restored, too. */
  get all(): LocalTask[] {
    return [...this.#tasks.values()];
  }

  /** Starts the tasks that are restored, and deletes states that are long unused. */
  tend(): void {
    const started = this.#beginnings.startRestored();
    if (started.length > 0) this.#running = [...this.#running, ...started];
    if (this.areReady) this.#dormant.cleanUp(this.#parts.cleanupMs);
  }

  /** True if all tasks that this instance was given run. */
  get areReady(): boolean {
    return this.#running.length === this.#work?.active.size;
  }

  /** How far the states are that this instance has. */
  offsetSums(): Map<TaskName, number> {
    const here = [...this.#tasks.values()]
      .filter(({ changelogs }) => changelogs.length > 0)
      .map((task): [TaskName, number] => [task.name, task.offsetSum]);
    return new Map([...this.#dormant.offsetSums(), ...here]);
  }

  /** Notes what is to run here, `null` for nothing; `take` begins with it. */
  assign(work: GivenWork | null): void {
    this.#work = work;
  }

  isAnyOf(partitions: readonly Place[]): boolean {
    return partitions.some((place) => this.#byInput.has(partitionKey(place)));
  }

  /** What the tasks read that are to get other topics, as those of an expression may. */
  outdatedInputs(): Place[] {
    const text = (places: readonly Place[]) => places.map(partitionKey).join();
    return this.all.flatMap(({ name, inputs }) => {
      const given = this.#work?.active.get(name);
      return inputs && given && text(inputs) !== text(given) ? inputs : [];
    });
  }

  /** Ends the tasks that read these partitions; what they did is committed. */
  giveUp(partitions: readonly Place[]): void {
    for (const place of partitions) {
      const task = this.#byInput.get(partitionKey(place));
      if (task === undefined) continue;
      if (task.isRunning) task.commitState();
      this.#close(task);
    }
  }

  /** Brings all states to the disk; what the tasks did is committed. */
  keep(): void {
    for (const task of this.#tasks.values()) task.commitState();
  }

  /** Begins with what was assigned, and ends what was not. */
  take(): void {
    const work = this.#work;
    if (work === null) return;
    const { restorer, consumer, onFailure } = this.#parts;
    for (const task of [...this.#tasks.values()]) {
      const isCopy = work.standby.has(task.name) && task.inputs === null;
      if (!work.active.has(task.name) && !isCopy) this.#close(task);
    }
    const begun: LocalTask[] = [];
    for (const [name, inputs] of work.active) {
      const known = this.#tasks.get(name);
      if (known !== undefined && known.inputs !== null) continue;
      if (known !== undefined) restorer.remove(known);
      const task = known ?? this.#open(name);
      this.#feed(task, inputs);
      begun.push(task);
    }
    const copies = [...work.standby.keys()]
      .filter((name) => !this.#tasks.has(name))
      .map((name) => this.#open(name));
    consumer.pause(begun.flatMap((task) => task.inputs!));
    this.#shareCache();
    // The group goes on meanwhile.
    this.#beginnings.begin(begun, copies).catch(onFailure);
  }

  /** Takes records that were read for a task. */
  add({ topic, partition, records }: RecordChunk): void {
    this.#byInput.get(partitionKey({ topic, partition }))
      ?.engine.add(topic, records);
  }

  /** Reads no further where more than `most` records of a partition wait. */
  balanceBuffers(most: number): void {
    const { consumer } = this.#parts;
    for (const { engine, inputs, pausedTopics } of this.#running) {
      for (const place of inputs!) {
        const isFull = engine.buffered(place.topic) > most;
        if (isFull === pausedTopics.has(place.topic)) continue;
        if (isFull) {
          consumer.pause([place]);
          pausedTopics.add(place.topic);
        } else {
          consumer.resume([place]);
          pausedTopics.delete(place.topic);
        }
      }
    }
  }

  /** Ends all; what was not committed is taken back. */
  close(): void {
    for (const task of [...this.#tasks.values()]) this.#close(task);
  }

  /** The instance has one limit, however many tasks it runs. */
  #shareCache(): void {
    const caching = this.all.filter(({ inputs, engine }) =>
      inputs !== null && engine.stores.some(({ hasCache }) => hasCache)
    );
    const bytesMax = this.#parts.taskHost.cacheBytesMax / caching.length;
    for (const { engine } of caching) engine.limitCaches(bytesMax);
  }

  #open(name: TaskName): LocalTask {
    const { taskHost, globals, meters } = this.#parts;
    const task = new LocalTask({
      ...this.#parts,
      name,
      host: taskHost,
      globals: globals(),
    });
    meters.tasksCreated.count++;
    this.#tasks.set(name, task);
    this.#dormant.remove(name);
    return task;
  }

  #feed(task: LocalTask, inputs: readonly Place[]): void {
    task.inputs = inputs;
    for (const place of inputs) this.#byInput.set(partitionKey(place), task);
  }

  #close(task: LocalTask): void {
    this.#parts.restorer.remove(task);
    task.close();
    this.#parts.meters.tasksClosed.count++;
    this.#tasks.delete(task.name);
    this.#running = this.#running.filter((each) => each !== task);
    for (const place of task.inputs ?? []) {
      this.#byInput.delete(partitionKey(place));
    }
    if (task.isKept) this.#dormant.add(task.name);
  }

  #renew(task: LocalTask): LocalTask {
    const { name, inputs } = task;
    this.#close(task);
    this.#parts.instance.remove(name);
    const fresh = this.#open(name);
    if (inputs !== null) this.#feed(fresh, inputs);
    this.#shareCache();
    return fresh;
  }
}
