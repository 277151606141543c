// One or more requests for every API, each naming resources that its sender may and may
// not be authorized for; the principals that send them; and the responses, as lines that
// can be compared with another broker's.
//
//   orders     exists; a principal's permissions apply to it
//   secret     exists; no principal has any permission
//   new-topic  does not exist; a principal's permissions apply to `new-…` too
//   missing    does not exist; no principal has any permission

import { ZERO_UUID } from "../replication/metadata/uuid.ts";
import {
  type Operation,
  type ResourceType,
  type Rule,
} from "../platform/security/acl/rule.ts";
import { NO_BYTES } from "../platform/base/bytes.ts";
import type { RulesAbout } from "../platform/security/acl/rule_book.ts";
import { apiKeys, type ApiName, apis } from "./wire/apis.ts";
import { batchOf, type TestClient } from "./fixtures/broker_fixture.ts";
import { streamsJoin, topologyOf } from "./fixtures/streams_group_fixture.ts";

export interface AccessRequest {
  readonly api: ApiName;
  readonly version: number;
  readonly body: object;
}

const TOPICS = ["orders", "secret", "new-topic", "missing"] as const;
const EXISTING_TOPICS = ["orders", "secret"] as const;
const GROUPS = ["app", "other"];
const IDS = ["pay", "steal"];
const NO_PRODUCER = { producerId: 4000, producerEpoch: 0 };

const each = <T>(make: (name: string) => T) => TOPICS.map(make);
const named = <T extends object>(partition: T) =>
  each((name) => ({ name, partitions: [partition] }));
const indexes = each((name) => ({ name, partitionIndexes: [0] }));
const resources = (rest: object) => [
  ...each((resourceName) => ({ resourceType: 2, resourceName, ...rest })),
  { resourceType: 4, resourceName: "", ...rest },
];
const committed = {
  partitionIndex: 0,
  committedOffset: 1,
  committedMetadata: "",
};

function request(api: ApiName, version: number, body: object): AccessRequest {
  return { api, version, body };
}

function transactionalBatch(): Uint8Array {
  return batchOf(["x"], {
    ...NO_PRODUCER,
    baseSequence: 0,
    isTransactional: true,
  });
}

