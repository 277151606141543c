// One round of joining a group: JoinGroup, the assignment if this member is the leader,
// SyncGroup.
//
// JoinGroup completes when all members have joined or the rebalance timeout has passed;
// SyncGroup completes when the leader has sent the assignment.
//
// Source: Kafka protocol guide, "Group Membership API"; KIP-394, KIP-814
// (assignments that a returning leader leaves alone).

import { exchange } from "../../platform/rpc/exchange.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  joinGroupRequest,
  type JoinGroupResponse,
  joinGroupResponse,
} from "../../platform/wire/kafka/messages/join_group.ts";
import {
  syncGroupRequest,
  syncGroupResponse,
} from "../../platform/wire/kafka/messages/sync_group.ts";
import type {
  AssignmentPlan,
  Assignments,
  GroupAssignor,
  ReplicaRacks,
} from "./assignor.ts";
import { errorOfCode } from "../client_error.ts";
import type { Cluster } from "../cluster.ts";
import type { GroupSettings } from "../consumer/consumer_settings.ts";
import {
  CONSUMER_PROTOCOL_TYPE,
  decodeSubscription,
  decodeWholeAssignment,
  encodeAssignment,
  encodeSubscription,
} from "./consumer_protocol.ts";
import type { AssignmentOutcome } from "./membership.ts";
import type { TopicPartition } from "../metadata.ts";
import { stateOfTopic } from "../topic_watch.ts";

const JOIN_GROUP = exchange(joinGroupRequest, joinGroupResponse);
const SYNC_GROUP = exchange(syncGroupRequest, syncGroupResponse);
/** How much longer than the rebalance a response may take. */
const SLACK_MS = 5000;

/** The parameters of a join. */
export interface JoinPlan {
  readonly topics: readonly string[];
  readonly assignors: readonly GroupAssignor[];
  /** The partitions that it keeps during the rebalance. */
  readonly ownedPartitions: readonly TopicPartition[];
  /** Its last assignment, whether or not it still owns those partitions. */
  readonly lastPartitions: readonly TopicPartition[];
  readonly lastGenerationId: number;
  readonly rack: string;
}

interface JoinCall {
  readonly nodeId: number;
  readonly settings: GroupSettings;
  /** Empty for a new member. */
  readonly memberId: string;
  readonly plan: JoinPlan;
  /** Called as soon as the member is part of the generation. */
  readonly onJoined: (
    identity: { readonly memberId: string; readonly generationId: number },
  ) => void;
}

/** The coordinator has assigned a member id to rejoin with. */
export class MemberIdRequired extends KafkaError {
  constructor(readonly memberId: string) {
    super("MEMBER_ID_REQUIRED");
  }
}

/**
 * Joins the group, without retries.
 *
 * @throws {MemberIdRequired} If the member must rejoin with a new member id.
 * @throws {KafkaError} `REBALANCE_IN_PROGRESS` if the member must rejoin; otherwise the
 * coordinator's error.
 */
export async function sendJoin(
  cluster: Cluster,
  call: JoinCall,
): Promise<AssignmentOutcome> {
  const { nodeId, settings, plan } = call;
  const timeoutMs = Math.max(
    cluster.settings.requestTimeoutMs,
    settings.pollIntervalMaxMs + SLACK_MS,
  );
  const options = () => ({
    deadlineMs: cluster.deadline(timeoutMs),
    timeoutMs,
    lane: "group" as const,
  });
  const joined = await cluster.callNode(nodeId, JOIN_GROUP, {
    groupId: settings.groupId,
    sessionTimeoutMs: settings.sessionTimeoutMs,
    rebalanceTimeoutMs: settings.pollIntervalMaxMs,
    memberId: call.memberId,
    groupInstanceId: settings.instanceId,
    protocolType: CONSUMER_PROTOCOL_TYPE,
    protocols: plan.assignors.map((assignor) => ({
      name: assignor.name,
      metadata: subscriptionFor(assignor, call),
    })),
  }, options());
  const joinError = errorOfCode(joined.errorCode);
  if (joinError?.errorName === "MEMBER_ID_REQUIRED") {
    throw new MemberIdRequired(joined.memberId);
  }
  if (joinError !== null) throw joinError;
  const { memberId, generationId } = joined;
  call.onJoined({ memberId, generationId });
  const assigned = joined.leader === memberId && !joined.skipAssignment
    ? await assignAll(cluster, joined, plan)
    : null;
  const partitionCounts = joined.leader === memberId
    ? assigned?.partitionCounts ??
      (await lookAt(cluster, joined)).partitionCounts
    : null;
  const synced = await cluster.callNode(nodeId, SYNC_GROUP, {
    groupId: settings.groupId,
    generationId,
    memberId,
    groupInstanceId: settings.instanceId,
    protocolType: CONSUMER_PROTOCOL_TYPE,
    protocolName: joined.protocolName,
    assignments: assigned?.assignments ?? [],
  }, options());
  const syncError = errorOfCode(synced.errorCode);
  if (syncError !== null) throw syncError;
  const { partitions, userData } = decodeWholeAssignment(synced.assignment);
  return {
    generationId,
    partitions,
    partitionCounts,
    assignorSays: { assignorName: joined.protocolName ?? "", userData },
  };
}

