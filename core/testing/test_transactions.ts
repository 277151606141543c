// A transactional producer that sends raw frames, so that broker tests can send requests
// that a well-behaved client never would.

import {
  addPartitionsToTxnRequest,
  addPartitionsToTxnResponse,
} from "../platform/wire/kafka/messages/add_partitions_to_txn.ts";
import {
  endTxnRequest,
  endTxnResponse,
} from "../platform/wire/kafka/messages/end_txn.ts";
import { ErrorCode } from "../platform/wire/kafka/errors.ts";
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from "../platform/wire/kafka/messages/init_producer_id.ts";
import {
  batchOf,
  PRODUCE,
  type TestBroker,
  type TestClient,
} from "./fixtures/broker_fixture.ts";

const INIT = [initProducerIdRequest, initProducerIdResponse] as const;
const ADD = [addPartitionsToTxnRequest, addPartitionsToTxnResponse] as const;
const END = [endTxnRequest, endTxnResponse] as const;

/** Produce versions of clients that add partitions themselves, and of those that leave it to leaders. */
export const OLDER_PRODUCE = 11;
export const NEWER_PRODUCE = 12;

export class TestProducer {
  readonly transactionalId: string;
  /** The Produce version, which determines the kind of client. */
  readonly version: number;
  producerId = -1;
  producerEpoch = -1;
  #client: TestClient;
  readonly #sequences = new Map<string, number>();

  private constructor(
    client: TestClient,
    transactionalId: string,
    version: number,
  ) {
    this.#client = client;
    this.transactionalId = transactionalId;
    this.version = version;
  }

  /** Creates a producer on its own connection, and initializes its transactional id. */
  static async begin(
    broker: TestBroker,
    transactionalId: string,
    version = NEWER_PRODUCE,
    transactionTimeoutMs = 60_000,
  ): Promise<TestProducer> {
    await broker.broker.transactionsTopic.ensure();
    const producer = new TestProducer(
      await broker.connect(),
      transactionalId,
      version,
    );
    for (;;) {
      const response = await producer.#client.call(INIT, 4, {
        transactionalId,
        transactionTimeoutMs,
        producerId: -1,
        producerEpoch: -1,
      });
      if (
        response.errorCode === ErrorCode.NOT_COORDINATOR ||
        response.errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ||
        response.errorCode === ErrorCode.CONCURRENT_TRANSACTIONS
      ) continue;
      if (response.errorCode !== ErrorCode.NONE) {
        throw new Error(`InitProducerId was answered ${response.errorCode}`);
      }
      producer.producerId = response.producerId;
      producer.producerEpoch = response.producerEpoch;
      return producer;
    }
  }

  /** Reconnects to a restarted broker. */
  async reconnect(broker: TestBroker): Promise<void> {
    this.#client = await broker.connect();
  }

  get isNewer(): boolean {
    return this.version >= NEWER_PRODUCE;
  }

  /** Adds a partition, as older clients do; returns the error code. */
  async add(topic: string, partition = 0): Promise<number> {
    const response = await this.#client.call(ADD, 3, {
      v3AndBelowTransactionalId: this.transactionalId,
      v3AndBelowProducerId: this.producerId,
      v3AndBelowProducerEpoch: this.producerEpoch,
      v3AndBelowTopics: [{ name: topic, partitions: [partition] }],
    });
    return response.resultsByTopicV3AndBelow[0].resultsByPartition[0]
      .partitionErrorCode;
  }

  /** A batch of the transaction; its sequence number is the next if omitted. */
  batch(
    values: readonly string[],
    options: {
      readonly topic?: string;
      readonly partition?: number;
      readonly baseSequence?: number;
      readonly producerEpoch?: number;
      readonly timestampMs?: number;
    } = {},
  ): Uint8Array {
    const { topic = "t", partition = 0 } = options;
    const key = `${topic}-${partition}`;
    const baseSequence = options.baseSequence ?? this.#sequences.get(key) ?? 0;
    this.#sequences.set(key, baseSequence + values.length);
    return batchOf(values, {
      timestampMs: options.timestampMs,
      producerId: this.producerId,
      producerEpoch: options.producerEpoch ?? this.producerEpoch,
      baseSequence,
      isTransactional: true,
    });
  }

  /** Sends one batch; returns the partition's response. */
  async send(
    records: Uint8Array,
    options: {
      readonly topic?: string;
      readonly partition?: number;
      readonly transactionalId?: string | null;
      readonly version?: number;
      readonly acks?: number;
    } = {},
  ) {
    const { topic = "t", partition = 0, acks = -1 } = options;
    const { transactionalId = this.transactionalId } = options;
    const { responses } = await this.#client.call(
      PRODUCE,
      options.version ?? this.version,
      {
        transactionalId,
        acks,
        timeoutMs: 5000,
        topicData: [{
          name: topic,
          partitionData: [{ index: partition, records }],
        }],
      },
    );
    return responses[0].partitionResponses[0];
  }

  /**
   * Writes one batch in the transaction, after any requests that its kind of client sends
   * first; returns the error code.
   */
  async write(
    values: readonly string[],
    topic = "t",
    partition = 0,
  ): Promise<number> {
    if (!this.isNewer) {
      const errorCode = await this.add(topic, partition);
      if (errorCode !== ErrorCode.NONE) return errorCode;
    }
    const records = this.batch(values, { topic, partition });
    return (await this.send(records, { topic, partition })).errorCode;
  }

  /** Ends the transaction; returns the error code. */
  async end(committed: boolean): Promise<number> {
    const response = await this.#client.call(END, this.isNewer ? 5 : 4, {
      transactionalId: this.transactionalId,
      producerId: this.producerId,
      producerEpoch: this.producerEpoch,
      committed,
    });
    if (response.errorCode === ErrorCode.NONE && this.isNewer) {
      this.producerId = response.producerId;
      this.producerEpoch = response.producerEpoch;
      this.#sequences.clear();
    }
    return response.errorCode;
  }
}
