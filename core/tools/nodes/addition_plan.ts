// Plans `kq broker add`, for new brokers and for those whose removal it reverses. Pure.

import type { PartitionReassignment } from "../../client/admin/types.ts";
import { partitionKey } from "../../client/metadata.ts";
import {
  originOf,
  targetOf,
} from "../../replication/metadata/reassigning_replicas.ts";
import {
  type MovePlan,
  planReassignment,
} from "../../replication/planner/plan_reassignment.ts";
import {
  arrivingAt,
  knownBrokers,
  type Placement,
  withNamedTargets,
} from "../reassignment/placement.ts";
import { nodeChangeGoal } from "./node_goal.ts";

export interface Addition {
  readonly plan: MovePlan;
  /** The reassignments to these brokers that are already in progress. */
  readonly begun: readonly PartitionReassignment[];
}

/**
 * @param growing The topics that the controller is replicating to more brokers. The plan leaves them out.
 * @throws {PlanError}
 */
export function planAddition(
  placement: Placement,
  ids: readonly number[],
  growing: ReadonlySet<string>,
  rebalances: boolean,
): Addition {
  const returning = ids.filter((id) => placement.removed.ids.includes(id));
  // The brokers keep the replicas that their removal has not finished moving.
  const reversed = new Map(
    placement.moving.filter(({ removingReplicas }) =>
      removingReplicas.some((id) => returning.includes(id)) &&
      removingReplicas.every((id) =>
        returning.includes(id) || !placement.removed.ids.includes(id)
      )
    ).map((move) => [partitionKey(move), move]),
  );
  const partitions = placement.partitions.filter(({ topic }) =>
    !growing.has(topic)
  ).map((each) => {
    const move = reversed.get(partitionKey(each));
    return move === undefined
      ? each
      : { ...each, replicas: originOf(move), isFixed: false };
  });
  const plan = planReassignment(
    partitions,
    withNamedTargets(placement, ids),
    nodeChangeGoal(knownBrokers(placement), ids, rebalances),
  );
  const moves = new Map(plan.moves.map((move) => [partitionKey(move), move]));
  for (const { topic, partition, replicas, sizeBytes } of partitions) {
    const key = partitionKey({ topic, partition });
    const move = reversed.get(key);
    if (move === undefined) continue;
    moves.set(key, {
      topic,
      partition,
      from: targetOf(move),
      to: moves.get(key)?.to ?? replicas,
      sizeBytes,
    });
  }
  return {
    plan: { ...plan, moves: [...moves.values()] },
    begun: arrivingAt(placement, ids).filter((move) =>
      !growing.has(move.topic) && !reversed.has(partitionKey(move))
    ),
  };
}

/**
 * Drops the moves of partitions that the controller has taken over, or that have changed since the plan.
 * A move stays if only added brokers have replaced replicas: the controller does that to spread
 * internal topics over racks, but it does not balance their leaders.
 *
 * @param placements Read one after the other. If a reassignment ends while one is read, that
 * one shows both the old and the new replicas, and no reassignment.
 */
export function withoutOutdated(
  { plan, begun }: Addition,
  placements: readonly Placement[],
  ids: readonly number[],
  growing: ReadonlySet<string>,
): Addition {
  const views = placements.map(({ partitions }) =>
    new Map(partitions.map((each) => [partitionKey(each), each.replicas]))
  );
  const moves = plan.moves.filter((move) =>
    !growing.has(move.topic) && views.some((current) => {
      const replicas = current.get(partitionKey(move));
      return replicas?.length === move.from.length &&
        replicas.every((id, place) =>
          id === move.from[place] || ids.includes(id)
        );
    })
  );
  return { plan: { ...plan, moves }, begun };
}
