import { deepEqual, equal } from "node:assert/strict";
import { OFFSETS_TOPIC } from "../../coordinators/groups/group_coordinator.ts";
import { sleep } from "../../platform/host/host.ts";
import { AcknowledgeType } from "../../coordinators/share/acknowledgements.ts";
import { SHARE_STATE_TOPIC } from "../../coordinators/share/coordinator/share_coordinator.ts";
import { batchOf, produceOne } from "../../testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../testing/fixtures/broker_world.ts";
import {
  ack,
  FIND_COORDINATOR,
  TestShareMember,
} from "../../testing/fixtures/share_fixture.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
} from "../../platform/wire/kafka/messages/describe_share_group_offsets.ts";

const { ACCEPT, RELEASE } = AcknowledgeType;

/** Broker 1 coordinates the group, 2 leads the partition, and 3 is the share coordinator. */
function withSpreadGroup(
  test: (
    world: BrokerWorld,
    member: TestShareMember,
    consumer: TestShareMember,
  ) => Promise<void>,
): Promise<void> {
  return withBrokers(3, async (world) => {
    for (
      const [index, topic] of [OFFSETS_TOPIC, "jobs", SHARE_STATE_TOPIC]
        .entries()
    ) await world.createTopic(topic, [index + 1]);
    const { cluster } = world.broker(1).broker;
    await cluster.setGroupConfig(
      "g",
      new Map([["share.auto.offset.reset", "earliest"]]),
    );
    const { topicId } = cluster.image.topics.get("jobs")!;
    const member = new TestShareMember(
      await world.broker(1).connect(),
      "g",
      "m",
      topicId,
    );
    const consumer = new TestShareMember(
      await world.broker(2).connect(),
      "g",
      "m",
      topicId,
    );
    await produceOne(consumer.client, "jobs", batchOf(["a", "b", "c", "d"]));
    await member.join(world.zk.host, ["jobs"]);
    equal(await consumer.next([], { maxWaitMs: 5000 }), "0-3@1");
    await test(world, member, consumer);
  }, {
    overridesOf: () => ({
      "offsets.topic.replication.factor": 1,
      "share.coordinator.state.topic.replication.factor": 1,
    }),
  });
}

Deno.test("a group is described, reset and deleted across three brokers", () =>
  withSpreadGroup(async (world, member, consumer) => {
    const { topicId, client } = member;
    const { coordinators } = await client.call(FIND_COORDINATOR, 6, {
      keyType: 2,
      coordinatorKeys: [`g:${topicId}:0`, "g"],
    });
    deepEqual(
      coordinators.map(({ nodeId, errorCode }) => [nodeId, errorCode]),
      [[3, 0], [-1, ErrorCode.INVALID_REQUEST]],
    );
    equal((await member.fetch()).partition.currentLeader.leaderId, 2);
    await consumer.acknowledge([ack(0, 0, ACCEPT), ack(2, 2, ACCEPT)]);
    const { groups } = await client.call(
      [describeShareGroupOffsetsRequest, describeShareGroupOffsetsResponse],
      1,
      { groups: [{ groupId: "g", topics: null }] },
    );
    const [{ startOffset, lag }] = groups[0].topics[0].partitions;
    deepEqual([startOffset, lag], [1, 2]);
    await member.heartbeat(null, -1);
    const { share } = world.broker(1).broker.groups;
    deepEqual(
      await share.alterOffsets("g", [{
        topicId,
        topicName: "jobs",
        partition: 0,
        startOffset: 2,
      }]),
      [null],
    );
    equal(
      await consumer.acknowledge([ack(1, 1, ACCEPT)]),
      ErrorCode.NOT_LEADER_OR_FOLLOWER,
    );
    equal(await consumer.next([], { maxWaitMs: 5000 }), "2-3@1");
    await share.delete("g");
    deepEqual(
      [...world.broker(3).broker.shares.coordinator.shards()].map(({ state }) =>
        state.size
      ),
      [0],
    );
  }));

Deno.test("acknowledgements wait for a share coordinator that restarts, and locks survive", () =>
  withSpreadGroup(async (world, _member, consumer) => {
    world.kill(3);
    const acknowledged = consumer.acknowledge([
      ack(0, 0, ACCEPT),
      ack(1, 1, RELEASE),
    ]);
    await sleep(world.zk.host.clock, 1000);
    await world.start(3);
    equal(await acknowledged, ErrorCode.NONE);
    const { partition, ranges } = await consumer.fetch([ack(2, 3, ACCEPT)]);
    deepEqual([partition.acknowledgeErrorCode, ranges], [
      ErrorCode.NONE,
      "1@2",
    ]);
  }));

Deno.test("a leader that does not know it was replaced delivers nothing", () =>
  withSpreadGroup(async (world, { topicId }, consumer) => {
    await consumer.acknowledge([ack(0, 3, RELEASE)]);
    await world.broker(1).broker.shares.persister.read({
      groupId: "g",
      topicId,
      partition: 0,
    }, 99);
    equal(await consumer.next(), "");
    const { partition, ranges } = await consumer.fetch();
    deepEqual([partition.errorCode, ranges], [
      ErrorCode.NOT_LEADER_OR_FOLLOWER,
      "",
    ]);
  }));
