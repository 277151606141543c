// The goal that `kq broker add`, `remove` and `replace` give the planner, and what it leaves undone.

import { partitionKey } from "../../client/metadata.ts";
import { nameList } from "../cli/item_errors.ts";
import { isCrowded } from "../health/fault_tolerance.ts";
import type {
  MoveGoal,
  MovePlan,
  PlacedPartition,
  PlannedBroker,
} from "../../replication/planner/plan_types.ts";

/**
 * Moves replicas off the brokers that leave, and gives the added brokers their share. Among such
 * moves, the planner prefers those that separate racks and even out leaders.
 *
 * @param holders The brokers that remain, including the added ones.
 * @param rebalances Whether other partitions may change too, although a user may have placed them.
 */
export function nodeChangeGoal(
  holders: readonly number[],
  added: readonly number[],
  rebalances: boolean,
): MoveGoal {
  return {
    holders,
    replicationFactor: null,
    even: added,
    rebalances,
    evenTopics: true,
  };
}

/**
 * Names the partitions that could span more failure domains after a plan; `null` if there are none.
 *
 * @param brokers The brokers that remain.
 */
export function sharedRackWarning(
  partitions: readonly PlacedPartition[],
  brokers: readonly PlannedBroker[],
  { moves }: MovePlan,
): string | null {
  const targets = new Map(moves.map((move) => [partitionKey(move), move.to]));
  const byId = new Map(brokers.map((broker) => [broker.id, broker]));
  const live = brokers.filter(({ isLive }) => isLive);
  const levels = (["place", "node"] as const).map((level) => {
    // An offline broker's rack is unknown, so it counts as a rack of its own.
    const placeOf = (id: number): string =>
      byId.get(id)?.[level] ?? `broker ${id}`;
    return { placeOf, count: new Set(live.map(({ id }) => placeOf(id))).size };
  });
  const crowded = partitions.filter((each) =>
    levels.some(({ placeOf, count }) =>
      isCrowded(
        targets.get(partitionKey(each)) ?? each.replicas,
        placeOf,
        count,
      )
    )
  );
  if (crowded.length === 0) return null;
  return `warning: replicas of ${
    nameList(crowded.map(partitionKey))
  } will still share a rack or machine; ` +
    "to separate them afterwards, write a plan with kq reassign plan, and execute it";
}
