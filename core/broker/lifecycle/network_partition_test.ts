// Leaders that are cut off from the coordinator: they keep serving for as long as no
// other broker can have replaced them, and nothing acknowledged with acks=all is lost.

import { deepEqual, equal } from "node:assert/strict";
import { decodeUtf8 } from "../../platform/base/bytes.ts";
import { createConsumer } from "../../client/consumer.ts";
import { createProducer } from "../../client/producer.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  batchOf,
  produceOne,
  until,
} from "../../testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../testing/fixtures/broker_world.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";

/** `zookeeper.session.timeout.ms` of these brokers. */
const SESSION_MS = 6000;
const BROKERS = ["b1", "b2", "b3"];

const withThree = (test: (world: BrokerWorld) => Promise<void>) =>
  withBrokers(3, test, { overridesOf: () => ({ "min.insync.replicas": 2 }) });

/** Creates `t` with a replica on every broker, and a topic only on the first broker. */
async function createTopics(world: BrokerWorld): Promise<void> {
  const { cluster } = world.broker(1).broker;
  const assignments = new Map([[0, [1, 2, 3]]]);
  await cluster.createTopic({ name: "t", assignments });
  await cluster.createTopic({
    name: "risky",
    assignments,
    config: new Map([["unclean.leader.election.enable", "true"]]),
  });
  await world.createTopic("single", [1]);
}

Deno.test("leaders keep serving without a coordinator while the whole ISR fetches from them", () =>
  withThree(async (world) => {
    await createTopics(world);
    const client = await world.broker(1).connect();
    const write = async (topic: string) =>
      (await produceOne(client, topic, batchOf(["v"]))).errorCode;
    for (const name of BROKERS) world.zk.net.partition(name, "zk");
    for (let second = 0; second < 4 * SESSION_MS / 1000; second++) {
      equal(await write("t"), ErrorCode.NONE, `after ${second} s`);
      await sleep(world.zk.host.clock, 1000);
    }
    // Without followers, the leader cannot tell whether it has been replaced.
    equal(await write("single"), ErrorCode.NOT_LEADER_OR_FOLLOWER);
    equal(await write("risky"), ErrorCode.NOT_LEADER_OR_FOLLOWER);
    // A follower that has stopped fetching may have become the leader.
    for (const name of ["b1", "b2"]) world.zk.net.partition("b3", name);
    await until(
      world.zk.host,
      async () => await write("t") === ErrorCode.NOT_LEADER_OR_FOLLOWER,
    );
    world.zk.net.heal();
    for (const topic of ["t", "single", "risky"]) {
      const leader = () =>
        world.broker(2).broker.cluster.image.topics.get(topic)!
          .partitions[0].leader;
      await until(world.zk.host, async () => {
        if (leader() < 0) return false;
        const now = await world.broker(leader()).connect();
        const { errorCode } = await produceOne(now, topic, batchOf(["w"]));
        now.io.close();
        return errorCode === ErrorCode.NONE;
      });
    }
    client.io.close();
  }));

Deno.test("a paused leader serves no client before it knows the current leader", () =>
  withThree(async (world) => {
    await createTopics(world);
    const { clock } = world.zk.host;
    const others = [world.broker(2), world.broker(3)];
    const leaderOf = ({ broker }: BrokerWorld["brokers"][number]) =>
      broker.cluster.image.topics.get("t")!.partitions[0].leader;
    const client = await world.broker(1).connect();
    for (let round = 0; round < 5; round++) {
      // Makes the followers fetch again just when the leader is paused.
      await until(world.zk.host, async () => {
        const { errorCode } = await produceOne(client, "t", batchOf(["v"]));
        return errorCode === ErrorCode.NONE;
      });
      const writing = produceOne(client, "t", batchOf(["v"]), { acks: 1 });
      await sleep(clock, round);
      world.machines[0].stall(2 * SESSION_MS);
      await writing;
      await until(
        world.zk.host,
        () => others.every((each) => leaderOf(each) > 1),
      );
      const { errorCode } = await produceOne(client, "t", batchOf(["late"]), {
        acks: 1,
      });
      equal(errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER);
      await until(world.zk.host, () => leaderOf(world.broker(1)) === 1);
    }
    client.io.close();
  }));

Deno.test("nothing acknowledged during a leader failover is lost", () =>
  withThree(async (world) => {
    await createTopics(world);
    const producer = createProducer(world.zk.host, {
      "bootstrap.servers": world.bootstrap,
      "acks": "all",
    });
    const stored: string[] = [];
    let isOver = false;
    const writing = (async () => {
      for (let number = 0; !isOver; number++) {
        const value = `${number}`;
        await producer.send({ topic: "t", partition: 0, value });
        stored.push(value);
        await sleep(world.zk.host.clock, 50);
      }
    })();
    const others = [world.broker(2), world.broker(3)];
    const leaderOf = ({ broker }: BrokerWorld["brokers"][number]) =>
      broker.cluster.image.topics.get("t")!.partitions[0].leader;
    world.zk.net.partition("b1", "zk");
    await until(
      world.zk.host,
      () => others.every((each) => leaderOf(each) > 1),
    );
    const before = stored.length;
    await until(world.zk.host, () => stored.length > before + 20);
    world.zk.net.heal();
    await until(world.zk.host, () => leaderOf(world.broker(1)) === 1);
    isOver = true;
    await writing;
    await producer.close();
    const consumer = createConsumer(world.zk.host, {
      "bootstrap.servers": world.bootstrap,
    });
    consumer.assign([{ topic: "t", partition: 0 }]);
    consumer.seekToBeginning();
    const read: string[] = [];
    while (read.length < stored.length) {
      for (const { records } of await consumer.poll(500)) {
        for (const { value } of records) read.push(decodeUtf8(value!));
      }
    }
    consumer.close();
    deepEqual(read, stored);
  }));
