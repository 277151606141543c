// Decides when to stop waiting for replicas, and whom to elect, after the logs of an
// offline partition were requested. Pure.

import type {
  PartitionImage,
  ReplicaEpoch,
} from "../../metadata/cluster_image.ts";
import { isrMembers } from "../../metadata/eligible_replicas.ts";
import { bestLog, type ReplicaLog } from "../../metadata/replica_logs.ts";
import { newReplicasOf } from "../../metadata/reassigning_replicas.ts";

interface RecoveryInput {
  /** The logs reported so far by live replicas. */
  readonly logs: readonly ReplicaLog[];
  /** Whether the time to wait for the other replicas is over. */
  readonly isTimedOut: boolean;
  /** Whether a replica may lead while all of the last ISR and ELR are offline. */
  readonly isUncleanAllowed: boolean;
  readonly hasNewDisk: (member: ReplicaEpoch) => boolean;
}

export interface Recovery {
  readonly elected: ReplicaLog;
  /** Replicas whose logs were not compared. */
  readonly missing: readonly number[];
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
  { logs, isTimedOut, isUncleanAllowed, hasNewDisk }: RecoveryInput,
): Recovery | null {
  if (logs.length === 0) return null;
  const members = lastKnownMembers(partition);
  const missing = missingReplicas(partition, logs);
  const ordered = partition.replicas.flatMap((id) =>
    logs.filter(({ brokerId }) => brokerId === id)
  );
  const elected = bestLog(ordered, members.map(({ id }) => id));
  if (missing.length === 0) return { elected, missing };
  if (!isTimedOut) return null;
  // An empty disk says nothing about what was committed, so it never ends the wait.
  const reported = members.filter(({ id }) => !missing.includes(id));
  const isJustified = isUncleanAllowed ||
    reported.some((member) => !hasNewDisk(member)) ||
    (reported.length === members.length && elected.logEndOffset > 0);
  return isJustified ? { elected, missing } : null;
}
