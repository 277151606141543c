// The part of a Produce request that validates records against their schemas, before the append.

import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { ProduceRequest } from "../../platform/wire/kafka/messages/produce.ts";
import type { RequestContext } from "../context.ts";

/** The error or `null` for each validated partition, by its records. */
export type Validated = ReadonlyMap<Uint8Array, unknown>;

function validates(config: TopicConfig | undefined): config is TopicConfig {
  return config !== undefined && (config["confluent.value.schema.validation"] ||
    config["confluent.key.schema.validation"]);
}

/** @returns `null` if no topic of the request has validation enabled. */
export function validateProduced(
  request: ProduceRequest,
  context: RequestContext,
): Promise<Validated> | null {
  const { partitions } = context.broker;
  for (const { name, partitionData } of request.topicData) {
    for (const { index } of partitionData) {
      if (validates(partitions.find(name, index)?.log?.config)) {
        return validateAll(request, context);
      }
    }
  }
  return null;
}

async function validateAll(
  { topicData }: ProduceRequest,
  { broker, authorizer }: RequestContext,
): Promise<Validated> {
  const results = new Map<Uint8Array, unknown>();
  for (const { name: topic, partitionData } of topicData) {
    if (!authorizer.may("Write", "Topic", topic)) continue;
    for (const { index, records: bytes } of partitionData) {
      const config = broker.partitions.find(topic, index)?.log?.config;
      if (bytes === null || !validates(config)) continue;
      results.set(
        bytes,
        await broker.schemas.validate({ topic, config, bytes }),
      );
    }
  }
  return results;
}

/** @throws {KafkaError} If the topic requires validation, and these records have not passed it. */
export function requireValidated(
  config: TopicConfig | undefined,
  records: Uint8Array | null,
  validated: Validated | null,
): void {
  if (records === null || !validates(config)) return;
  const error = validated?.get(records);
  if (error === null) return;
  // The topic's config changed, or the replica appeared, while the request waited.
  throw error ?? new KafkaError(
    "NOT_ENOUGH_REPLICAS",
    "Schema validation was enabled while the request was in progress; retry it.",
  );
}
