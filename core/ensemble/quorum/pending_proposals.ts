// The proposals that a learner has received and not applied yet. A proposal is applied, in the
// leader's order, once it is both committed by the leader and durable here.

import { dropFirst } from "../../platform/base/drop_first.ts";
import type { Proposal } from "../proposal.ts";
import { RoleEnd } from "./role.ts";

export interface Pending {
  readonly proposal: Proposal;
  isDurable: boolean;
  /** The digest of the leader's tree after this transaction, if it sent one. */
  leaderDigest?: bigint;
}

export class PendingProposals {
  /** Oldest first; the first `#committedCount` are committed. */
  readonly #queue: Pending[] = [];
  #committedCount = 0;
  #committedZxid: bigint;
  #proposedZxid: bigint;

  constructor(appliedZxid: bigint, loggedZxid: bigint) {
    this.#committedZxid = appliedZxid;
    this.#proposedZxid = loggedZxid;
  }

  get all(): readonly Pending[] {
    return this.#queue;
  }

  get committedZxid(): bigint {
    return this.#committedZxid;
  }

  /** `undefined` if every committed proposal is applied. */
  get lastCommitted(): Pending | undefined {
    return this.#queue[this.#committedCount - 1];
  }

  /** @throws {RoleEnd} Unless it follows the last proposal, or begins a later epoch. */
  add(proposal: Proposal): Pending {
    const { zxid } = proposal.context;
    const isFirst = (zxid & 0xffffffffn) === 1n &&
      (zxid >> 32n) > (this.#proposedZxid >> 32n);
    if (!isFirst && zxid !== this.#proposedZxid + 1n) {
      throw new RoleEnd(
        `the leader proposes 0x${zxid.toString(16)} after 0x${
          this.#proposedZxid.toString(16)
        }`,
      );
    }
    this.#proposedZxid = zxid;
    const pending = { proposal, isDurable: false };
    this.#queue.push(pending);
    return pending;
  }

  /** @throws {RoleEnd} Unless it is the oldest uncommitted proposal. */
  commit(zxid: bigint): Proposal {
    const next = this.#queue.at(this.#committedCount)?.proposal;
    if (next?.context.zxid !== zxid) {
      throw new RoleEnd(
        `the leader commits 0x${
          zxid.toString(16)
        }, which is not the next that it proposed`,
      );
    }
    this.#committedCount++;
    this.#committedZxid = zxid;
    return next;
  }

  /** Applies and removes the proposals that are committed and durable. */
  applyReady(apply: (pending: Pending) => void): void {
    let count = 0;
    while (count < this.#committedCount && this.#queue[count].isDurable) {
      apply(this.#queue[count++]);
    }
    dropFirst(this.#queue, count);
    this.#committedCount -= count;
  }

  /** Removes all proposals, committed or not. */
  takeAll(): Proposal[] {
    this.#committedCount = 0;
    return this.#queue.splice(0).map(({ proposal }) => proposal);
  }
}
