// Advances the watermarks of an instance's tasks.
//
// A repartition topic mixes the records of several partitions in the order in which their tasks
// happened to run. Windows behind it therefore close by a watermark: the time that all upstream
// partitions have reached. It comes from the group's committed offsets, so internal topics carry
// nothing extra, and upstream tasks may run in Kafka Streams. In a pipeline, the output topics of
// other applications count as repartition topics, and their groups' offsets are read too.
//
// A barrier needs one commit and one snapshot for each topic that it passes. So that these
// intervals do not add up in a pipeline, a task whose window is due requests the commits.

import type { Admin } from "../../../../client/admin.ts";
import type { GroupConsumer } from "../../../../client/group_consumer.ts";
import { partitionKey } from "../../../../client/metadata.ts";
import { withDeadline } from "../../../../platform/host/deadline.ts";
import type { Clock } from "../../../../platform/host/host.ts";
import { MINUTE_MS } from "../../../../platform/base/units.ts";
import type { LocalTask, WatermarkRole } from "../local_task.ts";
import type { StreamsSettings } from "../settings.ts";
import {
  Barrier,
  barrierPastFilters,
  isBacklog,
  partitionsAhead,
  STALLED_MS,
  stalledGroups,
  withoutGroups,
  withoutUnused,
} from "./barrier.ts";
import {
  type Application,
  feederOf,
  inputCounts,
  type PipelinePlan,
} from "./pipeline.ts";
import {
  type Input,
  inputKey,
  readSnapshot,
  type Snapshot,
} from "./progress.ts";
import { hasWindows, type Upstream, upstreamsOf } from "./upstream.ts";

/** The time between two snapshots while tasks wait, and between two commits of upstream tasks. */
export const WATERMARK_INTERVAL_MS = 500;
const STANDBY_INTERVAL_MS = 5000;
/** For a task whose watermark only expires the history of a table. */
const HISTORY_INTERVAL_MS = 30_000;
/** For a task that has no result due, and follows the regular commits of other applications. */
const PIPELINE_INTERVAL_MS = 2000;
/** While a window is due in a pipeline: the time between two requests for commits, and the longest wait for those commits. */
const URGENT = { intervalMs: 80, commitMs: 200 };
/** A window that has been due for longer waits for a replay or a stalled feeder, where more commits do not help. */
const URGENT_MAX_MS = 3000;
/** How long a partition without lag must stay unchanged to be idle, unless a setting says otherwise. */
const IDLE_MS = 1000;
/** `max.task.idle.ms` is mostly raised for joins, so it makes windows wait only this long for an unused partition. */
const UNUSED_MS = 10_000;
/** By how much processing time a partition may be ahead of the slowest during a replay. */
const LEAD_MS = 5000;
/** A feeder's topics can change without a rebalance of this application. */
const TOPICS_INTERVAL_MS = 30_000;
const BARRIERS_MAX = 64;
const WARNING_MS = 60_000;

export interface WatermarksParts {
  readonly plan: PipelinePlan;
  readonly settings: StreamsSettings;
  readonly clock: Clock;
  readonly admin: Admin;
  readonly consumer: GroupConsumer;
  readonly onWarning: (message: string) => void;
}

/** What a running task has yet to pass, the oldest first. */
interface Pending {
  readonly snapshots: Snapshot[];
  readonly barriers: Barrier[];
  /** The task's highest timestamp when it reached the end offsets of a snapshot. */
  readonly highestMs: WeakMap<Snapshot, number>;
  /** A timestamp that the watermark has yet to reach, and since when. */
  awaited: { readonly timeMs: number; readonly sinceMs: number };
  /** Since when a fixed window waits only for the watermark; `null` if none does. */
  dueSinceMs: number | null;
}

/** Why the watermark does not advance. */
interface Obstacle {
  readonly reason: string;
  /** The group that it waits for, if that is known. */
  readonly group?: string;
}

