// Detects ISR members with a stale broker epoch. A broker that has re-registered may
// have lost the tail of its log in a power failure, however quickly it came back. It
// must not lead if another replica is complete, and never again in the same leader
// epoch, because it would write the same offsets twice.
//
// So a partition's state records the broker epoch of each ISR member. If it does not,
// as when a Kafka controller wrote it, every broker that registered after the state was
// written counts as restarted.

import type { BrokerImage, PartitionImage } from "./cluster_image.ts";
import type { PartitionState } from "./znode_layout.ts";

/** For each ISR member, the latest broker epoch under which it is in sync. */
export function isrEpochsOf(
  { isr, isrEpochs }: Pick<PartitionState, "isr" | "isrEpochs">,
  { mzxid }: { readonly mzxid: bigint },
): readonly number[] {
  return isrEpochs ?? isr.map(() => Number(mzxid));
}

/**
 * Whether a broker has re-registered since it was counted in sync. A partition with one
 * replica has no alternative, and stays as it is.
 */
export function hasStaleBrokerEpoch(
  { replicas, isr, isrEpochs }: Pick<
    PartitionImage,
    "replicas" | "isr" | "isrEpochs"
  >,
  { id, epoch }: Pick<BrokerImage, "id" | "epoch">,
): boolean {
  if (replicas.length < 2) return false;
  const epochThen = isrEpochs?.[isr.indexOf(id)];
  return epochThen !== undefined && epoch > epochThen;
}
