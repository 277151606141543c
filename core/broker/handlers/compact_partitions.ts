// CompactPartitions (key 15000, kq's own): compacts partitions now, regardless of their
// dirty ratio. The response returns a number for the request; DescribeCompaction
// reports its outcome.

import { isCompacted } from "../../log/compaction/cleaner_schedule.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  compactPartitionsRequest,
  compactPartitionsResponse,
} from "../../platform/wire/kafka/messages/compact_partitions.ts";
import type { InferInput } from "../../platform/wire/kafka/schema.ts";
import { type HandlerContext, serve } from "../api/context.ts";
import { rejectionOf } from "../common/error_response.ts";
import { eachPartition, replicaLog } from "./each_partition.ts";

type Uses = "logDirs" | "partitions";

type PartitionResponse = InferInput<
  typeof compactPartitionsResponse
>["topics"][number]["partitions"][number];

export const compactPartitions = serve(
  compactPartitionsRequest,
  compactPartitionsResponse,
  {
    versions: [0, 0],
    requires: "each",
    handle: (request, context: HandlerContext<Uses>) =>
      eachPartition(
        request.topics,
        (topic, index) => compactOne(topic, index, context),
      ),
    failure: ({ errorCode, errorMessage }, request) =>
      request === null ? null : eachPartition(
        request.topics,
        (_topic, partitionIndex) => ({
          partitionIndex,
          errorCode,
          errorMessage,
        }),
      ),
  },
);

function compactOne(
  topic: string,
  partitionIndex: number,
  context: HandlerContext<Uses>,
): PartitionResponse {
  const { broker } = context;
  try {
    const log = replicaLog(topic, partitionIndex, context, "Alter");
    if (!isCompacted(log)) {
      throw new KafkaError(
        "POLICY_VIOLATION",
        `The topic '${topic}' is not compacted: its cleanup.policy is "${
          log.config["cleanup.policy"].join(",")
        }", without "compact".`,
      );
    }
    return {
      partitionIndex,
      errorCode: ErrorCode.NONE,
      requestId: broker.logDirs.cleaner.request(log),
    };
  } catch (error) {
    const action = `compact ${topic}-${partitionIndex}`;
    return { partitionIndex, ...rejectionOf(error, broker, action) };
  }
}
