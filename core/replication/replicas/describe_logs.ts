// Reports the state of replicas' logs to the controller, which compares them.

import { durabilityOf } from "../../log/journal/journal_rules.ts";
import type { LogQuery } from "../controller/election/unclean_recovery.ts";
import type { ReplicaLog } from "../metadata/replica_logs.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  describeReplicaLogsRequest,
  describeReplicaLogsResponse,
} from "../../platform/wire/kafka/messages/describe_replica_logs.ts";
import type { Partitions } from "./partitions.ts";
import type { PeerBrokers } from "./peer_brokers.ts";
import { assessReplica, lacksOnlyUnsynced } from "../integrity/verdict.ts";

const DESCRIBE_REPLICA_LOGS = exchange(
  describeReplicaLogsRequest,
  describeReplicaLogsResponse,
);

/** Bounds the size of a response. Logs diverge near their ends. */
const EPOCH_COUNT_MAX = 32;

/**
 * Describes one of this broker's replicas.
 *
 * @throws {KafkaError} As `Partitions.get` and `Partition.replicaLog`.
 */
export function describeLocalLog(
  partitions: Partitions,
  { topic, index, leaderEpoch }: LogQuery,
): Omit<ReplicaLog, "brokerId"> {
  const log = partitions.get(topic, index).replicaLog(leaderEpoch);
  const { logEndOffset } = log;
  return {
    logEndOffset,
    highWatermark: Math.max(log.highWatermark, log.integrity.lostEndOffset),
    isDamaged: assessReplica(log.integrity) === "damaged",
    doubtOffset: log.integrity.isStartUnknown
      ? 0
      : log.integrity.doubt?.offset ?? -1,
    isSynced: durabilityOf(topic, log.config, false) === "awaited" &&
      lacksOnlyUnsynced(log.integrity),
    epochs: log.leaderEpochs.entries
      .filter(({ startOffset }) => startOffset < logEndOffset)
      .slice(-EPOCH_COUNT_MAX),
  };
}

/** Implements `RecoveryOptions.describeLogs` for the broker `self`. */
export async function describeLogs(
  self: {
    readonly brokerId: number;
    readonly partitions: Partitions;
    readonly peers: Pick<PeerBrokers, "ask">;
  },
  brokerId: number,
  queries: readonly LogQuery[],
): Promise<(ReplicaLog | null)[]> {
  if (brokerId === self.brokerId) {
    return queries.map((query) => {
      try {
        return { brokerId, ...describeLocalLog(self.partitions, query) };
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        return null;
      }
    });
  }
  const { partitions } = await self.peers.ask(brokerId, DESCRIBE_REPLICA_LOGS, {
    partitions: queries.map(({ topic, index, leaderEpoch }) => ({
      topic,
      partitionIndex: index,
      currentLeaderEpoch: leaderEpoch,
    })),
  });
  return queries.map((_, i) =>
    partitions[i]?.errorCode === ErrorCode.NONE
      ? { brokerId, ...partitions[i] }
      : null
  );
}
