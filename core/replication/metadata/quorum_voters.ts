// Which voters of a KRaft-style quorum are online, by a DescribeQuorum response.

import type { DescribeQuorumRequest } from "../../platform/wire/kafka/messages/describe_quorum.ts";

export const METADATA_QUORUM: DescribeQuorumRequest = {
  topics: [{
    topicName: "__cluster_metadata",
    partitions: [{ partitionIndex: 0 }],
  }],
};

/** A voter that the quorum's leader has not heard for this long is offline. */
const SILENCE_MS = 10_000;

export function onlineVoters(
  voters: readonly {
    readonly replicaId: number;
    readonly lastFetchTimestamp?: number;
  }[],
): number[] {
  // The leader reports its own clock for itself.
  const nowMs = Math.max(
    ...voters.map(({ lastFetchTimestamp = -1 }) => lastFetchTimestamp),
  );
  return voters.filter(({ lastFetchTimestamp = -1 }) =>
    lastFetchTimestamp >= nowMs - SILENCE_MS
  )
    .map(({ replicaId }) => replicaId);
}

export function majorityOf(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1;
}

/** What an operator can do about voters that are offline. */
export function offlineVoterAdvice(ids: readonly number[]): string {
  const [id] = ids;
  return "if the node is running, check the network; otherwise " +
    "start the node, on an empty disk if its data is lost; " +
    `or start a new node and run kq broker replace ${id} NEW; ` +
    `to remove only the voter, begin with kq kraft remove-voter ${id} --dry-run`;
}
