// The events between two images of the cluster. Every broker derives them, so they outlive
// the broker that they are about.

import type {
  ClusterEvent,
  EventKind,
} from "../../../platform/base/event_kinds.ts";
import {
  type BrokerImage,
  type ClusterImage,
  NO_LEADER,
  type PartitionImage,
} from "../../../replication/metadata/cluster_image.ts";

/** What happened to one partition. */
export interface PartitionChange {
  readonly kind: EventKind;
  readonly brokerId: number;
  readonly cause: string;
  /** For a broker that dropped out: the likely reasons, if no other event tells why. */
  readonly unknownReason?: string;
}

const LEADER_REASONS =
  "it was shutting down, was unreachable or had a disk problem";
const FOLLOWER_REASONS =
  "it fell behind its leader, was shutting down or had a disk problem";

export function partitionChanges(
  before: PartitionImage,
  after: PartitionImage,
): PartitionChange[] {
  // The first election of a new partition is no change.
  if (before.leaderEpoch < 0) return [];
  const changes = before.leader === after.leader
    ? []
    : [leaderChange(before, after)];
  for (const brokerId of before.isr) {
    if (after.isr.includes(brokerId)) continue;
    changes.push(
      after.replicas.includes(brokerId)
        ? {
          kind: "isr-shrank",
          brokerId,
          cause: `broker ${brokerId} left the ISR`,
          unknownReason: FOLLOWER_REASONS,
        }
        : {
          kind: "isr-shrank",
          brokerId,
          cause: `a reassignment removed broker ${brokerId}`,
        },
    );
  }
  for (const brokerId of after.isr) {
    if (before.isr.includes(brokerId) || brokerId === after.leader) continue;
    changes.push({
      kind: "isr-expanded",
      brokerId,
      cause: `broker ${brokerId} caught up`,
    });
  }
  return changes;
}

function leaderChange(
  before: PartitionImage,
  after: PartitionImage,
): PartitionChange {
  const { leader: from } = before;
  const { leader: to } = after;
  const kind = "leader-changed";
  if (to === NO_LEADER) {
    return {
      kind: "partition-offline",
      brokerId: from,
      cause: `no in-sync replica could take over from broker ${from}`,
      unknownReason: LEADER_REASONS,
    };
  }
  if (
    after.recoveryEpoch === after.leaderEpoch ||
    (after.isRecovering && !before.isRecovering)
  ) {
    return {
      kind,
      brokerId: to,
      cause:
        `broker ${to} was elected although it was not known to have all records`,
    };
  }
  if (from === NO_LEADER) {
    return {
      kind,
      brokerId: to,
      cause: `online again, with broker ${to} as the leader`,
    };
  }
  if (!after.replicas.includes(from)) {
    return {
      kind,
      brokerId: from,
      cause: `a reassignment removed the leader, broker ${from}`,
    };
  }
  if (!after.isr.includes(from)) {
    return {
      kind,
      brokerId: from,
      cause: `failover from broker ${from}`,
      unknownReason: LEADER_REASONS,
    };
  }
  return to === after.replicas[0]
    ? {
      kind,
      brokerId: to,
      cause: `the preferred leader, broker ${to}, took over`,
    }
    : {
      kind,
      brokerId: from,
      cause: `broker ${from} handed over the leadership, and stayed in the ISR`,
    };
}

export function startEvent(
  { id, epoch }: Pick<BrokerImage, "id" | "epoch">,
): ClusterEvent {
  return {
    kind: "broker-started",
    brokerId: id,
    identity: `${epoch}`,
    cause: "it registered with the cluster",
  };
}

/** @param hasFailed Whether a broker was unreachable or had crashed before its registration ended. */
export function brokerEvents(
  before: ClusterImage,
  after: ClusterImage,
  hasFailed: (brokerId: number) => boolean,
): ClusterEvent[] {
  const events: ClusterEvent[] = [];
  for (const { id, epoch } of before.brokers.values()) {
    if (after.brokers.get(id)?.epoch === epoch) continue;
    events.push({
      kind: "broker-stopped",
      brokerId: id,
      identity: `${epoch}`,
      cause: hasFailed(id)
        ? "its registration ended without a controlled shutdown"
        : "its registration ended after it had left the ISRs, as in a controlled shutdown",
    });
  }
  for (const broker of after.brokers.values()) {
    if (before.brokers.get(broker.id)?.epoch !== broker.epoch) {
      events.push(startEvent(broker));
    }
  }
  const { controllerId, controllerEpoch } = after;
  if (controllerId >= 0 && controllerId !== before.controllerId) {
    events.push({
      kind: "controller-elected",
      brokerId: controllerId,
      identity: `${controllerEpoch}`,
      cause: "it elects the partitions' leaders from now on",
    });
  }
  return events;
}
