// Sends WriteTxnMarkers requests to other brokers.
//
// Source: KIP-98; KIP-1228 (the version of the transaction, so that a marker that
// comes late does not end the next one).

import { partitionsByTopic } from "../../platform/base/by_topic.ts";
import type { Clock } from "../../platform/host/host.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import type {
  MarkerToWrite,
  TopicPartition,
} from "../../coordinators/transactions/marker_writer.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  writeTxnMarkersRequest,
  type WriteTxnMarkersResponse,
  writeTxnMarkersResponse,
} from "../../platform/wire/kafka/messages/write_txn_markers.ts";
import type { PeerBrokers } from "../../replication/replicas/peer_brokers.ts";
import { RequestBatcher } from "./request_batcher.ts";

const WRITE_TXN_MARKERS = exchange(
  writeTxnMarkersRequest,
  writeTxnMarkersResponse,
);

/** The transaction version in which each transaction has its own epoch. */
const EPOCH_EACH = 2;
/** The transaction version in which transactions share an epoch. */
const SAME_EPOCH = 0;

type Codes = readonly number[];
type ProducerResult = WriteTxnMarkersResponse["markers"][number];

interface Order {
  readonly marker: MarkerToWrite;
  readonly partitions: readonly TopicPartition[];
  readonly done: (codes: Codes) => void;
}

export class RemoteMarkers {
  readonly #peers: Pick<PeerBrokers, "ask">;
  readonly #orders: RequestBatcher<Order>;

  constructor(clock: Clock, peers: Pick<PeerBrokers, "ask">) {
    this.#peers = peers;
    this.#orders = new RequestBatcher<Order>({
      clock,
      keyOf: ({ marker }) => marker.producerId,
      send: (brokerId, orders) => void this.#send(brokerId, orders),
    });
  }

  /**
   * One error code for each partition, in order: the broker's, or the cause if it is
   * unreachable or does not respond. Never rejects.
   */
  write(
    brokerId: number,
    marker: MarkerToWrite,
    partitions: readonly TopicPartition[],
  ): Promise<Codes> {
    return new Promise((done) =>
      this.#orders.add(brokerId, { marker, partitions, done })
    );
  }

  async #send(brokerId: number, orders: readonly Order[]): Promise<void> {
    try {
      const { markers } = await this.#peers.ask(brokerId, WRITE_TXN_MARKERS, {
        markers: orders.map(asRequested),
      });
      const responses = new Map(markers.map((each) => [each.producerId, each]));
      for (const { marker, partitions, done } of orders) {
        done(codesOf(responses.get(marker.producerId), partitions));
      }
    } catch (error) {
      const code = error instanceof KafkaError
        ? error.code
        : ErrorCode.NETWORK_EXCEPTION;
      for (const { partitions, done } of orders) {
        done(partitions.map(() => code));
      }
    }
  }
}

function asRequested({ marker, partitions }: Order) {
  return {
    producerId: marker.producerId,
    producerEpoch: marker.producerEpoch,
    transactionResult: marker.isCommit,
    coordinatorEpoch: marker.coordinatorEpoch,
    transactionVersion: marker.isEpochRaised ? EPOCH_EACH : SAME_EPOCH,
    topics: partitionsByTopic(partitions).map(({ name, partitions }) => ({
      name,
      partitionIndexes: partitions,
    })),
  };
}

function codesOf(
  response: ProducerResult | undefined,
  partitions: readonly TopicPartition[],
): Codes {
  const topics = new Map(
    response?.topics.map(({ name, partitions }) => [
      name,
      new Map(
        partitions.map((each) => [each.partitionIndex, each.errorCode]),
      ),
    ]),
  );
  // A partition that the response omits is retried.
  return partitions.map(({ topic, partition }) =>
    topics.get(topic)?.get(partition) ?? ErrorCode.UNKNOWN_SERVER_ERROR
  );
}