function subscriptionFor(
  assignor: GroupAssignor,
  { plan }: JoinCall,
): Uint8Array {
  return encodeSubscription({
    topics: plan.topics,
    userData: assignor.userData({
      partitions: plan.lastPartitions,
      generationId: plan.lastGenerationId,
    }),
    ownedPartitions: plan.ownedPartitions,
    generationId: plan.lastGenerationId,
    rackId: plan.rack === "" ? null : plan.rack,
  });
}

async function assignAll(
  cluster: Cluster,
  joined: JoinGroupResponse,
  plan: JoinPlan,
) {
  const assignor = plan.assignors.find(({ name }) =>
    name === joined.protocolName
  );
  if (assignor === undefined) {
    throw new KafkaError(
      "INCONSISTENT_GROUP_PROTOCOL",
      `The group has chosen the assignor ${joined.protocolName}, which this ` +
        "member did not offer",
    );
  }
  const { partitionCounts, replicaRacks } = await lookAt(cluster, joined);
  const shared = asPlan(
    await assignor.assign({
      partitionCounts,
      replicaRacks,
      members: membersOf(joined),
    }),
  );
  return {
    partitionCounts: shared.partitionCounts ?? partitionCounts,
    assignments: [...shared.partitions].map(([memberId, partitions]) => ({
      memberId,
      assignment: encodeAssignment(
        partitions,
        shared.userData.get(memberId) ?? null,
      ),
    })),
  };
}

function asPlan(shared: Assignments | AssignmentPlan): AssignmentPlan {
  return shared instanceof Map
    ? { partitions: shared, userData: new Map() }
    : shared;
}

function membersOf(joined: JoinGroupResponse) {
  return joined.members.map(({ memberId, groupInstanceId, metadata }) => ({
    ...decodeSubscription(metadata),
    memberId,
    instanceId: groupInstanceId,
  }));
}

/** The partitions to assign. */
interface Partitions {
  /** By topic; 0 for those that are missing. */
  readonly partitionCounts: Map<string, number>;
  readonly replicaRacks: ReplicaRacks;
}

/** The partitions of all topics that any member subscribes to. */
async function lookAt(
  cluster: Cluster,
  joined: JoinGroupResponse,
): Promise<Partitions> {
  const members = membersOf(joined);
  const topics = new Set(members.flatMap(({ topics }) => topics));
  const found = await partitionsOf(cluster, [...topics]);
  // `DeniedTopics` reports the leader's own topics.
  const own = members.find(({ memberId }) => memberId === joined.memberId)
    ?.topics;
  for (const topic of topics) {
    const state = stateOfTopic(cluster.metadata.topics.get(topic));
    if (typeof state === "string" || own?.includes(topic)) continue;
    cluster.host.warn?.(
      `This consumer leads its group, and cannot assign topic ${topic} to the other members: ${state.message}`,
    );
  }
  return found;
}

/** The partition counts of topics; 0 for missing ones. */
export async function partitionCounts(
  cluster: Cluster,
  topics: readonly string[],
): Promise<Map<string, number>> {
  return (await partitionsOf(cluster, topics)).partitionCounts;
}

async function partitionsOf(
  cluster: Cluster,
  topics: readonly string[],
): Promise<Partitions> {
  const partitionCounts = new Map(topics.map((topic) => [topic, 0]));
  const replicaRacks = new Map<string, Set<string>[]>();
  if (topics.length === 0) return { partitionCounts, replicaRacks };
  const response = await cluster.fetchMetadata(topics, {
    deadlineMs: cluster.deadline(),
    allowAutoTopicCreation: cluster.settings.allowAutoTopicCreation,
  });
  const rackOf = new Map(
    response.brokers.map(({ nodeId, rack }) => [nodeId, rack]),
  );
  for (const { name, partitions } of response.topics) {
    if (name === null) continue;
    partitionCounts.set(name, partitions.length);
    const racks: Set<string>[] = [];
    for (const { partitionIndex, replicaNodes } of partitions) {
      racks[partitionIndex] = new Set(
        replicaNodes.map((node) => rackOf.get(node) ?? "")
          .filter((rack) => rack !== ""),
      );
    }
    replicaRacks.set(name, racks);
  }
  return { partitionCounts, replicaRacks };
}
