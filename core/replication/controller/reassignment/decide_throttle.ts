// Reassignment throttles: which settings the controller adds for a throttled
// reassignment, and which it later removes. These are pure functions;
// reassignment_throttles.ts does the I/O. The commands use the same functions where they
// set or remove throttles themselves.
//
//   while an adding replica is behind      its broker fetches, and those that have the
//                                          partition send, at the throttled rate
//   once it is in sync, or is canceled     it is no longer throttled
//   once nothing of a broker is throttled  its rate is reset to the previous value
//
// Throttles that were set by other means, before or meanwhile, are left unchanged.
//
// Source: KIP-73; observed: the keys that kafka-reassign-partitions.sh 3.9.1 sets.

import type {
  ConfigOverrides,
  PartitionImage,
} from "../../metadata/cluster_image.ts";
import { type ConfigEntity, configPath } from "../../metadata/znode_layout.ts";
import { newReplicasOf } from "../../metadata/reassigning_replicas.ts";

export const SIDES = ["leader", "follower"] as const;
type Side = (typeof SIDES)[number];

/** A broker setting. */
export const rateKey = (side: Side) => `${side}.replication.throttled.rate`;
/** A topic setting. */
export const replicasKey = (side: Side) =>
  `${side}.replication.throttled.replicas`;

/** A broker setting, for moves between its log directories. */
export const DIRECTORY_RATE_KEY =
  "replica.alter.log.dirs.io.max.bytes.per.second";

/** In place of a list: every replica of the topic. */
const EVERY_REPLICA = "*";

/** A replica that is throttled, as sender or as receiver. */
export interface ThrottledReplica {
  readonly topic: string;
  readonly partition: number;
  readonly brokerId: number;
  readonly side: Side;
}

/** The throttles that were set and must be removed again. */
export interface ThrottleNote {
  readonly replicas: readonly NotedReplica[];
  readonly rates: readonly NotedRate[];
}

export const NO_THROTTLES: ThrottleNote = { replicas: [], rates: [] };

export interface NotedReplica extends ThrottledReplica {
  /** Whether it was already throttled by other means; it then stays throttled. */
  readonly isOthers: boolean;
}

export interface NotedRate {
  readonly brokerId: number;
  readonly side: Side;
  readonly value: string;
  /** The value that was set before; `null` for none. */
  readonly before: string | null;
}

/** Overrides of topics and brokers, by the paths of their znodes. */
export type Configs = ReadonlyMap<string, ConfigOverrides>;

/** The new throttle record, and the overrides that change with it. */
export interface ThrottleChange {
  readonly note: ThrottleNote;
  readonly configs: Configs;
}

/** The fields of a partition that determine whether it is throttled. */
export type MovingPartition = Pick<
  PartitionImage,
  "index" | "replicas" | "addingReplicas" | "removingReplicas" | "isr"
>;

/** The replicas of a partition that are throttled during its reassignment. */
export function throttledOf(
  topic: string,
  partition: MovingPartition,
): ThrottledReplica[] {
  const { index, replicas, isr } = partition;
  const behind = newReplicasOf(partition).filter((id) => !isr.includes(id));
  if (behind.length === 0) return [];
  return replicas.map((brokerId) => ({
    topic,
    partition: index,
    brokerId,
    side: behind.includes(brokerId) ? "follower" : "leader",
  }));
}

/** A unique key for a throttled replica. */
export function keyOf(
  { topic, partition, brokerId, side }: ThrottledReplica,
): string {
  return `${side} ${partition}:${brokerId} ${topic}`;
}

/** The replicas that no longer need to be throttled. */
export function endedReplicas<R extends ThrottledReplica>(
  replicas: readonly R[],
  partitionsOf: (topic: string) => readonly MovingPartition[],
): R[] {
  const topics = [...new Set(replicas.map(({ topic }) => topic))];
  const needed = new Set(
    topics.flatMap((topic) =>
      partitionsOf(topic).flatMap((each) => throttledOf(topic, each))
    ).map(keyOf),
  );
  return replicas.filter((each) => !needed.has(keyOf(each)));
}

