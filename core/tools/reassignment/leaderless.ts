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

export function leaderlessText(
  placement: Placement,
  partitions: readonly PlacedPartition[],
): string {
  // An unclean election needs a replica that is online.
  const lost = partitions.filter(({ replicas }) =>
    !replicas.some((id) => isOnline(placement, id))
  );
  const topics = [...new Set(lost.map(({ topic }) => topic))];
  const remedies = [
    ...lost.length === 0 ? [] : [
      `delete ${
        nameList(topics)
      }, because no other broker has a replica (see kq topic delete --help)`,
    ],
    ...lost.length === partitions.length
      ? []
      : ["see kq election unclean --help"],
  ];
  const ids = new Set(
    partitions.flatMap(({ isr, replicas }) => isr.length > 0 ? isr : replicas),
  );
  return `partitions without a leader cannot be moved (${
    nameList(partitions.map(partitionKey))
  }): ` +
    `start ${brokerList([...ids])}; if that data is lost, ${
      remedies.join("; for the others, ")
    }`;
}
