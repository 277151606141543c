import { deepEqual, equal, ok } from "node:assert/strict";
import { parseName } from "../../platform/monitor/object_name.ts";
import { AcknowledgeType } from "../../coordinators/share/acknowledgements.ts";
import { SHARE_STATE_TOPIC } from "../../coordinators/share/coordinator/share_coordinator.ts";
import { batchOf } from "../../testing/fixtures/broker_fixture.ts";
import {
  ack,
  FIND_COORDINATOR,
  type ShareWorld,
  TestShareMember,
  withShareWorld,
} from "../../testing/fixtures/share_fixture.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  alterShareGroupOffsetsRequest,
  alterShareGroupOffsetsResponse,
} from "../../platform/wire/kafka/messages/alter_share_group_offsets.ts";
import {
  alterClientQuotasRequest,
  alterClientQuotasResponse,
} from "../../platform/wire/kafka/messages/alter_client_quotas.ts";
import {
  consumerGroupDescribeRequest,
  consumerGroupDescribeResponse,
} from "../../platform/wire/kafka/messages/consumer_group_describe.ts";
import {
  deleteGroupsRequest,
  deleteGroupsResponse,
} from "../../platform/wire/kafka/messages/delete_groups.ts";
import {
  deleteShareGroupOffsetsRequest,
  deleteShareGroupOffsetsResponse,
} from "../../platform/wire/kafka/messages/delete_share_group_offsets.ts";
import {
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
} from "../../platform/wire/kafka/messages/describe_share_group_offsets.ts";
import {
  joinGroupRequest,
  joinGroupResponse,
} from "../../platform/wire/kafka/messages/join_group.ts";
import {
  listGroupsRequest,
  listGroupsResponse,
} from "../../platform/wire/kafka/messages/list_groups.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../platform/wire/kafka/messages/offset_commit.ts";
import {
  shareGroupDescribeRequest,
  shareGroupDescribeResponse,
} from "../../platform/wire/kafka/messages/share_group_describe.ts";
import { brokerMbeans } from "../monitor/broker_mbeans.ts";

const { ACCEPT, REJECT, RELEASE } = AcknowledgeType;

async function offsets({ client }: ShareWorld): Promise<string[]> {
  const { groups } = await client.call(
    [describeShareGroupOffsetsRequest, describeShareGroupOffsetsResponse],
    1,
    { groups: [{ groupId: "g", topics: null }] },
  );
  return groups[0].topics.flatMap(({ topicName, partitions }) =>
    partitions.map(({ startOffset, lag }) =>
      `${topicName} start ${startOffset} lag ${lag}`
    )
  );
}

async function reset(
  { client }: ShareWorld,
  startOffset: number,
  topicName = "jobs",
): Promise<number> {
  const topics = [{
    topicName,
    partitions: [{ partitionIndex: 0, startOffset }],
  }];
  const { errorCode, responses } = await client.call(
    [alterShareGroupOffsetsRequest, alterShareGroupOffsetsResponse],
    0,
    { groupId: "g", topics },
  );
  return errorCode || responses[0].partitions[0].errorCode;
}

async function deleteOffsets({ client }: ShareWorld): Promise<number> {
  const { errorCode, responses } = await client.call(
    [deleteShareGroupOffsetsRequest, deleteShareGroupOffsetsResponse],
    0,
    { groupId: "g", topics: [{ topicName: "jobs" }] },
  );
  return errorCode || responses[0].errorCode;
}

async function deleteGroup({ client }: ShareWorld): Promise<number> {
  return (await client.call([deleteGroupsRequest, deleteGroupsResponse], 2, {
    groupsNames: ["g"],
  })).results[0].errorCode;
}

async function listed({ client }: ShareWorld): Promise<string[]> {
  const { groups } = await client.call(
    [listGroupsRequest, listGroupsResponse],
    5,
    { statesFilter: [], typesFilter: ["Share"] },
  );
  return groups.map((each) => Object.values(each).join(" "));
}

