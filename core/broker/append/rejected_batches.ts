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

import {
  BATCH_HEADER_BYTES,
  batchBaseSequence,
  batchMagic,
  batchProducerEpoch,
  batchProducerId,
  batchRecordCount,
} from "../../platform/record/batch_header.ts";
import { sequenceAfter } from "../../platform/record/sequence.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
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
  /** The keys of the batches that follow a rejected one, oldest first. */
  readonly #followers = new Set<string>();

  /** @param topic The name, or the id if this broker does not know the topic yet. */
  add(topic: string, partition: number, records: Uint8Array | null): void {
    if (!hasSequence(records) || topicNameProblem(topic) !== null) return;
    const next = sequenceAfter(
      batchBaseSequence(records),
      batchRecordCount(records),
    );
    const followers = this.#followers;
    followers.add(keyOf(topic, partition, records, next));
    if (followers.size > ENTRIES_MAX) {
      followers.delete(followers.values().next().value!);
    }
  }

  /** @throws {KafkaError} NOT_LEADER_OR_FOLLOWER, which every producer retries in order. */
  checkOrder(leader: Leader, records: Uint8Array | null): void {
    if (this.#followers.size === 0 || !hasSequence(records)) return;
    const producerId = batchProducerId(records);
    if (leader.log?.producers.has(producerId)) return;
    const { topic, topicId, partition } = leader;
    const sequence = batchBaseSequence(records);
    const matches = [topic, topicId].filter((each) =>
      this.#followers.delete(keyOf(each, partition, records, sequence))
    );
    if (matches.length === 0) return;
    throw new KafkaError(
      "NOT_LEADER_OR_FOLLOWER",
      `The previous batch of producer ${producerId} for ${topic}-${partition} was rejected; retry both in order.`,
    );
  }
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
