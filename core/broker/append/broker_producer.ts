// Writes a broker's own records to a topic. They pass the same admission checks whether
// this broker or another one leads the partition.

import type { Clock } from "../../platform/host/host.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  produceRequest,
  produceResponse,
} from "../../platform/wire/kafka/messages/produce.ts";
import type { TopicImage } from "../../replication/metadata/cluster_image.ts";
import { reachAllReplicas } from "../../replication/replicas/leader/await_replication.ts";
import type { Partitions } from "../../replication/replicas/partitions.ts";
import type { PeerBrokers } from "../../replication/replicas/peer_brokers.ts";
import type { Purgatory } from "../../replication/replicas/purgatory.ts";
import type { Admission } from "./admission.ts";

const PRODUCE = exchange(produceRequest, produceResponse);
const TIMEOUT_MS = 10_000;

interface BrokerProducerOptions {
  readonly clock: Clock;
  readonly brokerId: number;
  readonly admission: Admission;
  readonly partitions: Partitions;
  readonly purgatory: Purgatory;
  readonly peers: Pick<PeerBrokers, "ask">;
}

export class BrokerProducer {
  readonly #options: BrokerProducerOptions;

  constructor(options: BrokerProducerOptions) {
    this.#options = options;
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
    const { clock, brokerId, admission, partitions, purgatory, peers } =
      this.#options;
    const { leader } = images[index];
    if (leader < 0) {
      throw new KafkaError(
        "LEADER_NOT_AVAILABLE",
        `${name}-${index} has no leader.`,
      );
    }
    const topicData = [{ name, topicId, partitionData: [{ index, records }] }];
    if (leader === brokerId) {
      const reviewing = admission.review(topicData, null);
      const reviews = reviewing && await reviewing;
      // Fails if the topic was recreated meanwhile.
      partitions.getById(topicId, index);
      const partition = admission.admit(name, index, records, {
        authorizer: null,
        mayWriteInternal: false,
        isMirror: false,
        reviews,
      });
      const appended = partition.append(records, {
        nowMs: clock.wallMs(),
        needsAll: true,
      });
      return await reachAllReplicas(partition, appended, {
        purgatory,
        timeoutMs: TIMEOUT_MS,
      });
    }
    const { responses } = await peers.ask(leader, PRODUCE, {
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
