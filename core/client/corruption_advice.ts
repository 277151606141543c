// What a reader can do about a corrupt batch.

import { commandLine } from "../platform/base/command_call.ts";
import type { Cluster } from "./cluster.ts";
import type { PartitionMetadata, TopicPartition } from "./metadata.ts";

/** Like `repairAdviceOf`, from the client's metadata. */
export function repairAdvice(
  { metadata }: Pick<Cluster, "metadata">,
  { topic, partition }: TopicPartition,
): string | null {
  const known = metadata.topics.get(topic)?.partitions[partition];
  return known === undefined ? null : repairAdviceOf(known);
}

/** How to rebuild a partition's bad replica, as a clause; `null` if the partition has no other replica. */
export function repairAdviceOf(
  { topic, partition, replicas }: PartitionMetadata,
): string | null {
  if (replicas.length < 2) return null;
  const repair = commandLine({
    command: "cluster verify",
    args: [`${topic}:${partition}`],
    flags: { repair: true },
  });
  return `on kq brokers, ${repair} rebuilds the replica from an intact one`;
}

/** Appends the advice, if there is any, to an error's text. */
export function withAdvice(text: string, repair: string | null): string {
  return repair === null ? text : `${text.replace(/\.$/, "")}; ${repair}`;
}

/** The last sentence of a consumer's error about a batch that it cannot read. */
export function readerAdvice(repair: string | null): string {
  return repair === null
    ? "Seek past it to continue."
    : `The partition has other replicas: ${repair}. Otherwise, seek past it to continue.`;
}
