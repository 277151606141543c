// Throttled replication takes the time that its rate implies, on either side; and other
// replication settings that change while brokers run.

import { deepEqual, equal, ok } from "node:assert/strict";
import {
  batchOf,
  produceOne,
  until,
} from "../../../testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../../testing/fixtures/broker_world.ts";
import { moveIn } from "../../../testing/fixtures/cluster_fixture.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";

const BATCH_BYTES = 100_000;
const BATCH_COUNT = 20;
const BYTES = BATCH_BYTES * BATCH_COUNT;
const RATE = 200_000;

/** A topic of one broker, with records. */
async function createFilled(world: BrokerWorld, name: string): Promise<void> {
  await world.createTopic(name, [1]);
  const client = await world.broker(1).connect();
  for (let i = 0; i < BATCH_COUNT; i++) {
    const batch = batchOf(["x".repeat(BATCH_BYTES)]);
    const { errorCode } = await produceOne(client, name, batch);
    equal(errorCode, ErrorCode.NONE);
  }
  client.io.close();
}

/** Gives a topic a second replica; returns how long that took. */
async function copyMs(world: BrokerWorld, topic: string): Promise<number> {
  const { clock } = world.zk.host;
  const startMs = clock.monotonicMs();
  const { controllerId } = world.broker(1).broker.cluster.image;
  const { cluster } = world.broker(controllerId).broker;
  const moves = [{ index: 0, replicas: [1, 2] }];
  equal((await moveIn(cluster, topic, moves))[0], null);
  await until(world.zk.host, () => {
    const { partitions: [partition] } = cluster.image.topics.get(topic)!;
    return partition.isr.length === 2;
  });
  return clock.monotonicMs() - startMs;
}

for (const side of ["leader", "follower"] as const) {
  Deno.test(`only what a topic throttles at its ${side} is replicated at that rate`, () =>
    withBrokers(2, async (world) => {
      const { cluster } = world.broker(1).broker;
      const brokerId = side === "leader" ? 1 : 2;
      for (const name of ["slow", "other"]) await createFilled(world, name);
      await cluster.setTopicConfig(
        "slow",
        new Map([[`${side}.replication.throttled.replicas`, `0:${brokerId}`]]),
      );
      // A per-broker setting overrides the cluster-wide default.
      const rate = `${side}.replication.throttled.rate`;
      await cluster.setBrokerConfig(null, new Map([[rate, "1"]]));
      await cluster.setBrokerConfig(brokerId, new Map([[rate, `${RATE}`]]));
      await world.untilAll(({ broker }) =>
        broker.cluster.image.brokerConfigs.has(brokerId) &&
        broker.cluster.image.topics.get("slow")!.config.size === 1
      );
      ok(await copyMs(world, "other") < 1000);
      const tookMs = await copyMs(world, "slow");
      // The last fetch may exceed the rate, by up to the maximum fetch size.
      const leastMs = (BYTES - 2 ** 20) / RATE * 1000;
      ok(tookMs > 0.9 * leastMs, `${tookMs} ms`);
      ok(tookMs < 2 * BYTES / RATE * 1000, `${tookMs} ms`);
    }));
}

Deno.test("replication continues when the number of fetchers changes", () =>
  withBrokers(2, async (world) => {
    const { cluster } = world.broker(1).broker;
    const assignments = new Map(
      Array.from({ length: 6 }, (_, index) => [index, [1, 2]]),
    );
    await cluster.createTopic({ name: "t", assignments });
    const client = await world.broker(1).connect();
    const config = { "min.insync.replicas": "2" };
    await cluster.setTopicConfig("t", new Map(Object.entries(config)));
    for (const count of [1, 2, 4, 2]) {
      await cluster.setBrokerConfig(
        null,
        new Map([["num.replica.fetchers", `${count}`]]),
      );
      await world.untilAll(({ broker }) =>
        broker.config["num.replica.fetchers"] === count
      );
      for (let partition = 0; partition < 6; partition++) {
        const response = await produceOne(client, "t", batchOf(["v"]), {
          partition,
        });
        equal(response.errorCode, ErrorCode.NONE);
      }
    }
    client.io.close();
  }));

for (const side of ["leader", "follower"] as const) {
  Deno.test(`a throttle at the ${side} does not hold back in-sync replicas (KAFKA-4313)`, () =>
    withBrokers(2, async (world) => {
      const { cluster } = world.broker(1).broker;
      const { clock } = world.zk.host;
      await cluster.createTopic({
        name: "t",
        assignments: new Map([[0, [1, 2]]]),
      });
      await cluster.setBrokerConfig(
        null,
        new Map([[`${side}.replication.throttled.rate`, "1000"]]),
      );
      await cluster.setTopicConfig(
        "t",
        new Map([[`${side}.replication.throttled.replicas`, "*"]]),
      );
      await world.untilAll(({ broker }) =>
        broker.cluster.image.topics.get("t")!.config.size === 1
      );
      const client = await world.broker(1).connect();
      const startMs = clock.monotonicMs();
      for (let i = 0; i < BATCH_COUNT; i++) {
        const batch = batchOf(["x".repeat(BATCH_BYTES)]);
        equal((await produceOne(client, "t", batch)).errorCode, ErrorCode.NONE);
      }
      ok(clock.monotonicMs() - startMs < 1000);
      equal(cluster.image.topics.get("t")!.partitions[0].isr.length, 2);
      client.io.close();
    }));
}

for (const [set, wished] of [[-1, []], [65_536, []], [65_537, [65_537]]]) {
  Deno.test(`with a receive buffer of ${set} followers ask the system for [${wished}]`, () =>
    withBrokers(2, async (world) => {
      const { net } = world.host(2);
      const { connect } = net;
      const wishes: number[] = [];
      net.connect = (address, options) => {
        const sizeBytes = options?.receiveBufferBytes ?? null;
        if (sizeBytes !== null) wishes.push(sizeBytes);
        return connect(address, options);
      };
      const { cluster } = world.broker(1).broker;
      await cluster.createTopic({
        name: "t",
        assignments: new Map([[0, [1, 2]]]),
      });
      const client = await world.broker(1).connect();
      await world.untilAll(({ broker }) =>
        broker.cluster.image.topics.has("t")
      );
      const { errorCode } = await produceOne(client, "t", batchOf(["v"]));
      equal(errorCode, ErrorCode.NONE);
      deepEqual(wishes, wished);
      client.io.close();
    }, {
      overridesOf: () => ({ "replica.socket.receive.buffer.bytes": `${set}` }),
    }));
}
