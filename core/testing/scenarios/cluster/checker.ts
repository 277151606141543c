// Looks at every broker of a simulated cluster after each event: what was once below a
// high watermark is there forever, the same on all that are in sync.
//
// Where readers may see a record, it is committed. Its batch is remembered, and:
//
//   a leader begins a term      it has all that is committed
//   a high watermark rises      what it passes is what others have there, and
//                               everybody in sync has it
//   a high watermark falls      never, in one life of a broker
//   two lead in one epoch       never

import type { Partition } from "../../../replication/replicas/partition.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import type { LeaderState } from "../../../replication/replicas/leader/leader_state.ts";
import { check } from "../scenario.ts";
import type { ClusterBroker } from "./broker.ts";
import { LogMarks } from "./watermarks.ts";
import type { ClusterStates } from "./states.ts";

/** What is known forever of a partition. */
interface History {
  /** The batches that are committed, by offset. */
  readonly committed: string[];
  /** Who has led, by leader epoch. */
  readonly leaders: Map<number, number>;
}

/** One broker's replica, as it was seen last. */
interface Seen {
  readonly log: PartitionLog;
  readonly marks: LogMarks;
  highWatermark: number;
  leaderState: LeaderState | null;
}

/**
 * Checks after each event that committed records are never lost and are identical on
 * all in-sync replicas.
 */
export class ClusterJudge {
  readonly #brokers: readonly ClusterBroker[];
  readonly #states: ClusterStates;
  readonly #histories = new Map<string, History>();
  /** By broker, for the life that it is in. */
  readonly #seen = new Map<object, Map<Partition, Seen>>();

  constructor(brokers: readonly ClusterBroker[], states: ClusterStates) {
    this.#brokers = brokers;
    this.#states = states;
  }

  /** How many records of a partition are committed. */
  committedEnd(topicId: string, index: number): number {
    return this.#histories.get(`${topicId} ${index}`)?.committed.length ?? 0;
  }

  /** @throws {SimFailure} If something is as it must not be. */
  look(): void {
    for (const broker of this.#brokers) {
      const { running } = broker;
      if (running === null) continue;
      let seen = this.#seen.get(running);
      if (seen === undefined) this.#seen.set(running, seen = new Map());
      for (const partition of running.broker.partitions) {
        this.#lookAt(broker, partition, seen);
      }
    }
  }

  #lookAt(
    broker: ClusterBroker,
    partition: Partition,
    all: Map<Partition, Seen>,
  ): void {
    const { leaderState } = partition;
    let seen = all.get(partition);
    // What has failed in this very moment may have shown more just before.
    const log = partition.log ?? seen?.log ?? null;
    if (log === null || (!log.isOnline && log !== seen?.log)) return;
    if (seen?.log !== log) {
      const marks = new LogMarks(log, broker.sim.disk);
      seen = {
        log,
        marks,
        highWatermark: log.logStartOffset,
        leaderState: null,
      };
      all.set(partition, seen);
    }
    // What it knew before its term began may be from a time with others in sync.
    const isSameLeaderState = leaderState === seen.leaderState;
    if (!isSameLeaderState) {
      seen.leaderState = leaderState;
      if (leaderState !== null) {
        this.#begins(broker, partition, leaderState, seen.marks);
      }
    }
    const { highWatermark } = log;
    if (highWatermark === seen.highWatermark) return;
    const name = `${broker.name}'s ${partition.topic}-${partition.partition}`;
    check(
      highWatermark > seen.highWatermark,
      `${name}: the high watermark falls from ${seen.highWatermark} to ${highWatermark}`,
    );
    const { committed } = this.#historyOf(partition);
    for (let offset = seen.highWatermark; offset < highWatermark; offset++) {
      const mark = seen.marks.marks[offset];
      check(mark !== undefined, `${name}: no record at ${offset}`);
      committed[offset] ??= mark;
      check(
        committed[offset] === mark,
        `${name} shows ${mark} at ${offset}, where ${
          committed[offset]
        } is committed`,
      );
    }
    seen.highWatermark = highWatermark;
    if (leaderState === null) return;
    const { isr, replicas } = leaderState.state;
    check(
      !isSameLeaderState ||
        isr.length >=
          Math.min(log.config["min.insync.replicas"], replicas.length),
      `${name} shows all up to ${highWatermark}, with ${isr} in sync`,
    );
    this.#checkInSync(partition, highWatermark, name);
  }

  /** Whoever may lead next has all that readers see. */
  #checkInSync(partition: Partition, end: number, name: string): void {
    const { topic, partition: index } = partition;
    const isr = this.#states.states.get(`${topic}-${index}`)?.isr ?? [];
    for (const other of this.#brokers) {
      if (!isr.includes(other.id) || other.tainted.has(`${topic}-${index}`)) {
        continue;
      }
      const found = other.running?.broker.partitions.find(topic, index);
      if (found?.topicId !== partition.topicId || found.log === null) continue;
      check(
        found.log.logEndOffset >= end,
        `${name} shows all up to ${end}; ${other.name} is in sync and ends at ${found.log.logEndOffset}`,
      );
    }
  }

  #begins(
    broker: ClusterBroker,
    partition: Partition,
    { state: { leaderEpoch } }: LeaderState,
    { marks }: LogMarks,
  ): void {
    const name = `${partition.topic}-${partition.partition}`;
    const { committed, leaders } = this.#historyOf(partition);
    const other = leaders.get(leaderEpoch) ?? broker.id;
    check(
      other === broker.id,
      `${broker.name} and ${other} both lead ${name} in epoch ${leaderEpoch}`,
    );
    leaders.set(leaderEpoch, broker.id);
    // It may hear late of a term that is over.
    const now = this.#states.states.get(name);
    if (now?.leaderEpoch !== leaderEpoch) return;
    const start = partition.log!.logStartOffset;
    for (let offset = start; offset < committed.length; offset++) {
      check(
        marks[offset] === committed[offset],
        `${broker.name} leads ${name} from epoch ${leaderEpoch} on with ${
          marks[offset]
        } at ${offset}, where ${committed[offset]} is committed`,
      );
    }
  }

  #historyOf({ topicId, partition }: Partition): History {
    const key = `${topicId} ${partition}`;
    let history = this.#histories.get(key);
    if (history === undefined) {
      history = { committed: [], leaders: new Map() };
      this.#histories.set(key, history);
    }
    return history;
  }
}
