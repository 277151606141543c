// Groups start over on a recreated topic, on one broker and on several, whether these
// were online or offline at the time.

import { deepEqual, equal } from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import {
  batchOf,
  produceOne,
  TestBroker,
  until,
} from "../../testing/fixtures/broker_fixture.ts";
import { RunningConsumer } from "../../testing/running_consumer.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../testing/fixtures/broker_world.ts";
import { simHost } from "../../testing/sim/host.ts";
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from "../../platform/wire/kafka/messages/find_coordinator.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../platform/wire/kafka/messages/offset_commit.ts";
import { OFFSETS_TOPIC } from "../../coordinators/groups/group_coordinator.ts";
import { TOPICS } from "../../replication/metadata/znode_layout.ts";

const COMMIT = [offsetCommitRequest, offsetCommitResponse] as const;
const FIND = [findCoordinatorRequest, findCoordinatorResponse] as const;

/** Commits offset 5 of the first partition of each topic for a group; returns the error codes. */
async function commit(
  broker: TestBroker,
  groupId: string,
  topics: readonly string[],
): Promise<number[]> {
  const client = await broker.connect();
  const response = await client.call(COMMIT, 8, {
    groupId,
    generationIdOrMemberEpoch: -1,
    memberId: "",
    topics: topics.map((name) => ({
      name,
      partitions: [{
        partitionIndex: 0,
        committedOffset: 5,
        committedMetadata: "",
      }],
    })),
  });
  client.io.close();
  return response.topics.map(({ partitions }) => partitions[0].errorCode);
}

/** The topics in which a group has offsets, if its coordinator is ready. */
function offsetsOf({ broker }: TestBroker, groupId: string): string[] | null {
  const shard = broker.groups.findShard(broker.groups.partitionOf(groupId));
  return shard?.isActive === true
    ? [...shard.state.offsets.of(groupId).keys()].sort()
    : null;
}

/** A group that the given broker coordinates. */
function groupOf(world: BrokerWorld, brokerId: number): string {
  const { cluster, groups } = world.broker(1).broker;
  const { partitions } = cluster.image.topics.get(OFFSETS_TOPIC)!;
  for (let number = 0;; number++) {
    const id = `group-${number}`;
    if (partitions[groups.partitionOf(id)].leader === brokerId) return id;
  }
}

async function withOffsetsTopic(
  world: BrokerWorld,
  test: () => Promise<void>,
): Promise<void> {
  const client = await world.broker(1).connect();
  await client.call(FIND, 3, { key: "any", keyType: 0 });
  client.io.close();
  await world.untilAll(({ broker }) =>
    broker.cluster.image.topics.get(OFFSETS_TOPIC)?.partitions
      .every(({ leader }) => leader > 0) === true
  );
  await test();
}

Deno.test("groups on every broker forget a deleted topic, even if it is recreated at once", () =>
  withBrokers(2, (world) =>
    withOffsetsTopic(world, async () => {
      await world.createTopic("t", [1]);
      await world.createTopic("u", [2]);
      const groups = [1, 2].map((id) => groupOf(world, id));
      for (const [index, id] of groups.entries()) {
        const broker = world.broker(index + 1);
        deepEqual(await commit(broker, id, ["t", "u"]), [0, 0]);
      }
      const { cluster } = world.broker(2).broker;
      await cluster.deleteTopic({ name: "t" });
      await world.createTopic("t", [2]);
      for (const [index, id] of groups.entries()) {
        deepEqual(offsetsOf(world.broker(index + 1), id), ["u"]);
      }
    })));