/** The requests that Apache Kafka has too. */
export const kafkaRequests: readonly AccessRequest[] = [
  request("Produce", 9, {
    acks: 1,
    timeoutMs: 5000,
    topicData: each((name) => ({
      name,
      partitionData: [{ index: 0, records: batchOf(["x"]) }],
    })),
  }),
  ...[null, ...IDS].map((transactionalId) =>
    request("Produce", 9, {
      transactionalId,
      acks: 1,
      timeoutMs: 5000,
      topicData: [{
        name: "secret",
        partitionData: [{ index: 0, records: transactionalBatch() }],
      }],
    })
  ),
  ...[-1, 7].map((replicaId) =>
    request("Fetch", 11, {
      replicaId,
      maxWaitMs: 0,
      minBytes: 0,
      topics: each((topic) => ({
        topic,
        partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }],
      })),
    })
  ),
  request("ListOffsets", 7, {
    replicaId: -1,
    topics: named({ partitionIndex: 0, timestamp: -2 }),
  }),
  request("Metadata", 8, {
    topics: each((name) => ({ name })),
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: true,
    includeClusterAuthorizedOperations: true,
  }),
  request("Metadata", 8, { topics: null, allowAutoTopicCreation: false }),
  request("Metadata", 8, { topics: [{ name: "missing" }] }),
  ...GROUPS.flatMap((groupId) => [
    request("OffsetCommit", 8, { groupId, topics: named(committed) }),
    request("JoinGroup", 7, {
      groupId,
      sessionTimeoutMs: 10_000,
      memberId: "",
      protocolType: "consumer",
      protocols: [{ name: "range", metadata: new Uint8Array(0) }],
    }),
    request("Heartbeat", 4, { groupId, generationId: 1, memberId: "m" }),
    request("LeaveGroup", 4, { groupId, members: [{ memberId: "m" }] }),
    request("SyncGroup", 5, {
      groupId,
      generationId: 1,
      memberId: "m",
      protocolType: "consumer",
      protocolName: "range",
      assignments: [],
    }),
    request("OffsetDelete", 0, {
      groupId,
      topics: named({ partitionIndex: 0 }),
    }),
  ]),
  request("OffsetFetch", 8, {
    groups: GROUPS.map((groupId) => ({ groupId, topics: indexes })),
  }),
  request("OffsetFetch", 8, {
    groups: GROUPS.map((groupId) => ({ groupId, topics: null })),
  }),
  request("OffsetFetch", 5, { groupId: "other", topics: indexes }),
  request("FindCoordinator", 4, { keyType: 0, coordinatorKeys: GROUPS }),
  request("FindCoordinator", 4, { keyType: 1, coordinatorKeys: IDS }),
  request("DescribeGroups", 5, {
    groups: GROUPS,
    includeAuthorizedOperations: true,
  }),
  request("ListGroups", 4, {}),
  request("DeleteGroups", 2, { groupsNames: ["new-group", "other"] }),
  request("CreateTopics", 7, {
    topics: ["new-other", "missing"].map((name) => ({
      name,
      numPartitions: 1,
      replicationFactor: 1,
      assignments: [],
      configs: [],
    })),
    validateOnly: true,
  }),
  request("DeleteTopics", 5, {
    topicNames: ["secret", "new-topic", "missing"],
    timeoutMs: 5000,
  }),
  request("DeleteRecords", 2, {
    topics: named({ partitionIndex: 0, offset: 0 }),
    timeoutMs: 5000,
  }),
  request("CreatePartitions", 3, {
    topics: each((name) => ({ name, count: 3, assignments: null })),
    timeoutMs: 5000,
    validateOnly: true,
  }),
  request("InitProducerId", 4, {
    transactionalId: null,
    transactionTimeoutMs: 1000,
  }),
  request("InitProducerId", 4, {
    transactionalId: "steal",
    transactionTimeoutMs: 1000,
  }),
  request("OffsetForLeaderEpoch", 4, {
    topics: each((topic) => ({
      topic,
      partitions: [{ partition: 0, leaderEpoch: 0 }],
    })),
  }),
  ...IDS.flatMap((transactionalId) => [
    request("AddPartitionsToTxn", 3, {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: 4000,
      v3AndBelowProducerEpoch: 0,
      v3AndBelowTopics: each((name) => ({ name, partitions: [0] })),
    }),
    ...GROUPS.flatMap((groupId) => [
      request("AddOffsetsToTxn", 3, {
        transactionalId,
        groupId,
        ...NO_PRODUCER,
      }),
      request("TxnOffsetCommit", 3, {
        transactionalId,
        groupId,
        ...NO_PRODUCER,
        topics: named(committed),
      }),
    ]),
    request("EndTxn", 3, { transactionalId, ...NO_PRODUCER, committed: true }),
  ]),
  request("AddPartitionsToTxn", 4, {
    transactions: [{
      transactionalId: "pay",
      ...NO_PRODUCER,
      verifyOnly: true,
      topics: [{ name: "orders", partitions: [0] }],
    }],
  }),
  request("WriteTxnMarkers", 1, {
    markers: [{
      ...NO_PRODUCER,
      transactionResult: false,
      topics: [{ name: "missing", partitionIndexes: [0] }],
      coordinatorEpoch: 0,
    }],
  }),
  request("DescribeAcls", 3, {
    resourceTypeFilter: 6,
    resourceNameFilter: null,
    principalFilter: null,
    hostFilter: null,
    operation: 1,
    permissionType: 1,
  }),
  request("CreateAcls", 3, { creations: [] }),
  request("DeleteAcls", 3, { filters: [] }),
  request("DescribeConfigs", 4, {
    resources: resources({ configurationKeys: ["retention.ms"] }),
  }),
  request("AlterConfigs", 2, {
    resources: resources({ configs: [] }),
    validateOnly: true,
  }),
  request("IncrementalAlterConfigs", 1, {
    resources: resources({ configs: [] }),
    validateOnly: true,
  }),
  request("AlterReplicaLogDirs", 2, {
    dirs: [{
      path: "/nowhere",
      topics: [{ name: "missing", partitions: [0] }],
    }],
  }),
  request("DescribeLogDirs", 4, {
    topics: [{ topic: "missing", partitions: [0] }],
  }),
  request("ElectLeaders", 2, {
    electionType: 0,
    topicPartitions: [{ topic: "missing", partitions: [0] }],
    timeoutMs: 5000,
  }),
  request("AlterPartitionReassignments", 0, {
    topics: [{
      name: "missing",
      partitions: [{ partitionIndex: 0, replicas: [1] }],
    }],
  }),
  request("ListPartitionReassignments", 0, { topics: null }),
  request("DescribeClientQuotas", 1, { components: [], strict: false }),
  request("AlterClientQuotas", 1, {
    entries: [{
      entity: [{ entityType: "user", entityName: "u" }],
      ops: [{ key: "producer_byte_rate", value: 5, remove: false }],
    }],
    validateOnly: true,
  }),
  request("DescribeUserScramCredentials", 0, { users: [{ name: "nobody" }] }),
  request("AlterUserScramCredentials", 0, {
    deletions: [{ name: "nobody", mechanism: 1 }],
    upsertions: [],
  }),
  request("DescribeCluster", 0, { includeClusterAuthorizedOperations: true }),
  request("DescribeProducers", 0, { topics: indexes }),
  request("DescribeTransactions", 0, { transactionalIds: IDS }),
  request("ListTransactions", 0, { stateFilters: [], producerIdFilters: [] }),
  request("ApiVersions", 3, {
    clientSoftwareName: "kq",
    clientSoftwareVersion: "1",
  }),
];

