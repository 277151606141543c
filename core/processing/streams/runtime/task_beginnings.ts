// Prepares a task to run: fetches the group's committed offsets and the changelog end
// offsets, and restores the stores up to them.

import type { Admin } from "../../../client/admin.ts";
import type { GroupConsumer } from "../../../client/group_consumer.ts";
import type { CommittedOffset } from "../../../client/group/group_offsets.ts";
import { OffsetAt } from "../../../client/list_offsets.ts";
import { partitionKey } from "../../../client/metadata.ts";
import type { TopologyPlan } from "../topology/plan.ts";
import type { ErasureWatch } from "./erasure_watch.ts";
import { topicIds } from "./internal_topics.ts";
import type { LocalTask } from "./local_task.ts";
import { resetOf } from "./resets.ts";
import type { Restorer } from "./restorer.ts";
import type { StreamsSettings } from "./settings.ts";
import { committedTimes } from "./watermarks/progress.ts";
import type { Place } from "./work_plan.ts";

export interface TaskBeginningsParts {
  readonly plan: TopologyPlan;
  readonly settings: StreamsSettings;
  readonly consumer: GroupConsumer;
  readonly admin: Admin;
  readonly restorer: Restorer;
  readonly erasures: ErasureWatch;
  /** Gives a task a state without what its changelogs can restore. */
  readonly dropErased: (task: LocalTask) => LocalTask;
  /** False once a task has been revoked. */
  readonly isHere: (task: LocalTask) => boolean;
  /**
   * Gives a task a new, empty state.
   *
   * @param warning Why the old state is set aside; `null` if it can be deleted.
   */
  readonly renew: (task: LocalTask, warning: string | null) => LocalTask;
}

function offsetsOf(
  task: LocalTask,
  all: readonly CommittedOffset[],
): CommittedOffset[] {
  const keys = new Set(task.inputs!.map(partitionKey));
  return all.filter((offset) => keys.has(partitionKey(offset)));
}

export class TaskBeginnings {
  readonly #parts: TaskBeginningsParts;
  /** The tasks whose stores are ready, with the offsets to resume from. */
  readonly #restored = new Map<LocalTask, readonly CommittedOffset[]>();

  constructor(parts: TaskBeginningsParts) {
    this.#parts = parts;
  }

  /**
   * Restores the stores of active tasks, and starts updating standbys.
   *
   * @throws {KafkaError} If their start offsets cannot be fetched.
   */
  async begin(
    tasks: readonly LocalTask[],
    copies: readonly LocalTask[],
  ): Promise<void> {
    const { admin, consumer, restorer, erasures, isHere } = this.#parts;
    // Fetch the committed offsets first, which waits for open transactions: their
    // changelog writes then precede the end offsets that are fetched next.
    const inputs = tasks.flatMap((task) => task.inputs!);
    const committed = inputs.length === 0
      ? []
      : await consumer.committed(inputs);
    for (const { error } of committed) if (error !== null) throw error;
    const all = [...tasks, ...copies];
    const ends = await this.#endsOf(all, committed);
    const [ids] = await Promise.all([
      topicIds(admin.cluster, all.flatMap((task) => task.changelogs)),
      all.length > 0 && erasures.refresh([]),
    ]);
    const starts = await this.#withFirstOffsets(committed);
    for (const copy of copies) {
      // The standby may have become the active task meanwhile.
      if (!isHere(copy) || copy.inputs !== null) continue;
      restorer.follow(this.#sound(copy, ends, ids), ends);
    }
    await Promise.all(
      tasks.filter(isHere).map(async (given) => {
        const task = this.#sound(given, ends, ids);
        task.restoreUpTo(
          offsetsOf(task, committed).map(({ metadata }) =>
            committedTimes(metadata)
          ),
        );
        await restorer.restore(task, ends);
        this.#restored.set(task, starts);
        consumer.wakeup();
      }),
    );
  }

  /** Starts the tasks that are ready; in the instance's loop, as they may write at once. */
  startRestored(): LocalTask[] {
    const ready = [...this.#restored].filter(([task]) =>
      this.#parts.isHere(task)
    );
    this.#restored.clear();
    for (const [task, committed] of ready) this.#run(task, committed);
    // All at once, so that the first fetch is for all.
    const inputs = ready.flatMap(([task]) => task.inputs!);
    if (inputs.length > 0) this.#parts.consumer.resume(inputs);
    return ready.map(([task]) => task);
  }

  #run(task: LocalTask, committed: readonly CommittedOffset[]): void {
    const { consumer } = this.#parts;
    const own = offsetsOf(task, committed);
    task.start(own.filter(({ offset }) => offset >= 0));
    for (const place of own) {
      if (place.offset >= 0) consumer.seek(place, place.offset);
      else if (this.#resetOf(place) === "latest") consumer.seekToEnd([place]);
    }
  }

  #resetOf({ topic }: CommittedOffset): string | undefined {
    const { plan, settings } = this.#parts;
    return resetOf(plan, settings.applicationId, topic) ??
      settings.consumer.get("auto.offset.reset");
  }