for (const end of ["stopped", "killed"] as const) {
  Deno.test(`a broker that was ${end} forgets topics that were deleted meanwhile`, () =>
    withBrokers(2, (world) =>
      withOffsetsTopic(world, async () => {
        // The broker sees from its own logs that "again" is now a different topic.
        for (const name of ["gone", "anew"]) await world.createTopic(name, [1]);
        await world.createTopic("kept", [2]);
        const group = groupOf(world, 1);
        const codes = await commit(world.broker(1), group, [
          "gone",
          "anew",
          "kept",
        ]);
        deepEqual(codes, [0, 0, 0]);
        if (end === "stopped") await world.broker(1).stop();
        else world.kill(1);
        const { cluster } = world.broker(2).broker;
        for (const name of ["gone", "anew"]) {
          await cluster.deleteTopic({ name });
        }
        await cluster.createTopic({
          name: "anew",
          assignments: new Map([[0, [2]]]),
        });
        const again = await world.start(1);
        await until(world.zk.host, () => offsetsOf(again, group) !== null);
        deepEqual(offsetsOf(again, group), ["kept"]);
      }), {
      // The group waits for its broker, the only one that has its offsets.
      overridesOf: () => ({ "offsets.topic.replication.factor": 1 }),
    }));
}

Deno.test("a topic whose znode cannot be read keeps its records and offsets", async () => {
  const sim = simHost(31);
  await sim.run(async () => {
    let broker = await TestBroker.start(sim.host);
    await broker.createTopic("t");
    const { cluster, groups } = broker.broker;
    const client = await broker.connect();
    await until(sim.host, async () => {
      const found = await client.call(FIND, 3, { key: "g", keyType: 0 });
      return found.errorCode === 0 &&
        groups.findShard(groups.partitionOf("g"))?.isActive === true;
    });
    deepEqual(await commit(broker, "g", ["t"]), [0]);
    const znodes = await broker.connectZnodes();
    const path = `${TOPICS}/t`;
    const { data } = await znodes.get(path);
    await znodes.set(path, encodeUtf8("{"), -1);
    await until(
      sim.host,
      () => broker.lines.some((line) => line.includes(path)),
    );
    equal(cluster.image.topics.get("t")?.partitions.length, 1);
    await broker.stop();
    broker = await TestBroker.start(sim.host);
    equal(broker.broker.cluster.image.topics.has("t"), false);
    const again = await broker.connectZnodes();
    await again.set(path, data, -1);
    await until(
      sim.host,
      () => broker.broker.partitions.find("t", 0)?.isLeader === true,
    );
    deepEqual(offsetsOf(broker, "g"), ["t"]);
    await broker.stop();
  });
});

for (const protocol of ["classic", "consumer"]) {
  Deno.test(`a running consumer (${protocol}) reads a recreated topic from its start`, async () => {
    const sim = simHost(32);
    await sim.run(async () => {
      const broker = await TestBroker.start(sim.host, {
        "group.initial.rebalance.delay.ms": 0,
        // Otherwise the consumer itself would recreate the topic.
        "auto.create.topics.enable": "false",
        "group.coordinator.rebalance.protocols": "classic,consumer",
      });
      await broker.createTopic("t");
      const client = await broker.connect();
      const produce = (count: number) =>
        produceOne(
          client,
          "t",
          batchOf(Array(count).fill("v"), {
            timestampMs: sim.host.clock.wallMs(),
          }),
        );
      await produce(3);
      const member = new RunningConsumer(sim, {
        "bootstrap.servers": "127.0.0.1:9092",
        "group.id": "g",
        "group.protocol": protocol,
        "auto.offset.reset": "earliest",
        "auto.commit.interval.ms": "100",
        "metadata.max.age.ms": "1000",
      }).start();
      await until(sim.host, () => member.records.length === 3);
      await until(sim.host, () => offsetsOf(broker, "g")?.length === 1);
      await broker.broker.cluster.deleteTopic({ name: "t" });
      await until(sim.host, () => member.events.includes("- t0"));
      deepEqual(offsetsOf(broker, "g"), []);
      await broker.createTopic("t");
      await produce(8);
      await until(sim.host, () => member.records.length >= 11);
      deepEqual(
        member.records.slice(3),
        Array.from({ length: 8 }, (_, offset) => `t0@${offset}`),
      );
      await member.stop();
      await broker.stop();
    });
  });
}