/** The inter-broker requests of ZooKeeper mode. */
export const brokerRequests: readonly AccessRequest[] = [
  request("LeaderAndIsr", 5, {
    controllerId: 1,
    controllerEpoch: 0,
    liveLeaders: [],
  }),
  request("StopReplica", 3, { controllerId: 1, controllerEpoch: 0 }),
  request("UpdateMetadata", 6, {
    controllerId: 1,
    controllerEpoch: 0,
    liveBrokers: [],
  }),
  request("ControlledShutdown", 3, { brokerId: 99 }),
  request("AlterPartition", 1, { brokerId: 99, topics: [] }),
  request("AllocateProducerIds", 0, { brokerId: 99 }),
];

/** The requests that Apache Kafka 3.9.1 does not have, or not in ZooKeeper mode. */
export const newerRequests: readonly AccessRequest[] = [
  ...GROUPS.map((groupId) =>
    request("ConsumerGroupHeartbeat", 0, {
      groupId,
      memberId: "",
      memberEpoch: 0,
      rebalanceTimeoutMs: 5000,
      subscribedTopicNames: ["secret"],
      topicPartitions: [],
    })
  ),
  request("ConsumerGroupDescribe", 0, {
    groupIds: GROUPS,
    includeAuthorizedOperations: true,
  }),
  ...GROUPS.map((groupId) =>
    request(
      "StreamsGroupHeartbeat",
      1,
      streamsJoin("m", {
        groupId,
        topology: topologyOf({ sourceTopics: ["secret"] }),
      }),
    )
  ),
  ...GROUPS.map((groupId) =>
    request("StreamsGroupTopologyDescriptionUpdate", 0, {
      groupId,
      memberId: "m",
      topologyEpoch: 0,
      topologyDescription: { subtopologies: [], globalStores: [] },
    })
  ),
  request("StreamsGroupDescribe", 1, {
    groupIds: GROUPS,
    includeAuthorizedOperations: true,
  }),
  request("ListConfigResources", 1, { resourceTypes: [32] }),
  request("DescribeConfigs", 4, {
    resources: [{
      resourceType: 32,
      resourceName: "app",
      configurationKeys: [],
    }],
  }),
  request("IncrementalAlterConfigs", 1, {
    resources: [{ resourceType: 32, resourceName: "app", configs: [] }],
    validateOnly: true,
  }),
  request("DescribeTopicPartitions", 0, {
    topics: each((name) => ({ name })),
  }),
  request("CompactPartitions", 0, { topics: indexes }),
  request("DescribeCompaction", 0, { topics: indexes }),
  request("DescribeReplicaLogs", 0, {
    partitions: each((topic) => ({ topic, partitionIndex: 0 })),
  }),
  ...each((topic) =>
    request("ReadBatchChecksums", 0, {
      topic,
      partitionIndex: 0,
      startOffset: 0,
      endOffset: 0,
      verifiesRecords: false,
    })
  ),
  request("ReportBadReplica", 0, {
    topic: "missing",
    partitionIndex: 0,
    currentLeaderEpoch: 0,
    offset: 0,
    kind: "corrupt",
    goodReplicas: [],
  }),
  request("DescribeQuorum", 2, {
    topics: [{
      topicName: "__cluster_metadata",
      partitions: [{ partitionIndex: 0 }],
    }],
  }),
  request("DescribeVoters", 0, { compare: false }),
  request("UpdateFeatures", 2, { featureUpdates: [] }),
  request("AddRaftVoter", 0, {
    clusterId: null,
    timeoutMs: 1000,
    voterId: 9,
    voterDirectoryId: ZERO_UUID,
    listeners: [],
  }),
  request("RemoveRaftVoter", 0, {
    clusterId: null,
    voterId: 9,
    voterDirectoryId: ZERO_UUID,
  }),
  request("UnregisterBroker", 0, { brokerId: 9 }),
  request("UnregisterController", 0, { controllerId: 9 }),
  request("PeerHeartbeat", 0, {}),
  request("ForwardToController", 0, {
    apiKey: 0,
    apiVersion: 0,
    requestData: new Uint8Array(0),
  }),
  request("ReconcileLogs", 0, { transactions: [], logEnds: [] }),
  request("InjectFault", 0, { operation: '{"kind":"list"}' }),
  request("DescribeConnections", 0, {}),
  request("DescribeEvents", 0, {}),
  request("DescribeLoadHistory", 0, {}),
  request("DescribeFetchPositions", 0, { partitions: [] }),
  request("DescribeGroupProgress", 0, { groupIds: [] }),
  request("MovePartitions", 0, { topics: [] }),
  request("ReadMbeans", 0, { patterns: [] }),
  request("DescribeTieredLog", 0, {
    topicId: "AAAAAAAAAAAAAAAAAAAAAA",
    partition: 0,
    currentLeaderEpoch: -1,
  }),
  request("ListDeletedTopics", 0, { isLocal: true }),
  request("UndeleteTopic", 0, {
    name: "secret",
    topicId: "AAAAAAAAAAAAAAAAAAAAAA",
    newName: "new-topic",
    allowPartial: false,
  }),
  request("PurgeDeletedTopics", 0, { names: ["secret"] }),
  request("PurgeSetAsideLogs", 0, {
    topics: ["secret"],
    folders: [],
    validateOnly: true,
  }),
  request("EraseRecords", 0, {
    topic: "secret",
    topicId: "AAAAAAAAAAAAAAAAAAAAAA",
    jobId: 0,
    validateOnly: true,
    isRecheck: false,
    partitions: [],
  }),
  request("AppendErasureTombstones", 0, {
    topic: "secret",
    topicId: "AAAAAAAAAAAAAAAAAAAAAA",
    partitionIndex: 0,
    readEndOffset: 0,
    keys: [],
  }),
  request("DescribeErasures", 0, { topics: ["secret"], isCached: true }),
  request("PauseCommits", 0, { durationMs: 0 }),
  request("PrepareRestore", 0, { topics: [], durationMs: 0 }),
  request("ReportBackup", 0, { alertAfterMs: 0 }),
  request("ListDataLosses", 0, {}),
  request("AcknowledgeDataLosses", 0, { ids: [] }),
  request("DescribeBackupClaims", 0, {}),
  request("AlterBackupClaims", 0, { version: 0, records: [] }),
  request("ClaimTieredStore", 0, { validateOnly: true }),
  request("ExportScramCredentials", 0, {}),
  request("ImportScramCredentials", 0, { credentials: [] }),
  request("MirrorPartitions", 0, {
    action: 1,
    timeoutMs: 0,
    topics: each((name) => ({
      name,
      state: "copy",
      source: "",
      partitions: [{ partitionIndex: 0 }],
    })),
  }),
];

