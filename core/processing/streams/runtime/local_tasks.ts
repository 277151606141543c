// The tasks of this instance, their input partitions, and their buffered records.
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
import { LocalTask, type LocalTaskParts } from "./local_task.ts";
import type { Restorer } from "./restorer.ts";
import type { GivenWork } from "./assignment/streams_assignor.ts";
import { TaskBeginnings, type TaskBeginningsParts } from "./task_beginnings.ts";
import { partsOf, type TaskName } from "./task_name.ts";
import type { Place } from "./work_plan.ts";

export interface LocalTasksParts
  extends
    Pick<TaskBeginningsParts, "plan" | "admin" | "settings" | "erasures"> {
  readonly plan: TopologyPlan;
  readonly roleOf: LocalTaskParts["roleOf"];
  readonly taskHost: Omit<TaskHost, "stores">;
  readonly instance: InstanceState;
  readonly globals: () => GlobalState | null;
  readonly meters: InstanceMeters;
  readonly consumer: GroupConsumer;
  readonly restorer: Restorer;
  /** How long the state of a task that has moved away is kept. */
  readonly cleanupMs: number;
  readonly nowMs: () => number;
  readonly onWarning: (message: string) => void;
  readonly onFailure: (error: Error) => void;
}

export class LocalTasks {
  readonly #parts: LocalTasksParts;
  readonly #tasks = new Map<TaskName, LocalTask>();
  /** By the `partitionKey` of each input. */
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
      renew: (task, warning) => this.#renew(task, warning),
      dropErased: (task) => this.#withoutErased(task),
    });
  }

  get running(): readonly LocalTask[] {
    return this.#running;
  }

  /** Includes standbys and restoring tasks. */
  get all(): LocalTask[] {
    return [...this.#tasks.values()];
  }

  /** Starts the restored tasks, and deletes state that has long been unused. */
  tend(): void {
    const started = this.#beginnings.startRestored();
    if (started.length > 0) this.#running = [...this.#running, ...started];
    if (this.areReady) this.#dormant.cleanUp(this.#parts.cleanupMs);
  }

  /** True if all tasks assigned to this instance are running. */
  get areReady(): boolean {
    return this.#running.length === this.#work?.active.size;
  }

  /** The offset sums of this instance's task states. */
  offsetSums(): Map<TaskName, number> {
    const here = [...this.#tasks.values()]
      .filter(({ changelogs }) => changelogs.length > 0)
      .map((task): [TaskName, number] => [task.name, task.offsetSum]);
    return new Map([...this.#dormant.offsetSums(), ...here]);
  }

  /** Records the assignment, `null` for none; `take` applies it. */
  assign(work: GivenWork | null): void {
    this.#work = work;
  }

  isAnyOf(partitions: readonly Place[]): boolean {
    return partitions.some((place) => this.#byInput.has(partitionKey(place)));
  }

  /** The inputs of the tasks whose topics will change, as those matched by a pattern may. */
  outdatedInputs(): Place[] {
    const text = (places: readonly Place[]) => places.map(partitionKey).join();
    return this.all.flatMap(({ name, inputs }) => {
      const given = this.#work?.active.get(name);
      return inputs && given && text(inputs) !== text(given) ? inputs : [];
    });
  }

  /** Closes the tasks that read these partitions; their work is committed. */
  giveUp(partitions: readonly Place[]): void {
    for (const place of partitions) {
      const task = this.#byInput.get(partitionKey(place));
      if (task === undefined) continue;
      if (task.isRunning) task.commitState();
      this.#close(task);
    }
  }

  /** Writes all state to disk; the tasks' work is committed. */
  keep(): void {
    for (const task of this.#tasks.values()) task.commitState();
  }

  /** Starts the assigned tasks, and closes the others. */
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
    // The group protocol continues meanwhile.
    this.#beginnings.begin(begun, copies).catch(onFailure);
  }

  /** Restores the tasks again whose state or buffered input is from before an erasure; their work is committed. */
  dropErased(): void {
    const { erasures, consumer, onFailure } = this.#parts;
    for (const name of this.#dormant.erased((name) => erasures.count(name))) {
      this.#emptyFile(name);
      this.#dormant.add(name);
    }
    const renewed = this.all
      .filter(({ name, erasureCount }) =>
        erasureCount !== null && erasureCount < erasures.count(name)
      ).map((task) => {
        // A store without a changelog must not lose its last changes.
        if (task.isRunning && task.isOnlyHere) task.commitState();
        return this.#withoutErased(task);
      });
    if (renewed.length === 0) return;
    const active = renewed.filter(({ inputs }) => inputs !== null);
    const copies = renewed.filter(({ inputs }) => inputs === null);
    consumer.pause(active.flatMap((task) => task.inputs!));
    this.#beginnings.begin(active, copies).catch(onFailure);
  }

  /** Buffers records that were fetched for a task. */
  add({ topic, partition, records }: RecordChunk): void {
    this.#byInput.get(partitionKey({ topic, partition }))
      ?.engine.add(topic, records);
  }

  /** The number of input records that the running tasks could process now. */
  backlog(): number {
    const { consumer } = this.#parts;
    let count = 0;
    for (const { engine, inputs, isAhead } of this.#running) {
      if (isAhead) continue;
      for (const place of inputs!) {
        count += engine.buffered(place.topic) + (consumer.lag(place) ?? 0);
      }
    }
    return count;
  }

  /** Pauses a partition that has more than `most` buffered records. */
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

  /** Closes all tasks; uncommitted changes are rolled back. */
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

  #renew(task: LocalTask, warning: string | null): LocalTask {
    const { name } = task;
    this.#close(task);
    const { instance, onWarning } = this.#parts;
    if (warning === null) instance.remove(name);
    else {
      const kept = task.isKept
        ? `. Its old state is kept as ${
          instance.setAside(name)
        } until you delete it`
        : "";
      onWarning(warning + kept);
    }
    // The new file must not seem older than the erasures so far.
    if (task.isKept && task.erasureCount! > 0) this.#emptyFile(name);
    return this.#reopen(task);
  }

  #withoutErased(task: LocalTask): LocalTask {
    this.#close(task);
    if (task.isKept) this.#emptyFile(task.name);
    return this.#reopen(task);
  }

  #emptyFile(name: TaskName): void {
    const { plan, instance, erasures } = this.#parts;
    const { subtopology } = partsOf(name);
    const { stores } = plan.subtopologies.find(({ id }) => id === subtopology)!;
    instance.dropErased(name, erasures.count(name), stores);
  }

  #reopen({ name, inputs }: LocalTask): LocalTask {
    const fresh = this.#open(name);
    if (inputs !== null) this.#feed(fresh, inputs);
    this.#shareCache();
    return fresh;
  }
}
