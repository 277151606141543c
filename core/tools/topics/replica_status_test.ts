import { deepEqual } from "node:assert/strict";
import type { DescribedPartition } from "../../client/admin/types.ts";
import { troublesOf } from "./replica_status.ts";

function partition(
  leader: number,
  replicas: number[],
  isr: number[],
): DescribedPartition {
  return {
    topic: "t",
    partition: 0,
    leader,
    leaderEpoch: 0,
    replicas,
    isr,
    offlineReplicas: [],
    eligibleLeaderReplicas: null,
    lastKnownEligibleLeaderReplicas: null,
    error: null,
  };
}

Deno.test("troublesOf() classifies partitions as kafka-topics.sh does", () => {
  const facts = {
    controllerId: 1,
    liveBrokers: new Set([1, 2, 3]),
    minInSync: new Map([["t", 2]]),
    adding: new Map<string, number>(),
  };
  const of = (each: DescribedPartition, adding = 0) => [
    ...troublesOf(each, { ...facts, adding: new Map([["t:0", adding]]) }),
  ];
  deepEqual(of(partition(1, [1, 2, 3], [1, 2, 3])), []);
  deepEqual(of(partition(1, [1, 2, 3], [1, 2])), [
    "underReplicated",
    "atMinIsr",
  ]);
  deepEqual(of(partition(1, [1, 2, 3], [1])), [
    "underReplicated",
    "underMinIsr",
  ]);
  deepEqual(of(partition(-1, [1, 4], [1, 4])), [
    "unavailable",
    "underMinIsr",
    "atMinIsr",
  ]);
  deepEqual(of(partition(4, [4, 1, 2], [4, 1, 2])), ["unavailable"]);
  // A replica added by a reassignment is still catching up, which is not a problem.
  deepEqual(of(partition(1, [1, 2, 3], [1, 2]), 1), ["atMinIsr"]);
});