/** The requests for authenticated users, whatever their permissions. */
export const tokenRequests: readonly AccessRequest[] = [
  request("CreateDelegationToken", 1, { renewers: [], maxLifetimeMs: -1 }),
  request("RenewDelegationToken", 1, { hmac: NO_BYTES, renewPeriodMs: -1 }),
  request("ExpireDelegationToken", 1, {
    hmac: NO_BYTES,
    expiryTimePeriodMs: -1,
  }),
  request("DescribeDelegationToken", 1, { owners: null }),
];

/** The permissions of each principal on the topics, groups and ids that they share. */
export const askers: Readonly<
  Record<string, Partial<Record<ResourceType, readonly Operation[]>>>
> = {
  nobody: {},
  reader: { Topic: ["Read"], Group: ["Read"] },
  writer: { Topic: ["Write"], TransactionalId: ["Write"] },
  owner: {
    Topic: ["Create", "Alter", "Delete", "AlterConfigs"],
    Group: ["Delete"],
    TransactionalId: ["Describe"],
  },
  onlooker: {
    Topic: ["DescribeConfigs"],
    Group: ["Describe"],
    Cluster: ["Describe", "DescribeConfigs"],
  },
  operator: {
    Cluster: ["Create", "Alter", "AlterConfigs", "IdempotentWrite"],
  },
  broker: { Cluster: ["ClusterAction"] },
};

