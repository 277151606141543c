// Plans changes to a running ensemble: the order of a rolling restart, and how servers
// are added or removed one at a time.
//
// The leader is restarted last, so that there is only one election. Servers are added
// and removed one at a time: majorities of two ensembles that differ by one server
// always overlap, so there cannot be two leaders. This does not hold if they differ by
// two. Without dynamic reconfiguration, see static_plan.ts.
//
// Source: ZooKeeper documentation, "ZooKeeper Dynamic Reconfiguration".

import { serverText } from "../../client/zookeeper/connect_string.ts";
import {
  type Member,
  QuorumConfig,
} from "../../ensemble/quorum/quorum_config.ts";
import {
  disagreementText,
  type EnsembleStatus,
  ensembleStatus,
  type ServerStatus,
} from "../../ensemble/server_status.ts";
import { majorityOf } from "../../replication/metadata/quorum_voters.ts";
import {
  PlanRejectedError,
  type PlanStep,
  PlanSteps,
  type StepOptions,
} from "./plan_steps.ts";
import { StaticPlan } from "./static_plan.ts";

export interface ChangeOptions extends StepOptions {
  /** Without `reconfigEnabled`: by editing files and restarting. */
  readonly isStatic: boolean;
}

const SHOW_MEMBERS =
  "authenticate as the brokers do (KAFKA_OPTS), or allow conf in 4lw.commands.whitelist";

/** What a plan cannot see or rely on, one line each. */
export function planWarnings(status: EnsembleStatus): string[] {
  const { servers, serving, members, leader } = status;
  const lines = status.disagreeing.map(disagreementText);
  if (members !== null) {
    const missing = [...members.members.keys()].filter((id) =>
      !serving.some((server) => server.id === id)
    );
    return [
      ...lines,
      ...missing.map((id) =>
        `server.${id} is down or was not queried, so the plan does not count on it`
      ),
    ];
  }
  if (leader?.mode !== "standalone") {
    lines.push(
      `no server reports the ensemble's members, so the plan is safe only if you specified all servers; ${SHOW_MEMBERS}`,
    );
  }
  for (const server of servers.filter((each) => !serving.includes(each))) {
    lines.push(
      `${
        serverText(server.address)
      } is not in the quorum, so the plan does not count on it`,
    );
  }
  return lines;
}

/** Whether the servers run with `reconfigEnabled`: only then does a leader give the members a version. */
export function isReconfigurable({ members }: EnsembleStatus): boolean {
  return members !== null && members.version > 0n;
}

/**
 * Plans a rolling restart: observers, then followers, then the leader.
 *
 * @throws {PlanRejectedError} If the quorum would be lost during the restart.
 */
export function planRestart(
  status: EnsembleStatus,
  options: StepOptions = {},
): PlanStep[] {
  const { servers, serving, servingVoterCount } = status;
  requireQuorum(status);
  // Without the members, each server that is down may be a voter.
  const voterCount = status.voterCount ??
    servingVoterCount + servers.length - serving.length;
  const hasSpare = servingVoterCount > majorityOf(voterCount);
  const isProven = status.voterCount !== null || servingVoterCount < voterCount;
  if (!hasSpare && voterCount > 1 && isProven) {
    throw new PlanRejectedError(
      `${servingVoterCount} of ${voterCount} voters are serving (of those ` +
        "that were queried): stopping one more would lose the quorum; " +
        "specify all servers, or start those that are down",
    );
  }
  const rank = ({ mode }: ServerStatus): number =>
    mode === "observer" ? 0 : mode === "leader" ? 2 : 1;
  const steps = new PlanSteps(status, options);
  steps.rollingRestart(
    serving.toSorted((a, b) => rank(a) - rank(b) || (a.id ?? 0) - (b.id ?? 0)),
    hasSpare ? "none" : "outage",
  );
  return steps.list;
}

