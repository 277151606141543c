// CreatePartitions (key 37): adds partitions to topics; the count never decreases.
//
// Source: Kafka protocol guide; KIP-195; observed: errors of Apache Kafka 3.9.1.

import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  type CreatePartitionsRequest,
  createPartitionsRequest,
  createPartitionsResponse,
} from "../../platform/wire/kafka/messages/create_partitions.ts";
import type { InferInput } from "../../platform/wire/kafka/schema.ts";
import { repeated } from "./configs/config_changes.ts";
import { type HandlerContext, serve } from "../api/context.ts";
import { countMutations } from "../quotas/client_throttle.ts";
import { rejectionOf } from "../common/error_response.ts";
import { PARTITION_COUNT_MAX } from "./create_topics.ts";

type Uses = "partitions" | "quotas";

/** First version whose clients know THROTTLING_QUOTA_EXCEEDED. */
const QUOTA_KNOWN_SINCE = 3;

type TopicRequest = CreatePartitionsRequest["topics"][number];
type Response = InferInput<typeof createPartitionsResponse>;
type TopicResponse = Response["results"][number];

export const createPartitions = serve(
  createPartitionsRequest,
  createPartitionsResponse,
  {
    requires: "each",
    handle: async (request, context: HandlerContext<Uses>) => {
      const twice = repeated(request.topics.map(({ name }) => name));
      const wanted = new Map(request.topics.map((each) => [each.name, each]));
      const results = await Promise.all(
        [...wanted.values()].map((topic) =>
          addOne(topic, { request, context, isRepeated: twice.has(topic.name) })
        ),
      );
      return { throttleTimeMs: 0, results };
    },
    failure: (failure, request) =>
      request === null ? null : {
        throttleTimeMs: 0,
        results: [...new Set(request.topics.map(({ name }) => name))].map((
          name,
        ) => ({ name, ...failure })),
      },
  },
);

interface Call {
  readonly request: CreatePartitionsRequest;
  readonly context: HandlerContext<Uses>;
  readonly isRepeated: boolean;
}

async function addOne(
  { name, count, assignments }: TopicRequest,
  { request, context, isRepeated }: Call,
): Promise<TopicResponse> {
  const { broker, authorizer } = context;
  try {
    if (isRepeated) {
      throw new KafkaError(
        "INVALID_REQUEST",
        "Each topic may be named once only.",
      );
    }
    authorizer.need("Alter", "Topic", name);
    if (count > PARTITION_COUNT_MAX) {
      throw new KafkaError(
        "INVALID_PARTITIONS",
        `A topic can have at most ${PARTITION_COUNT_MAX} partitions, not ${count}.`,
      );
    }
    const before = broker.cluster.image.topics.get(name)?.partitions.length;
    if (!request.validateOnly && before !== undefined) {
      countMutations(context, Math.max(0, count - before), QUOTA_KNOWN_SINCE);
    }
    await broker.cluster.createPartitions({
      name,
      totalCount: count,
      assignments: assignments?.map(({ brokerIds }) => brokerIds) ?? null,
      validateOnly: request.validateOnly,
      timeoutMs: Math.max(0, request.timeoutMs),
    });
    await broker.partitions.creation;
    return { name, errorCode: ErrorCode.NONE, errorMessage: null };
  } catch (error) {
    const failure = rejectionOf(error, broker, `add partitions to "${name}"`);
    return { name, ...failure };
  }
}
