// The replica placement during planning: brokers and partitions by index, each broker's
// load, and the allowed placements.

import { BARRED, type Units } from "./chains.ts";
import { placeLimit } from "./fair_shares.ts";
import type { MoveGoal, PlacedPartition, PlannedBroker } from "./plan_types.ts";

/** A partition with its brokers by number. */
export interface Placed {
  readonly source: PlacedPartition;
  readonly before: readonly number[];
  /** Its target number of replicas. */
  readonly wanted: number;
  /** How many of them may be in one failure domain. */
  readonly limit: number;
  now: number[];
}

export class Layout implements Units {
  readonly brokers: readonly PlannedBroker[];
  readonly partitions: readonly Placed[];
  /** Whether a broker may be given replicas. */
  readonly isOpen: readonly boolean[];
  /** By broker: how many replicas, how many bytes, how many of these are new to it. */
  readonly held: number[];
  readonly bytes: number[];
  readonly #goal: MoveGoal;
  readonly #arriving: number[];
  /** By partition; the partitions of a topic share one array. */
  readonly #topicHeld: number[][];
  readonly #placeOf: readonly number[];
  /** By broker: the first broker of its node. */
  readonly #nodeOf: readonly number[];

  constructor(
    brokers: readonly PlannedBroker[],
    partitions: readonly PlacedPartition[],
    goal: MoveGoal,
  ) {
    const { holders, replicationFactor } = goal;
    this.brokers = brokers;
    const numbers = new Map(brokers.map(({ id }, index) => [id, index]));
    this.isOpen = brokers.map(({ id, isLive }) =>
      isLive && holders.includes(id)
    );
    const places = [...new Set(brokers.map(({ place }) => place))];
    this.#placeOf = brokers.map(({ place }) => places.indexOf(place));
    this.#nodeOf = brokers.map(({ node }, broker) =>
      node === undefined
        ? broker
        : brokers.findIndex((each) => each.node === node)
    );
    this.held = brokers.map(() => 0);
    this.bytes = brokers.map(() => 0);
    this.#arriving = brokers.map(() => 0);
    const sizes = this.placeSizes();
    const limits = new Map<number, number>();
    this.partitions = partitions.map((source) => {
      const before = source.replicas.map((id) => numbers.get(id)!);
      const wanted = source.isFixed
        ? before.length
        : replicationFactor ?? before.length;
      if (!limits.has(wanted)) limits.set(wanted, placeLimit(wanted, sizes));
      return {
        source,
        before,
        wanted,
        limit: limits.get(wanted)!,
        now: [...before],
      };
    });
    this.#goal = goal;
    const ofTopic = new Map(
      [...this.byTopic().keys()].map((topic) => [topic, brokers.map(() => 0)]),
    );
    this.#topicHeld = partitions.map(({ topic }) => ofTopic.get(topic)!);
    for (const [index, { before, source }] of this.partitions.entries()) {
      for (const broker of before) {
        this.#topicHeld[index][broker]++;
        this.held[broker]++;
        this.bytes[broker] += source.sizeBytes;
      }
    }
  }

  get holderCount(): number {
    return this.brokers.length;
  }

  /** The number of open brokers in each failure domain that has any. */
  placeSizes(): number[] {
    const open = this.#placeOf.filter((_, broker) => this.isOpen[broker]);
    return [...Map.groupBy(open, (place) => place).values()]
      .map(({ length }) => length);
  }

  /** The indexes of each topic's partitions. */
  byTopic(): Map<string, number[]> {
    return Map.groupBy(
      this.partitions.keys(),
      (index) => this.partitions[index].source.topic,
    );
  }

  placeOf(broker: number): number {
    return this.#placeOf[broker];
  }

  /** Small ones first, and those led elsewhere before those led here: moving them costs least. */
  of(broker: number): readonly number[] {
    const { partitions, brokers } = this;
    const found: number[] = [];
    partitions.forEach(({ now }, index) => {
      if (now.includes(broker)) found.push(index);
    });
    const isLed = (index: number) =>
      Number(partitions[index].source.leader === brokers[broker].id);
    return found.sort((a, b) =>
      isLed(a) - isLed(b) ||
      partitions[a].source.sizeBytes - partitions[b].source.sizeBytes || a - b
    );
  }

  holdersOf(index: number): readonly number[] {
    return this.partitions[index].now;
  }

  cost(index: number, from: number, to: number): number {
    const { now, before, source } = this.partitions[index];
    if (
      source.isFixed || !this.isOpen[to] || now.includes(to) ||
      !now.includes(from)
    ) {
      return BARRED;
    }
    // Without a leader to replicate from, the move could not finish.
    if (source.leader < 0 && before.includes(from)) return BARRED;
    if (!this.#isApart(index, from, to)) return BARRED;
    const isNew = !before.includes(to);
    if (isNew && !this.hasSpace(index, to)) return BARRED;
    if (isNew && !this.#mayCopy(index, to)) return BARRED;
    return Number(isNew) - Number(!before.includes(from));
  }

  /** A node change copies a partition only to an added broker, unless the partition loses a broker. */
  #mayCopy(index: number, to: number): boolean {
    const { evenTopics, rebalances, even, holders } = this.#goal;
    if (!evenTopics || rebalances || even === "all") return true;
    return even.includes(this.brokers[to].id) ||
      this.partitions[index].source.replicas.some((id) =>
        !holders.includes(id)
      );
  }

  /** Whether moving a replica keeps the partition within its limit per failure domain, and in as many domains and nodes. */
  #isApart(index: number, from: number, to: number): boolean {
    if (this.#nodeOf[to] === this.#nodeOf[from]) return true;
    if (this.onNode(index, to) >= this.onNode(index, from)) return false;
    const place = this.#placeOf[to];
    if (place === this.#placeOf[from]) return true;
    return this.inPlace(index, place) <
      Math.min(
        this.partitions[index].limit,
        this.inPlace(index, this.#placeOf[from]),
      );
  }

  /** How many replicas of a partition are in a failure domain. */
  inPlace(index: number, place: number): number {
    let count = 0;
    for (const broker of this.partitions[index].now) {
      if (this.#placeOf[broker] === place) count++;
    }
    return count;
  }

  /** How many replicas of a partition are on a broker's node. */
  onNode(index: number, broker: number): number {
    let count = 0;
    for (const other of this.partitions[index].now) {
      if (this.#nodeOf[other] === this.#nodeOf[broker]) count++;
    }
    return count;
  }

  /** Whether a partition keeps a replica on an offline broker, whose rack is unknown. */
  hasOfflineReplica(index: number): boolean {
    const { now, source } = this.partitions[index];
    return now.some((broker) =>
      !this.brokers[broker].isLive &&
      !source.isr.includes(this.brokers[broker].id)
    );
  }

  /** By broker: how many replicas of a partition's topic it has. */
  heldOfTopic(index: number): readonly number[] {
    return this.#topicHeld[index];
  }

  hasSpace(index: number, broker: number): boolean {
    return this.#arriving[broker] + this.partitions[index].source.sizeBytes <=
      this.brokers[broker].spaceBytes;
  }

  pass(index: number, from: number, to: number): void {
    this.remove(index, from);
    this.add(index, to);
  }

  add(index: number, broker: number): void {
    const { now, before, source } = this.partitions[index];
    now.push(broker);
    this.#topicHeld[index][broker]++;
    this.held[broker]++;
    this.bytes[broker] += source.sizeBytes;
    if (!before.includes(broker)) this.#arriving[broker] += source.sizeBytes;
  }

  remove(index: number, broker: number): void {
    const partition = this.partitions[index];
    const { before, source } = partition;
    partition.now = partition.now.filter((each) => each !== broker);
    this.#topicHeld[index][broker]--;
    this.held[broker]--;
    this.bytes[broker] -= source.sizeBytes;
    if (!before.includes(broker)) this.#arriving[broker] -= source.sizeBytes;
  }
}
