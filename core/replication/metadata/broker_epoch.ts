// Detects ISR members with a stale broker epoch. A broker that has re-registered may
// have lost the tail of its log in a power failure, however quickly it came back. It
// must not lead if another replica is complete, and never again in the same leader
// epoch, because it would write the same offsets twice.
//
// So a partition's state records the broker epoch of each ISR member. If it does not,
// as when a Kafka controller wrote it, every broker that registered after the state was
// written counts as restarted.

import { mayHaveLostTails } from "./broker_start.ts";
import type {
  BrokerImage,
  ClusterImage,
  PartitionImage,
} from "./cluster_image.ts";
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
 * replica has no alternative, and needs a new leader epoch only if its log may have lost its tail.
 */
export function hasStaleBrokerEpoch(
  { replicas, isr, isrEpochs }: Pick<
    PartitionImage,
    "replicas" | "isr" | "isrEpochs"
  >,
  broker: Pick<BrokerImage, "id" | "epoch" | "start">,
): boolean {
  const epochThen = isrEpochs?.[isr.indexOf(broker.id)];
  if (epochThen === undefined) return false;
  return replicas.length < 2
    ? mayHaveLostTails(broker, epochThen)
    : broker.epoch > epochThen;
}

/** This broker, for `hasStaleBrokerEpoch`. It waits for no leader epoch that the controller would not start. */
export function ownBroker(
  { image, brokerId: id, brokerEpoch: epoch }: {
    readonly image: ClusterImage;
    readonly brokerId: number;
    readonly brokerEpoch: number;
  },
): Pick<BrokerImage, "id" | "epoch" | "start"> {
  const own = image.brokers.get(id);
  const controller = image.brokers.get(image.controllerId) ?? own;
  const isActedOn = controller?.start?.tailsSince !== undefined;
  return own?.epoch === epoch && isActedOn ? own : { id, epoch };
}
