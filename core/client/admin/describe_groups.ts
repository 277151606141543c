// Admin calls that describe groups: their state, members and assignments. There are
// four group types, each with its own request.
//
// Source: Kafka protocol guide, "DescribeGroups", "ConsumerGroupDescribe" (KIP-848),
// "ShareGroupDescribe" (KIP-932), "StreamsGroupDescribe" (KIP-1071).

import { exchange } from "../../platform/rpc/exchange.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  consumerGroupDescribeRequest,
  consumerGroupDescribeResponse,
} from "../../platform/wire/kafka/messages/consumer_group_describe.ts";
import {
  describeGroupsRequest,
  describeGroupsResponse,
} from "../../platform/wire/kafka/messages/describe_groups.ts";
import {
  shareGroupDescribeRequest,
  shareGroupDescribeResponse,
} from "../../platform/wire/kafka/messages/share_group_describe.ts";
import {
  streamsGroupDescribeRequest,
  streamsGroupDescribeResponse,
} from "../../platform/wire/kafka/messages/streams_group_describe.ts";
import type { Infer } from "../../platform/wire/kafka/schema.ts";
import { DecodeError } from "../../platform/wire/reader.ts";
import type { GroupDescription, GroupMemberDescription } from "./types.ts";
import type { Cluster } from "../cluster.ts";
import {
  CONSUMER_PROTOCOL_TYPE,
  decodeAssignment,
} from "../group/consumer_protocol.ts";
import {
  askCoordinators,
  type CoordinatorResult,
  type GroupResult,
} from "../coordinator_calls.ts";
import { withForgotten } from "./legacy_empty_groups.ts";
import type { TopicPartition } from "../metadata.ts";
import { streamsMembers } from "./streams_members.ts";

const DESCRIBE_GROUPS = exchange(describeGroupsRequest, describeGroupsResponse);
const CONSUMER_GROUP_DESCRIBE = exchange(
  consumerGroupDescribeRequest,
  consumerGroupDescribeResponse,
);
const SHARE_GROUP_DESCRIBE = exchange(
  shareGroupDescribeRequest,
  shareGroupDescribeResponse,
);
const STREAMS_GROUP_DESCRIBE = exchange(
  streamsGroupDescribeRequest,
  streamsGroupDescribeResponse,
);

interface Timed {
  readonly deadlineMs: number;
}

type Result = CoordinatorResult<GroupDescription>;

/** Groups of one coordinator. */
export interface DescribeCall extends Timed {
  readonly nodeId: number;
  readonly asked: readonly string[];
}

/** Tried in this order: a group that one API does not know may be known to the next. */
const KINDS = [
  { request: consumerGroupDescribeRequest, describe: describeConsumer },
  { request: describeGroupsRequest, describe: describeClassic },
  { request: shareGroupDescribeRequest, describe: describeShare },
  { request: streamsGroupDescribeRequest, describe: describeStreams },
] as const;

/**
 * State, members and assignments of groups of any type. A group that does not exist has
 * the error `GROUP_ID_NOT_FOUND`.
 */
export async function describeGroups(
  cluster: Cluster,
  groups: readonly string[],
  options: Timed,
): Promise<GroupResult<GroupDescription>[]> {
  const { deadlineMs } = options;
  return await askCoordinators(cluster, groups, {
    deadlineMs,
    isRead: true,
    ask: async (nodeId, asked) => {
      const connection = await cluster.connectionTo(nodeId, options);
      const found = new Map<string, Result>();
      let open = asked;
      for (const { request, describe } of KINDS) {
        if (open.length === 0 || connection.versionOf(request) < 0) continue;
        const call = { nodeId, asked: open, deadlineMs };
        for (const reply of await describe(cluster, call)) {
          // Kafka 3.9 responds once for each of its shards, of which one knows the group.
          if (isOfOtherKind(found.get(reply.group))) {
            found.set(reply.group, reply);
          }
        }
        open = open.filter((group) => isOfOtherKind(found.get(group)));
      }
      const results = [...found.values()].map(named);
      return await withForgotten(cluster, results, { nodeId, deadlineMs });
    },
  });
}

function isOfOtherKind(reply: Result | undefined): boolean {
  return reply === undefined ||
    reply.errorCode === ErrorCode.GROUP_ID_NOT_FOUND ||
    reply.errorCode === ErrorCode.UNSUPPORTED_VERSION;
}

/** No API knows the group, and the last one's error message would mislead. */
function named(reply: Result): Result {
  if (!isOfOtherKind(reply)) return reply;
  return {
    ...reply,
    errorCode: ErrorCode.GROUP_ID_NOT_FOUND,
    errorMessage: `Group ${reply.group} does not exist`,
  };
}