/** The names and prefixes that they have permissions for. */
const THEIRS: Readonly<Record<ResourceType, readonly string[]>> = {
  Topic: ["orders"],
  Group: ["app"],
  Cluster: ["kafka-cluster"],
  TransactionalId: ["pay"],
  DelegationToken: [],
  User: [],
};

/** The ACLs that give the permissions to one principal only. */
export function rulesOf(
  asker: string,
  who: Pick<Rule, "principal" | "host">,
): RulesAbout[] {
  return Object.entries(askers[asker]).flatMap(([type, operations]) => {
    const resourceType = type as ResourceType;
    const rules = operations.map((operation): Rule => ({
      ...who,
      operation,
      permission: "Allow",
    }));
    const literal = THEIRS[resourceType].map((name): RulesAbout => ({
      resourceType,
      name,
      patternType: "Literal",
      rules,
    }));
    return resourceType === "Topic" || resourceType === "Group"
      ? [...literal, {
        resourceType,
        name: "new-",
        patternType: "Prefixed",
        rules,
      }]
      : literal;
  });
}

/** The fields that report an outcome, or the authorized operations. */
const TELLING =
  /(^errorCode|ErrorCode|authorizedOperations|AuthorizedOperations)$/;
/** The fields that name a resource. */
const NAMING = [
  "name",
  "topic",
  "topicName",
  "groupId",
  "key",
  "transactionalId",
  "resourceName",
  "user",
  "partitionIndex",
  "partition",
  "index",
  "partitionId",
];

