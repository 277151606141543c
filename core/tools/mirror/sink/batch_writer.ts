// Writes prepared batches in transactions, or without them if the cluster does not
// support them.
//
// No batch is sent twice. If the outcome of one is unknown, the writer becomes
// unusable, and the next writer's `initTransactions` aborts what it left.

import type { Admin } from "../../../client/admin.ts";
import { isUnsupported } from "../../../client/client_error.ts";
import { leaderOf, type LeaderResult } from "../../../client/leader_calls.ts";
import { partitionKey, type TopicPartition } from "../../../client/metadata.ts";
import {
  type ProducerEpoch,
  type StepOutcome,
  TransactionCalls,
} from "../../../client/transactions/transaction_calls.ts";
import * as header from "../../../platform/record/batch_header.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { StaleState } from "../topic_errors.ts";
import {
  OutgoingBatch,
  sendParcels,
  stampBatch,
} from "../../../client/batches/produce_batches.ts";
import { sequenceAfter } from "../../../platform/record/sequence.ts";

const TRANSACTION_TIMEOUT_MS = 60_000;
const REQUESTS_AT_ONCE = 64;

/** Error codes which guarantee that a batch is not in the log. */
const REJECTIONS: ReadonlySet<number> = new Set([
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.INVALID_RECORD,
  ErrorCode.INVALID_TIMESTAMP,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.POLICY_VIOLATION,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.UNSUPPORTED_VERSION,
  ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
  ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT,
]);

/** The batches for one partition, and their outcome. */
export class Delivery implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  /** The offsets of the leading batches that were written. */
  readonly offsets: number[] = [];
  /** Why the remaining batches were not written. */
  rejection: KafkaError | null = null;

  constructor(to: TopicPartition, readonly batches: readonly Uint8Array[]) {
    this.topic = to.topic;
    this.partition = to.partition;
  }
}

export class BatchWriter {
  readonly #admin: Admin;
  readonly #id: string;
  readonly #calls: TransactionCalls;
  /** The next sequence number of each partition that has accepted a batch. */
  readonly #sequences = new Map<string, number>();
  #producer: ProducerEpoch | null = null;

  constructor(admin: Admin, transactionalId: string) {
    this.#admin = admin;
    this.#id = transactionalId;
    this.#calls = new TransactionCalls(admin.cluster, transactionalId);
  }

  /**
   * Fences all other writers with the same id.
   *
   * @returns Whether the cluster has transactions.
   */
  async initTransactions(): Promise<boolean> {
    const limits = { deadlineMs: this.#admin.cluster.deadline() };
    const { value, failure } = await this.#calls.init(
      null,
      TRANSACTION_TIMEOUT_MS,
      limits,
    );
    this.#producer = value;
    if (failure === null) return true;
    const { error } = failure;
    if (isUnsupported(error)) return false;
    if (!(error instanceof KafkaError)) throw error;
    throw new KafkaError(
      error.errorName,
      `no transactions for ${this.#id}: ${error.message}`,
    );
  }

  /** Adds partitions to the transaction; an unauthorized topic is rejected without affecting the others. */
  async include(deliveries: readonly Delivery[]): Promise<void> {
    if (this.#producer === null) return;
    const limits = { deadlineMs: this.#admin.cluster.deadline() };
    const outcome = await this.#calls.addPartitions(
      this.#producer,
      deliveries,
      limits,
    );
    const error = outcome.failure?.error;
    if (
      !(error instanceof KafkaError) ||
      error.code !== ErrorCode.TOPIC_AUTHORIZATION_FAILED
    ) return check(outcome);
    if (deliveries.length === 1) deliveries[0].rejection = error;
    else for (const delivery of deliveries) await this.include([delivery]);
  }

  async send(deliveries: readonly Delivery[]): Promise<void> {
    const byLeader = Map.groupBy(deliveries, (delivery) => {
      const leader = leaderOf(this.#admin.cluster, delivery);
      if (typeof leader !== "number") throw leader;
      return leader;
    });
    await Promise.all([...byLeader].map(([id, own]) => this.#sendTo(id, own)));
  }

  async commit(): Promise<void> {
    if (this.#producer === null) return;
    check(
      await this.#calls.end(this.#producer, { isCommit: true, isNewer: false }),
    );
  }

  async #sendTo(
    nodeId: number,
    deliveries: readonly Delivery[],
  ): Promise<void> {
    const { cluster } = this.#admin;
    const connection = await cluster.connectionTo(nodeId, {
      deadlineMs: cluster.deadline(),
    });
    const options = {
      timeoutMs: cluster.settings.apiTimeoutMs,
      transactionalId: this.#producer === null ? undefined : this.#id,
    };
    const byKey = new Map(deliveries.map((each) => [partitionKey(each), each]));
    for (
      let requests;
      (requests = this.#nextRequests(deliveries)).length > 0;
    ) {
      const results = await Promise.all(
        requests.map((parcels) => sendParcels(connection, parcels, options)),
      );
      for (const [index, own] of results.entries()) {
        if (own.length !== requests[index].length) {
          throw new StaleState(
            `the response of broker ${nodeId} is missing a partition`,
          );
        }
        for (const result of own) {
          this.#onResult(
            byKey.get(partitionKey(result))!,
            result,
          );
        }
      }
    }
  }

  /** A request has one batch per partition. Sequence numbers keep them in order, once the leader knows one. */
  #nextRequests(deliveries: readonly Delivery[]): OutgoingBatch[][] {
    const requests: OutgoingBatch[][] = [];
    for (const delivery of deliveries) {
      if (delivery.rejection !== null) continue;
      const known = this.#sequences.get(partitionKey(delivery));
      const count = known === undefined || this.#producer === null
        ? 1
        : REQUESTS_AT_ONCE;
      const done = delivery.offsets.length;
      let sequence = known ?? 0;
      for (
        const [index, batch] of delivery.batches.slice(done, done + count)
          .entries()
      ) {
        stampBatch(batch, this.#producer, sequence);
        sequence = nextSequence(batch);
        (requests[index] ??= []).push(new OutgoingBatch(delivery, batch));
      }
    }
    return requests;
  }

  #onResult(
    delivery: Delivery,
    { errorCode, errorMessage, value }: LeaderResult<number>,
  ): void {
    if (errorCode === ErrorCode.NONE) {
      if (delivery.rejection !== null) throw delivery.rejection;
      this.#sequences.set(
        partitionKey(delivery),
        nextSequence(delivery.batches[delivery.offsets.length]),
      );
      delivery.offsets.push(value);
      return;
    }
    const error = KafkaError.ofCode(errorCode, errorMessage);
    const followsRejected = delivery.rejection !== null &&
      errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
    if (!REJECTIONS.has(errorCode) && !followsRejected) throw error;
    delivery.rejection ??= error;
  }
}

function check({ failure }: StepOutcome<unknown>): void {
  if (failure !== null) throw failure.error;
}

function nextSequence(batch: Uint8Array): number {
  return sequenceAfter(
    header.batchBaseSequence(batch),
    header.batchRecordCount(batch),
  );
}