/** The members of an ensemble as its servers report them. @throws {PlanRejectedError} */
function membersOf(status: EnsembleStatus): QuorumConfig {
  requireQuorum(status);
  if (status.members !== null) return status.members;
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
    status.leader?.mode === "standalone"
      ? `${
        serverText(status.leader.address)
      } is a standalone server: to grow it, give kq coordinator grow a --server for its own host too`
      : `no server reports the ensemble's members: ${SHOW_MEMBERS}`,
  );
}

function requireQuorum({ hasQuorum }: EnsembleStatus): void {
  if (!hasQuorum) {
    throw new PlanRejectedError("there is no quorum: no server serves");
  }
}

/**
 * Plans the addition of servers. A standalone server has no server line yet, so it is one of `given`.
 *
 * @throws {PlanRejectedError} If a server is already a member, or has another's address.
 */
export function planGrowth(
  found: EnsembleStatus,
  given: readonly Member[],
  options: ChangeOptions,
): PlanStep[] {
  const founder = options.isStatic ? standaloneAmong(found, given) : undefined;
  const status = founder === undefined ? found : ensembleStatus([
    {
      ...found.leader!,
      id: founder.id,
      members: new QuorumConfig([founder], 0n),
    },
  ]);
  const joining = given.filter((member) => member !== founder);
  const before = membersOf(status);
  const withFirst = (count: number): QuorumConfig =>
    new QuorumConfig(
      [...before.members.values(), ...joining.slice(0, count)],
      0n,
    );
  for (const [index, member] of joining.entries()) {
    if (joining.findIndex(({ id }) => id === member.id) < index) {
      throw new PlanRejectedError(`server.${member.id} is given twice`);
    }
    rejectKnown(withFirst(index), member);
  }
  const steps = new PlanSteps(status, options);
  if (options.isStatic) {
    if (founder !== undefined) steps.assignId(founder);
    new StaticPlan(status, before, steps).grow(joining);
    return steps.list;
  }
  for (const [index, member] of joining.entries()) {
    steps.start(member, withFirst(index + 1));
    steps.join(member, [...withFirst(index).members.keys()]);
  }
  return steps.list;
}

/** The line that is meant for the running standalone server, if there is one. */
function standaloneAmong(
  { leader }: EnsembleStatus,
  members: readonly Member[],
): Member | undefined {
  if (leader?.mode !== "standalone") return undefined;
  const { host, port } = leader.address;
  return members.find(({ quorum, client, type }) =>
    type === "participant" && quorum.host === host &&
    (client?.port ?? port) === port
  );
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
  options: ChangeOptions,
): PlanStep[] {
  const before = membersOf(status);
  const steps = new PlanSteps(status, options);
  const order = leavingOrder(status, leaving);
  const serving = servingIds(status);
  const members = new Map(before.members);
  for (const id of order) {
    const ids = [...members.keys()];
    if (!members.delete(id)) {
      throw new PlanRejectedError(
        `server.${id} is not one of ${ids.join(", ")}`,
      );
    }
    rejectQuorumLoss(serving, new QuorumConfig(members.values(), 0n));
    if (options.isStatic) continue;
    steps.leave(id, ids);
    steps.stop(id, serving.filter((each) => members.has(each)));
  }
  if (options.isStatic) new StaticPlan(status, before, steps).shrink(order);
  return steps.list;
}

function servingIds({ serving }: EnsembleStatus): number[] {
  return serving.flatMap(({ id }) => id ?? []);
}

/** Servers that are down go first, which costs no vote. Removing the leader causes an election, so it goes last. */
function leavingOrder(
  status: EnsembleStatus,
  leaving: readonly number[],
): number[] {
  const serving = servingIds(status);
  const rank = (id: number): number =>
    !serving.includes(id) ? 0 : id === status.leader?.id ? 2 : 1;
  return [...new Set(leaving)].sort((a, b) => rank(a) - rank(b) || a - b);
}

function rejectQuorumLoss(
  serving: readonly number[],
  left: QuorumConfig,
): void {
  if (left.voterCount === 0) {
    throw new PlanRejectedError("no voting server would be left");
  }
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
