// OffsetCommit (key 8): stores a group's committed offsets.

import { commitOffsets } from "../../../coordinators/groups/commit_offsets.ts";
import {
  type OffsetCommitRequest,
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../../platform/wire/kafka/messages/offset_commit.ts";
import {
  knownPartitions,
  respondToEach,
  respondToKnown,
} from "./commit_response.ts";
import { type HandlerContext, serve } from "../../api/context.ts";

export const offsetCommit = serve(offsetCommitRequest, offsetCommitResponse, {
  versions: [0, 10],
  requires: [["Read", "Group", ({ groupId }) => groupId]],
  handle: (request, context: HandlerContext<"groups">) => {
    const { topics } = request;
    const known = knownPartitions(context, topics);
    const codes = commit(request, known, context);
    return codes instanceof Promise
      ? codes.then((all) =>
        respondToKnown(context.authorizer, topics, known, all)
      )
      : respondToKnown(context.authorizer, topics, known, codes);
  },
  failure: ({ errorCode }, request) =>
    respondToEach(request?.topics ?? [], () => errorCode),
});

type Partition = OffsetCommitRequest["topics"][number]["partitions"][number];

function commit(
  request: OffsetCommitRequest,
  known: readonly (readonly Partition[])[],
  { broker, apiVersion }: HandlerContext<"groups">,
) {
  const { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch } =
    request;
  const toCommit = {
    groupId,
    by: { memberId, groupInstanceId, generationIdOrMemberEpoch, apiVersion },
    topics: request.topics.map(({ name }, topic) => ({
      name,
      partitions: known[topic].map((each) => ({
        partition: each.partitionIndex,
        offset: each.committedOffset,
        leaderEpoch: each.committedLeaderEpoch,
        metadata: each.committedMetadata,
        commitTimestampMs: each.commitTimestamp,
      })),
    })),
    retentionMs: request.retentionTimeMs,
    metadataMax: broker.config["offset.metadata.max.bytes"],
  };
  return broker.groups.shardOf(groupId).run((state, now) =>
    commitOffsets(state, toCommit, now)
  );
}
