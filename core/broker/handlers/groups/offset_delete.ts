// OffsetDelete (key 47): deletes individual committed offsets that the group is not
// using.

import { deleteOffsets } from "../../../coordinators/groups/delete_offsets.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  offsetDeleteRequest,
  offsetDeleteResponse,
} from "../../../platform/wire/kafka/messages/offset_delete.ts";
import { type HandlerContext, serve } from "../../api/context.ts";

export const offsetDelete = serve(offsetDeleteRequest, offsetDeleteResponse, {
  requires: [["Delete", "Group", ({ groupId }) => groupId]],
  handle: async (
    { groupId, topics },
    { broker, authorizer }: HandlerContext<"groups">,
  ) => {
    const { image } = broker.cluster;
    const isKnown = (topic: string, index: number) =>
      authorizer.may("Read", "Topic", topic) &&
      image.topics.get(topic)?.partitions[index] !== undefined;
    const known = topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => partitionIndex)
        .filter((index) => isKnown(name, index)),
    }));
    const codes = await broker.groups.shardOf(groupId).run((state) =>
      deleteOffsets(state, groupId, known)
    );
    return {
      errorCode: ErrorCode.NONE,
      throttleTimeMs: 0,
      topics: topics.map(({ name, partitions }, i) => ({
        name,
        partitions: partitions.map(({ partitionIndex }) => {
          const at = known[i].partitions.indexOf(partitionIndex);
          return {
            partitionIndex,
            errorCode: at >= 0
              ? codes[i][at]
              : authorizer.may("Read", "Topic", name)
              ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
              : ErrorCode.TOPIC_AUTHORIZATION_FAILED,
          };
        }),
      })),
    };
  },
  failure: ({ errorCode }) => ({ errorCode, throttleTimeMs: 0, topics: [] }),
});
