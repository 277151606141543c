// Atomic broadcast during a leader's epoch: each change is proposed to all servers,
// logged by each, and committed in zxid order once a majority of the voters have it on
// disk.
//
// Source: ZooKeeper documentation, "ZooKeeper Internals: Atomic Broadcast".

import { assert } from "../../platform/base/assert.ts";
import { dropFirst } from "../../platform/base/drop_first.ts";
import type { Proposal } from "../proposal.ts";
import type { QuorumConfig } from "./quorum_config.ts";

/** A change that is proposed but not committed. */
export interface Outstanding {
  readonly proposal: Proposal;
  /** The configurations in each of which it needs a majority of the voters. */
  readonly required: readonly QuorumConfig[];
  /** The servers that have it on disk. */
  readonly acks: Set<number>;
  /** Callbacks that wait for its commit, or for earlier ones. */
  readonly after: (() => void)[];
}

interface BroadcastOptions {
  /**
   * Called for each change, in order, once it is committed.
   *
   * @returns Whether this server may commit more.
   */
  readonly commit: (entry: Outstanding) => boolean;
}

/**
 * Tracks a leader's outstanding proposals and commits each when a quorum has
 * acknowledged it.
 */
export class Broadcast {
  readonly #options: BroadcastOptions;
  readonly #outstanding: Outstanding[] = [];
  #isOver = false;

  constructor(options: BroadcastOptions) {
    this.#options = options;
  }

  /** Proposed and not committed, oldest first. */
  outstanding(): Iterable<Proposal> {
    return this.#outstanding.map(({ proposal }) => proposal);
  }

  /** Uncommitted proposals after a given change, oldest first. */
  behind(zxid: bigint): Outstanding[] {
    return this.#outstanding.filter(({ proposal }) =>
      proposal.context.zxid > zxid
    );
  }

  get count(): number {
    return this.#outstanding.length;
  }

  /** @param required The configurations that must each agree to it. */
  propose(proposal: Proposal, required: readonly QuorumConfig[]): void {
    const last = this.#outstanding.at(-1)?.proposal.context.zxid;
    const { zxid } = proposal.context;
    assert(last === undefined || zxid === last + 1n, "A gap between proposals");
    this.#outstanding.push({
      proposal,
      required,
      acks: new Set(),
      after: [],
    });
  }

  /** Records that a server has a change on disk, and commits what has a quorum now. */
  ack(id: number, zxid: bigint): void {
    const first = this.#outstanding.at(0)?.proposal.context.zxid;
    // Already committed without this ack, or not from this epoch.
    if (first === undefined || zxid < first) return;
    const entry = this.#outstanding.at(Number(zxid - first));
    if (entry === undefined) return;
    entry.acks.add(id);
    if (zxid === first) this.#commitReady();
  }

  /** A server reconnects: its outstanding proposals may be truncated, and are sent again. */
  withdraw(id: number): void {
    for (const { acks } of this.#outstanding) acks.delete(id);
  }

  /** Runs `run` once everything proposed so far is committed; at once if nothing is outstanding. */
  afterAll(run: () => void): void {
    const last = this.#outstanding.at(-1);
    if (last === undefined) run();
    else last.after.push(run);
  }

  #commitReady(): void {
    let count = 0;
    for (const entry of this.#outstanding) {
      const { required, acks, after } = entry;
      if (this.#isOver || !required.every((each) => each.isQuorum(acks))) break;
      count++;
      this.#isOver = !this.#options.commit(entry);
      for (const run of after) run();
    }
    dropFirst(this.#outstanding, count);
  }
}
