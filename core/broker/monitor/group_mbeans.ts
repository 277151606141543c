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
import type { ShardState } from "../../coordinators/groups/shard_state.ts";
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

/** Sums a count over the loaded shards of the group coordinator. */
export function sumOfShards(
  { groups }: Broker,
  count: (state: ShardState) => number,
): number {
  return sumOf(
    groups.shards(),
    ({ isActive, state }) => isActive ? count(state) : 0,
  );
}

export function groupRows(broker: Broker): MbeanRow[] {
  const total = (count: (state: ShardState) => number) => () =>
    sumOfShards(broker, count);
  const inState = (...names: string[]) =>
    total(({ activeGroups }) =>
      sumOf(activeGroups.values(), ({ stateName }) => names.includes(stateName))
    );
  return [
    ...new Rows("kafka.coordinator.group:type=GroupMetadataManager", only(null))
      .gauges({
        int: {
          NumGroups: total(({ groups }) => groups.size),
          NumOffsets: total(({ offsets }) => offsets.size),
          NumGroupsPreparingRebalance: inState(
            "PreparingRebalance",
            "Assigning",
          ),
          NumGroupsCompletingRebalance: inState(
            "CompletingRebalance",
            "Reconciling",
          ),
          NumGroupsStable: inState("Stable"),
          NumGroupsEmpty: total(({ groups, activeGroups }) =>
            groups.size - activeGroups.size
          ),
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
