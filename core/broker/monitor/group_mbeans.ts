// MBeans for the groups and transactions that a broker coordinates.
//
// Source: Kafka documentation, "Monitoring".

import {
  type MbeanRow,
  only,
  type Reads,
  Rows,
  sumOf,
} from "../../platform/monitor/mbean.ts";
import type { Broker } from "../api/broker.ts";

/** The groups that this broker currently coordinates, each with its shard's offsets. */
export function* coordinatedGroups({ groups }: Broker) {
  for (const { isActive, state } of groups.shards()) {
    if (!isActive) continue;
    for (const group of state.groups.values()) {
      yield { group, offsets: state.offsets };
    }
  }
}

export function groupRows(broker: Broker): MbeanRow[] {
  const all = () => coordinatedGroups(broker);
  const inState = (...names: string[]) => () =>
    sumOf(all(), ({ group }) => names.includes(group.stateName));
  return [
    ...new Rows("kafka.coordinator.group:type=GroupMetadataManager", only(null))
      .gauges({
        int: {
          NumGroups: () => sumOf(all(), () => 1),
          NumOffsets: () =>
            sumOf(
              all(),
              ({ group, offsets }) => offsets.countOf(group.groupId),
            ),
          NumGroupsPreparingRebalance: inState(
            "PreparingRebalance",
            "Assigning",
          ),
          NumGroupsCompletingRebalance: inState(
            "CompletingRebalance",
            "Reconciling",
          ),
          NumGroupsStable: inState("Stable"),
          NumGroupsEmpty: inState("Empty"),
          NumGroupsDead: inState("Dead"),
        },
      }),
    ...loadRows("group", broker.groups),
    ...loadRows("transaction", broker.transactions),
  ];
}

/** The load times of the current shards, and other attributes of the same MBean. */
export function loadRows(
  what: string,
  coordinator: { shards(): Iterable<{ readonly loadMs: number }> },
  others: Reads<null, number> = {},
): Iterable<MbeanRow> {
  const times = () => Array.from(coordinator.shards(), ({ loadMs }) => loadMs);
  return new Rows(`kafka.server:type=${what}-coordinator-metrics`, only(null))
    .plain({
      double: {
        ...others,
        "partition-load-time-avg": () =>
          sumOf(times(), Number) / times().length || 0,
        "partition-load-time-max": () => Math.max(0, ...times()),
      },
    });
}
