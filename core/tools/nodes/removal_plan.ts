// Plans the removal of nodes. Pure. The plan follows from the cluster's state alone, so a
// repeated command continues where an interrupted one stopped.

import { brokerList } from "../../replication/metadata/replica_logs.ts";
import { leaderlessOf, leaderlessText } from "../reassignment/leaderless.ts";
import {
  isOnline,
  knownBrokers,
  type Placement,
} from "../reassignment/placement.ts";
import { type ProbedVoter, quorumLoss } from "./voter_removal.ts";

export interface RemovalFacts {
  readonly placement: Placement;
  /** Empty with a coordinator ensemble. */
  readonly voters: readonly ProbedVoter[];
  readonly isQuorumDynamic: boolean;
  /** The brokers that are registered but offline; `null` if the cluster cannot list them. */
  readonly fencedIds: readonly number[] | null;
}

export interface RemovalGoal {
  readonly ids: readonly number[];
  /** The brokers that replace them, if any. */
  readonly successors: readonly number[];
}

export interface RemovalStep {
  readonly kind:
    | "open"
    | "mark"
    | "move"
    | "clear-marks"
    | "remove-voter"
    | "unregister";
  readonly ids: readonly number[];
}

/** Whether every broker would honor `removed.brokers` as controller. */
export function remembersRemovals({ placement }: RemovalFacts): boolean {
  return placement.removed.unsupported.length === 0;
}

/** The brokers that the cluster lists anywhere. A running voter that is no broker is only a controller. */
export function removableBrokers(
  { placement, voters, fencedIds }: RemovalFacts,
): number[] {
  const { drained, maintenance, removed } = placement;
  return [
    ...knownBrokers(placement),
    ...fencedIds ?? [],
    ...[drained, maintenance, removed].flatMap(({ ids }) => ids),
    ...voters.filter(({ isOnline }) => !isOnline).map(({ id }) => id),
  ];
}

/** Why the removal would lose records or the quorum; `null` if it is safe. */
export function removalProblem(
  { placement, voters }: RemovalFacts,
  { ids, successors }: RemovalGoal,
): string | null {
  const leaderless = leaderlessOf(placement, ids);
  if (leaderless.length > 0) return leaderlessText(placement, leaderless);
  if (
    successors.length === 0 &&
    placement.statuses.every(({ id, isOnline, isRemoved }) =>
      ids.includes(id) || !isOnline || isRemoved
    )
  ) {
    return "no other broker is running; start another broker first";
  }
  return quorumLoss(voters, ids);
}

export function removalSteps(
  facts: RemovalFacts,
  { ids, successors }: RemovalGoal,
): RemovalStep[] {
  const { placement, voters, isQuorumDynamic } = facts;
  const { statuses, maintenance, removed } = placement;
  const isRemembered = remembersRemovals(facts);
  const voterSteps = (isOnline: boolean): RemovalStep[] =>
    voters.filter((voter) =>
      isQuorumDynamic && ids.includes(voter.id) && voter.isOnline === isOnline
    )
      .map(({ id }) => ({ kind: "remove-voter", ids: [id] }));
  const has = (id: number, mark: "isDrained" | "isRemoved"): boolean =>
    statuses.some((each) => each.id === id && each[mark]);
  const steps: RemovalStep[] = [
    {
      kind: "open",
      ids: successors.filter((id) =>
        has(id, "isDrained") || has(id, "isRemoved")
      ),
    },
    {
      kind: "mark",
      ids: ids.filter((id) => isRemembered && !removed.ids.includes(id)),
    },
    // A dead voter counts as a failure, so it does not wait for the replicas.
    ...voterSteps(false),
    { kind: "move", ids },
    {
      kind: "clear-marks",
      ids: ids.filter((id) =>
        maintenance.ids.includes(id) || isRemembered && has(id, "isDrained")
      ),
    },
    ...voterSteps(true),
    // The mark ends a registration. Without it, only a stopped broker can be unregistered.
    {
      kind: "unregister",
      ids: ids.filter((id) =>
        !isRemembered && voters.length > 0 && !isOnline(placement, id)
      ),
    },
  ];
  return steps.filter((step) => step.ids.length > 0);
}

export function describeStep({ kind, ids }: RemovalStep): string {
  const brokers = brokerList(ids);
  return {
    "open": `let ${brokers} take replicas again`,
    "mark": `mark ${brokers} as removed`,
    "move": `move all leaders and replicas off ${brokers}`,
    "clear-marks": `clear the drained and maintenance marks of ${brokers}`,
    "remove-voter": `remove voter ${ids[0]} from the metadata quorum`,
    "unregister": `unregister ${brokers}`,
  }[kind];
}
