// Compares the in-sync replicas of a partition from outside the cluster.

import type { Admin } from "../../client/admin.ts";
import type { DescribedPartition } from "../../client/admin/types.ts";
import { sleep } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  checkReplicas,
  describeFault,
  describeUnerased,
} from "../../replication/replicas/compare/check_replicas.ts";
import {
  type BrokerCalls,
  remoteChecksums,
  reportFaults,
} from "../../replication/replicas/compare/requests.ts";

export interface Verification {
  /** `partial`: the compared replicas are equal, but some could not be compared. */
  readonly state: "equal" | "partial" | "rebuilding" | "bad";
  readonly readBytes: number;
  /** One line each. */
  readonly findings: readonly string[];
}

export interface VerifyOptions {
  /** For each replica; `null` for no limit. */
  readonly bytesPerSecond: number | null;
  readonly repairs: boolean;
}

/** @throws {KafkaError} If a replica cannot be read, or the leader changes meanwhile. */
export async function verifyReplicas(
  { cluster }: Admin,
  { topic, partition, leader, leaderEpoch, replicas, isr }: DescribedPartition,
  { bytesPerSecond, repairs }: VerifyOptions,
): Promise<Verification> {
  if (leader < 0) {
    throw new KafkaError("LEADER_NOT_AVAILABLE", "the partition has no leader");
  }
  await cluster.ensureNodes(cluster.deadline());
  const brokers: BrokerCalls = {
    ask: (id, api, request) =>
      cluster.callNode(id, api, request, { deadlineMs: cluster.deadline() }),
  };
  const compared = {
    topic,
    partitionIndex: partition,
    currentLeaderEpoch: leaderEpoch,
  };
  const result = await checkReplicas({
    replicas: [...new Set([leader, ...isr])],
    read: (id, range) =>
      remoteChecksums(brokers, id, { ...compared, ...range }),
    pace: async (readBytes) => {
      if (bytesPerSecond !== null) {
        await sleep(cluster.host.clock, 1000 * readBytes / bytesPerSecond);
      }
    },
  });
  const { faults, skippedReplicas, readBytes } = result;
  const holdReason = repairs ? null : "run kq cluster verify --repair";
  // Also without a repair, so that health and doctor show what was found.
  const obstacles = await reportFaults(
    brokers,
    compared,
    result,
    () => holdReason,
  )
    .catch((error) => {
      const isDenied = error instanceof KafkaError &&
        error.errorName === "CLUSTER_AUTHORIZATION_FAILED";
      if (repairs || !isDenied) throw error;
      return faults.map(() => "a repair needs Alter on the cluster");
    });
  const outcome = (index: number): string =>
    obstacles[index] === null
      ? "it is being rebuilt"
      : `it is not rebuilt: ${obstacles[index]}`;
  const findings = [
    ...faults.map((fault, index) =>
      `the replica on broker ${fault.brokerId} ${describeFault(fault)} (${
        outcome(index)
      })`
    ),
    ...describeUnerased(result),
    ...skippedReplicas.map((id) =>
      `broker ${id} is Apache Kafka, and cannot be compared`
    ),
    ...replicas.filter((id) => !isr.includes(id)).map((id) =>
      `broker ${id} is not in sync, and was not compared`
    ),
  ];
  const isRebuilding = obstacles.every((each) => each === null);
  const state = result.unerased.size > 0
    ? "bad"
    : faults.length > 0
    ? (isRebuilding ? "rebuilding" : "bad")
    : findings.length > 0
    ? "partial"
    : "equal";
  return { state, readBytes, findings };
}
