// A term is the period during which a server leads, or follows one leader.

import type { Clock } from "../../platform/host/host.ts";
import type { Rules } from "../tree/rules.ts";
import type { Replica, ReplicaEvents } from "../server/replica.ts";
import type { ZnodeStore } from "../storage/znode_store.ts";
import type { HistoryGuard } from "./history_guard.ts";
import type { Epochs } from "./epochs.ts";
import type { Configurations } from "./configurations.ts";
import type { QuorumLoginOptions } from "./quorum_login.ts";
import { type Logger } from "../../platform/base/logger.ts";

/** How long servers wait for each other. */
export interface QuorumTiming {
  readonly tickMs: number;
  /** Ticks until a learner has to be in step. */
  readonly initLimit: number;
  /** Ticks that a learner, or the leader, may be silent. */
  readonly syncLimit: number;
}

/** What a term is given. */
export interface RoleOptions extends QuorumLoginOptions {
  readonly selfId: number;
  readonly configs: Configurations;
  /** Whether this server has no say in the leader's epoch: it may have lost a history. */
  readonly isMute: () => boolean;
  readonly timing: QuorumTiming;
  readonly store: ZnodeStore;
  readonly epochs: Epochs;
  readonly guard: HistoryGuard;
  readonly events: ReplicaEvents;
  /** Whether to listen on all addresses, not only on the one that the others use. */
  readonly listensOnAll: boolean;
  /** Whether to let clients read that ask for it while there is no leader. */
  readonly readsAlone?: boolean;
  /** ZooKeeper's defaults if omitted. */
  readonly rules?: Rules;
  /** How often the leader looks for znodes that go by themselves. */
  readonly containerCheckMs: number;
  /** The last number of an epoch's transactions, where it is not all 32 bits. */
  readonly lastCounter?: bigint;
  /** Whether one voter that is left may be an ensemble; two at least otherwise. */
  readonly isAloneEnough?: boolean;
  /** The replica serves clients from now on, until the term ends. */
  readonly serving: (replica: Replica, epoch: bigint) => void;
  readonly logger: Logger;
}

/** Ends a term: what is wrong with it, for the one who looks after the server. */
export class RoleEnd extends Error {
  override readonly name = "RoleEnd";
}

/** Ends a term because another server leads now, by agreement: no election is needed. */
export class Handover extends RoleEnd {
  constructor(readonly leaderId: number, reason: string) {
    super(reason);
  }
}

/** Calls `run` again and again. @returns How to end that. */
export function repeatEvery(
  clock: Clock,
  intervalMs: number,
  run: () => void,
): () => void {
  let isOver = false;
  let cancel = () => {};
  const schedule = () => {
    // What has come by then, and was not looked at yet, counts.
    cancel = clock.after(intervalMs, () =>
      clock.afterOthers(() => {
        if (isOver) return;
        run();
        if (!isOver) schedule();
      }));
  };
  schedule();
  return () => {
    isOver = true;
    cancel();
  };
}

/** The first transaction id of an epoch: none has it. */
export function epochStart(epoch: bigint): bigint {
  return epoch << 32n;
}

/** How long a leader or a learner has to be in step, in milliseconds. */
export function initLimitMs({ tickMs, initLimit }: QuorumTiming): number {
  return tickMs * initLimit;
}

/** How long the other side may be silent, in milliseconds. */
export function syncLimitMs({ tickMs, syncLimit }: QuorumTiming): number {
  return tickMs * syncLimit;
}
