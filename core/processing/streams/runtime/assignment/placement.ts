// Task assignment: which instance runs each task, and which keep standby replicas of
// its state.
//
// 1. Stateful tasks are assigned round-robin and balanced, which gives their target
//    instances.
// 2. Standby replicas go to the least loaded instances.
// 3. A task whose target instance lacks its state stays on an instance that has it,
//    while a warm-up replica catches up on the target. A later probing rebalance moves
//    it.
// 4. Stateless tasks go to the instances that run the fewest.
//
// Every instance reaches the same result from the same input, Java instances included,
// so that nothing moves when the group leader changes.
//
// Source: KIP-441; Apache Kafka 3.9.1, HighAvailabilityTaskAssignor: testdata/streams/
// java_placements.ndjson has its results.

import { JavaPriorityQueue } from "../../java/priority_queue.ts";
import { compareTasks, type TaskName } from "../task_name.ts";

/** How far an instance's state of a task is behind. */
export const RUNNING = -1;

export interface Instance {
  readonly id: string;
  /** How many tasks it runs at a time: its members of the group. */
  readonly capacity: number;
  /** For each stateful task: the number of missing offsets, or `RUNNING`. */
  readonly lags: ReadonlyMap<TaskName, number>;
}

export interface PlacementRules {
  readonly standbyCount: number;
  /** The maximum lag at which state counts as caught up. */
  readonly acceptableLag: number;
  /** How many warm-up replicas may exist at a time, in addition to the standbys. */
  readonly warmupsMax: number;
}

/** One instance's assignment. */
export interface Share {
  readonly active: Set<TaskName>;
  readonly standby: Set<TaskName>;
}

export interface Placement {
  /** By instance; each has an entry. */
  readonly shares: ReadonlyMap<string, Share>;
  /** True if a task waits elsewhere for its state to warm up. */
  readonly needsProbing: boolean;
}

/** A task whose target instance lacks its state. */
interface Move {
  readonly task: TaskName;
  readonly to: Placed;
  readonly caughtUpCount: number;
}

/**
 * Places all tasks.
 *
 * @param instances In their order; see `compareIds`.
 */
export function placeTasks(
  instances: readonly Instance[],
  tasks: { readonly stateful: TaskName[]; readonly stateless: TaskName[] },
  rules: PlacementRules,
): Placement {
  const all = instances.map((instance) => new Placed(instance, rules));
  const stateful = [...tasks.stateful].sort(compareTasks);
  stateful.forEach((task, i) => all[i % all.length].active.add(task));
  evenOut(all, "active");
  if (rules.standbyCount > 0) {
    for (const task of stateful) {
      for (let i = 0; i < rules.standbyCount; i++) {
        leastLoaded(all, (each) => !each.has(task))?.standby.add(task);
      }
    }
    evenOut(all, "standby");
  }
  const warmups = new Warmups(rules.warmupsMax);
  const activeMoves = movesOf(all, "active", () => false);
  for (const move of activeMoves) holdActive(all, move, warmups);
  const standbyMoves = movesOf(
    all,
    "standby",
    (task, at) => warmups.has(task, at),
  );
  const heldCount =
    standbyMoves.filter((move) => holdStandby(all, move, warmups)).length;
  for (const task of [...tasks.stateless].sort(compareTasks)) {
    const load = (each: Placed) => each.active.size / each.capacity;
    leastLoaded(all, () => true, load)!.active.add(task);
  }
  return {
    shares: new Map(all.map((each) => [each.id, each])),
    needsProbing: activeMoves.length + heldCount > 0,
  };
}

/** An instance with the tasks assigned to it so far. */
class Placed implements Share {
  readonly id: string;
  readonly capacity: number;
  readonly active = new Set<TaskName>();
  readonly standby = new Set<TaskName>();
  readonly #lags: ReadonlyMap<TaskName, number>;
  readonly #acceptableLag: number;

  constructor(
    { id, capacity, lags }: Instance,
    { acceptableLag }: PlacementRules,
  ) {
    this.id = id;
    this.capacity = capacity;
    this.#lags = lags;
    this.#acceptableLag = acceptableLag;
  }

  get count(): number {
    return this.active.size + this.standby.size;
  }

  get load(): number {
    return this.count / this.capacity;
  }

  has(task: TaskName): boolean {
    return this.active.has(task) || this.standby.has(task);
  }

  lag(task: TaskName): number {
    return this.#lags.get(task) ?? Infinity;
  }

  isCaughtUp(task: TaskName): boolean {
    return this.lag(task) <= this.#acceptableLag;
  }
}

