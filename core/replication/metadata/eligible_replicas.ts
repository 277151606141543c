// Eligible leader replicas (ELR): replicas outside the ISR that are known to have every
// committed record.
//
// The high watermark does not advance while the ISR is smaller than
// `min.insync.replicas`. A replica that leaves the ISR at such a time therefore stays
// complete until the ISR is large enough again, unless it loses data itself.
//
// Source: KIP-966.

import { isIntactSince, UNKNOWN_EPOCH } from "./broker_start.ts";
import type {
  BrokerImage,
  ClusterImage,
  PartitionImage,
  ReplicaEpoch,
  TopicImage,
} from "./cluster_image.ts";
import { defaultMinIsr } from "../../platform/config/broker/replication_defaults.ts";

const MIN_ISR = "min.insync.replicas";

type Membership = Pick<PartitionImage, "isr" | "isrEpochs" | "elr">;

/** The ISR, each member with the broker epoch under which it was last in sync. */
export function isrMembers({ isr, isrEpochs }: Membership): ReplicaEpoch[] {
  return isr.map((id, place) => ({
    id,
    epoch: isrEpochs?.[place] ?? UNKNOWN_EPOCH,
  }));
}

/**
 * The lowest `min.insync.replicas` that any live replica would lead with.
 *
 * @returns `null` if the partition has no ELR and its logs cannot be compared: it has
 * one replica, or a live replica is on Apache Kafka or an older kq.
 */
export function effectiveMinIsr(
  image: ClusterImage,
  topic: TopicImage,
  { replicas, addingReplicas }: PartitionImage,
): number | null {
  if (replicas.length < 2) return null;
  const replicaCount = replicas.length - addingReplicas.length;
  let minIsr = replicaCount;
  for (const id of replicas) {
    const broker = image.brokers.get(id);
    if (broker !== undefined && broker.start === undefined) return null;
    const configured = topic.config.get(MIN_ISR) ??
      image.brokerConfigs.get(id)?.get(MIN_ISR) ??
      image.brokerDefaultConfig.get(MIN_ISR) ?? broker?.start?.minIsr;
    if (configured !== undefined) {
      minIsr = Math.min(
        minIsr,
        Number(configured ?? defaultMinIsr(replicaCount)) || 1,
      );
    }
  }
  return minIsr;
}

/** The stored ELR, or nothing if the leader may have advanced the high watermark. */
export function validElr(
  { isr, elr = [] }: Membership,
  minIsr: number | null,
): readonly ReplicaEpoch[] {
  return minIsr !== null && isr.length < minIsr ? elr : [];
}

/** The ELR after a change of the ISR, as a part of the next state. */
export function nextElr(
  before: Membership,
  isr: readonly number[],
  minIsr: number | null,
): Pick<PartitionImage, "elr"> {
  if (minIsr === null || isr.length >= minIsr) return {};
  const elr = [...validElr(before, minIsr), ...isrMembers(before)]
    .filter(({ id }) => !isr.includes(id));
  return elr.length === 0 ? {} : { elr };
}

/** Splits the ELR as DescribeTopicPartitions shows it: members that lost data are "last known". */
export function describeElr(
  { elr = [] }: Membership,
  brokers: ClusterImage["brokers"],
): { eligibleLeaderReplicas: number[]; lastKnownElr: number[] } {
  const isEligible = ({ id, epoch }: ReplicaEpoch) =>
    !brokers.has(id) || isIntactSince(brokers.get(id)!, epoch);
  return {
    eligibleLeaderReplicas: elr.filter(isEligible).map(({ id }) => id),
    lastKnownElr: elr.filter((each) => !isEligible(each)).map(({ id }) => id),
  };
}

/** Whether the controller elects this broker for an offline partition without comparing logs. */
export function isElectable(
  partition: PartitionImage,
  broker: BrokerImage,
): boolean {
  return [...isrMembers(partition), ...partition.elr ?? []].some((member) =>
    member.id === broker.id &&
    (partition.replicas.length === 1 || isIntactSince(broker, member.epoch))
  );
}