export class Watermarks {
  readonly #parts: WatermarksParts;
  readonly #own: Application;
  readonly #idleMs: number;
  /** Whether a long idle time comes from `max.task.idle.ms`. */
  readonly #inheritsIdle: boolean;
  /** The subtopologies with windows. */
  readonly #windowed: readonly number[];
  #upstreams = new Map<number, Upstream>();
  #pending = new WeakMap<LocalTask, Pending>();
  /** The recent snapshots, the oldest first. */
  #snapshots: Snapshot[] = [];
  /** A snapshot that the instance's loop has yet to use. */
  #fetched: Snapshot | null = null;
  #fetchedAtMs = -Infinity;
  /** When it last requested commits. */
  #requestedAtMs = -Infinity;
  #isFetching = false;
  /** The partition counts that `#upstreams` is based on. */
  #topics = { counts: "", changedAtMs: 0, checkedAtMs: 0 };
  /** The feeders that each subtopology does not wait for. */
  readonly #stalled = new Map<number, readonly string[]>();
  #obstacle: Obstacle = { reason: "" };
  #warnedAtMs = -Infinity;
  #hasExplainedIdle = false;

  constructor(parts: WatermarksParts) {
    this.#parts = parts;
    const { config, applicationId } = parts.settings;
    this.#own = { plan: parts.plan, applicationId };
    this.#idleMs = Math.max(
      config["watermark.idle.ms"] ?? config["max.task.idle.ms"],
      IDLE_MS,
    );
    this.#inheritsIdle = config["watermark.idle.ms"] === null &&
      this.#idleMs > UNUSED_MS;
    this.#windowed = parts.plan.subtopologies.filter(hasWindows).map(({ id }) =>
      id
    );
  }

  /** Looks up the upstream partitions, after each assignment. */
  async refresh(): Promise<void> {
    if (this.#parts.settings.config["max.task.idle.ms"] < 0) return;
    if (upstreamsOf(this.#own, new Map()).size === 0) return;
    this.#follow(await this.#readCounts());
  }

  async #readCounts(): Promise<Map<string, number>> {
    const { admin, clock } = this.#parts;
    const counts = await inputCounts(admin, this.#own);
    const text = String([...counts].sort()), nowMs = clock.monotonicMs();
    const { counts: before, changedAtMs } = this.#topics;
    this.#topics = {
      counts: text,
      changedAtMs: text === before ? changedAtMs : nowMs,
      checkedAtMs: nowMs,
    };
    return counts;
  }

  #follow(counts: ReadonlyMap<string, number>): void {
    this.#upstreams = upstreamsOf(this.#own, counts, [
      ...this.#upstreams.keys(),
    ]);
    this.#pending = new WeakMap();
    this.#snapshots = [];
    this.#fetched = null;
  }

  roleOf(subtopology: number): WatermarkRole {
    const { pipeline, subtopologies } = this.#parts.plan;
    const hasLookups = subtopologies.some(({ stores }) =>
      stores.some(({ of }) => of === "history")
    );
    return {
      hasWatermark: this.#upstreams.has(subtopology),
      isUpstream: pipeline !== undefined || hasLookups ||
        this.isAwaited(subtopology),
    };
  }

  /** Whether windows wait for the commits of a subtopology. */
  isAwaited(subtopology: number): boolean {
    return this.#parts.plan.pipeline?.isAwaited() ||
      !this.#isFed && this.#feedsWindows(subtopology);
  }

  get #isFed(): boolean {
    return (this.#parts.plan.pipeline?.feeds.size ?? 0) > 0;
  }

  #feedsWindows(subtopology: number): boolean {
    return this.#windowed.some((id) =>
      this.#upstreams.get(id)?.feeders.has(subtopology)
    );
  }

  /** Advances the tasks that have passed a barrier. Called in the instance's loop, as they may write. */
  run(tasks: readonly LocalTask[]): void {
    if (this.#upstreams.size === 0) return;
    if (this.#fetched !== null) this.#use(this.#fetched, tasks, this.#idleMs);
    this.#fetched = null;
    for (const task of tasks) this.#advance(task);
    const { clock, consumer } = this.#parts;
    const ageMs = clock.monotonicMs() - this.#fetchedAtMs;
    if (this.#isFetching) return;
    const isUrgent = this.#isFed &&
      tasks.some((task) => ageMs >= this.#urgentIntervalMs(task));
    if (!isUrgent && ageMs < WATERMARK_INTERVAL_MS) return;
    const needsSnapshot = (task: LocalTask): boolean =>
      task.inputs === null
        ? task.role.hasWatermark && ageMs >= STANDBY_INTERVAL_MS
        : isWaiting(task) &&
            ageMs >= this.#intervalMs(task) ||
          task.isAhead ||
          task.isRunning && this.#feedsWindows(task.subtopology) &&
            task.inputs.some((place) => isBacklog(consumer.lag(place) ?? 0));
    if (!isUrgent && !tasks.some(needsSnapshot)) return;
    this.#isFetching = true;
    const fetching = isUrgent ? this.#fetchAfterCommits() : this.#fetch();
    void fetching.then((snapshot) => {
      this.#fetched = snapshot;
      this.#fetchedAtMs = clock.monotonicMs();
      this.#isFetching = false;
      if (snapshot === null) { for (const task of tasks) task.isAhead = false; }
      if (isUrgent) consumer.wakeup();
    });
  }

  #intervalMs({ subtopology, engine }: LocalTask): number {
    if (!this.#windowed.includes(subtopology)) return HISTORY_INTERVAL_MS;
    const mayBeDue = engine.holdMs > 0 &&
      engine.watermarkMs < (engine.closingMs ?? Infinity);
    return this.#isFed && !mayBeDue
      ? PIPELINE_INTERVAL_MS
      : WATERMARK_INTERVAL_MS;
  }

  /** `Infinity` unless a window of the task has recently become due. */
  #urgentIntervalMs(task: LocalTask): number {
    const pending = this.#pending.get(task);
    if (!task.isRunning || !pending || pending.dueSinceMs === null) {
      return Infinity;
    }
    const waitedMs = this.#parts.clock.monotonicMs() - pending.dueSinceMs;
    if (waitedMs > URGENT_MAX_MS) return Infinity;
    const closingMs = task.engine.closingMs!;
    const closing = pending.barriers.find((barrier) =>
      watermarkOf(barrier, task, pending) >= closingMs
    );
    // As long as it passes a topic with each snapshot, nothing else delays it.
    const isMoving = closing !== undefined && !closing.hasArrived &&
      closing.position.atMs >= this.#requestedAtMs;
    return isMoving ? 0 : URGENT.intervalMs;
  }

  async #fetchAfterCommits(): Promise<Snapshot | null> {
    const { plan, clock } = this.#parts;
    this.#requestedAtMs = clock.monotonicMs();
    await withDeadline(
      clock,
      URGENT.commitMs,
      plan.pipeline!.requestCommits(),
      () => {},
    );
    return await this.#fetch();
  }

  /** Before a stop: a job that has read all its input must not leave closed windows unemitted. */
  async finish(
    tasks: readonly LocalTask[],
    beforeWrites: () => void,
  ): Promise<void> {
    if (this.#idleMs > IDLE_MS) return;
    const holding = tasks.filter((task) =>
      isWaiting(task) && task.engine.holdMs > 0
    );
    const snapshot = holding.length === 0 ? null : await this.#fetch();
    if (snapshot === null) return;
    beforeWrites();
    this.#use(snapshot, holding, 0);
    for (const task of holding) this.#advance(task);
  }

  /** Returns `null` if it fails: watermarks then stay, and the next attempt follows soon. */
  async #fetch(): Promise<Snapshot | null> {
    const { admin, clock } = this.#parts;
    const upstreams = this.#upstreams;
    const all = [...upstreams.values()];
    const places = all.flatMap((
      { sources, stages, inputs },
    ) => [...sources, ...stages.flat(), ...inputs]);
    try {
      if (!await this.#knowsTopics()) return null;
      const snapshot = await readSnapshot(
        admin,
        clock,
        places,
        this.#snapshots.at(-1),
      );
      return upstreams === this.#upstreams ? snapshot : null;
    } catch (error) {
      this.#obstacle = {
        reason: `offsets cannot be read (${(error as Error).message})`,
      };
      return null;
    }
  }

  /** Whether `#upstreams` is complete and current. A feeder's topic that stays missing has no records to wait for. */
  async #knowsTopics(): Promise<boolean> {
    const { counts, changedAtMs, checkedAtMs } = this.#topics;
    const nowMs = this.#parts.clock.monotonicMs();
    const missing = [...this.#upstreams.values()].find(({ missing }) => missing)
      ?.missing;
    const mustWait = !!missing &&
      !(this.#isFed && nowMs - changedAtMs >= STALLED_MS);
    if (mustWait) {
      this.#obstacle = {
        reason: `topic ${missing.topic} has no metadata`,
        group: missing.group,
      };
    } else if (!this.#isFed || nowMs - checkedAtMs < TOPICS_INTERVAL_MS) {
      return true;
    }
    const current = await this.#readCounts();
    if (this.#topics.counts === counts) return !mustWait;
    this.#follow(current);
    return false;
  }

  #use(now: Snapshot, tasks: readonly LocalTask[], idleMs: number): void {
    const snapshots = this.#snapshots;
    snapshots.push(now);
    const olderBy = (ms: number): Snapshot | undefined =>
      snapshots.findLast(({ atMs }) => atMs <= now.atMs - ms);
    const since = olderBy(idleMs), earlier = olderBy(LEAD_MS);
    const before = since && olderBy(now.atMs - since.atMs + idleMs);
    if (before && earlier) {
      snapshots.splice(
        0,
        Math.min(snapshots.indexOf(before), snapshots.indexOf(earlier)),
      );
    }
    const ahead = new Set<string>();
    this.#obstacle = { reason: "a topic before it has lag" };
    for (const [id, whole] of this.#upstreams) {
      const running = this.#withoutStalled(id, whole, now, tasks);
      const upstream = this.#inheritsIdle
        ? withoutUnused(running, now, UNUSED_MS)
        : running;
      if (earlier && this.#windowed.includes(id)) {
        for (const place of partitionsAhead(upstream, earlier, now)) {
          ahead.add(inputKey(place));
        }
      }
      const idle = since && new Barrier(upstream, since, now);
      const filtered = before &&
        barrierPastFilters(upstream, before, since, now);
      // Needs no idle partition, and so does not wait for one.
      const busy = new Barrier(upstream, null, now);
      if (idle?.slowest) {
        this.#obstacle = {
          reason: `${partitionKey(idle.slowest)} has lag or older timestamps`,
          group: idle.slowest.group,
        };
      }
      for (const task of tasks) {
        if (task.subtopology !== id || !task.role.hasWatermark) continue;
        if (task.isRunning) {
          this.#enqueue(
            task,
            now,
            [busy, filtered, idle].filter((each) => !!each),
          );
        } else if (task.inputs === null) {
          task.restoreUpTo(this.#inputsOf(task).map((place) => now.of(place)));
        }
      }
    }
    const group = this.#parts.settings.applicationId;
    for (const task of tasks) {
      task.isAhead = task.inputs?.some((place) =>
        ahead.has(inputKey({ ...place, group }))
      ) ?? false;
    }
  }

  /** A paused or failed feeder must not keep the results of other writers back for good. */
  #withoutStalled(
    id: number,
    upstream: Upstream,
    now: Snapshot,
    tasks: readonly LocalTask[],
  ): Upstream {
    if (!this.#isFed) return upstream;
    const groups = stalledGroups(upstream, now), known = this.#stalled.get(id);
    this.#stalled.set(id, groups);
    for (const group of groups.filter((group) => !known?.includes(group))) {
      for (const task of tasks) {
        if (task.subtopology === id) {
          this.#pending.get(task)?.barriers.splice(0);
        }
      }
      if (!this.#windowed.includes(id)) continue;
      this.#parts.onWarning(
        `Windows no longer wait for query ${
          feederOf(this.#own, group)
        }, which has made no progress for ${STALLED_MS / MINUTE_MS} minutes ` +
          "while other records arrived: when it continues, its rows for closed windows are dropped as late",
      );
    }
    return withoutGroups(upstream, groups);
  }

  #enqueue(task: LocalTask, now: Snapshot, added: readonly Barrier[]): void {
    const { snapshots, barriers, highestMs } = this.#pendingOf(task);
    for (const barrier of barriers) barrier.follow(now);
    if (barriers.length >= BARRIERS_MAX) return;
    for (
      const snapshot of [...added.flatMap(({ since }) => since ?? []), now]
    ) {
      if (!highestMs.has(snapshot) && !snapshots.includes(snapshot)) {
        snapshots
          .push(snapshot);
      }
    }
    barriers.push(...added);
  }

  #advance(task: LocalTask): void {
    if (!task.isRunning || !task.role.hasWatermark) return;
    const { engine } = task;
    const { consumer, clock, onWarning } = this.#parts;
    const nowMs = clock.monotonicMs();
    const pending = this.#pendingOf(task);
    const { snapshots, barriers, highestMs } = pending;
    const hasPassed = (snapshot: Snapshot): boolean =>
      this.#inputsOf(task).every((place) =>
        (task.nextOffset(place, consumer) ?? 0) >= snapshot.of(place).endOffset
      );
    while (snapshots.length > 0 && hasPassed(snapshots[0])) {
      highestMs.set(snapshots.shift()!, engine.highestMs);
    }
    let watermarkMs = -1, earlyMs = -1;
    while (barriers[0]?.hasArrived && hasPassed(barriers[0].position)) {
      const barrier = barriers.shift()!;
      const timeMs = watermarkOf(barrier, task, pending);
      if (barrier.isEarly) earlyMs = Math.max(earlyMs, timeMs);
      else watermarkMs = Math.max(watermarkMs, timeMs);
    }
    if (watermarkMs > engine.watermarkMs) {
      engine.advanceWatermark(watermarkMs);
      task.hasChanged = true;
    }
    if (earlyMs > engine.watermarkMs && engine.closingMs !== null) {
      engine.closeEarly(earlyMs);
      task.hasChanged = true;
    }
    if (!this.#windowed.includes(task.subtopology)) return;
    const isDue = this.#isFed && engine.watermarkMs < (engine.closingMs ?? -1);
    pending.dueSinceMs = isDue ? pending.dueSinceMs ?? nowMs : null;
    if (engine.watermarkMs >= pending.awaited.timeMs) {
      pending.awaited = { timeMs: engine.highestMs, sinceMs: nowMs };
    }
    const sinceMs = Math.max(pending.awaited.sinceMs, this.#warnedAtMs);
    const { commitIntervalMs } = this.#parts.settings;
    if (
      this.#inheritsIdle && !this.#hasExplainedIdle &&
      nowMs - sinceMs > WARNING_MS + 3 * commitIntervalMs
    ) {
      this.#hasExplainedIdle = true;
      onWarning(
        `Task ${task.name} keeps its windows open for up to ${this.#idleMs} ms while a partition is quiet, ` +
          "because of max.task.idle.ms: set watermark.idle.ms to give windows their own limit",
      );
    }
    if (nowMs - sinceMs < WARNING_MS + this.#idleMs + 3 * commitIntervalMs) {
      return;
    }
    this.#warnedAtMs = nowMs;
    onWarning(
      `Task ${task.name} keeps its windows open, because ${
        this.#explain(barriers[0])
      }`,
    );
  }

  /** @param oldest The barrier that a task waits for. */
  #explain(oldest: Barrier | undefined): string {
    const lastMs = this.#snapshots.at(-1)?.atMs ?? -Infinity;
    const stage = oldest && lastMs - oldest.position.atMs > WARNING_MS / 2
      ? oldest.awaited[0]
      : undefined;
    const { reason, group }: Obstacle = stage
      ? { reason: `topic ${stage.topic} has lag`, group: stage.group }
      : this.#obstacle;
    const query = group && feederOf(this.#own, group);
    return query
      ? `it waits for query ${query}, where ${reason}: if that query is paused or has failed, RESUME or TERMINATE it`
      : `${reason}: check the application's lag with \`kq streams status\``;
  }

  #inputsOf({ subtopology, partition }: LocalTask): Input[] {
    return this.#upstreams.get(subtopology)!.inputs.filter((place) =>
      place.partition === partition
    );
  }

  #pendingOf(task: LocalTask): Pending {
    let pending = this.#pending.get(task);
    if (pending === undefined) {
      const awaited = { timeMs: -1, sinceMs: 0 };
      pending = {
        snapshots: [],
        barriers: [],
        highestMs: new WeakMap(),
        awaited,
        dueSinceMs: null,
      };
      this.#pending.set(task, pending);
    }
    return pending;
  }
}

/** The watermark that a barrier gives a task that has passed it. */
function watermarkOf(
  { timeMs, since }: Barrier,
  { engine }: LocalTask,
  { highestMs }: Pending,
): number {
  return Math.min(
    timeMs,
    since === null ? engine.highestMs : highestMs.get(since) ?? -1,
  );
}

function isWaiting({ isRunning, engine }: LocalTask): boolean {
  return isRunning && engine.watermarkMs < engine.highestMs;
}