/** The warm-up replicas allowed in addition to the configured standbys. */
class Warmups {
  readonly #given = new Map<Placed, Set<TaskName>>();
  #left: number;

  constructor(most: number) {
    this.#left = most;
  }

  /** @returns Whether another warm-up replica is allowed. */
  take(): boolean {
    return this.#left-- > 0;
  }

  note(task: TaskName, at: Placed): void {
    const given = this.#given.get(at);
    if (given === undefined) this.#given.set(at, new Set([task]));
    else given.add(task);
  }

  has(task: TaskName, at: Placed): boolean {
    return this.#given.get(at)?.has(task) ?? false;
  }
}

/** The least loaded eligible instance; the first one on a tie. */
function leastLoaded(
  all: readonly Placed[],
  fits: (each: Placed) => boolean,
  load: (each: Placed) => number = (each) => each.load,
): Placed | undefined {
  let least: Placed | undefined;
  for (const each of all) {
    if (!fits(each)) continue;
    if (least === undefined || load(each) < load(least)) least = each;
  }
  return least;
}

/** Moves tasks from more to less loaded instances, until that no longer improves the balance. */
function evenOut(all: readonly Placed[], kind: "active" | "standby"): void {
  for (let hasMoved = true; hasMoved;) {
    hasMoved = false;
    for (const from of all) {
      for (const to of all) {
        if (from === to) continue;
        for (const task of [...from[kind]].sort(compareTasks)) {
          if (!wouldHelp(from, to)) break;
          if (to.has(task)) continue;
          from[kind].delete(task);
          to[kind].add(task);
          hasMoved = true;
        }
      }
    }
  }
}

function wouldHelp(from: Placed, to: Placed): boolean {
  const skew = from.load - to.load;
  const after = (from.count - 1) / from.capacity - (to.count + 1) / to.capacity;
  return skew > 0 && after >= 0 && after < skew;
}

/**
 * Tasks placed on an instance that is not caught up, although another has more of their
 * state. Of replicas of the same task, the one that Java's heap returns first.
 */
function movesOf(
  all: readonly Placed[],
  kind: "active" | "standby",
  isSettled: (task: TaskName, at: Placed) => boolean,
): Move[] {
  const queue = new JavaPriorityQueue<Move>((a, b) =>
    a.caughtUpCount - b.caughtUpCount || compareTasks(a.task, b.task)
  );
  for (const to of all) {
    for (const task of [...to[kind]].sort(compareTasks)) {
      const isWellPlaced = isSettled(task, to) || to.isCaughtUp(task) ||
        !all.some((other) => other.lag(task) < to.lag(task));
      if (isWellPlaced) continue;
      const caughtUpCount = all.filter((each) => each.isCaughtUp(task)).length;
      queue.add({ task, to, caughtUpCount });
    }
  }
  return Array.from({ length: queue.size }, () => queue.poll()!);
}

/** Runs a task where its state is, and warms it up on its target instance. */
function holdActive(
  all: readonly Placed[],
  { task, to }: Move,
  warmups: Warmups,
): void {
  const holder =
    leastLoaded(all, (at) => at.isCaughtUp(task) && at.standby.has(task)) ??
      leastLoaded(all, (at) => at.isCaughtUp(task)) ??
      nearest(all, task, to, () => true)!;
  to.active.delete(task);
  if (holder.standby.delete(task)) {
    to.standby.add(task);
  } else if (warmups.take()) {
    to.standby.add(task);
    warmups.note(task, to);
  }
  holder.active.add(task);
}

/** As `holdActive`, for a standby. @returns Whether another instance could take it. */
function holdStandby(
  all: readonly Placed[],
  { task, to }: Move,
  warmups: Warmups,
): boolean {
  const isFree = (each: Placed) => !each.has(task);
  const holder =
    leastLoaded(all, (each) => each.isCaughtUp(task) && isFree(each)) ??
      nearest(all, task, to, isFree);
  if (holder === undefined) return false;
  holder.standby.add(task);
  if (!warmups.take()) to.standby.delete(task);
  return true;
}

/** The instance with the most of a task's state, if that is more than `than` has; the first one on a tie. */
function nearest(
  all: readonly Placed[],
  task: TaskName,
  than: Placed,
  fits: (each: Placed) => boolean,
): Placed | undefined {
  const order = [...all].sort((a, b) => a.lag(task) - b.lag(task) || 0);
  return order.slice(0, order.indexOf(than)).find(fits);
}