/** The entities whose configuration holds the throttles, brokers first. */
export function entitiesOf(
  replicas: readonly ThrottledReplica[],
  rates: readonly NotedRate[] = [],
): ConfigEntity[] {
  const topics = new Set(replicas.map(({ topic }) => topic));
  const brokers = new Set(
    [...replicas, ...rates].map(({ brokerId }) => brokerId),
  );
  return [
    ...[...brokers].map(brokerEntity),
    ...[...topics].map(topicEntity),
  ];
}

/** Throttles replicas in addition to those already throttled; all on the same broker get the rate. */
export function setThrottle(
  note: ThrottleNote,
  { replicas, value }: {
    readonly replicas: readonly ThrottledReplica[];
    readonly value: string;
  },
  configs: Configs,
): ThrottleChange {
  const draft = new ConfigDraft(configs);
  const known = new Set(note.replicas.map(keyOf));
  const added = replicas.filter((each) => !known.has(keyOf(each)))
    .map((each) => ({ ...each, isOthers: draft.isThrottled(each) }));
  draft.throttle(added);
  const rates = new Map(note.rates.map((rate) => [rateId(rate), rate]));
  for (const { brokerId, side } of replicas) {
    const id = rateId({ brokerId, side });
    const noted = rates.get(id);
    const now = draft.rate(brokerId, side);
    if (noted?.value === value && now === value) continue;
    const before = noted !== undefined && noted.value === now
      ? noted.before
      : now;
    rates.set(id, { brokerId, side, value, before });
    draft.setRate(brokerId, side, value);
  }
  return {
    note: {
      replicas: [...note.replicas, ...added],
      rates: [...rates.values()],
    },
    configs: draft.changed,
  };
}

/** Removes the throttle of some replicas, and the rates that are no longer needed. */
export function endThrottle(
  note: ThrottleNote,
  ended: readonly NotedReplica[],
  configs: Configs,
): ThrottleChange {
  const draft = new ConfigDraft(configs);
  draft.release(ended.filter(({ isOthers }) => !isOthers));
  const gone = new Set(ended.map(keyOf));
  const replicas = note.replicas.filter((each) => !gone.has(keyOf(each)));
  const needed = new Set(replicas.map(rateId));
  const rates = note.rates.filter((rate) => needed.has(rateId(rate)));
  for (const { brokerId, side, value, before } of note.rates) {
    if (needed.has(rateId({ brokerId, side }))) continue;
    if (draft.rate(brokerId, side) !== value) continue;
    draft.setRate(brokerId, side, before);
  }
  return { note: { replicas, rates }, configs: draft.changed };
}

/** What a client can see of the cluster. */
interface ThrottleScope {
  readonly topics: readonly string[];
  readonly brokerIds: readonly number[];
  /** Reassignments that continue. Their brokers keep their rates, even if ACLs hide the topic. */
  readonly moving: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly replicas: readonly number[];
  }[];
}

/** Reconstructs the throttle record from the settings, for a client, which stores none. */
export function inferNote(
  { topics, brokerIds, moving }: ThrottleScope,
  configs: Configs,
): ThrottleNote {
  const draft = new ConfigDraft(configs);
  const replicas: NotedReplica[] = [];
  const rates: NotedRate[] = [];
  for (const side of SIDES) {
    const keep = (
      topic: string,
      partition: number,
      ids: readonly number[],
    ): void => {
      for (const brokerId of ids) {
        replicas.push({ topic, partition, brokerId, side, isOthers: true });
      }
    };
    for (const move of moving) keep(move.topic, move.partition, move.replicas);
    for (const topic of topics) {
      for (const entry of draft.list(topic, side)) {
        const [partition, brokerId] = entry.split(":").map(Number);
        // The wildcard belongs to no partition, so no plan ends it.
        if (entry === EVERY_REPLICA) keep(topic, NaN, brokerIds);
        else {replicas.push({
            topic,
            partition,
            brokerId,
            side,
            isOthers: false,
          });}
      }
    }
    for (const brokerId of brokerIds) {
      const value = draft.rate(brokerId, side);
      if (value !== null) rates.push({ brokerId, side, value, before: null });
    }
  }
  return { replicas, rates };
}

