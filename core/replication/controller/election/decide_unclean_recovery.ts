// Decides when to stop waiting for replicas, and whom to elect, after the logs of an
// offline partition were requested. Pure.

import {
  hasNewDiskSince,
  isSyncedSince,
  UNKNOWN_EPOCH,
} from "../../metadata/broker_start.ts";
import type {
  ClusterImage,
  PartitionImage,
  ReplicaEpoch,
} from "../../metadata/cluster_image.ts";
import { isrMembers } from "../../metadata/eligible_replicas.ts";
import { bestLog, type ReplicaLog } from "../../metadata/replica_logs.ts";
import { newReplicasOf } from "../../metadata/reassigning_replicas.ts";

interface RecoveryInput {
  /** The logs reported so far by live replicas. */
  readonly logs: readonly ReplicaLog[];
  /** Whether a live replica is still expected to report its log. */
  readonly expectsReport?: boolean;
  /** Whether the time to wait for the other replicas is over. */
  readonly isTimedOut: boolean;
  /** Whether a replica may lead while all of the last ISR and ELR are offline. */
  readonly isUncleanAllowed: boolean;
  readonly brokers: ClusterImage["brokers"];
}

export interface Recovery {
  readonly elected: ReplicaLog;
  /** Replicas whose logs were not compared. */
  readonly missing: readonly number[];
  /** Whether the elected log has every record that was acknowledged with `acks=all`, whatever `missing` hold. */
  readonly hasAllSynced: boolean;
  /**
   * The members of the last ISR and ELR that may have lost their disks, if no other log can stand in for them.
   * Their high watermarks are gone too, so the logs cannot show the loss.
   */
  readonly wiped: readonly number[];
}

/** The last ISR and ELR: the replicas that had every committed record. */
export function lastKnownMembers(partition: PartitionImage): ReplicaEpoch[] {
  return [...isrMembers(partition), ...partition.elr ?? []];
}

/** The replicas without a reported log that may hold committed records. */
export function missingReplicas(
  partition: PartitionImage,
  logs: readonly ReplicaLog[],
): number[] {
  const members = lastKnownMembers(partition).map(({ id }) => id);
  return partition.replicas.filter((id) =>
    (members.includes(id) || !newReplicasOf(partition).includes(id)) &&
    !logs.some(({ brokerId }) => brokerId === id)
  );
}

/** Returns `null` to keep waiting. */
export function decideRecovery(
  partition: PartitionImage,
  input: RecoveryInput,
): Recovery | null {
  const { logs, expectsReport, isTimedOut, isUncleanAllowed, brokers } = input;
  if (logs.length === 0) return null;
  const members = lastKnownMembers(partition);
  const missing = missingReplicas(partition, logs);
  const ordered = partition.replicas.flatMap((id) =>
    logs.filter(({ brokerId }) => brokerId === id)
  );
  const elected = bestLog(ordered, members.map(({ id }) => id));
  const reported = members.filter(({ id }) =>
    logs.some(({ brokerId }) => brokerId === id)
  );
  const synced = members.filter(({ id, epoch }) =>
    logs.some((log) => log.brokerId === id && log.isSynced) &&
    isSyncedSince(brokers.get(id)!, epoch)
  );
  // One member is not enough: a snapshot of a running broker looks like a power cut.
  const hasAllSynced = elected.isSynced === true && synced.length >= 2 &&
    2 * synced.length > members.length;
  if (hasAllSynced && !expectsReport) {
    return { elected, missing, hasAllSynced, wiped: [] };
  }
  // An offline member has the records that a damaged log lacks.
  const awaitsMember = elected.isDamaged && reported.length < members.length;
  if (awaitsMember && !isUncleanAllowed) return null;
  const hasNewDisk = ({ id, epoch }: ReplicaEpoch) =>
    hasNewDiskSince(brokers.get(id)!, epoch);
  // Without an epoch to compare with, any empty log may be on a new disk.
  const emptied = reported.filter((member) =>
    member.epoch === UNKNOWN_EPOCH
      ? logs.some((log) => log.brokerId === member.id && log.logEndOffset === 0)
      : hasNewDisk(member)
  );
  const keptCount = reported.length - emptied.length;
  // A recovered ISR may come from the outdated copy of a broker that had already left it.
  const mayBeOutdated = 2 * keptCount < members.length &&
    members.some(({ epoch }) => epoch === UNKNOWN_EPOCH);
  const mayHaveLostIsr = keptCount === 0 || mayBeOutdated;
  // An empty disk says nothing about what was committed, so it never ends the wait.
  const mayEndWait = isUncleanAllowed || !mayHaveLostIsr ||
    (!mayBeOutdated && reported.length === members.length &&
      elected.logEndOffset > 0);
  if (missing.length > 0 && !(isTimedOut && mayEndWait)) return null;
  // Empty logs alone prove no loss: the partition may never have committed a record.
  const isLoss = mayHaveLostIsr &&
    (logs.some((log) => log.highWatermark > 0) || emptied.every(hasNewDisk));
  return {
    elected,
    missing,
    hasAllSynced,
    wiped: isLoss ? emptied.map(({ id }) => id) : [],
  };
}
