// Partitions that cannot move, because no replica that has all their records is online.

import { partitionKey } from "../../client/metadata.ts";
import { brokerList } from "../../replication/metadata/replica_logs.ts";
import type { PlacedPartition } from "../../replication/planner/plan_types.ts";
import { nameList } from "../cli/item_errors.ts";
import { isOnline, partitionsOn, type Placement } from "./placement.ts";

/** Those with a replica on these brokers. A broker that has just died may still be listed as their leader. */
export function leaderlessOf(
  placement: Placement,
  ids: readonly number[],
): PlacedPartition[] {
  return partitionsOn(placement, ids).filter(({ leader, isr }) =>
    leader < 0 || !isr.some((id) => isOnline(placement, id))
  );
}

export function leaderlessText(partitions: readonly PlacedPartition[]): string {
  const ids = new Set(
    partitions.flatMap(({ isr, replicas }) => isr.length > 0 ? isr : replicas),
  );
  return `partitions without a leader cannot be moved (${
    nameList(partitions.map(partitionKey))
  }): ` +
    `start ${
      brokerList([...ids])
    }; if that data is lost, see kq election unclean --help, or delete the topics`;
}
