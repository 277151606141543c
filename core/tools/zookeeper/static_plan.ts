// Plans a change of members without dynamic reconfiguration: new files, and rolling restarts.
//
// During a round of restarts, some servers have the old members and some the new. There cannot be
// two leaders as long as every old majority overlaps every new one. That holds if only one voter
// that joins or leaves is running: the bridge. It also supplies the vote that the larger ensemble
// needs while a server restarts. A second voter can join after the round, or leave before it:
//
//   3 → 5   edit the files; start 4; restart 1, 2 and 3; start 5
//   5 → 3   stop 5; edit the files; restart 1, 2 and 3; stop 4
//
// The files come first because a running kq server lets the bridge follow only if its zoo.cfg lists it.
//
// A server ignores votes for a server that it does not know, so an election in the middle of a round
// may not end. The leader must therefore be a server that stays, and must restart last.

import {
  type Member,
  QuorumConfig,
} from "../../ensemble/quorum/quorum_config.ts";
import type { EnsembleStatus } from "../../ensemble/server_status.ts";
import { PlanRejectedError, type PlanSteps } from "./plan_steps.ts";

/** Writes the steps, and tracks the state that they will leave. */
export class StaticPlan {
  readonly #steps: PlanSteps;
  readonly #running: Set<number>;
  /** With reconfiguration enabled, a server would take the old members from its peers again. */
  readonly #settings: readonly string[];
  #members: QuorumConfig;
  /** `null` after an election, whose winner cannot be predicted. */
  #leaderId: number | null;

  constructor(status: EnsembleStatus, members: QuorumConfig, steps: PlanSteps) {
    this.#steps = steps;
    this.#members = members;
    this.#running = new Set(status.serving.flatMap(({ id }) => id ?? []));
    this.#leaderId = status.leader?.id ?? null;
    this.#settings = members.version === 0n ? [] : ["reconfigEnabled=false"];
  }

  /** @throws {PlanRejectedError} */
  grow(joining: readonly Member[]): void {
    const voters = joining.filter(({ type }) => type === "participant");
    const observers = joining.filter(({ type }) => type === "observer");
    do {
      const { voterCount, members } = this.#members;
      // A majority of an even number is also a majority of one more, so that needs no bridge.
      const bridges = voters.splice(0, voterCount % 2);
      const later = voters.splice(0, 1);
      if (voters.length === 0) later.push(...observers);
      const next = new QuorumConfig(
        [...members.values(), ...bridges, ...later],
        0n,
      );
      this.#configure(next);
      for (const bridge of bridges) {
        // One voter is no majority of the new members, so the bridge cannot follow it yet.
        if (voterCount === 1) this.#steps.allowEmptyVote(bridge);
        this.#start(bridge, next);
        if (voterCount > 1) this.#steps.wait(bridge.id);
      }
      this.#restartAll(next);
      for (const member of later) {
        this.#start(member, next);
        this.#steps.wait(member.id);
      }
    } while (voters.length > 0);
  }

  /** @throws {PlanRejectedError} */
  shrink(leaving: readonly number[]): void {
    // A bridge has to run, and should not lead.
    const rank = (id: number): number =>
      !this.#running.has(id) ? 0 : id === this.#leaderId ? 1 : 2;
    const voters = leaving.filter((id) => this.#members.isVoter(id)).sort((
      a,
      b,
    ) => rank(a) - rank(b) || b - a);
    const observers = leaving.filter((id) => !this.#members.isVoter(id));
    do {
      const { voterCount, members } = this.#members;
      const first = [
        ...observers.splice(0),
        ...voters.splice(0, voterCount % 2),
      ];
      const bridges = voters.splice(0, 1);
      const next = new QuorumConfig(
        members.values().filter(({ id }) =>
          !first.includes(id) && !bridges.includes(id)
        ),
        0n,
      );
      for (const id of first) this.#stop(id);
      for (const id of bridges) this.#takeLeadershipFrom(members.get(id)!);
      this.#configure(next);
      this.#restartAll(next);
      for (const id of bridges) this.#stop(id);
    } while (voters.length > 0);
  }

  #configure(next: QuorumConfig): void {
    // A single server line would otherwise start a standalone server, which ignores that line's client port.
    this.#steps.configure(next, [
      ...this.#settings,
      ...next.voterCount === 1 ? ["standaloneEnabled=false"] : [],
    ]);
  }

  #start(member: Member, members: QuorumConfig): void {
    this.#steps.start(member, members, this.#settings);
    this.#running.add(member.id);
  }

  #stop(id: number): void {
    if (!this.#holdsWithout(id, this.#members)) {
      this.#requireRunning(this.#members);
    }
    this.#running.delete(id);
    if (id === this.#leaderId) this.#leaderId = null;
    this.#steps.stop(id, this.#runningVoters(this.#members));
  }

  #takeLeadershipFrom(member: Member): void {
    const { id } = member;
    const mayLead = this.#running.has(id) && (this.#leaderId ?? id) === id;
    if (!mayLead || !this.#holdsWithout(id, this.#members)) return;
    this.#steps.restart(member, "election", this.#runningVoters(this.#members));
    this.#leaderId = null;
  }

  /** One round: the servers that stay get the new members. */
  #restartAll(next: QuorumConfig): void {
    const before = this.#members;
    const staying = new QuorumConfig(
      next.members.values().filter(({ id }) => before.members.has(id)),
      0n,
    );
    // Among equal histories the highest id wins an election, so it is the likeliest unknown leader.
    const order = this.#runningVoters(staying).sort((a, b) =>
      Number(a === this.#leaderId) - Number(b === this.#leaderId) || a - b
    );
    const holds = order.every((id) =>
      this.#holdsWithout(id, before) && this.#holdsWithout(id, next)
    );
    if (!holds) this.#requireRunning(staying);
    for (const id of order) {
      const mayLead = this.#leaderId === null && id !== order.at(-1);
      const effect = !holds ? "outage" : mayLead ? "outageIfLeader" : "none";
      this.#steps.restart(
        next.members.get(id)!,
        effect,
        this.#runningVoters(next),
      );
    }
    for (const member of staying.members.values()) {
      if (member.type === "observer" && this.#running.has(member.id)) {
        this.#steps.restart(member, "none", [member.id]);
      }
    }
    this.#members = next;
    this.#leaderId = null;
  }

  #runningVoters(members: QuorumConfig): number[] {
    return [...this.#running].filter((id) => members.isVoter(id));
  }

  #holdsWithout(id: number, members: QuorumConfig): boolean {
    return members.isQuorum(this.#running.difference(new Set([id])));
  }

  /** An outage is planned only if starting a server cannot avoid it. */
  #requireRunning(members: QuorumConfig): void {
    const id = members.members.keys().find((id) =>
      members.isVoter(id) && !this.#running.has(id)
    );
    if (id === undefined) return;
    throw new PlanRejectedError(
      `server.${id} is down or was not queried, so stopping one more would lose the quorum: specify all servers, or start it`,
    );
  }
}
