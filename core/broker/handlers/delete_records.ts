// DeleteRecords (key 21): advances a partition's log start offset, so that earlier
// records are gone for every consumer, even after a leader change.
//
// Source: KIP-107.

import { isInternalTopic } from "../../replication/metadata/topic_name.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  type DeleteRecordsRequest,
  deleteRecordsRequest,
  deleteRecordsResponse,
} from "../../platform/wire/kafka/messages/delete_records.ts";
import type { InferInput } from "../../platform/wire/kafka/schema.ts";
import { type HandlerContext, serve } from "../api/context.ts";
import { deleteOnReplicas } from "../../replication/replicas/leader/delete_records.ts";
import { rejectionOf } from "../common/error_response.ts";

type Uses = "partitions" | "purgatory";

type PartitionRequest =
  DeleteRecordsRequest["topics"][number]["partitions"][number];
type PartitionResponse = InferInput<
  typeof deleteRecordsResponse
>["topics"][number]["partitions"][number];

/** The special offset that means the high watermark. */
const HIGH_WATERMARK = -1;

export const deleteRecords = serve(
  deleteRecordsRequest,
  deleteRecordsResponse,
  {
    requires: "each",
    handle: async ({ topics, timeoutMs }, context: HandlerContext<Uses>) => ({
      throttleTimeMs: 0,
      topics: await Promise.all(topics.map(async ({ name, partitions }) => ({
        name,
        partitions: await Promise.all(
          partitions.map((wanted) =>
            deleteOne(name, wanted, timeoutMs, context)
          ),
        ),
      }))),
    }),
    failure: ({ errorCode }, request) =>
      request === null ? null : {
        throttleTimeMs: 0,
        topics: request.topics.map(({ name, partitions }) => ({
          name,
          partitions: partitions.map(({ partitionIndex }) => ({
            partitionIndex,
            lowWatermark: -1,
            errorCode,
          })),
        })),
      },
  },
);

async function deleteOne(
  topic: string,
  { partitionIndex, offset }: PartitionRequest,
  timeoutMs: number,
  { broker, authorizer }: HandlerContext<Uses>,
): Promise<PartitionResponse> {
  try {
    authorizer.need("Delete", "Topic", topic);
    const partition = broker.partitions.get(topic, partitionIndex);
    if (isInternalTopic(topic)) {
      throw new KafkaError(
        "INVALID_TOPIC_EXCEPTION",
        `Cannot delete records of internal topic ${topic}.`,
      );
    }
    const log = partition.leaderLog(-1);
    const policy = log.config["cleanup.policy"];
    if (policy.length > 0 && !policy.includes("delete")) {
      throw new KafkaError(
        "POLICY_VIOLATION",
        `Records of "${topic}" cannot be deleted: its cleanup.policy is not delete`,
      );
    }
    const target = offset === HIGH_WATERMARK ? log.highWatermark : offset;
    if (target < 0) throw new KafkaError("OFFSET_OUT_OF_RANGE");
    const { lowWatermark, isLate } = await deleteOnReplicas(partition, target, {
      purgatory: broker.purgatory,
      timeoutMs,
    });
    // A disk without a free byte saves it only after the deletion has freed space.
    if (!isLate) await log.saveStart().catch(() => {});
    return {
      partitionIndex,
      lowWatermark,
      errorCode: isLate ? ErrorCode.REQUEST_TIMED_OUT : ErrorCode.NONE,
    };
  } catch (error) {
    const action = `delete records of ${topic}-${partitionIndex}`;
    return {
      partitionIndex,
      lowWatermark: -1,
      errorCode: rejectionOf(error, broker, action).errorCode,
    };
  }
}
