// The notes of `kq topic purge` about disk space.

import type { Admin } from "../../core/client/admin.ts";
import type { RecordsToDelete } from "../../core/client/admin/partitions.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import { byTopic } from "../../core/platform/base/by_topic.ts";
import { commandLine } from "../../core/platform/base/command_call.ts";
import { formatBytes } from "../../core/tools/cli/expressions/rate_expression.ts";
import { recordCount } from "../../core/tools/groups/topic_readers.ts";
import {
  estimateReplicas,
  freedBytesOf,
  freedText,
  isOnFullDisk,
  onlineReplicas,
  type ReplicaEstimate,
  type ReplicatedPartition,
} from "../../core/tools/topics/freed_space.ts";

/** The partitions of a topic that get a line each. */
const LINES_MAX = 10;

/** @param partitions Those of the targets whose leaders report estimates. */
export async function describeFreedSpace(
  admin: Admin,
  partitions: readonly ReplicatedPartition[],
  targets: readonly RecordsToDelete[],
): Promise<string[]> {
  const offsets = new Map(
    targets.map((each) => [partitionKey(each), each.beforeOffset]),
  );
  const estimates = await estimateReplicas(
    admin,
    onlineReplicas(partitions),
    (each) => ({ purgeOffset: offsets.get(partitionKey(each)) }),
  );
  return [...byTopic(estimates)].flatMap(([topic, replicas]) => {
    const partial = [...Map.groupBy(replicas, partitionKey).values()]
      .flatMap((some) => decidingReplica(some) ?? [])
      .sort((a, b) => moreBytes(b) - moreBytes(a));
    const lines = partial.slice(0, LINES_MAX).map((each) =>
      describeLargerPurge(
        each,
        Math.max(offsets.get(partitionKey(each))!, each.estimate!.startOffset),
      )
    );
    if (partial.length > LINES_MAX) {
      lines.push(
        `${topic}: a larger purge would free more in ${partial.length} partitions in all`,
      );
    }
    if (partial.filter(isOnFullDisk).length > 1) {
      lines.push(
        `${topic}: after this purge, run one of those commands at a time; the space that it frees may be enough to free the other partitions too`,
      );
    }
    if (
      freedBytesOf(replicas) > 0 || partial.length > 0 ||
      replicas.some((each) => each.estimate === null || isOnFullDisk(each))
    ) {
      lines.unshift(`${topic}: the purge frees ${freedText(replicas)}`);
    }
    return lines;
  });
}

/** The replica that needs the largest purge to free its purged records. Nearly full disks count first. */
function decidingReplica(
  replicas: readonly ReplicaEstimate[],
): ReplicaEstimate | undefined {
  const full = replicas.filter(isOnFullDisk);
  return (full.length > 0 ? full : replicas).filter((each) =>
    moreBytes(each) > 0
  )
    .sort((a, b) =>
      b.estimate!.nextOffset - a.estimate!.nextOffset ||
      Number(b.isLeader) - Number(a.isLeader)
    )[0];
}

/** The command names the partition, because its offset would be wrong for the others. */
function describeLargerPurge(
  replica: ReplicaEstimate,
  beforeOffset: number,
): string {
  const { nextOffset, logEndOffset } = replica.estimate!;
  const name = `${replica.topic}:${replica.partition}`;
  const command = commandLine({
    command: "topic purge",
    args: [name],
    flags: { before: `${nextOffset}` },
  });
  const cost = nextOffset >= logEndOffset && replica.isLeader
    ? "all records of the partition"
    : `up to ${recordCount(nextOffset - beforeOffset)} more`;
  return `${name}: ${command} would free ${
    formatBytes(moreBytes(replica))
  } more on broker ${replica.brokerId}, and delete ${cost}`;
}

function moreBytes({ estimate }: ReplicaEstimate): number {
  return estimate === null ? 0 : estimate.nextFreedBytes - estimate.freedBytes;
}
