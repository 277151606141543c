// DescribeProducers (key 61): the producer state of a partition, used to find hanging
// transactions. Followers respond too, because a transaction can hang on one replica.
//
// Source: KIP-664.

import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  describeProducersRequest,
  describeProducersResponse,
} from "../../../platform/wire/kafka/messages/describe_producers.ts";
import type { InferInput } from "../../../platform/wire/kafka/schema.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { rejectionOf } from "../../common/error_response.ts";
import { authorizedPartition, eachPartition } from "../each_partition.ts";
import { longArrayEncoder } from "../long_array.ts";

type PartitionResponse = InferInput<
  typeof describeProducersResponse
>["topics"][number]["partitions"][number];

const encodeProducers = longArrayEncoder(
  describeProducersResponse,
  describeProducersResponse.fields.topics.array.partitions.array
    .activeProducers,
);

export const describeProducers = serve(
  describeProducersRequest,
  describeProducersResponse,
  {
    requires: "each",
    handle: async (request, context: HandlerContext<"partitions">) => {
      const topics = [];
      for (const { name, partitionIndexes } of request.topics) {
        const partitions: PartitionResponse[] = [];
        for (const index of partitionIndexes) {
          partitions.push(
            await describeOne(name, index, request.openOnly, context),
          );
        }
        topics.push({ name, partitions });
      }
      return { throttleTimeMs: 0, topics };
    },
    failure: ({ errorCode, errorMessage }, request) =>
      request === null ? null : eachPartition(
        request.topics,
        (_topic, partitionIndex) => ({
          partitionIndex,
          errorCode,
          errorMessage,
          activeProducers: [],
        }),
      ),
  },
);

async function describeOne(
  topic: string,
  partitionIndex: number,
  openOnly: boolean,
  context: HandlerContext<"partitions">,
): Promise<PartitionResponse> {
  const { broker } = context;
  try {
    const log = authorizedPartition(topic, partitionIndex, context, "Read")
      .replicaLog(-1);
    const producers = openOnly
      ? log.producers.openProducers()
      : log.producers.activeProducers();
    return {
      partitionIndex,
      errorCode: ErrorCode.NONE,
      activeProducers: await encodeProducers(
        Iterator.from(producers).map((producer) => ({
          producerId: producer.producerId,
          producerEpoch: producer.producerEpoch,
          lastSequence: producer.lastSequence,
          lastTimestamp: producer.lastTimestampMs,
          coordinatorEpoch: producer.coordinatorEpoch,
          currentTxnStartOffset: producer.currentTxnStartOffset,
        })),
        context,
      ),
    };
  } catch (error) {
    const action = `describe producers of ${topic}-${partitionIndex}`;
    const failure = rejectionOf(error, broker, action);
    return { partitionIndex, ...failure, activeProducers: [] };
  }
}
