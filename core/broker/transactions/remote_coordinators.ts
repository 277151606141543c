// Requests from a partition leader to a transaction coordinator on another broker:
// verify that partitions are part of a transaction, or add them.
//
// Source: KIP-890 (AddPartitionsToTxn from version 4 on is sent by brokers).

import { partitionsByTopic } from "../../platform/base/by_topic.ts";
import type { ClusterMembership } from "../../replication/controller/cluster.ts";
import { partitionOf } from "../../replication/metadata/cluster_image.ts";
import type { Clock } from "../../platform/host/host.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import type { TopicPartition } from "../../coordinators/transactions/marker_writer.ts";
import { TRANSACTIONS_TOPIC } from "../../coordinators/transactions/transaction_coordinator.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  addPartitionsToTxnRequest,
  type AddPartitionsToTxnResponse,
  addPartitionsToTxnResponse,
} from "../../platform/wire/kafka/messages/add_partitions_to_txn.ts";
import type { PeerBrokers } from "../../replication/replicas/peer_brokers.ts";
import { RequestBatcher } from "./request_batcher.ts";

const ADD_PARTITIONS = exchange(
  addPartitionsToTxnRequest,
  addPartitionsToTxnResponse,
);

interface AskedTransaction {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
  /** Whether to verify only, and add nothing. */
  readonly verifyOnly: boolean;
  readonly partitions: readonly TopicPartition[];
}

/** Why each partition is rejected, in order; `null` if it is not. */
type Rejections = readonly (KafkaError | null)[];

interface Question {
  readonly transaction: AskedTransaction;
  readonly done: (rejections: Rejections) => void;
}

interface RemoteCoordinatorsOptions {
  readonly clock: Clock;
  readonly cluster: ClusterMembership;
  readonly peers: Pick<PeerBrokers, "ask">;
  /** The partition of `__transaction_state` that owns an id. */
  readonly partitionOf: (transactionalId: string) => number;
}

export class RemoteCoordinators {
  readonly #options: RemoteCoordinatorsOptions;
  readonly #questions: RequestBatcher<Question>;

  constructor(options: RemoteCoordinatorsOptions) {
    this.#options = options;
    this.#questions = new RequestBatcher<Question>({
      clock: options.clock,
      keyOf: ({ transaction }) => transaction.transactionalId,
      send: (brokerId, questions) => void this.#send(brokerId, questions),
    });
  }

  /**
   * The other broker that coordinates a transactional id; `null` if this one does, or
   * none.
   */
  brokerOf(transactionalId: string): number | null {
    const { image, brokerId } = this.#options.cluster;
    if (image.brokers.size <= 1) return null;
    const index = this.#options.partitionOf(transactionalId);
    const leader = partitionOf(image, TRANSACTIONS_TOPIC, index)?.leader ?? -1;
    return leader < 0 || leader === brokerId ? null : leader;
  }

  /** Never rejects; returns COORDINATOR_NOT_AVAILABLE for a transient failure. */
  ask(brokerId: number, transaction: AskedTransaction): Promise<Rejections> {
    return new Promise((done) =>
      this.#questions.add(brokerId, { transaction, done })
    );
  }

  async #send(brokerId: number, questions: readonly Question[]): Promise<void> {
    try {
      const response = await this.#options.peers.ask(brokerId, ADD_PARTITIONS, {
        transactions: questions.map(({ transaction }) => ({
          ...transaction,
          topics: partitionsByTopic(transaction.partitions),
        })),
      });
      const codes = new ErrorCodes(response);
      for (const { transaction, done } of questions) {
        done(
          transaction.partitions.map((each) =>
            rejectionFor(codes.of(transaction.transactionalId, each), each)
          ),
        );
      }
    } catch (error) {
      // Whatever the error, the producer retries, and the request then goes to the
      // current coordinator.
      const reason = error instanceof Error ? error.message : String(error);
      const rejection = new KafkaError("COORDINATOR_NOT_AVAILABLE", reason);
      for (const { transaction, done } of questions) {
        done(transaction.partitions.map(() => rejection));
      }
    }
  }
}

/** The error codes of a response, indexed for lookup. */
class ErrorCodes {
  readonly #errorCode: number;
  readonly #codes = new Map<string, Map<string, Map<number, number>>>();

  constructor({ errorCode, resultsByTransaction }: AddPartitionsToTxnResponse) {
    this.#errorCode = errorCode;
    for (const { transactionalId, topicResults } of resultsByTransaction) {
      const topics = topicResults.map(({ name, resultsByPartition }) => {
        const codes = resultsByPartition.map((each) =>
          [each.partitionIndex, each.partitionErrorCode] as const
        );
        return [name, new Map(codes)] as const;
      });
      this.#codes.set(transactionalId, new Map(topics));
    }
  }

  of(transactionalId: string, { topic, partition }: TopicPartition): number {
    return this.#errorCode ||
      (this.#codes.get(transactionalId)?.get(topic)?.get(partition) ??
        ErrorCode.UNKNOWN_SERVER_ERROR);
  }
}

function rejectionFor(
  code: number,
  { topic, partition }: TopicPartition,
): KafkaError | null {
  switch (code) {
    case ErrorCode.NONE:
      return null;
    // This broker leads the partition, so the coordinator has not learned of it yet.
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode.OPERATION_NOT_ATTEMPTED:
      return new KafkaError(
        "COORDINATOR_NOT_AVAILABLE",
        `The coordinator does not know of ${topic}-${partition} yet.`,
      );
    default:
      return KafkaError.ofCode(code);
  }
}