/** The fields that the newer group types have in common. */
function newerGroup(
  group: {
    readonly groupId: string;
    readonly errorCode: number;
    readonly errorMessage: string | null;
    readonly groupState: string;
    readonly groupEpoch: number;
  },
  rest: Pick<
    GroupDescription,
    "type" | "protocolType" | "assignor" | "coordinator" | "members"
  >,
): Result {
  return {
    group: group.groupId,
    errorCode: group.errorCode,
    errorMessage: group.errorMessage,
    value: {
      group: group.groupId,
      state: group.groupState,
      epoch: group.groupEpoch,
      ...rest,
    },
  };
}

async function describeConsumer(
  cluster: Cluster,
  call: DescribeCall,
): Promise<Result[]> {
  const response = await cluster.callNode(
    call.nodeId,
    CONSUMER_GROUP_DESCRIBE,
    {
      groupIds: call.asked,
      includeAuthorizedOperations: false,
    },
    call,
  );
  return response.groups.map((group) =>
    newerGroup(group, {
      type: "consumer",
      protocolType: CONSUMER_PROTOCOL_TYPE,
      assignor: group.assignorName,
      coordinator: call.nodeId,
      members: group.members.map((member): GroupMemberDescription => ({
        memberId: member.memberId,
        instanceId: member.instanceId,
        clientId: member.clientId,
        host: member.clientHost,
        partitions: partitionsOf(member.assignment.topicPartitions),
        topics: member.subscribedTopicNames,
        epoch: member.memberEpoch,
      })),
    })
  );
}

async function describeShare(
  cluster: Cluster,
  call: DescribeCall,
): Promise<Result[]> {
  const response = await cluster.callNode(call.nodeId, SHARE_GROUP_DESCRIBE, {
    groupIds: call.asked,
    includeAuthorizedOperations: false,
  }, call);
  return response.groups.map((group) =>
    newerGroup(group, {
      type: "share",
      protocolType: "share",
      assignor: group.assignorName,
      coordinator: call.nodeId,
      members: group.members.map((member): GroupMemberDescription => ({
        memberId: member.memberId,
        instanceId: null,
        clientId: member.clientId,
        host: member.clientHost,
        partitions: partitionsOf(member.assignment.topicPartitions),
        topics: member.subscribedTopicNames,
        epoch: member.memberEpoch,
      })),
    })
  );
}

async function describeStreams(
  cluster: Cluster,
  call: DescribeCall,
): Promise<Result[]> {
  const response = await cluster.callNode(call.nodeId, STREAMS_GROUP_DESCRIBE, {
    groupIds: call.asked,
    includeAuthorizedOperations: false,
  }, call);
  return await Promise.all(
    response.groups.map(async (group) =>
      newerGroup(group, {
        type: "streams",
        protocolType: "streams",
        assignor: group.assignorName ?? "",
        coordinator: call.nodeId,
        members: await streamsMembers(cluster, group, call),
      })
    ),
  );
}

function partitionsOf(
  topics: readonly {
    readonly topicName: string;
    readonly partitions: readonly number[];
  }[],
): TopicPartition[] {
  return topics.flatMap(({ topicName, partitions }) =>
    partitions.map((partition) => ({ topic: topicName, partition }))
  );
}

/** Groups of the classic protocol, which every release knows. */
export async function describeClassic(
  cluster: Cluster,
  call: DescribeCall,
): Promise<Result[]> {
  if (call.asked.length === 0) return [];
  const response = await cluster.callNode(call.nodeId, DESCRIBE_GROUPS, {
    groups: call.asked,
    includeAuthorizedOperations: false,
  }, call);
  return response.groups.map((group) => {
    const isMissing = group.errorCode === 0 && group.groupState === "Dead";
    return {
      group: group.groupId,
      errorCode: isMissing ? ErrorCode.GROUP_ID_NOT_FOUND : group.errorCode,
      errorMessage: isMissing
        ? `Group ${group.groupId} does not exist`
        : group.errorMessage,
      value: classicGroup(group, call.nodeId),
    };
  });
}

function classicGroup(
  group: Infer<typeof describeGroupsResponse>["groups"][number],
  coordinator: number,
): GroupDescription {
  const isConsumer = group.protocolType === CONSUMER_PROTOCOL_TYPE;
  return {
    group: group.groupId,
    type: "classic",
    state: group.groupState,
    protocolType: group.protocolType,
    assignor: group.protocolData,
    epoch: null,
    coordinator,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.groupInstanceId,
      clientId: member.clientId,
      host: member.clientHost,
      partitions: isConsumer ? assignmentOf(member.memberAssignment) : [],
      topics: null,
      epoch: null,
    })),
  };
}

/** Members may put arbitrary bytes there. */
function assignmentOf(bytes: Uint8Array): TopicPartition[] {
  try {
    return decodeAssignment(bytes);
  } catch (error) {
    if (error instanceof DecodeError) return [];
    throw error;
  }
}
