// Writes a broker's own records to a topic. They pass the same admission checks whether
// this broker or another one leads the partition.

import { exchange } from "../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  produceRequest,
  produceResponse,
} from "../../platform/wire/kafka/messages/produce.ts";
import type { TopicImage } from "../../replication/metadata/cluster_image.ts";
import { reachAllReplicas } from "../../replication/replicas/leader/await_replication.ts";
import type { Partitions } from "../../replication/replicas/partitions.ts";
import type { Purgatory } from "../../replication/replicas/purgatory.ts";
import type { Admission } from "./admission.ts";
import {
  PeerBrokers,
  type PeerBrokersOptions,
} from "../../replication/replicas/peer_brokers.ts";
import type { Appended } from "../../replication/replicas/partition.ts";
import { BROKER_CLIENT_ID } from "../auth/broker_traffic.ts";

const PRODUCE = exchange(produceRequest, produceResponse);
const TIMEOUT_MS = 10_000;

interface BrokerProducerOptions extends PeerBrokersOptions {
  readonly admission: Admission;
  readonly partitions: Partitions;
  readonly purgatory: Purgatory;
  readonly onAppended: (
    topic: string,
    records: Uint8Array,
    appended: Appended,
  ) => void;
}

export class BrokerProducer {
  readonly #options: BrokerProducerOptions;
  /**
   * Connections with `BROKER_CLIENT_ID`. Not for urgent requests: a Produce that waits for
   * replicas delays the later responses of its connection.
   */
  readonly peers: PeerBrokers;

  constructor(options: BrokerProducerOptions) {
    this.#options = options;
    this.peers = new PeerBrokers({ ...options, clientId: BROKER_CLIENT_ID });
  }

  close(): void {
    this.peers.close();
  }

  /**
   * Appends a batch with acks=all.
   *
   * @throws {KafkaError} If the leader rejects it, or there is no leader.
   * @throws {HostError} If the leader is unreachable.
   */
  async produce(
    { name, topicId, partitions: images }: TopicImage,
    index: number,
    records: Uint8Array,
  ): Promise<void> {
    const { host, cluster, admission, partitions, purgatory } = this.#options;
    const { leader } = images[index];
    if (leader < 0) {
      throw new KafkaError(
        "LEADER_NOT_AVAILABLE",
        `${name}-${index} has no leader.`,
      );
    }
    const topicData = [{ name, topicId, partitionData: [{ index, records }] }];
    if (leader === cluster.brokerId) {
      const reviewing = admission.review(topicData, null);
      const reviews = reviewing && await reviewing;
      // Fails if the topic was recreated meanwhile.
      partitions.getById(topicId, index);
      const partition = admission.admit(name, index, records, {
        client: null,
        isMirror: false,
        reviews,
      });
      const appended = partition.append(records, {
        nowMs: host.clock.wallMs(),
        needsAll: true,
      });
      this.#options.onAppended(name, records, appended);
      return await reachAllReplicas(partition, appended, {
        purgatory,
        timeoutMs: TIMEOUT_MS,
      });
    }
    const { responses } = await this.peers.ask(leader, PRODUCE, {
      transactionalId: null,
      acks: -1,
      timeoutMs: TIMEOUT_MS,
      topicData,
    });
    const { errorCode = ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage } =
      responses[0]?.partitionResponses[0] ?? {};
    if (errorCode !== ErrorCode.NONE) {
      throw KafkaError.ofCode(errorCode, errorMessage);
    }
  }
}
