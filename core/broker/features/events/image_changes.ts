// The events between two images of the cluster. Every broker derives them, so they outlive
// the broker that they are about. A cause comes from the record of the code that decided.
// Without such a record, an event says only what has changed.

import type {
  ClusterEvent,
  EventKind,
} from "../../../platform/logging/event_kinds.ts";
import type { StopKind } from "../../../replication/metadata/broker_stop.ts";
import {
  type BrokerImage,
  type ClusterImage,
  NO_LEADER,
  type PartitionImage,
} from "../../../replication/metadata/cluster_image.ts";
import { brokerList } from "../../../replication/metadata/replica_logs.ts";
import {
  type ChangeReason,
  changesBetween,
  type StateChange,
} from "../../../replication/metadata/state_changes.ts";

/** What happened to one partition. */
export interface PartitionChange {
  readonly kind: EventKind;
  readonly brokerId: number;
  readonly cause: string;
}

/** Why a broker lost a leadership, its place in an ISR, or the controller role. */
const REASON_TEXTS: Readonly<Record<ChangeReason, string | null>> = {
  "shutdown": "it was shutting down",
  "exited": "its process exited",
  "unresponsive": "it did not respond to heartbeats",
  "deregistered": "it is no longer registered with the cluster",
  "restarted": "it registered again",
  "replica-offline": "it reported its replica as offline",
  "cut-off": "the network links between it and other brokers were cut",
  "lossy": "packets were lost on its network link",
  "demoted": "it was demoted because of a faulty network link",
  "maintenance": "it is in maintenance",
  "resigned": "its log failed the comparison with the other replicas",
  "silent":
    "it counted as unreachable, because heartbeats between it and the leader got no response",
  "lagging": "it did not catch up within replica.lag.time.max.ms",
  "progress-discarded": "the leader no longer knew its log end offset",
  "below-high-watermark": "its log ended below the high watermark",
  "logs-compared":
    "it must first catch up with the leader that a comparison of the logs elected",
  "recovery": "a replica that was not known to have all records was elected",
  // These have sentences of their own.
  "caught-up": null,
  "preferred": null,
  "requested": null,
  "reassignment": null,
};

const PLANNED: readonly string[] = [
  "shutdown",
  "demoted",
  "maintenance",
  "resigned",
] satisfies ChangeReason[];

function withReason(
  what: string,
  reason: string,
  peers?: readonly number[],
): string {
  const why = Object.hasOwn(REASON_TEXTS, reason) &&
    REASON_TEXTS[reason as ChangeReason];
  if (!why) return what;
  return `${what}: ${why}${peers?.length ? ` to ${brokerList(peers)}` : ""}`;
}

/** Each change comes with the epoch that identifies it in the reports of all brokers. */
export function partitionChanges(
  before: PartitionImage,
  after: PartitionImage,
): (PartitionChange & { readonly epoch: number })[] {
  // The first election of a new partition is no change.
  if (before.leaderEpoch < 0) return [];
  // A broker whose metadata lags may find the state of a deleted topic gone before the topic.
  if (after.leaderEpoch < 0) return [];
  return changesBetween(before, after).map((change) => ({
    ...change.kind === "leader"
      ? leaderChange(change, before, after)
      : isrChange(change, after),
    epoch: change.epoch,
  }));
}

function isrChange(
  { kind, brokerId, reason, proposedBy, peers }: StateChange,
  after: PartitionImage,
): PartitionChange {
  if (kind === "joined") {
    const what = reason === "caught-up" ? "caught up" : "joined the ISR";
    return {
      kind: "isr-expanded",
      brokerId,
      cause: `broker ${brokerId} ${what}`,
    };
  }
  const isReassigned = reason === "reassignment" ||
    (reason === "" && !after.replicas.includes(brokerId));
  const cause = isReassigned
    ? `a reassignment removed broker ${brokerId}`
    : withReason(
      `broker ${brokerId} left the ISR${
        proposedBy === undefined ? "" : ` of leader ${proposedBy}`
      }`,
      reason,
      peers,
    );
  return { kind: "isr-shrank", brokerId, cause };
}

function leaderChange(
  { brokerId: from, epoch, reason, peers }: StateChange,
  before: PartitionImage,
  after: PartitionImage,
): PartitionChange {
  const { leader: to } = after;
  const changed = (brokerId: number, cause: string): PartitionChange => ({
    kind: "leader-changed",
    brokerId,
    cause,
  });
  if (to === NO_LEADER) {
    return {
      kind: "partition-offline",
      brokerId: from,
      cause: withReason(
        `no in-sync replica could take over from broker ${from}`,
        reason,
      ),
    };
  }
  if (reason === "logs-compared") {
    return changed(
      to,
      `broker ${to} was elected by a comparison of the logs: no replica has more committed records`,
    );
  }
  if (
    after.recoveryEpoch === epoch ||
    (after.isRecovering && !before.isRecovering)
  ) {
    return changed(
      to,
      `broker ${to} was elected although it was not known to have all records`,
    );
  }
  if (from === NO_LEADER) {
    return changed(to, `online again, with broker ${to} as the leader`);
  }
  const isUnexplained = reason === "";
  if (
    reason === "reassignment" ||
    (isUnexplained && !after.replicas.includes(from))
  ) {
    return changed(from, `a reassignment removed the leader, broker ${from}`);
  }
  const hasStayed = isUnexplained && after.isr.includes(from);
  if (
    reason === "preferred" || reason === "requested" ||
    (hasStayed && to === after.replicas[0])
  ) {
    const how = reason === "requested" ? " on request" : "";
    return changed(to, `the preferred leader, broker ${to}, took over${how}`);
  }
  const what = hasStayed || PLANNED.includes(reason)
    ? `broker ${from} handed over the leadership`
    : isUnexplained
    ? `broker ${from} lost the leadership`
    : `failover from broker ${from}`;
  return changed(from, withReason(what, reason, peers));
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

const STOP_CAUSES: Readonly<Record<StopKind, string>> = {
  controlled: "it shut down",
  uncontrolled: "it left the cluster without a controlled shutdown",
  unknown: "it is no longer registered with the cluster",
};

export function stopEvent(
  { id, epoch }: Pick<BrokerImage, "id" | "epoch">,
  stop: StopKind,
): ClusterEvent {
  return {
    kind: "broker-stopped",
    brokerId: id,
    identity: `${epoch}`,
    cause: STOP_CAUSES[stop],
  };
}

export function controllerEvent(
  { controllerId, controllerEpoch, takeover }: ClusterImage,
): ClusterEvent {
  return {
    kind: "controller-elected",
    brokerId: controllerId,
    identity: `${controllerEpoch}`,
    cause: takeover === undefined
      ? "it elects the partitions' leaders from now on"
      : withReason(
        `failover from the controller on broker ${takeover.from}`,
        takeover.reason,
      ),
  };
}

/** The registrations of one image that another lacks. */
export function registrationsOnlyIn(
  image: ClusterImage,
  other: ClusterImage,
): BrokerImage[] {
  if (image.brokers === other.brokers) return [];
  return [...image.brokers.values()].filter(({ id, epoch }) =>
    other.brokers.get(id)?.epoch !== epoch
  );
}
