// Produces record batches that are already encoded, without a producer.

import * as header from "../../platform/record/batch_header.ts";
import type { LeaderResult } from "../leader_calls.ts";
import type { TopicPartition } from "../metadata.ts";
import { sendProduce, type SentBatch } from "../producer/produce_call.ts";
import { produceVersions } from "../transactions/transaction_versions.ts";
import { compressions } from "../../platform/compress/codecs.ts";
import {
  batchCompressionId,
  decodeBatch,
} from "../../platform/record/record_batch.ts";
import type { KafkaConnection } from "../../platform/rpc/client.ts";
import {
  writeInt16,
  writeInt32,
  writeInt64,
} from "../../platform/base/big_endian.ts";
import type { ProducerEpoch } from "../transactions/transaction_calls.ts";

export class OutgoingBatch implements SentBatch {
  readonly topic: string;
  readonly partition: number;

  constructor(to: TopicPartition, readonly batch: Uint8Array) {
    this.topic = to.topic;
    this.partition = to.partition;
  }

  bytes(): Uint8Array {
    return this.batch;
  }

  get compression() {
    return compressions[batchCompressionId(this.batch)].name;
  }

  get hasHeaders(): boolean {
    return decodeBatch(this.batch).some(({ headers }) => headers.length > 0);
  }
}

/** Sends one request; the values are the offsets that the batches got. */
export async function sendParcels(
  connection: KafkaConnection,
  parcels: readonly OutgoingBatch[],
  { timeoutMs, transactionalId }: {
    readonly timeoutMs: number;
    readonly transactionalId?: string;
  },
): Promise<LeaderResult<number>[]> {
  const transaction = transactionalId === undefined
    ? null
    : { transactionalId, produceVersions: produceVersions(false) };
  const response = await sendProduce(connection, parcels, {
    acks: -1,
    timeoutMs,
    transaction,
  });
  return response!.responses.flatMap(({ name, partitionResponses }) =>
    partitionResponses.map((
      { index, errorCode, errorMessage, baseOffset },
    ) => ({
      topic: name,
      partition: index,
      errorCode,
      errorMessage,
      value: baseOffset,
    }))
  );
}

/** Stamps a batch as this producer's, in place; its records are unchanged. */
export function stampBatch(
  batch: Uint8Array,
  producer: ProducerEpoch | null,
  sequence: number,
  isTransactional = producer !== null,
): void {
  const flags = isTransactional ? header.TRANSACTIONAL_FLAG : 0;
  header.setBaseOffset(batch, 0, 0);
  header.setPartitionLeaderEpoch(batch, 0, header.NO_LEADER_EPOCH);
  writeInt16(
    batch,
    header.ATTRIBUTES_POSITION,
    header.batchCompressionId(batch) | flags,
  );
  writeInt64(batch, header.PRODUCER_ID_POSITION, producer?.producerId ?? -1);
  writeInt16(
    batch,
    header.PRODUCER_EPOCH_POSITION,
    producer?.producerEpoch ?? -1,
  );
  writeInt32(
    batch,
    header.BASE_SEQUENCE_POSITION,
    producer === null ? -1 : sequence,
  );
  header.sealBatch(batch);
}