  /** A partition whose start offset is resolved later would wait for the others' fetch to end. */
  async #withFirstOffsets(
    committed: readonly CommittedOffset[],
  ): Promise<readonly CommittedOffset[]> {
    const open = committed.filter((place) =>
      place.offset < 0 && this.#resetOf(place) === "earliest"
    );
    if (open.length === 0) return committed;
    const firsts = await this.#offsetsAt(open, OffsetAt.earliest);
    return committed.map((place) => ({
      ...place,
      offset: firsts.get(partitionKey(place)) ?? place.offset,
    }));
  }

  async #offsetsAt(
    places: readonly Place[],
    timestampMs: number,
  ): Promise<Map<string, number>> {
    const found = await this.#parts.admin.listOffsets(
      places.map(({ topic, partition }) => ({ topic, partition, timestampMs })),
    );
    return new Map(found.map((place) => {
      if (place.error !== null) throw place.error;
      return [partitionKey(place), place.value!.offset];
    }));
  }

  /** The changelog end offsets of tasks, by `partitionKey`. */
  async #endsOf(
    tasks: readonly LocalTask[],
    committed: readonly CommittedOffset[],
  ): Promise<Map<string, number>> {
    const changelogs = tasks.flatMap((task) => task.changelogs);
    if (changelogs.length === 0) return new Map();
    // Past open transactions: committed records may follow one that a dead instance left
    // open.
    const ends = await this.#offsetsAt(changelogs, OffsetAt.latest);
    // A table that is restored from its own input holds only what was processed.
    const isSource = new Set(
      changelogs.filter(({ store }) => store.changelog!.isSource)
        .map(partitionKey),
    );
    for (const place of committed) {
      const key = partitionKey(place);
      if (isSource.has(key)) ends.set(key, Math.max(place.offset, 0));
    }
    return ends;
  }

  /** Returns a task whose state its changelogs can continue: a new one if they cannot. */
  #sound(
    opened: LocalTask,
    ends: ReadonlyMap<string, number>,
    ids: ReadonlyMap<string, string>,
  ): LocalTask {
    const erasureCount = this.#parts.erasures.count(opened.name);
    const given = (opened.erasureCount ?? erasureCount) === erasureCount
      ? opened
      : this.#parts.dropErased(opened);
    const idOf = (topic: string) => ids.get(topic) ?? "";
    const stale = given.changelogs.filter((changelog) => {
      const { topic, topicId, nextOffset } = changelog;
      if (nextOffset === null) return false;
      return topicId !== idOf(topic) ||
        nextOffset > (ends.get(partitionKey(changelog)) ?? 0);
    });
    // A table that is restored from its own input loses nothing that the input has.
    const lost = stale.filter(({ store }) =>
      !store.changelog!.isSource || given.isOnlyHere
    );
    const task = stale.length === 0
      ? given
      : this.#parts.renew(given, renewalWarning(given, lost, ends, idOf));
    for (const changelog of task.changelogs) {
      changelog.topicId = idOf(changelog.topic);
    }
    task.erasureCount = erasureCount;
    return task;
  }
}

/** @param lost The changelogs that do not continue the task's state. */
function renewalWarning(
  task: LocalTask,
  lost: LocalTask["changelogs"],
  ends: ReadonlyMap<string, number>,
  idOf: (topic: string) => string,
): string | null {
  if (lost.length === 0) return null;
  // A mirror or a restore creates a new topic that already has records.
  const harmed = lost.find((each) =>
    task.isOnlyHere || each.topicId === idOf(each.topic) ||
    each.nextOffset! > 0 && !ends.get(partitionKey(each))
  );
  if (harmed === undefined) {
    return `Changelog ${
      partitionKey(lost[0])
    } has a new topic id, so task ${task.name} rebuilds its state from it. ` +
      "That is expected after a failover, a restore or a reset; otherwise the topic was deleted, and results may lack earlier input";
  }
  const cause = harmed.topicId === idOf(harmed.topic)
    ? "is behind its store"
    : "was recreated";
  return `Changelog ${
    partitionKey(harmed)
  } ${cause}, so task ${task.name} continues with only what its changelogs have. ` +
    "Unless the application was reset, results may lack earlier input: reset it to process the input again";
}
