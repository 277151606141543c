// The interface between a server's client side and the ensemble: a tree to read, and
// one way to submit changes. A standalone server, a leader, a follower and an observer
// all implement it, so the client side never knows which it has.
//
// Source: ZooKeeper documentation, "ZooKeeper Internals".

import { zkErrors } from "../../platform/wire/zookeeper/errors.ts";
import type { Identity } from "../tree/acl.ts";
import type { Txn, TxnContext } from "../tree/txn.ts";
import type { Applied, ZnodeTree } from "../tree/znode_tree.ts";

export type ReplicaRole =
  | "standalone"
  | "leader"
  | "follower"
  | "observer"
  | "readOnly";

/** A request that has to be ordered, as one server hands it to another. */
export interface ClientRequest {
  readonly sessionId: bigint;
  readonly cxid: number;
  /** `OpCode`: a write, createSession, closeSession or sync. */
  readonly opCode: number;
  /** What follows the request header, unchanged; the receiver may not keep it. */
  readonly body: Uint8Array;
  readonly identities: readonly Identity[];
}

/** The result of an ordered request. */
export interface Outcome {
  readonly zxid: bigint;
  /** 0, or the code of a `ZkError`. */
  readonly errorCode: number;
  /** The applied transaction; `null` if there was none (a sync). */
  readonly txn: Txn | null;
  readonly applied: Applied | null;
}

/** The outcome of a request whose transaction was applied. */
export function outcomeOf(
  { zxid }: TxnContext,
  txn: Txn,
  applied: Applied,
): Outcome {
  const errorCode = txn.kind === "error" ? txn.err : 0;
  return { zxid, errorCode, txn, applied };
}

/** Whether the leader has rejected a request because another server owns its session. */
export function hasSessionMoved({ errorCode, txn }: Outcome): boolean {
  const { code } = zkErrors.SESSION_MOVED;
  // An Apache ZooKeeper leader reports it in a step of a multi.
  return txn?.kind === "multi"
    ? txn.txns.some((step) => step.kind === "error" && step.err === code)
    : errorCode === code;
}

/** The outcome of a request that changes nothing. */
export function nothingApplied(zxid: bigint): Outcome {
  return { zxid, errorCode: 0, txn: null, applied: null };
}

/** The tree that a server's clients read, and the way their changes are submitted. */
export interface Replica {
  readonly role: ReplicaRole;
  /** The high byte of session ids that are created here. */
  readonly serverId: number;
  /** Everything that has been applied here. */
  readonly tree: ZnodeTree;
  /**
   * Submits a change for ordering.
   *
   * @param done Called in zxid order, once the change was applied here and
   * `ReplicaEvents.applied` has returned. Never called if the replica stops first.
   */
  submit(request: ClientRequest, done: (outcome: Outcome) => void): void;
  /**
   * @param done Called once everything that the leader had committed at the time of the
   * request is applied here.
   */
  sync(request: ClientRequest, done: (outcome: Outcome) => void): void;
  /** Records activity of a client of this server. */
  touch(sessionId: bigint, timeoutMs: number): void;
  /** Whether a session that moves here from another server is alive; it then belongs to this server. */
  revalidate(sessionId: bigint, timeoutMs: number): Promise<boolean>;
  /** When sessions expire, on the monotonic clock, if this server decides that. */
  sessionDeadlines?(): Iterable<[bigint, number]>;
  /** See `Decider.quotaErrorCounts`; only on the server that decides requests. */
  quotaErrorCounts?(): Iterable<[string, number]>;
}

/** The events that a replica's owner sends to the client side. */
export interface ReplicaEvents {
  /** A transaction was applied to the tree; comes before the `done` of its request. */
  applied(context: TxnContext, txn: Txn, applied: Applied): void;
}
