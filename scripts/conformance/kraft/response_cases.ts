// The requests of responses.ts. Topic `t` has one partition, led by broker 1 and followed by
// broker 2. Broker 1 is the coordinator of every group and transaction.

import { batchOf } from "../../../core/testing/fixtures/broker_fixture.ts";
import type { ApiName } from "../../../core/platform/wire/kafka/api_keys.ts";

/** Returns a list of one entry, or of that entry twice. */
export type Repeat = <T>(entry: T) => T[];

/** Fields that are left out have their defaults. */
type ResponseCase = [api: ApiName, version: number, body: object];

export function responseCases(list: Repeat, topicId: string): ResponseCase[] {
  const name = "t";
  const groupId = "g";
  const records = batchOf(["a"], { timestampMs: Date.now() });
  const config = { name: "retention.ms", value: "86400000" };
  const resource = { resourceType: 2, resourceName: name };
  const offset = {
    partitionIndex: 0,
    committedOffset: 0,
    committedMetadata: "",
  };
  const quota = {
    entity: [{ entityType: "user", entityName: "u" }],
    ops: [{ key: "producer_byte_rate", value: 1000 }],
  };
  const produce = { acks: 1, timeoutMs: 10_000 };
  const timeoutMs = 10_000;
  const byId = [topicId, "dW5rbm93bi10b3BpYy1pZA"].flatMap((
    topicId,
  ): ResponseCase[] => [
    ["Produce", 13, {
      ...produce,
      topicData: [{ topicId, partitionData: list({ records }) }],
    }],
    ["Fetch", 18, {
      topics: [{ topicId, partitions: list({ partitionMaxBytes: 1000 }) }],
    }],
    ["OffsetCommit", 10, {
      groupId,
      topics: [{ topicId, partitions: list(offset) }],
    }],
    ["OffsetFetch", 10, {
      groups: [{ groupId, topics: [{ topicId, partitionIndexes: list(0) }] }],
    }],
  ]);
  return [
    ...byId,
    ["Produce", 12, {
      ...produce,
      topicData: list({ name, partitionData: [{ records }] }),
    }],
    // Topic `t` has max.decompressed.message.bytes=100, which a value of 93 bytes reaches.
    ...([[93, "gzip"], [94, "gzip"], [94, "none"]] as const).map((
      [size, compression],
    ): ResponseCase => [
      "Produce",
      12,
      {
        ...produce,
        topicData: [{
          name,
          partitionData: list({
            records: batchOf(["a".repeat(size)], {
              timestampMs: Date.now(),
              compression,
            }),
          }),
        }],
      },
    ]),
    ["Fetch", 12, {
      topics: list({ topic: name, partitions: [{ partitionMaxBytes: 1000 }] }),
    }],
    ["Fetch", 10, {
      replicaId: -1,
      topics: [{ topic: name, partitions: list({ partitionMaxBytes: 1000 }) }],
    }],
    ["ListOffsets", 9, {
      replicaId: -1,
      topics: [{ name, partitions: list({ timestamp: -1 }) }],
    }],
    ["ListOffsets", 9, {
      replicaId: -2,
      topics: [{ name, partitions: list({ timestamp: -1 }) }],
    }],
    ["Metadata", 13, { topics: list({ name }) }],
    ["DescribeTopicPartitions", 0, { topics: list({ name }) }],
    ["OffsetForLeaderEpoch", 4, {
      topics: [{ topic: name, partitions: list({}) }],
    }],
    ["DeleteRecords", 2, {
      timeoutMs,
      topics: [{ name, partitions: list({ offset: 0 }) }],
    }],
    ["DescribeProducers", 0, { topics: [{ name, partitionIndexes: list(0) }] }],
    ["DescribeLogDirs", 5, { topics: list({ topic: name, partitions: [0] }) }],
    ["AlterReplicaLogDirs", 2, {
      dirs: [{ path: "/none", topics: [{ name, partitions: list(0) }] }],
    }],
    ["FindCoordinator", 6, { coordinatorKeys: list(groupId) }],
    ["OffsetFetch", 9, {
      groups: list({ groupId, topics: [{ name, partitionIndexes: [0] }] }),
    }],
    ["DescribeGroups", 6, { groups: list(groupId) }],
    ["DescribeGroups", 6, { groups: list("none") }],
    ["ConsumerGroupDescribe", 1, { groupIds: list("none") }],
    ["Heartbeat", 4, { groupId, memberId: "m" }],
    ["SyncGroup", 5, { groupId, memberId: "m" }],
    ["LeaveGroup", 5, { groupId, members: list({ memberId: "m" }) }],
    ["OffsetDelete", 0, { groupId, topics: [{ name, partitions: list({}) }] }],
    ["DeleteGroups", 3, { groupsNames: list("none") }],
    ["DescribeTransactions", 0, { transactionalIds: list("none") }],
    ["EndTxn", 4, { transactionalId: "none" }],
    ["AddOffsetsToTxn", 4, { transactionalId: "none", groupId }],
    ["AddPartitionsToTxn", 3, {
      v3AndBelowTransactionalId: "none",
      v3AndBelowTopics: [{ name, partitions: list(0) }],
    }],
    ["CreateTopics", 7, {
      timeoutMs,
      validateOnly: true,
      topics: list({ name: "new", numPartitions: 1, replicationFactor: 1 }),
    }],
    ["CreateTopics", 7, {
      timeoutMs,
      validateOnly: true,
      topics: [{
        name: "new",
        numPartitions: 1,
        replicationFactor: 1,
        configs: list(config),
      }],
    }],
    ["CreatePartitions", 3, {
      timeoutMs,
      validateOnly: true,
      topics: list({ name, count: 2, assignments: null }),
    }],
    ["DeleteTopics", 6, { timeoutMs, topics: list({ name: "none" }) }],
    ["DescribeConfigs", 4, {
      resources: list({ ...resource, configurationKeys: null }),
    }],
    ["AlterConfigs", 2, {
      validateOnly: true,
      resources: list({ ...resource, configs: [config] }),
    }],
    ["IncrementalAlterConfigs", 1, {
      validateOnly: true,
      resources: list({ ...resource, configs: [config] }),
    }],
    ["IncrementalAlterConfigs", 1, {
      validateOnly: true,
      resources: [{ ...resource, configs: list(config) }],
    }],
    ["ElectLeaders", 2, {
      timeoutMs,
      topicPartitions: [{ topic: name, partitions: list(0) }],
    }],
    ["AlterPartitionReassignments", 1, {
      allowReplicationFactorChange: false,
      topics: [{ name, partitions: list({ replicas: [1] }) }],
    }],
    ["ListPartitionReassignments", 0, {
      topics: list({ name, partitionIndexes: [0] }),
    }],
    ["AlterClientQuotas", 1, { validateOnly: true, entries: list(quota) }],
    ["DescribeUserScramCredentials", 0, { users: list({ name: "none" }) }],
    ["AlterUserScramCredentials", 0, {
      deletions: list({ name: "none", mechanism: 1 }),
    }],
    ["DescribeQuorum", 2, {
      topics: [{ topicName: "__cluster_metadata", partitions: [{}] }],
    }],
    ["UnregisterBroker", 0, { brokerId: 99 }],
    ["UnregisterController", 0, { controllerId: 99 }],
  ];
}