async function commit(
  { client }: ShareWorld,
  groupId: string,
): Promise<number> {
  const topics = [{
    name: "jobs",
    partitions: [{
      partitionIndex: 0,
      committedOffset: 0,
      committedMetadata: "",
    }],
  }];
  return (await client.call([offsetCommitRequest, offsetCommitResponse], 8, {
    groupId,
    memberId: "",
    topics,
  })).topics[0].partitions[0].errorCode;
}

/** Joins, accepts what one fetch returns, and leaves. */
async function consumeOnce(world: ShareWorld): Promise<string> {
  const member = await world.member();
  let fetched = await member.fetch();
  if (fetched.ranges === "") fetched = await member.fetch();
  await member.acknowledge(
    fetched.partition.acquiredRecords.map((each) =>
      ack(each.firstOffset, each.lastOffset, ACCEPT)
    ),
  );
  await member.heartbeat(null, -1);
  return fetched.ranges;
}

Deno.test("members share partitions, are described, and time out", () =>
  withShareWorld(async (world) => {
    await world.broker.createTopic("wide", { partitionCount: 4 });
    const [a, b] = ["a", "b"].map((id) =>
      new TestShareMember(world.client, "g", id, "")
    );
    const assigned = async (member: TestShareMember) =>
      (await member.heartbeat(["wide"])).assignment!.topicPartitions.flatMap((
        each,
      ) => each.partitions);
    await a.join(world.host, ["wide"]);
    const early = await b.join(world.host, ["wide"]);
    deepEqual(early.assignment!.topicPartitions, []);
    ok(
      early.heartbeatIntervalMs <= 1000,
      "it returns when the assignment interval ends",
    );
    await world.sleep(early.heartbeatIntervalMs);
    deepEqual([await assigned(b), await assigned(a)], [[2, 3], [0, 1]]);
    const { groups: [group] } = await world.client.call(
      [shareGroupDescribeRequest, shareGroupDescribeResponse],
      1,
      { groupIds: ["g"], includeAuthorizedOperations: false },
    );
    deepEqual([
      group.groupState,
      group.assignorName,
      group.members.map(({ memberId }) => memberId),
    ], ["Stable", "simple", ["a", "b"]]);
    equal(
      (await a.heartbeat(null, 99)).errorCode,
      ErrorCode.FENCED_MEMBER_EPOCH,
    );
    equal(
      (await new TestShareMember(world.client, "g", "c", "").heartbeat([
        "wide",
      ])).errorCode,
      ErrorCode.GROUP_MAX_SIZE_REACHED,
    );
    await world.sleep(30_000);
    await a.heartbeat();
    await world.sleep(20_000);
    deepEqual(await assigned(a), [0, 1, 2, 3]);
    equal((await b.heartbeat()).errorCode, ErrorCode.UNKNOWN_MEMBER_ID);
    await world.broker.broker.cluster.createPartitions({
      name: "wide",
      totalCount: 5,
    });
    // The new partition waits for the assignment interval, and takes one epoch.
    const { memberEpoch } = await a.heartbeat();
    deepEqual(await assigned(a), [0, 1, 2, 3]);
    await world.sleep(1000);
    deepEqual(await assigned(a), [0, 1, 2, 3, 4]);
    equal((await a.heartbeat()).memberEpoch, memberEpoch + 1);
    equal((await a.heartbeat([], 0)).errorCode, ErrorCode.INVALID_REQUEST);
  }, { broker: { "group.share.max.size": 2 } }));

