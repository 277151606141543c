// The requests with which replicas on other brokers are compared and rebuilt.

import type {
  ChecksumRange,
  LogChecksums,
} from "../../../log/batch_checksums.ts";
import { exchange } from "../../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  readBatchChecksumsRequest,
  readBatchChecksumsResponse,
  reportBadReplicaRequest,
  reportBadReplicaResponse,
} from "../../../platform/wire/kafka/messages/replica_checks.ts";
import type { PeerBrokers } from "../peer_brokers.ts";
import type { CheckResult, ReplicaFault } from "./check_replicas.ts";

const READ_BATCH_CHECKSUMS = exchange(
  readBatchChecksumsRequest,
  readBatchChecksumsResponse,
);
const REPORT_BAD_REPLICA = exchange(
  reportBadReplicaRequest,
  reportBadReplicaResponse,
);

/** A broker's connections to its peers, or a client's. */
export type BrokerCalls = Pick<PeerBrokers, "ask">;

/** A partition in one leader epoch. */
export interface ComparedPartition {
  readonly topic: string;
  readonly partitionIndex: number;
  readonly currentLeaderEpoch: number;
}

/** @throws {KafkaError} The broker's error; UNSUPPORTED_VERSION from Apache Kafka and older kq. */
export async function remoteChecksums(
  brokers: BrokerCalls,
  brokerId: number,
  request: ComparedPartition & ChecksumRange & {
    readonly isFetchInvalid?: boolean;
  },
): Promise<LogChecksums> {
  const response = await brokers.ask(brokerId, READ_BATCH_CHECKSUMS, request);
  if (response.errorCode === ErrorCode.NONE) return response;
  throw KafkaError.ofCode(response.errorCode, response.errorMessage);
}

/**
 * Notifies the brokers whose replicas are wrong. Only one of them may rebuild its replica,
 * so that the ISR loses one member at a time.
 *
 * @param holdReasonOf Why the caller wants no rebuild; `null` if it wants one.
 * @returns For each fault, why the replica is not being rebuilt; `null` if it is.
 */
export async function reportFaults(
  brokers: BrokerCalls,
  partition: ComparedPartition,
  { faults, goodReplicas }: CheckResult,
  holdReasonOf: (fault: ReplicaFault) => string | null,
): Promise<(string | null)[]> {
  const obstacles: (string | null)[] = [];
  for (const fault of faults) {
    const { brokerId, offset, kind } = fault;
    const holdReason = obstacles.includes(null)
      ? "another replica is being rebuilt first"
      : holdReasonOf(fault);
    const { errorCode, errorMessage } = await brokers.ask(
      brokerId,
      REPORT_BAD_REPLICA,
      { ...partition, offset, kind, goodReplicas, holdReason },
    );
    const isHeld = errorCode === ErrorCode.NOT_ENOUGH_REPLICAS;
    if (errorCode !== ErrorCode.NONE && !isHeld) {
      throw KafkaError.ofCode(errorCode, errorMessage);
    }
    obstacles.push(isHeld ? errorMessage! : null);
  }
  return obstacles;
}
