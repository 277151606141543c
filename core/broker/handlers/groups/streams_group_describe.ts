// StreamsGroupDescribe (key 89): the state of streams groups, with their topology and
// each member's current and target tasks.
//
// Source: KIP-1071.

import type { GroupEntry } from "../../../coordinators/groups/streams/describe_group.ts";
import { allTopicsOf } from "../../../coordinators/groups/streams/topology.ts";
import { startInTurns } from "../../../platform/host/turns.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  type StreamsGroupDescribeRequest,
  streamsGroupDescribeRequest,
  streamsGroupDescribeResponse,
} from "../../../platform/wire/kafka/messages/streams_group_describe.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import {
  OPERATIONS_NOT_ASKED,
  operationsOn,
} from "../../auth/authorized_operations.ts";
import { type Failure, rejectionOf } from "../../common/error_response.ts";

/** In Kafka, only a Java plug-in stores the description of a topology's processors. */
const DescriptionStatus = { NOT_REQUESTED: 0, NOT_STORED: 1 } as const;

export const streamsGroupDescribe = serve(
  streamsGroupDescribeRequest,
  streamsGroupDescribeResponse,
  {
    versions: [0, 1],
    requires: "each",
    handle: async (request, context: HandlerContext<"groups">) => ({
      throttleTimeMs: 0,
      groups: await startInTurns(
        context.broker.host.clock,
        request.groupIds,
        (groupId) => describe(groupId, request, context),
      ),
    }),
    failure: (failure, request) => ({
      throttleTimeMs: 0,
      groups: (request?.groupIds ?? []).map((id) => rejected(id, failure)),
    }),
  },
);

async function describe(
  groupId: string,
  request: StreamsGroupDescribeRequest,
  { broker, authorizer }: HandlerContext<"groups">,
): Promise<GroupEntry> {
  try {
    authorizer.need("Describe", "Group", groupId);
    const group = await broker.groups.streams.describe(groupId);
    for (const topic of allTopicsOf(group.topology?.subtopologies ?? [])) {
      if (authorizer.may("Describe", "Topic", topic)) continue;
      throw new KafkaError(
        "TOPIC_AUTHORIZATION_FAILED",
        "The group has topics that the client may not describe.",
      );
    }
    return {
      ...group,
      authorizedOperations: request.includeAuthorizedOperations
        ? operationsOn(authorizer, "Group", groupId)
        : OPERATIONS_NOT_ASKED,
      topologyDescriptionStatus: request.includeTopologyDescription
        ? DescriptionStatus.NOT_STORED
        : DescriptionStatus.NOT_REQUESTED,
    };
  } catch (error) {
    return rejected(
      groupId,
      rejectionOf(error, broker, `describe the group "${groupId}"`),
    );
  }
}

function rejected(groupId: string, failure: Failure): GroupEntry {
  return {
    ...failure,
    groupId,
    groupState: "",
    groupEpoch: 0,
    assignmentEpoch: 0,
    members: [],
  };
}
