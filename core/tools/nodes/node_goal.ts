// The goal that `kq broker add`, `remove` and `replace` give the planner.

import type { MoveGoal } from "../../replication/planner/plan_types.ts";

/**
 * Racks as far apart as they can be, even leaders, and a share of the replicas for new brokers.
 *
 * @param holders The brokers that remain, including the added ones.
 */
export function nodeChangeGoal(
  holders: readonly number[],
  added: readonly number[],
): MoveGoal {
  return {
    holders,
    replicationFactor: null,
    even: added,
    separates: true,
    evenTopics: true,
  };
}
