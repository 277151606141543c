// AlterShareGroupOffsets (key 91) and DeleteShareGroupOffsets (key 92): reset or delete
// the delivery state of a share group that has no members.
//
// Source: KIP-932.

import type { PartitionStart } from "../../../coordinators/groups/share/share_offsets.ts";
import type { TopicImage } from "../../../replication/metadata/cluster_image.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  alterShareGroupOffsetsRequest,
  alterShareGroupOffsetsResponse,
} from "../../../platform/wire/kafka/messages/alter_share_group_offsets.ts";
import {
  deleteShareGroupOffsetsRequest,
  deleteShareGroupOffsetsResponse,
} from "../../../platform/wire/kafka/messages/delete_share_group_offsets.ts";
import { ZERO_UUID } from "../../../platform/wire/kafka/schema.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { type Failure, failureOf } from "../../common/error_response.ts";

type Uses = "groups" | "shares";

const SUCCESS = { errorCode: ErrorCode.NONE, errorMessage: null };

export const alterShareGroupOffsets = serve(
  alterShareGroupOffsetsRequest,
  alterShareGroupOffsetsResponse,
  {
    versions: [0, 0],
    requires: [["Read", "Group", ({ groupId }) => groupId]],
    handle: async ({ groupId, topics }, context: HandlerContext<Uses>) => {
      checkGroup(groupId, context);
      const starts: PartitionStart[] = [];
      const planned = topics.map(({ topicName, partitions }) => {
        const topic = topicOf(topicName, context);
        const topicId = topic instanceof KafkaError ? ZERO_UUID : topic.topicId;
        /** An error, or the index in `starts`. */
        const plan = (
          partition: number,
          startOffset: number,
        ): KafkaError | number => {
          if (topic instanceof KafkaError) return topic;
          if (topic.partitions[partition] === undefined) {
            return new KafkaError("UNKNOWN_TOPIC_OR_PARTITION");
          }
          if (startOffset < -1) {
            return new KafkaError(
              "INVALID_REQUEST",
              `The start offset ${startOffset} is negative.`,
            );
          }
          return starts.push({ topicId, topicName, partition, startOffset }) -
            1;
        };
        return {
          topicName,
          topicId,
          partitions: partitions.map(({ partitionIndex, startOffset }) => ({
            partitionIndex,
            plan: plan(partitionIndex, startOffset),
          })),
        };
      });
      const errors = await context.broker.groups.share.alterOffsets(
        groupId,
        starts,
      );
      const responses = planned.map((topic) => ({
        ...topic,
        partitions: topic.partitions.map(({ partitionIndex, plan }) => ({
          partitionIndex,
          ...outcomeOf(typeof plan === "number" ? errors[plan] : plan),
        })),
      }));
      return { ...SUCCESS, throttleTimeMs: 0, responses };
    },
    failure,
  },
);

export const deleteShareGroupOffsets = serve(
  deleteShareGroupOffsetsRequest,
  deleteShareGroupOffsetsResponse,
  {
    versions: [0, 0],
    requires: [["Delete", "Group", ({ groupId }) => groupId]],
    handle: async ({ groupId, topics }, context: HandlerContext<Uses>) => {
      checkGroup(groupId, context);
      const found = topics.map(({ topicName }) => topicOf(topicName, context));
      const topicIds = found.flatMap((topic) =>
        topic instanceof KafkaError ? [] : [topic.topicId]
      );
      const errors = await context.broker.groups.share.deleteOffsets(
        groupId,
        topicIds,
      );
      const responses = found.map((topic, index) => ({
        topicName: topics[index].topicName,
        ...topic instanceof KafkaError
          ? { topicId: ZERO_UUID, ...outcomeOf(topic) }
          : {
            topicId: topic.topicId,
            ...outcomeOf(errors.get(topic.topicId) ?? null),
          },
      }));
      return { ...SUCCESS, throttleTimeMs: 0, responses };
    },
    failure,
  },
);

function checkGroup(groupId: string, { broker }: HandlerContext<Uses>): void {
  broker.shares.checkEnabled();
  if (groupId === "") {
    throw new KafkaError("INVALID_GROUP_ID", "The group id is empty.");
  }
}

function topicOf(
  name: string,
  { broker, authorizer }: HandlerContext<Uses>,
): TopicImage | KafkaError {
  if (!authorizer.may("Read", "Topic", name)) {
    return new KafkaError("TOPIC_AUTHORIZATION_FAILED");
  }
  return broker.cluster.image.topics.get(name) ??
    new KafkaError("UNKNOWN_TOPIC_OR_PARTITION");
}

function outcomeOf(error: KafkaError | null): Failure | typeof SUCCESS {
  return error === null ? SUCCESS : failureOf(error);
}

function failure(failure: Failure) {
  return { ...failure, throttleTimeMs: 0, responses: [] };
}