/**
 * The errors and authorized operations of each resource in a response. Sorted, so that
 * the responses of several brokers can be compared.
 */
function linesOf(response: unknown): string[] {
  const lines: string[] = [];
  collect(response, "", lines);
  return lines.filter((line) => !NEWER_SETTING.test(line)).sort();
}

/** Topic settings that Kafka 3.9 does not have. */
const NEWER_SETTING =
  /\/(confluent|errors\.deadletterqueue|max\.decompressed|remote\.copy)\./;

function collect(value: unknown, path: string, lines: string[]): void {
  if (Array.isArray(value)) {
    for (const item of value) collect(item, path, lines);
    return;
  }
  if (typeof value !== "object" || value === null) return;
  if (ArrayBuffer.isView(value)) return;
  const fields = value as Record<string, unknown>;
  const names = NAMING.flatMap((field) =>
    fields[field] === undefined ? [] : [String(fields[field])]
  );
  const here = names.length === 0 ? path : `${path}/${names.join(":")}`;
  const reported = Object.keys(fields).filter((field) => TELLING.test(field))
    .map((field) => ` ${field}=${fields[field]}`);
  if (names.length > 0 || reported.length > 0) {
    lines.push(`${here}${reported.join("")}`);
  }
  for (const [field, inner] of Object.entries(fields)) {
    if (/^(apiKeys|brokers|supportedFeatures|finalizedFeatures)$/.test(field)) {
      continue;
    }
    collect(inner, here, lines);
  }
}

/** The messages of a request's API. */
function messagesOf({ api }: AccessRequest) {
  const { request, response } = apis.get(apiKeys[api])!;
  return [request, response] as const;
}

/** A request's name in reports, numbered if its API has several. */
export function nameOf(
  request: AccessRequest,
  all: readonly AccessRequest[],
): string {
  const same = all.filter(({ api }) => api === request.api);
  return same.length === 1
    ? request.api
    : `${request.api} ${same.indexOf(request) + 1}`;
}

/** A broker's responses, by principal and request. */
export type AccessResults = Readonly<
  Record<string, Readonly<Record<string, readonly string[]>>>
>;

/** Sends requests one after the other. */
export async function askAll(
  client: TestClient,
  requests: readonly AccessRequest[],
): Promise<AccessResults[string]> {
  const responses: Record<string, readonly string[]> = {};
  for (const request of requests) {
    const response = await client.call(
      messagesOf(request) as never,
      request.version,
      request.body as never,
    );
    responses[nameOf(request, requests)] = linesOf(response);
  }
  return responses;
}

/** Creates the resources that the ACLs refer to; waits until they are served. */
export async function prepare(client: TestClient): Promise<void> {
  const ask = (api: ApiName, version: number, body: object) =>
    askAll(client, [request(api, version, body)]);
  const topics = EXISTING_TOPICS.map((name) => ({
    name,
    numPartitions: 1,
    replicationFactor: 1,
    assignments: [],
    configs: [],
  }));
  await ask("CreateTopics", 5, { topics, timeoutMs: 30_000 });
  for (const keyType of [0, 1]) {
    for (;;) {
      const { FindCoordinator: lines } = await ask("FindCoordinator", 4, {
        keyType,
        coordinatorKeys: [...GROUPS, ...IDS],
      });
      if (lines.every((line) => line.includes("errorCode=0"))) break;
    }
  }
  // The first ids take a while.
  for (;;) {
    const { InitProducerId: lines } = await ask("InitProducerId", 4, {
      transactionalId: null,
      transactionTimeoutMs: 1000,
    });
    if (lines[0].includes("errorCode=0")) break;
  }
  await ask("OffsetCommit", 8, {
    groupId: "other",
    topics: [{ name: "secret", partitions: [committed] }],
  });
}