/** Sets the rate of moves between log directories; `null` removes it. */
export function setDirectoryRate(
  brokerIds: readonly number[],
  value: string | null,
  configs: Configs,
): Configs {
  const draft = new ConfigDraft(configs);
  for (const id of brokerIds) draft.setDirectoryRate(id, value);
  return draft.changed;
}

/** Splits a topic's list of throttled replicas. */
export function entriesOf(text: string): string[] {
  return text.split(",").map((entry) => entry.trim()).filter((entry) =>
    entry !== ""
  );
}

function rateId(
  { brokerId, side }: Pick<NotedRate, "brokerId" | "side">,
): string {
  return `${side} ${brokerId}`;
}

export function topicEntity(name: string): ConfigEntity {
  return { kind: "topics", name };
}

export function brokerEntity(id: number): ConfigEntity {
  return { kind: "brokers", name: String(id) };
}

/** Pending changes to overrides. */
class ConfigDraft {
  readonly #before: Configs;
  readonly #changed = new Map<string, Map<string, string>>();

  constructor(before: Configs) {
    this.#before = before;
  }

  get changed(): Configs {
    return this.#changed;
  }

  isThrottled({ topic, partition, brokerId, side }: ThrottledReplica): boolean {
    const list = this.list(topic, side);
    return list.includes(EVERY_REPLICA) ||
      list.includes(`${partition}:${brokerId}`);
  }

  throttle(replicas: readonly NotedReplica[]): void {
    const own = replicas.filter(({ isOthers }) => !isOthers);
    this.#changeLists(own, (list, entries) => [...list, ...entries]);
  }

  release(replicas: readonly ThrottledReplica[]): void {
    this.#changeLists(
      replicas,
      (list, entries) => list.filter((entry) => !entries.has(entry)),
    );
  }

  rate(brokerId: number, side: Side): string | null {
    const path = configPath(brokerEntity(brokerId));
    return this.#config(path).get(rateKey(side)) ?? null;
  }

  setRate(brokerId: number, side: Side, value: string | null): void {
    this.#set(configPath(brokerEntity(brokerId)), rateKey(side), value);
  }

  setDirectoryRate(brokerId: number, value: string | null): void {
    this.#set(configPath(brokerEntity(brokerId)), DIRECTORY_RATE_KEY, value);
  }

  #changeLists(
    replicas: readonly ThrottledReplica[],
    change: (list: string[], entries: ReadonlySet<string>) => string[],
  ): void {
    const byList = Map.groupBy(
      replicas,
      ({ topic, side }) => `${side} ${topic}`,
    );
    for (const rows of byList.values()) {
      const [{ topic, side }] = rows;
      const entries = new Set(
        rows.map(({ partition, brokerId }) => `${partition}:${brokerId}`),
      );
      const list = change(this.list(topic, side), entries);
      this.#set(
        configPath(topicEntity(topic)),
        replicasKey(side),
        list.length === 0 ? null : list.join(","),
      );
    }
  }

  list(topic: string, side: Side): string[] {
    const config = this.#config(configPath(topicEntity(topic)));
    return entriesOf(config.get(replicasKey(side)) ?? "");
  }

  #config(path: string): ConfigOverrides {
    return this.#changed.get(path) ?? this.#before.get(path) ?? new Map();
  }

  #set(path: string, key: string, value: string | null): void {
    const now = this.#config(path);
    if ((now.get(key) ?? null) === value) return;
    const config = new Map(now);
    if (value === null) config.delete(key);
    else config.set(key, value);
    this.#changed.set(path, config);
  }
}
