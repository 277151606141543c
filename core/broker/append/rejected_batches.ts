// Keeps a producer's batch from overtaking an earlier one that this broker has rejected.
//
// A partition accepts any sequence number from a producer that it does not know, because the
// producer's state may have expired, or the topic may have been recreated. If it accepted the
// batch that is in flight behind a rejected one, every retry of the rejected batch would be
// out of order, and its records would be lost (KAFKA-15591).
//
// Kafka 4.5 requires sequence number 0 in an empty log instead. That is a fatal error for a
// librdkafka producer whose topic was recreated. The rule here costs at most one retry for
// each rejected batch.
//
// From a producer that it knows, a partition rejects that batch as out of order. librdkafka then
// starts a new epoch and sends all unacknowledged records again, also those that were stored
// before a crash. So the batch gets a retriable error, if the one before it did.

import {
  BATCH_HEADER_BYTES,
  batchBaseSequence,
  batchIsTransactional,
  batchMagic,
  batchProducerEpoch,
  batchProducerId,
  batchRecordCount,
} from "../../platform/record/batch_header.ts";
import { sequenceAfter } from "../../platform/record/sequence.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import { topicNameProblem } from "../../replication/metadata/topic_name.ts";

/** Bounds the memory. Only a batch that is already in flight needs an entry. */
const ENTRIES_MAX = 10_000;

/** What the rule needs of the partition that this broker leads. */
interface Leader {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly log: {
    readonly producers: { has(producerId: number): boolean };
  } | null;
}

export class RejectedBatches {
  /** The keys of the batches that follow a rejected one, oldest first, and whether that one will be retried. */
  readonly #followers = new Map<string, boolean>();

  /** @param topic The name, or the id if this broker does not know the topic yet. */
  add(
    topic: string,
    partition: number,
    records: Uint8Array | null,
    error: unknown,
  ): void {
    if (!hasSequence(records) || topicNameProblem(topic) !== null) return;
    const next = sequenceAfter(
      batchBaseSequence(records),
      batchRecordCount(records),
    );
    const followers = this.#followers;
    followers.set(
      keyOf(topic, partition, records, next),
      error instanceof KafkaError && error.retriable,
    );
    if (followers.size > ENTRIES_MAX) {
      followers.delete(followers.keys().next().value!);
    }
  }

  /** @throws {KafkaError} NOT_LEADER_OR_FOLLOWER, which every producer retries in order. */
  checkOrder(leader: Leader, records: Uint8Array | null): void {
    if (this.#followers.size === 0 || !hasSequence(records)) return;
    if (leader.log?.producers.has(batchProducerId(records))) return;
    if (this.#take(leader, records).length > 0) {
      throw retryBoth(leader, records);
    }
  }

  /** @returns The error for the producer, in place of the one with which the leader has rejected a batch. */
  errorFor(
    leader: Leader,
    records: Uint8Array | null,
    error: unknown,
  ): unknown {
    const isGap = error instanceof KafkaError &&
      error.code === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
    // A transaction is aborted instead, which leaves no duplicate.
    if (!isGap || !hasSequence(records) || batchIsTransactional(records)) {
      return error;
    }
    return this.#take(leader, records).includes(true)
      ? retryBoth(leader, records)
      : error;
  }

  /** Removes a batch's entries, and returns their values. */
  #take({ topic, topicId, partition }: Leader, records: Uint8Array): boolean[] {
    return [topic, topicId].flatMap((each) => {
      const key = keyOf(each, partition, records, batchBaseSequence(records));
      const value = this.#followers.get(key);
      this.#followers.delete(key);
      return value ?? [];
    });
  }
}

function retryBoth(
  { topic, partition }: Leader,
  records: Uint8Array,
): KafkaError {
  return new KafkaError(
    "NOT_LEADER_OR_FOLLOWER",
    `The previous batch of producer ${
      batchProducerId(records)
    } for ${topic}-${partition} was rejected; retry both in order.`,
  );
}

/** The records need not be valid. */
function hasSequence(records: Uint8Array | null): records is Uint8Array {
  return records !== null && records.length >= BATCH_HEADER_BYTES &&
    batchMagic(records) === 2 && batchBaseSequence(records) >= 0;
}

function keyOf(
  topic: string,
  partition: number,
  records: Uint8Array,
  sequence: number,
): string {
  const producer = `${batchProducerId(records)} ${batchProducerEpoch(records)}`;
  return `${topic} ${partition} ${producer} ${sequence}`;
}
