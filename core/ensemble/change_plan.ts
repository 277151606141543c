// Plans changes to a running ensemble: the order of a rolling restart, and how servers
// are added or removed one at a time.
//
// The leader is restarted last, so that there is only one election. Servers are added
// and removed one at a time: majorities of two ensembles that differ by one server
// always overlap, so there cannot be two leaders. This does not hold if they differ by
// two.
//
// Source: ZooKeeper documentation, "ZooKeeper Dynamic Reconfiguration".

import { type Member, QuorumConfig } from "./quorum/quorum_config.ts";
import type { EnsembleStatus, ServerStatus } from "./server_status.ts";

/** One step of a plan; steps run in order. */
export interface PlanStep {
  readonly action:
    | "start"
    | "stop"
    | "restart"
    | "reconfigure"
    | "configure"
    | "wait";
  /** The server's id; null if the step is about the whole ensemble. */
  readonly server: number | null;
  readonly what: string;
}

/** The one-line reason why a plan cannot be followed now. */
export class PlanRejectedError extends Error {
  override readonly name = "PlanRejectedError";
}

/** How many voters may be offline at once. */
export function spareCount(voterCount: number): number {
  return voterCount - (Math.floor(voterCount / 2) + 1);
}

/**
 * The restart order: non-voters, then followers, then the leader.
 *
 * @throws {PlanRejectedError} If the quorum would be lost during the restart.
 */
export function restartOrder(status: EnsembleStatus): ServerStatus[] {
  const { servers, voterCount, servingVoterCount } = status;
  requireQuorum(status);
  const down = servers.filter(({ mode }) => mode === null);
  if (voterCount !== null && voterCount > 1) {
    const needed = Math.floor(voterCount / 2) + 2;
    if (servingVoterCount < needed) {
      throw new PlanRejectedError(
        `${servingVoterCount} of ${voterCount} voters are serving (of those ` +
          "that were queried): stopping one more would lose the quorum; " +
          "specify all servers, or start those that are down",
      );
    }
  }
  const rank = ({ mode }: ServerStatus) =>
    mode === "observer" ? 0 : mode === "leader" ? 2 : 1;
  return servers.filter((server) => !down.includes(server)).sort((a, b) =>
    rank(a) - rank(b) || (a.id ?? 0) - (b.id ?? 0)
  );
}

/** The restarts, each with what to wait for. */
export function restartSteps(
  order: readonly ServerStatus[],
  why: string,
): PlanStep[] {
  return order.map(({ id, mode, address }) => ({
    action: "restart",
    server: id,
    what: `${address.host}:${address.port}, ${mode}${why}; then wait until ` +
      "it is in sync",
  }));
}

/** The members of an ensemble as its servers report them. @throws {PlanRejectedError} */
function membersOf(status: EnsembleStatus): QuorumConfig {
  requireQuorum(status);
  let newest: QuorumConfig | null = null;
  for (const { members } of status.servers) {
    if (members === null) continue;
    if (newest === null || members.version > newest.version) newest = members;
  }
  if (newest !== null) return newest;
  for (const { version } of status.servers) {
    const release = /^3\.4\.\d+/.exec(version ?? "");
    if (release === null) continue;
    throw new PlanRejectedError(
      `ZooKeeper ${release[0]} can neither list nor change its members while ` +
        "it runs: put the new server lines into each zoo.cfg, and restart " +
        "one server after another",
    );
  }
  throw new PlanRejectedError(
    "no server reports the ensemble's members: allow conf in " +
      "4lw.commands.whitelist, unless this is a standalone server",
  );
}

function requireQuorum({ hasQuorum }: EnsembleStatus): void {
  if (!hasQuorum) {
    throw new PlanRejectedError("there is no quorum: no server serves");
  }
}

/** A change of members, one server at a time. */
interface MemberPlan {
  readonly before: QuorumConfig;
  readonly after: QuorumConfig;
  readonly steps: readonly PlanStep[];
}

/**
 * Plans the addition of servers.
 *
 * @param isStatic Without `reconfigEnabled`: by editing files and restarting.
 * @throws {PlanRejectedError} If a server is already a member, or has another's address.
 */
