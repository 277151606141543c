// Lets a reader continue with the partitions that have a leader.

import type { WaitContext } from "../cli/command.ts";
import type { Admin } from "../../client/admin.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import { sleep } from "../../platform/host/host.ts";

/** An election in progress ends within this time. */
const ELECTION_MS = 2000;
const POLL_MS = 200;

/**
 * Leaves out the partitions that are offline, with a warning. If all are offline, it
 * returns all: the reader then waits for them and reports the error.
 */
export async function onlinePartitions(
  { host: { clock }, note }: WaitContext,
  admin: Admin,
  partitions: readonly TopicPartition[],
): Promise<readonly TopicPartition[]> {
  const names = [...new Set(partitions.map(({ topic }) => topic))];
  for (let waitedMs = 0;; waitedMs += POLL_MS) {
    const leaderless = new Set(
      (await admin.describeTopics(names)).flatMap((topic) => topic.partitions)
        .filter(({ leader }) => leader < 0).map(partitionKey),
    );
    const isOffline = (each: TopicPartition) =>
      leaderless.has(partitionKey(each));
    const offline = partitions.filter(isOffline);
    if (offline.length === 0 || offline.length === partitions.length) {
      return partitions;
    }
    if (waitedMs >= ELECTION_MS) {
      const list = offline.map(({ topic, partition }) =>
        `${topic}:${partition}`
      );
      note(
        `skipping partitions that have no leader: ${
          list.join(", ")
        } (kq cluster health)`,
      );
      return partitions.filter((partition) => !isOffline(partition));
    }
    await sleep(clock, POLL_MS);
  }
}

/** The partitions that `onlinePartitions` left out. */
export function skippedPartitions(
  all: readonly TopicPartition[],
  online: readonly TopicPartition[],
): TopicPartition[] {
  const keys = new Set(online.map(partitionKey));
  return all.filter((each) => !keys.has(partitionKey(each)));
}

/** Filters later listings, so that a skipped partition is not mistaken for a new one. */
export function withoutSkipped(
  all: readonly TopicPartition[],
  online: readonly TopicPartition[],
): (partitions: TopicPartition[]) => TopicPartition[] {
  const skipped = new Set(skippedPartitions(all, online).map(partitionKey));
  return (partitions) =>
    partitions.filter((each) => !skipped.has(partitionKey(each)));
}
