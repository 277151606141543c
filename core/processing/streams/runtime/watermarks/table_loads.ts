// A task that looks up rows by time starts by reading its tables to their end, including the rows
// that are still on their way through other tasks. Its streams wait meanwhile. Reading by timestamp
// is not enough: a topic's rows are in order only for each key, and may not be there yet.

import { sum } from "../../../../platform/base/sum.ts";
import type { LocalTask } from "../local_task.ts";
import type { Place } from "../work_plan.ts";
import { Barrier } from "./barrier.ts";
import { inputCounts } from "./pipeline.ts";
import { readSnapshot, type Snapshot } from "./progress.ts";
import { tableUpstreamOf } from "./upstream.ts";
import type { WatermarksParts } from "./watermarks.ts";

const INTERVAL_MS = 250;
/** A paused or failed feeder must not stop a join for good. This is longer than a session timeout. */
const STALLED_MS = 60_000;
/** How long a task waits for rows that an open transaction hides. */
const OPEN_TRANSACTION_MS = 5000;

/** The tasks of a subtopology that have started together. */
interface Load {
  tasks: readonly LocalTask[];
  barrier: Barrier | null;
  /** The sum of the offsets that the barrier waits for. */
  progress: number;
  progressAtMs: number;
  /** `Infinity` while a request is in flight. */
  fetchAtMs: number;
}

export class TableLoads {
  readonly #parts: WatermarksParts;
  readonly #known = new WeakSet<LocalTask>();
  readonly #loads = new Set<Load>();

  constructor(parts: WatermarksParts) {
    this.#parts = parts;
  }

  /** Called in the instance's loop, before a new task gets its first records. */
  run(running: readonly LocalTask[]): void {
    const { settings, clock } = this.#parts;
    const tasks = running.filter(({ tableTopics }) => tableTopics.length > 0);
    if (tasks.length === 0 || settings.config["max.task.idle.ms"] < 0) return;
    const nowMs = clock.monotonicMs();
    const started = tasks.filter((task) => !this.#known.has(task));
    for (
      const tasks of Map.groupBy(started, ({ subtopology }) => subtopology)
        .values()
    ) {
      for (const task of tasks) this.#begin(task);
      this.#loads.add({
        tasks,
        barrier: null,
        progress: 0,
        progressAtMs: nowMs,
        fetchAtMs: nowMs,
      });
    }
    for (const load of this.#loads) this.#tend(load, nowMs);
    for (const task of tasks) {
      if (
        task.engine.areTablesAhead &&
        streamsOf(task).every((place) => this.#isAtEnd(task, place))
      ) {
        task.engine.areTablesAhead = false;
        task.hasChanged = true;
      }
    }
  }

  #begin(task: LocalTask): void {
    this.#known.add(task);
    task.isLoading = true;
    task.engine.restrictTo(task.tableTopics);
    // Behind a repartition topic, the tables of a plain join are ahead too.
    const prefix = `${this.#parts.settings.applicationId}-`;
    task.engine.areTablesAhead = !streamsOf(task).some(({ topic }) =>
      topic.startsWith(prefix)
    );
  }

  #tend(load: Load, nowMs: number): void {
    const { barrier } = load;
    const isStalled = !barrier?.hasArrived &&
      nowMs - load.progressAtMs > STALLED_MS;
    load.tasks = load.tasks.filter((task) => {
      if (!task.isRunning) return false;
      if (
        !isStalled &&
        !(barrier?.hasArrived && this.#hasRead(task, barrier.position))
      ) return true;
      task.isLoading = false;
      task.engine.restrictTo(null);
      return false;
    });
    if (isStalled) {
      const place = barrier?.awaited[0];
      this.#parts.onWarning(
        "The join continues with the table rows that it has, because " +
          (place
            ? `${place.group} makes no progress in ${place.topic}`
            : "the offsets of its tables cannot be read") +
          ": check that the queries of those tables are running",
      );
    }
    if (load.tasks.length === 0) this.#loads.delete(load);
    else if (!barrier?.hasArrived && nowMs >= load.fetchAtMs) {
      load.fetchAtMs = Infinity;
      this.#follow(load).catch(() => {
        // It is retried until the load counts as stalled.
      }).finally(() =>
        load.fetchAtMs = this.#parts.clock.monotonicMs() + INTERVAL_MS
      );
    }
  }

  async #follow(load: Load): Promise<void> {
    const { admin, clock, plan, settings: { applicationId } } = this.#parts;
    const own = { plan, applicationId };
    const part = plan.subtopologies.find(({ id }) =>
      id === load.tasks[0].subtopology
    )!;
    const upstream = load.barrier?.upstream ??
      tableUpstreamOf(own, part, await inputCounts(admin, own));
    if (upstream.missing !== null) return;
    const now = await readSnapshot(admin, clock, [
      ...upstream.stages.flat(),
      ...upstream.inputs,
    ]);
    const barrier = load.barrier ??= new Barrier(upstream, null, now);
    barrier.follow(now);
    const progress = sum(
      barrier.awaited.map((place) =>
        Math.min(now.of(place).offset, barrier.position.of(place).endOffset)
      ),
    );
    if (progress !== load.progress) load.progressAtMs = now.atMs;
    load.progress = progress;
  }

  #hasRead(task: LocalTask, ends: Snapshot): boolean {
    const { consumer, clock, settings: { applicationId: group } } = this.#parts;
    const hasWaited = clock.monotonicMs() - ends.atMs > OPEN_TRANSACTION_MS;
    return task.inputs!.filter(({ topic }) => task.tableTopics.includes(topic))
      .every((place) =>
        (task.nextOffset(place, consumer) ?? 0) >=
          ends.of({ ...place, group }).endOffset ||
        hasWaited && this.#isAtEnd(task, place)
      );
  }

  #isAtEnd({ engine }: LocalTask, place: Place): boolean {
    return engine.buffered(place.topic) === 0 &&
      this.#parts.consumer.lag(place) === 0;
  }
}

function streamsOf({ inputs, tableTopics }: LocalTask): Place[] {
  return inputs!.filter(({ topic }) => !tableTopics.includes(topic));
}
