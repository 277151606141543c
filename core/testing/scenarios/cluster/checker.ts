// Checks every broker of a simulated cluster after each event: records that were once
// below a high watermark are never lost, and are identical on all in-sync replicas.
//
// A record is committed once consumers can see it. Its batch is recorded, and:
//
//   a leader epoch begins       the leader has all committed records
//   a high watermark rises      the records it passes match those of other replicas, and
//                               every in-sync replica has them
//   a high watermark falls      never, within one run of a broker
//   two leaders in one epoch    never

import type { Partition } from "../../../replication/replicas/partition.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import type { LeaderState } from "../../../replication/replicas/leader/leader_state.ts";
import { check } from "../scenario.ts";
import type { ClusterBroker } from "./broker.ts";
import { LogMarks } from "./watermarks.ts";
import type { ClusterStates } from "./states.ts";
import { minIsrInForce } from "../../../platform/config/broker/replication_defaults.ts";

/** The committed history of a partition. */
interface History {
  /** The batches that are committed, by offset. */
  readonly committed: string[];
  /** The leader of each leader epoch. */
  readonly leaders: Map<number, number>;
}

/** One broker's replica, as last observed. */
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
  /** By broker, for its current run. */
  readonly #seen = new Map<object, Map<Partition, Seen>>();

  constructor(brokers: readonly ClusterBroker[], states: ClusterStates) {
    this.#brokers = brokers;
    this.#states = states;
  }

  /** How many records of a partition are committed. */
  committedEnd(topicId: string, index: number): number {
    return this.#histories.get(`${topicId} ${index}`)?.committed.length ?? 0;
  }

  /** @throws {SimFailure} If an invariant is violated. */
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
    // A log that has just failed may have exposed more records right before.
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
    // A high watermark from before its leader epoch may date from a different ISR.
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
          Math.min(
            minIsrInForce(log.config, leaderState.state),
            replicas.length,
          ),
      `${name} shows all up to ${highWatermark}, with ${isr} in sync`,
    );
    this.#checkInSync(partition, highWatermark, name);
  }

  /** Every replica that may become leader has all records that consumers can see. */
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
    // The broker may learn late that its leader epoch has ended.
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