export function planGrowth(
  status: EnsembleStatus,
  joining: readonly Member[],
  isStatic: boolean,
): MemberPlan {
  const before = membersOf(status);
  let members = [...before.members.values()];
  const steps: PlanStep[] = [];
  for (const member of joining) {
    rejectKnown(before, member);
    if (members.some(({ id }) => id === member.id)) {
      throw new PlanRejectedError(`server.${member.id} is given twice`);
    }
    members = [...members, member];
    const lines = linesOf(members);
    steps.push({
      action: "start",
      server: member.id,
      what:
        `on ${member.quorum.host}: kq coordinator start --id ${member.id} --data DIR ${
          lines.map((line) => `--server '${line.slice("server.".length)}'`)
            .join(" ")
        }`,
    });
    if (isStatic) {
      steps.push(...staticRound(status, before, members, member.id));
      continue;
    }
    steps.push({
      action: "reconfigure",
      server: member.id,
      what: `add ${memberLine(member)}; then wait until it is in sync`,
    });
  }
  return { before, after: new QuorumConfig(members, before.version), steps };
}

/**
 * Plans the removal of servers.
 *
 * @throws {PlanRejectedError} If a server is not a member, none would remain, or the
 * remaining ones would not have a quorum now.
 */
export function planShrinking(
  status: EnsembleStatus,
  leaving: readonly number[],
  isStatic: boolean,
): MemberPlan {
  const before = membersOf(status);
  const steps: PlanStep[] = [];
  let members = [...before.members.values()];
  for (const id of leavingOrder(status, leaving)) {
    if (!members.some((member) => member.id === id)) {
      const known = members.map((member) => member.id).join(", ");
      throw new PlanRejectedError(`server.${id} is not one of ${known}`);
    }
    members = members.filter((member) => member.id !== id);
    rejectQuorumLoss(status, new QuorumConfig(members, 0n));
    if (isStatic) {
      steps.push({ action: "stop", server: id, what: "and leave it stopped" });
      steps.push(...staticRound(status, before, members, id));
      continue;
    }
    steps.push(
      { action: "reconfigure", server: id, what: "remove it" },
      {
        action: "stop",
        server: id,
        what: "once the others serve without it; its data can then be deleted",
      },
    );
  }
  return { before, after: new QuorumConfig(members, before.version), steps };
}

/** Removing the leader causes an election, so it goes last. */
function leavingOrder(
  { leader }: EnsembleStatus,
  leaving: readonly number[],
): number[] {
  const ids = [...new Set(leaving)];
  return ids.sort((a, b) =>
    Number(a === leader?.id) - Number(b === leader?.id) || a - b
  );
}

function rejectQuorumLoss(status: EnsembleStatus, left: QuorumConfig): void {
  if (left.voterCount === 0) {
    throw new PlanRejectedError("no voting server would be left");
  }
  const serving = status.servers.flatMap(({ id, mode }) =>
    id !== null && mode !== null ? [id] : []
  );
  if (left.isQuorum(serving)) return;
  throw new PlanRejectedError(
    `of the ${left.voterCount} voters that would be left, only ${
      serving.filter((id) => left.isVoter(id)).length
    } serve (of those that were asked): no quorum`,
  );
}

function rejectKnown(before: QuorumConfig, member: Member): void {
  if (before.members.has(member.id)) {
    throw new PlanRejectedError(`server.${member.id} is a member already`);
  }
  for (const other of before.members.values()) {
    for (const taken of [other.quorum, other.election]) {
      for (const own of [member.quorum, member.election]) {
        if (own.host !== taken.host || own.port !== taken.port) continue;
        throw new PlanRejectedError(
          `server.${member.id}: ${own.host}:${own.port} is server.${other.id}'s`,
        );
      }
    }
  }
}

/**
 * New configuration files for all servers, and a rolling restart.
 *
 * @param members The ensemble after this round.
 * @param changedId The server that this round adds or removes.
 */
function staticRound(
  status: EnsembleStatus,
  before: QuorumConfig,
  members: readonly Member[],
  changedId: number,
): PlanStep[] {
  const order = restartOrder(status).filter(({ id }) =>
    id === null ||
    (before.members.has(id) && members.some((member) => member.id === id))
  );
  const addedEarlier = members.filter(({ id }) =>
    !before.members.has(id) && id !== changedId
  );
  const hasSpare = spareCount(new QuorumConfig(members, 0n).voterCount) > 0;
  return [
    {
      action: "configure",
      server: null,
      what: `in every server's zoo.cfg: ${linesOf(members).join(" ")}`,
    },
    ...addedEarlier.map(({ id, quorum }): PlanStep => ({
      action: "restart",
      server: id,
      what: `on ${quorum.host}; then wait until it is in sync`,
    })),
    ...restartSteps(
      order,
      hasSpare ? "" : " (no quorum while a voter restarts)",
    ),
  ];
}

function linesOf(members: readonly Member[]): string[] {
  return new QuorumConfig(members, 0n).toText().split("\n").filter((line) =>
    line.startsWith("server.")
  );
}

/** `server.N=…` of one member. */
export function memberLine(member: Member): string {
  return linesOf([member])[0];
}