Deno.test("a share group and a consumer group cannot have the same id", () =>
  withShareWorld(async (world) => {
    await consumeOnce(world);
    equal(await commit(world, "g"), ErrorCode.GROUP_ID_NOT_FOUND);
    const joined = await world.client.call(
      [joinGroupRequest, joinGroupResponse],
      3,
      {
        groupId: "g",
        sessionTimeoutMs: 10_000,
        memberId: "",
        protocolType: "consumer",
        protocols: [{ name: "range", metadata: new Uint8Array() }],
      },
    );
    equal(joined.errorCode, ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    equal(await commit(world, "plain"), ErrorCode.NONE);
    const { groups } = await world.client.call(
      [consumerGroupDescribeRequest, consumerGroupDescribeResponse],
      0,
      { groupIds: ["g", "plain"], includeAuthorizedOperations: false },
    );
    deepEqual(groups.map(({ errorMessage }) => errorMessage), [
      "Group g is not a consumer group.",
      'Group "plain" is not a KIP-848 consumer group.',
    ]);
    equal(
      (await new TestShareMember(world.client, "plain", "m", "").heartbeat([
        "jobs",
      ])).errorCode,
      ErrorCode.GROUP_ID_NOT_FOUND,
    );
    deepEqual(await listed(world), ["g share Empty share"]);
  }));

Deno.test("lag and metrics count the records that are not complete", () =>
  withShareWorld(async (world) => {
    await world.produce(11);
    const member = await world.member();
    deepEqual(await offsets(world), ["jobs start -1 lag -1"]);
    await member.next();
    await member.acknowledge([
      ack(0, 6, ACCEPT),
      ack(7, 7, RELEASE),
      ack(9, 9, ACCEPT),
    ]);
    deepEqual(await offsets(world), ["jobs start 7 lag 3"]);
    const read = (name: string, attribute: string) => {
      const mbean = brokerMbeans(world.broker.broker).find(parseName(name))!;
      return mbean.read(mbean.attribute(attribute)!);
    };
    deepEqual([
      read(
        "kafka.server:type=ShareGroupMetrics,name=RecordAcknowledgementsPerSec,ackType=Accept",
        "Count",
      ),
      read(
        "kafka.server:type=SharePartitionMetrics,name=InFlightMessageCount,group=g,topic=jobs,partition=0",
        "Value",
      ),
      read(
        "kafka.server:type=ShareSessionCache,name=ShareSessionsCount",
        "Value",
      ),
      read(
        "kafka.server:type=group-coordinator-metrics,protocol=share,state=Stable",
        "share-group-count",
      ),
      read("kafka.server:type=share-coordinator-metrics", "write-total"),
      read(
        "kq:type=SharePartition,group=g,topic=jobs,partition=0",
        "AcquiredCount",
      ),
    ], [8, 4, 1, 1, 4, 2]);
    await member.acknowledge([ack(8, 8, REJECT)]);
    deepEqual(
      ["Retried", "DeadLettered", "Discarded", "Expired"].map((name) =>
        read(
          "kq:type=SharePartition,group=g,topic=jobs,partition=0",
          `${name}Count`,
        )
      ),
      [1, 0, 1, 0],
    );
  }));

Deno.test("offsets are reset and deleted only in an empty group, and the leader follows", () =>
  withShareWorld(async (world) => {
    await world.produce(5);
    const member = await world.member();
    deepEqual([
      await reset(world, 0),
      await deleteOffsets(world),
      await deleteGroup(world),
    ], Array(3).fill(ErrorCode.NON_EMPTY_GROUP));
    await member.heartbeat(null, -1);
    equal(await consumeOnce(world), "0-4@1");
    deepEqual([await reset(world, 2), await reset(world, 0, "missing")], [
      ErrorCode.NONE,
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    ]);
    deepEqual(await offsets(world), ["jobs start 2 lag 3"]);
    equal(await consumeOnce(world), "2-4@1");
    deepEqual([await deleteOffsets(world), await deleteOffsets(world)], [
      ErrorCode.NONE,
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    ]);
    deepEqual(await offsets(world), []);
    equal(await consumeOnce(world), "0-4@1");
  }));

Deno.test("a deleted group stays deleted, and a new one with its id starts again", () =>
  withShareWorld(async (world) => {
    await world.produce(2);
    for (let round = 0; round < 2; round++) {
      equal(await consumeOnce(world), "0-1@1");
      equal(await deleteGroup(world), ErrorCode.NONE);
    }
    await world.restart();
    await world.sleep(100);
    deepEqual(await listed(world), []);
    deepEqual(
      [...world.broker.broker.shares.coordinator.shards()].map(({ state }) =>
        state.size
      ),
      [0],
    );
  }));

Deno.test("resetting offsets creates a group that then starts there", () =>
  withShareWorld(async (world) => {
    await world.produce(4);
    await world.client.call(FIND_COORDINATOR, 3, { key: "g" });
    await world.sleep(100);
    equal(await reset(world, 3), ErrorCode.NONE);
    equal(await consumeOnce(world), "3@1");
  }));

Deno.test("pruning leaves one snapshot of each share partition", () =>
  withShareWorld(async (world) => {
    await world.produce(3);
    const member = await world.member();
    await member.next();
    await member.acknowledge([ack(0, 0, RELEASE), ack(1, 2, ACCEPT)]);
    await world.sleep(11 * 60_000);
    equal(world.recordsOf(SHARE_STATE_TOPIC).length, 1);
    deepEqual(
      [...world.broker.broker.shares.leaders()],
      [],
      "the idle partition is unloaded",
    );
    await world.restart();
    equal(await consumeOnce(world), "0@2");
  }));

Deno.test("share fetches count against the consumer byte rate", () =>
  withShareWorld(async (world) => {
    const entries = [{
      entity: [{ entityType: "client-id", entityName: "test" }],
      ops: [{ key: "consumer_byte_rate", value: 100, remove: false }],
    }];
    await world.client.call(
      [alterClientQuotasRequest, alterClientQuotasResponse],
      1,
      { entries, validateOnly: false },
    );
    await world.produce(batchOf(["x".repeat(5000)]));
    await world.sleep(500);
    const { response, ranges } = await (await world.member()).fetch();
    deepEqual([ranges, response.throttleTimeMs > 0], ["0@1", true]);
    await world.produce(1);
    const other = await (await world.member()).fetch();
    deepEqual(
      [other.ranges, other.response.throttleTimeMs > 0],
      ["", true],
      "another connection has the same quota",
    );
  }));

Deno.test("fetching needs Read on the topic, not only Describe", () =>
  withShareWorld(async (world) => {
    await world.produce(1);
    const member = await world.member();
    equal(await member.next(), "0@1");
    const rule = {
      principal: "User:ANONYMOUS",
      host: "*",
      operation: "Describe",
      permission: "Allow",
    } as const;
    await world.broker.broker.access!.store.change({
      resourceType: "Topic",
      name: "jobs",
      patternType: "Literal",
    }, () => [rule]);
    const { partition } = await member.fetch([ack(0, 0, RELEASE)]);
    deepEqual(
      [partition.errorCode, partition.acknowledgeErrorCode],
      Array(2).fill(ErrorCode.TOPIC_AUTHORIZATION_FAILED),
    );
    equal(await reset(world, 0), ErrorCode.NON_EMPTY_GROUP);
    await member.heartbeat(null, -1);
    deepEqual(
      [await reset(world, 0), await deleteOffsets(world)],
      Array(2).fill(ErrorCode.TOPIC_AUTHORIZATION_FAILED),
    );
  }, {
    broker: {
      "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
      "allow.everyone.if.no.acl.found": "true",
    },
  }));

Deno.test("a heartbeat recreates lost state, and leaves other state alone", () =>
  withShareWorld(async (world) => {
    await world.produce(2);
    equal(await consumeOnce(world), "0-1@1");
    await world.restart();
    equal(await consumeOnce(world), "");
    await world.broker.broker.shares.persister.delete({
      groupId: "g",
      topicId: world.topicId,
      partition: 0,
    });
    await world.restart();
    equal(await consumeOnce(world), "0-1@1");
    equal(
      world.broker.lines.filter((line) => line.includes("was lost")).length,
      1,
    );
  }));
