// Consumers that read from a replica in their own rack.

import { deepEqual, equal, ok } from "node:assert/strict";
import { decodeUtf8 } from "../../platform/base/bytes.ts";
import { type Consumer, createConsumer } from "../../client/consumer.ts";
import {
  batchOf,
  produceOne,
  type TestClient,
  until,
} from "../../testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../testing/fixtures/broker_world.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  fetchRequest,
  fetchResponse,
} from "../../platform/wire/kafka/messages/fetch.ts";

const FETCH = [fetchRequest, fetchResponse] as const;

/** Three brokers, each in a rack of its own: `r1`, `r2`, `r3`. */
const withRacks = (test: (world: BrokerWorld) => Promise<void>) =>
  withBrokers(3, test, {
    overridesOf: (id) => ({
      "broker.rack": `r${id}`,
      "replica.selector.class":
        "org.apache.kafka.common.replica.RackAwareReplicaSelector",
    }),
  });

/** Creates a topic with some records; returns its leader and a follower. */
async function makeTopic(
  { brokers }: BrokerWorld,
): Promise<{ leaderId: number; followerId: number }> {
  await brokers[0].createTopic("t", { replicationFactor: 3 });
  const { leaderId } = brokers[0].broker.partitions.get("t", 0).leadership;
  await produceAll(await brokers[leaderId - 1].connect(), ["a", "b", "c"]);
  return { leaderId, followerId: leaderId % 3 + 1 };
}

async function produceAll(
  client: TestClient,
  values: readonly string[],
): Promise<void> {
  for (const value of values) {
    equal((await produceOne(client, "t", batchOf([value]))).errorCode, 0);
  }
}

async function fetchFrom(
  world: BrokerWorld,
  brokerId: number,
  { rack = "", offset = 0, version = 12, maxWaitMs = 0 },
) {
  const client = await world.broker(brokerId).connect();
  const { responses } = await client.call(FETCH, version, {
    maxWaitMs,
    minBytes: 1,
    topics: [{
      topic: "t",
      partitions: [{
        partition: 0,
        fetchOffset: offset,
        partitionMaxBytes: 100_000,
      }],
    }],
    forgottenTopicsData: [],
    rackId: rack,
  });
  const { errorCode, highWatermark, preferredReadReplica, records } =
    responses[0].partitions[0];
  return {
    errorCode,
    highWatermark,
    preferredReadReplica,
    hasRecords: (records?.length ?? 0) > 0,
  };
}

Deno.test("a leader names the replica in a consumer's rack, at once and without records", () =>
  withRacks(async (world) => {
    const { leaderId, followerId } = await makeTopic(world);
    const { clock } = world.zk.host;
    const beganMs = clock.monotonicMs();
    const rack = `r${followerId}`;
    for (const offset of [0, 3]) {
      const sent = { rack, offset, maxWaitMs: 10_000 };
      deepEqual(await fetchFrom(world, leaderId, sent), {
        errorCode: ErrorCode.NONE,
        highWatermark: 3,
        preferredReadReplica: followerId,
        hasRecords: false,
      });
    }
    ok(clock.monotonicMs() - beganMs < 1000);
    for (const other of ["", "elsewhere", `r${leaderId}`]) {
      const { hasRecords, preferredReadReplica } = await fetchFrom(
        world,
        leaderId,
        { rack: other },
      );
      deepEqual({ hasRecords, preferredReadReplica }, {
        hasRecords: true,
        preferredReadReplica: -1,
      });
    }
  }));

Deno.test("a follower serves consumers from Fetch 11 on, up to its high watermark", () =>
  withRacks(async (world) => {
    const { followerId } = await makeTopic(world);
    // The follower learns the latest high watermark from its next fetch response.
    const read = await fetchFrom(world, followerId, {
      offset: 2,
      maxWaitMs: 5000,
    });
    deepEqual(read, {
      errorCode: ErrorCode.NONE,
      highWatermark: 3,
      preferredReadReplica: -1,
      hasRecords: true,
    });
    const old = await fetchFrom(world, followerId, { version: 10 });
    equal(old.errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }));

Deno.test("a consumer with a rack reads there, and from the leader when that broker is gone", () =>
  withRacks(async (world) => {
    const { leaderId, followerId } = await makeTopic(world);
    const consumer = createConsumer(world.zk.host, {
      "bootstrap.servers": world.bootstrap,
      "client.rack": `r${followerId}`,
      "auto.offset.reset": "earliest",
    });
    consumer.assign([{ topic: "t", partition: 0 }]);
    deepEqual(await take(consumer, 3), ["a", "b", "c"]);
    const sentBytes = (id: number) =>
      world.broker(id).broker.metrics.allTopics.bytesOut.count;
    equal(sentBytes(leaderId), 0);
    ok(sentBytes(followerId) > 0);

    world.machines[followerId - 1].crash("kill");
    const client = await world.broker(leaderId).connect();
    // Seen once the controller knows that the follower is gone.
    await produceOne(client, "t", batchOf(["d"]), { acks: 1 });
    deepEqual(await take(consumer, 1), ["d"]);
    ok(sentBytes(leaderId) > 0);
    consumer.close();
    world.machines[followerId - 1].restart();
    await world.start(followerId);
    await until(
      world.host(leaderId),
      () =>
        world.broker(leaderId).broker.partitions.get("t", 0).leadership.isr
          .length === 3,
    );
  }));

async function take(consumer: Consumer, count: number): Promise<string[]> {
  const values: string[] = [];
  while (values.length < count) {
    for (const { records } of await consumer.poll(500)) {
      for (const { value } of records) values.push(decodeUtf8(value!));
    }
  }
  return values;
}
