// The topic `_schemas` as a broker reads and writes it: in memory if this broker is the leader,
// otherwise over the inter-broker listener with the broker's own credentials.

import { backOffUntil, retry } from "../../../platform/host/retry.ts";
import { MIB } from "../../../platform/base/units.ts";
import { HostError } from "../../../platform/host/host.ts";
import { encodeBatch } from "../../../platform/record/record_batch.ts";
import { endpointBetweenBrokers } from "../../../replication/replicas/peer_brokers.ts";
import {
  INTER_BROKER_KEEP_ALIVE,
  KafkaConnection,
} from "../../../platform/rpc/client.ts";
import { SCHEMAS_TOPIC } from "../../../processing/schemas/registry/registry.ts";
import { RegistryError } from "../../../processing/schemas/registry/registry_rules.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  fetchRequest,
  fetchResponse,
} from "../../../platform/wire/kafka/messages/fetch.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../../platform/wire/kafka/messages/list_offsets.ts";
import {
  produceRequest,
  produceResponse,
} from "../../../platform/wire/kafka/messages/produce.ts";
import { InternalTopic } from "../../common/internal_topic.ts";
import { localNet } from "../../dispatch/local_net.ts";
import type { Served } from "../../api/feature.ts";
import { BROKER_CLIENT_ID } from "../../auth/broker_traffic.ts";
import { RETRY_BACKOFF_MS } from "../../../platform/base/backoff.ts";

const FETCH = {
  key: 1,
  name: "Fetch",
  request: fetchRequest,
  response: fetchResponse,
};
const PRODUCE = {
  key: 0,
  name: "Produce",
  request: produceRequest,
  response: produceResponse,
};
const LIST = {
  key: 2,
  name: "ListOffsets",
  request: listOffsetsRequest,
  response: listOffsetsResponse,
};
/** Later versions name topics by id. */
const BY_NAME = { versionMax: 12 };
const EARLIEST = -2;
const TIMEOUT_MS = 5000;

export class SchemasTopic {
  readonly #topic: InternalTopic;
  #leader: { id: number; connection: KafkaConnection } | null = null;

  #isClosed = false;

  constructor(private readonly served: Served) {
    this.#topic = new InternalTopic(served.broker, (config) => ({
      name: SCHEMAS_TOPIC,
      partitionCount: 1,
      replicationFactorMax: config["offsets.topic.replication.factor"],
      config: { "cleanup.policy": "compact" },
    }));
  }

  topicId(): Promise<string | null> {
    const topic = this.served.broker.cluster.image.topics.get(SCHEMAS_TOPIC);
    return Promise.resolve(topic === undefined ? null : String(topic.topicId));
  }

  clusterId(): Promise<string | null> {
    return Promise.resolve(this.served.broker.clusterId);
  }

  /** A retry may append the record twice, which leaves the registry's state the same. */
  async append(key: Uint8Array, value: Uint8Array | null): Promise<void> {
    await this.#topic.ensure();
    const records = encodeBatch({
      records: [{
        timestampMs: this.served.broker.host.clock.wallMs(),
        key,
        value,
      }],
    });
    await this.#ask(async (leader) => {
      const { responses } = await leader.send(PRODUCE, {
        acks: -1,
        timeoutMs: TIMEOUT_MS,
        topicData: [{
          name: SCHEMAS_TOPIC,
          partitionData: [{ index: 0, records }],
        }],
      }, BY_NAME);
      return responses[0].partitionResponses[0];
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#leader?.connection.close();
  }

  async startOffset(): Promise<number> {
    const { offset } = await this.#ask(async (leader) => {
      const { topics } = await leader.send(LIST, {
        replicaId: -1,
        topics: [{
          name: SCHEMAS_TOPIC,
          partitions: [{ partitionIndex: 0, timestamp: EARLIEST }],
        }],
      });
      return topics[0].partitions[0];
    });
    return offset;
  }

  async fetch(
    fetchOffset: number,
  ): Promise<{ records: Uint8Array; highWatermark: number }> {
    const { records, highWatermark } = await this.#ask(async (leader) => {
      const { responses } = await leader.send(FETCH, {
        maxWaitMs: 0,
        minBytes: 0,
        topics: [{
          topic: SCHEMAS_TOPIC,
          partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: MIB }],
        }],
      }, BY_NAME);
      // A throttled fetch has no partitions.
      if (responses.length === 0) throw new KafkaError("REQUEST_TIMED_OUT");
      return responses[0].partitions[0];
    });
    // A message to the registry's thread would copy the whole buffer behind a view.
    return { records: new Uint8Array(records ?? []), highWatermark };
  }

  /** Sends a request to the current leader, with retries until the timeout. */
  async #ask<T extends { readonly errorCode: number }>(
    send: (leader: KafkaConnection) => Promise<T>,
  ): Promise<T> {
    const { clock } = this.served.broker.host;
    const deadlineMs = clock.monotonicMs() + TIMEOUT_MS;
    try {
      return await retry(async () => {
        const response = await send(await this.#connect());
        if (response.errorCode === ErrorCode.NONE) return response;
        throw KafkaError.ofCode(response.errorCode);
      }, {
        isRetriable: (error) =>
          !this.#isClosed &&
          (error instanceof KafkaError
            ? error.retriable
            : error instanceof HostError),
        wait: backOffUntil(clock, deadlineMs, () => RETRY_BACKOFF_MS),
      });
    } catch (error) {
      const isKafka = error instanceof KafkaError;
      if (!isKafka && !(error instanceof HostError)) throw error;
      if (isKafka && error.errorName === "MESSAGE_TOO_LARGE") throw error;
      throw this.#unavailable(error);
    }
  }

  #unavailable(error: KafkaError | HostError): RegistryError {
    const isDenied = error instanceof KafkaError &&
      error.errorName === "TOPIC_AUTHORIZATION_FAILED";
    const reason = isDenied
      ? "grant the brokers' principal ClusterAction on the cluster, or add it to super.users"
      : error.message;
    return new RegistryError(
      50001,
      `broker ${this.served.broker.brokerId} cannot use the topic ${SCHEMAS_TOPIC}: ${reason}`,
    );
  }

  async #connect(): Promise<KafkaConnection> {
    const { host, cluster: { image }, brokerId, config } = this.served.broker;
    const id = image.topics.get(SCHEMAS_TOPIC)?.partitions[0].leader ?? -1;
    if (this.#leader?.id === id && this.#leader.connection.isOpen) {
      return this.#leader.connection;
    }
    this.#leader?.connection.close();
    const leader = image.brokers.get(id);
    const endpoint = leader &&
      (id === brokerId
        ? leader.endpoints[0]
        : endpointBetweenBrokers(leader, config));
    if (!endpoint || this.#isClosed) {
      throw new KafkaError("LEADER_NOT_AVAILABLE", "it has no leader");
    }
    const options = {
      clientId: BROKER_CLIENT_ID,
      connectTimeoutMs: TIMEOUT_MS,
      requestTimeoutMs: TIMEOUT_MS,
    };
    const connection = id === brokerId
      ? await KafkaConnection.open(
        {
          ...host,
          net: localNet(
            this.served.broker,
            endpoint.listener,
            this.served.apis,
          ),
        },
        endpoint,
        options,
      )
      : await KafkaConnection.open(host, endpoint, {
        ...options,
        ...INTER_BROKER_KEEP_ALIVE,
        ...await this.served.links(),
      });
    this.#leader = { id, connection };
    if (this.#isClosed) connection.close();
    return connection;
  }
}
