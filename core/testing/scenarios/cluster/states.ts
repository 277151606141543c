// Checks every change of a partition's leader or ISR as the coordinator of a simulated
// cluster applies it.

import type { SingleTxn, Txn } from "../../../ensemble/tree/txn.ts";
import {
  CONTROLLER_EPOCH,
  parseEpoch,
  parseState,
  parseTopic,
  type PartitionState,
} from "../../../replication/metadata/znode_layout.ts";
import { check } from "../scenario.ts";

const STATE = /^\/brokers\/topics\/([^/]+)\/partitions\/(\d+)\/state$/;
const TOPIC = /^\/brokers\/topics\/([^/]+)$/;

/** A partition's state in the coordinator. */
interface KnownState extends PartitionState {
  readonly topic: string;
  readonly index: number;
  readonly partitionEpoch: number;
}

/** Checks every leader and ISR change as the coordinator applies it. */
export class ClusterStates {
  /** By topic and partition index, as in `t-0`. */
  readonly states = new Map<string, KnownState>();
  readonly #replicas = new Map<
    string,
    ReadonlyMap<number, readonly number[]>
  >();
  readonly #onChanged: (key: string, isr: readonly number[]) => void;
  #controllerEpoch = 0;
  /** The number of leader changes. */
  electionCount = 0;
  /** How often a follower joined the in-sync replicas. */
  joinCount = 0;

  /** @param onChanged Called with the new ISR. */
  constructor(onChanged: (key: string, isr: readonly number[]) => void) {
    this.#onChanged = onChanged;
  }

  /** The existing topics. */
  get topics(): Iterable<string> {
    return this.#replicas.keys();
  }

  replicas(topic: string, index: number): readonly number[] {
    return this.#replicas.get(topic)?.get(index) ?? [];
  }

  /** A topic's partition count. */
  partitionCount(topic: string): number {
    return this.#replicas.get(topic)?.size ?? 0;
  }

  /** @throws {SimFailure} If a change is illegal. */
  applied(txn: Txn): void {
    if (txn.kind !== "multi") return this.#apply(txn);
    if (txn.txns.some(({ kind }) => kind === "error")) return;
    for (const each of txn.txns) this.#apply(each);
  }

  #apply(txn: SingleTxn): void {
    if (txn.kind === "delete") {
      const [, topic, index] = STATE.exec(txn.path) ?? [];
      if (topic !== undefined) {
        this.states.delete(`${topic}-${index}`);
        this.#onChanged(`${topic}-${index}`, []);
      }
      this.#replicas.delete(TOPIC.exec(txn.path)?.[1] ?? "");
      return;
    }
    if (!("data" in txn)) return;
    const { path, data } = txn;
    if (data === null) return;
    if (path === CONTROLLER_EPOCH) return this.#elected(parseEpoch(data));
    const topic = TOPIC.exec(path)?.[1];
    if (topic !== undefined) {
      this.#replicas.set(topic, parseTopic(path, data).replicas);
    }
    const found = STATE.exec(path);
    if (found === null) return;
    this.#changed({
      ...parseState(path, data),
      topic: found[1],
      index: Number(found[2]),
      partitionEpoch: txn.kind === "setData" ? txn.version : 0,
    });
  }

  #elected(epoch: number): void {
    check(
      epoch > this.#controllerEpoch || epoch === 0,
      `Controller epoch ${epoch} comes after ${this.#controllerEpoch}`,
    );
    this.#controllerEpoch = epoch;
  }

  #changed(next: KnownState): void {
    const key = `${next.topic}-${next.index}`;
    const before = this.states.get(key);
    this.states.set(key, next);
    this.#onChanged(key, next.isr);
    const said = `${key} is given ${JSON.stringify(next)} after ${
      JSON.stringify(before)
    }`;
    check(
      next.controllerEpoch === this.#controllerEpoch,
      `${said}, in controller epoch ${this.#controllerEpoch}`,
    );
    check(next.isr.length > 0, `${said}: nobody is in sync`);
    check(
      next.leader === -1 || next.isr.includes(next.leader),
      `${said}: its leader is not in sync`,
    );
    const replicas = this.replicas(next.topic, next.index);
    check(
      next.isr.every((id) => replicas.includes(id)),
      `${said}: in sync are others than its replicas ${replicas}`,
    );
    if (before === undefined) return;
    const isSameEpoch = next.leaderEpoch === before.leaderEpoch;
    check(
      next.leaderEpoch >= before.leaderEpoch,
      `${said}: the leader epoch falls`,
    );
    check(
      !isSameEpoch || next.leader === before.leader,
      `${said}: two leaders in one epoch`,
    );
    const joined = next.isr.filter((id) => !before.isr.includes(id));
    check(
      isSameEpoch ||
        next.recoveryEpoch === next.leaderEpoch && !next.isRecovering ||
        joined.every((id) => before.elr?.some((each) => each.id === id)),
      `${said}: ${joined} join without their leader`,
    );
    this.joinCount += joined.length;
    if (!isSameEpoch && next.leader !== before.leader) this.electionCount++;
  }
}
