// One Produce request: some batches, at most one for each partition, on one
// connection.
//
// Source: Kafka protocol guide, "Produce API".

import { byTopic } from "../../platform/base/by_topic.ts";
import { downConvert } from "../../platform/record/convert.ts";
import type { KafkaConnection } from "../../platform/rpc/client.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { tooOld } from "../../platform/rpc/too_old.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  produceRequest,
  produceResponse,
} from "../../platform/wire/kafka/messages/produce.ts";
import type { Infer } from "../../platform/wire/kafka/schema.ts";
import { NO_TOPIC_ID, partitionKey } from "../metadata.ts";
import type { ProducerBatch } from "./producer_batch.ts";

const PRODUCE = exchange(produceRequest, produceResponse);
/** The last version that names topics rather than their ids. */
const VERSION_MAX = 12;
const ANY_VERSION = { min: -1, max: VERSION_MAX } as const;
/** The first version that takes batches of magic 2. */
const MAGIC_2_VERSION = 3;
const ZSTD_VERSION = 7;

export type ProduceAnswer = Infer<typeof produceResponse>;
export type PartitionAnswer =
  ProduceAnswer["responses"][number]["partitionResponses"][number];

/** What is asked of a batch to send it. */
export type SentBatch = Pick<
  ProducerBatch,
  "topic" | "partition" | "bytes" | "compression" | "hasHeaders"
>;

/**
 * Sends batches; brokers before 0.11 get them in the format that they know.
 *
 * @returns `null` if the broker does not respond (acks=0).
 * @throws {KafkaError} As `KafkaConnection.send`.
 */
export async function sendProduce(
  connection: KafkaConnection,
  batches: readonly SentBatch[],
  options: {
    readonly acks: -1 | 0 | 1;
    readonly timeoutMs: number;
    /** The transaction that the batches are of, and the versions that carry it. */
    readonly transaction?: {
      readonly transactionalId: string;
      readonly produceVersions: { readonly min: number; readonly max: number };
    } | null;
  },
): Promise<ProduceAnswer | null> {
  const transaction = options.transaction ?? null;
  const { min, max: versionMax } = transaction?.produceVersions ?? ANY_VERSION;
  const version = connection.versionOf(produceRequest, versionMax);
  if (version < min) {
    throw tooOld(connection, produceRequest, {
      versionMin: min,
      purpose: "write in transactions",
    });
  }
  const refused = refusals(connection, version, batches);
  const isOld = version >= 0 && version < MAGIC_2_VERSION;
  const sent = batches.filter((batch) => !refused.has(batch));
  const request = {
    transactionalId: transaction?.transactionalId ?? null,
    acks: options.acks,
    timeoutMs: options.timeoutMs,
    topicData: [...byTopic(sent)].map(([name, batches]) => ({
      name,
      partitionData: batches.map((batch) => ({
        index: batch.partition,
        records: isOld
          ? downConvert(batch.bytes(), version === 2 ? 1 : 0)
          : batch.bytes(),
      })),
    })),
  };
  const sending = { versionMax };
  if (sent.length === 0) return withRefusals(null, [], refused);
  if (options.acks !== 0) {
    const answer = await connection.send(PRODUCE, request, sending);
    return refused.size === 0 ? answer : withRefusals(answer, [], refused);
  }
  await connection.sendUnanswered(PRODUCE, request, sending);
  return refused.size === 0 ? null : withRefusals(null, sent, refused);
}

/** What of batches the broker is too old for: it would lose it, or not read it. */
function refusals(
  connection: KafkaConnection,
  version: number,
  batches: readonly SentBatch[],
): Map<SentBatch, KafkaError> {
  const refused = new Map<SentBatch, KafkaError>();
  if (version < 0 || version >= ZSTD_VERSION) return refused;
  for (const batch of batches) {
    const need = batch.compression === "zstd"
      ? {
        versionMin: ZSTD_VERSION,
        purpose: "read zstd (compression.type=zstd)",
      }
      : batch.hasHeaders && version < MAGIC_2_VERSION
      ? { versionMin: MAGIC_2_VERSION, purpose: "store headers of records" }
      : null;
    if (need === null) continue;
    refused.set(batch, tooOld(connection, produceRequest, need));
  }
  return refused;
}

/** A response that has the batches which were not sent, too. */
function withRefusals(
  answer: ProduceAnswer | null,
  /** Batches that nobody answers for. */
  unanswered: readonly SentBatch[],
  refused: ReadonlyMap<SentBatch, KafkaError>,
): ProduceAnswer {
  const rows = [...unanswered, ...refused.keys()].map((batch) => {
    const error = refused.get(batch);
    return {
      name: batch.topic,
      topicId: NO_TOPIC_ID,
      partitionResponses: [{
        index: batch.partition,
        errorCode: error?.code ?? 0,
        baseOffset: -1,
        logAppendTimeMs: -1,
        logStartOffset: -1,
        recordErrors: [],
        errorMessage: error?.message ?? null,
        currentLeader: { leaderId: -1, leaderEpoch: -1 },
      }],
    };
  });
  return {
    throttleTimeMs: 0,
    nodeEndpoints: [],
    ...answer,
    responses: [...answer?.responses ?? [], ...rows],
  };
}

/** What a batch fails with that a response does not mention. */
export function leftOut(batch: SentBatch): KafkaError {
  return new KafkaError(
    "UNKNOWN_SERVER_ERROR",
    `The broker's response is missing ${partitionKey(batch)}`,
  );
}

/** The error of each record: the broker may name the ones that are to blame. */
export function failureOf(
  error: KafkaError,
  answer: PartitionAnswer | null,
): (index: number) => Error {
  if (answer === null || answer.recordErrors.length === 0) return () => error;
  const messages = new Map(
    answer.recordErrors.map((e) => [e.batchIndex, e.batchIndexErrorMessage]),
  );
  return (index) =>
    messages.has(index)
      ? new KafkaError(error.errorName, messages.get(index) ?? error.message)
      : new KafkaError(
        error.errorName,
        "Not written, since other records of its batch were rejected: " +
          `${error.message}`,
      );
}
