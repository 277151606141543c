import { deepStrictEqual } from "node:assert/strict";
import { apis } from "../../testing/wire/apis.ts";
import {
  type Fields,
  fullField,
  type MessageSchema,
} from "../wire/kafka/schema.ts";
import { kafkaReleases } from "../wire/kafka/releases.ts";
import { apiPurposes, fieldPurposes } from "./too_old.ts";

/** Fields that the client writes depending on the negotiated version, or never. */
const WRITTEN_BY_VERSION = [
  // Replicas only, or sessions, which come with the same version.
  "FetchRequest.replicaState",
  "FetchRequest.topics.partitions.lastFetchedEpoch",
  "FetchRequest.forgottenTopicsData",
  "ListOffsetsRequest.isolationLevel",
  "MetadataRequest.allowAutoTopicCreation",
  "MetadataRequest.includeClusterAuthorizedOperations",
  "MetadataRequest.includeTopicAuthorizedOperations",
  "OffsetCommitRequest.topics.partitions.commitTimestamp",
  "OffsetFetchRequest.groups",
  "OffsetFetchRequest.requireStable",
  "FindCoordinatorRequest.coordinatorKeys",
  "LeaveGroupRequest.members",
  "DescribeGroupsRequest.includeAuthorizedOperations",
  "ListGroupsRequest.statesFilter",
  "ListGroupsRequest.typesFilter",
  "DeleteTopicsRequest.topics",
  "InitProducerIdRequest.producerId",
  "InitProducerIdRequest.producerEpoch",
  "InitProducerIdRequest.enable2Pc",
  "InitProducerIdRequest.keepPreparedTxn",
  "AddPartitionsToTxnRequest.transactions",
  "TxnOffsetCommitRequest.generationIdOrMemberEpoch",
  "StreamsGroupDescribeRequest.includeTopologyDescription",
  "TxnOffsetCommitRequest.memberId",
  "TxnOffsetCommitRequest.groupInstanceId",
  "DescribeConfigsRequest.includeSynonyms",
  "DescribeConfigsRequest.includeDocumentation",
  "DescribeClusterRequest.endpointType",
  "DescribeClusterRequest.includeFencedBrokers",
  "ListTransactionsRequest.durationFilter",
  "ListTransactionsRequest.transactionalIdPattern",
  "ElectLeadersRequest.electionType",
  "AlterPartitionReassignmentsRequest.allowReplicationFactorChange",
  // A static member has joined with its instance id, or not at all.
  "OffsetCommitRequest.groupInstanceId",
  "HeartbeatRequest.groupInstanceId",
  "SyncGroupRequest.groupInstanceId",
  // Only used to find transaction coordinators, which came with the same version.
  "FindCoordinatorRequest.keyType",
];

/** Fields that are omitted if a version lacks them, and why that is harmless. */
const LEFT_OUT: { readonly [why: string]: readonly string[] } = {
  "the version has another field for the same": [
    "ProduceRequest.topicData.name",
    "ProduceRequest.topicData.topicId",
    "FetchRequest.topics.topic",
    "FetchRequest.topics.topicId",
    "MetadataRequest.topics.topicId",
    "OffsetCommitRequest.topics.name",
    "OffsetCommitRequest.topics.topicId",
    "TxnOffsetCommitRequest.topics.name",
    "TxnOffsetCommitRequest.topics.topicId",
    "DeleteTopicsRequest.topicNames",
  ],
  "only kq brokers know it, and the client has another way": [
    "ListOffsetsRequest.withLagBounds",
    "ListOffsetsRequest.isForDeletion",
    "ListOffsetsRequest.topics.partitions.purgeOffset",
    "ListOffsetsRequest.topics.partitions.retention",
  ],
  "it only guards against a change of leader under way": [
    "FetchRequest.topics.partitions.currentLeaderEpoch",
    "ListOffsetsRequest.topics.partitions.currentLeaderEpoch",
    "OffsetCommitRequest.topics.partitions.committedLeaderEpoch",
    "OffsetForLeaderEpochRequest.topics.partitions.currentLeaderEpoch",
    "TxnOffsetCommitRequest.topics.partitions.committedLeaderEpoch",
  ],
  "the server has nothing that it could tell apart": [
    // No transactions; no sessions; no followers to read from.
    "FetchRequest.isolationLevel",
    "FetchRequest.sessionId",
    "FetchRequest.sessionEpoch",
    "FetchRequest.rackId",
    "WriteTxnMarkersRequest.markers.transactionVersion",
  ],
  "the server has a limit of its own": [
    "FetchRequest.maxBytes",
    "ListOffsetsRequest.timeoutMs",
    "JoinGroupRequest.rebalanceTimeoutMs",
  ],
  "it only tells the server who asks, and why": [
    "JoinGroupRequest.reason",
    "SyncGroupRequest.protocolType",
    "SyncGroupRequest.protocolName",
    "ApiVersionsRequest.clientSoftwareName",
    "ApiVersionsRequest.clientSoftwareVersion",
  ],
  "this client never sets it": [
    "ApiVersionsRequest.clusterId",
    "ApiVersionsRequest.nodeId",
    "FetchRequest.clusterId",
    "FetchRequest.topics.partitions.logStartOffset",
    "FetchRequest.topics.partitions.replicaDirectoryId",
    "FetchRequest.topics.partitions.highWatermark",
    "OffsetCommitRequest.retentionTimeMs",
    "OffsetForLeaderEpochRequest.replicaId",
  ],
  "every Kafka from 0.10 on has it": [
    "OffsetCommitRequest.generationIdOrMemberEpoch",
    "OffsetCommitRequest.memberId",
  ],
};

/**
 * Fields that some version lacks.
 *
 * @param isLeftOut Selects the fields that are omitted in that version; otherwise those
 * that are rejected.
 */
function lateFields(schema: MessageSchema, isLeftOut = false): string[] {
  const found: string[] = [];
  const walk = (fields: Fields, path: string, since: number) => {
    for (const name in fields) {
      const field = fullField(fields[name]);
      const isLate = (field.since ?? 0) > since;
      const isLacked = isLate || isLeftOut && field.until !== undefined;
      if (isLacked && (field.ignorable ?? false) === isLeftOut) {
        found.push(`${path}.${name}`);
      }
      const inner = "struct" in field
        ? field.struct
        : "array" in field && typeof field.array === "object"
        ? field.array
        : null;
      // Nested fields were added together with their parent.
      if (inner !== null && !isLate) {
        walk(inner, `${path}.${name}`, field.since ?? since);
      }
    }
  };
  walk(schema.fields, schema.name, schema.versions[0]);
  return found;
}

/** The requests that the client library sends. */
function clientRequests(): MessageSchema[] {
  const always = new Set(Object.keys(kafkaReleases[0][1]));
  return [...apis.values()].map(({ request }) => request as MessageSchema)
    .filter(({ name }) => {
      const api = name.replace(/Request$/, "");
      return always.has(api) || api in apiPurposes;
    });
}

Deno.test("Every field that a version lacks is written by version, or rejected with its purpose named", () => {
  const late = clientRequests().flatMap((request) => lateFields(request));
  const known = new Set([...WRITTEN_BY_VERSION, ...Object.keys(fieldPurposes)]);
  deepStrictEqual(late.filter((field) => !known.has(field)), []);
  deepStrictEqual([...known].filter((field) => !late.includes(field)), []);
});

Deno.test("Fields that are omitted for an older version are not needed there", () => {
  const left = clientRequests().flatMap((request) => lateFields(request, true));
  deepStrictEqual(left.toSorted(), Object.values(LEFT_OUT).flat().toSorted());
});
