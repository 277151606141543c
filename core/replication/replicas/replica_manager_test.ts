// Replicated partitions on separate brokers: followers, acknowledgements, and what
// survives when brokers stop.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import {
  batchOf,
  produceOne,
  type TestBroker,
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

/** Three brokers, two of which must have each acknowledged record. */
const withThree = (test: (world: BrokerWorld) => Promise<void>) =>
  withBrokers(3, test, { overridesOf: () => ({ "min.insync.replicas": 2 }) });

function logEnd({ broker }: TestBroker, topic: string): number {
  return broker.partitions.find(topic, 0)?.log?.logEndOffset ?? -1;
}

function stateOf({ broker }: TestBroker, topic: string) {
  const { leaderId, isr } = broker.partitions.get(topic, 0).leadership;
  return { leaderId, isr: [...isr].sort() };
}

Deno.test("records acknowledged with acks=all are on all replicas, and survive their leader", () =>
  withThree(async (world) => {
    const { brokers } = world;
    await brokers[0].createTopic("t", { replicationFactor: 3 });
    const { leaderId, isr } = stateOf(brokers[0], "t");
    deepEqual(isr, [1, 2, 3]);
    const leader = brokers[leaderId - 1];
    const client = await leader.connect();
    for (const value of ["a", "b", "c"]) {
      const { errorCode } = await produceOne(client, "t", batchOf([value]));
      equal(errorCode, ErrorCode.NONE);
    }
    deepEqual(brokers.map((each) => logEnd(each, "t")), [3, 3, 3]);

    world.machines[leaderId - 1].crash("kill");
    const rest = brokers.filter((_, index) => index !== leaderId - 1);
    const [one] = rest;
    await until(world.host(leaderId === 1 ? 2 : 1), () => {
      const now = stateOf(one, "t");
      return now.leaderId !== leaderId && now.leaderId > 0 &&
        now.isr.length === 2;
    });
    const next = brokers[stateOf(one, "t").leaderId - 1];
    const again = await next.connect();
    const response = await produceOne(again, "t", batchOf(["d"]));
    equal(response.errorCode, ErrorCode.NONE);
    equal(response.baseOffset, 3);
    ok(rest.every((each) => logEnd(each, "t") === 4));
    world.machines[leaderId - 1].restart();
    await world.start(leaderId);
  }));

Deno.test("a broker that comes back catches up, and is in sync again", () =>
  withThree(async (world) => {
    const { brokers } = world;
    await brokers[0].createTopic("t", { replicationFactor: 3 });
    const { leaderId } = stateOf(brokers[0], "t");
    const offline = leaderId % 3 + 1;
    await brokers[offline - 1].stop();
    const leader = brokers[leaderId - 1];
    await until(
      world.host(leaderId),
      () => stateOf(leader, "t").isr.length === 2,
    );
    const client = await leader.connect();
    for (let i = 0; i < 5; i++) {
      const { errorCode } = await produceOne(client, "t", batchOf([`${i}`]));
      equal(errorCode, ErrorCode.NONE);
    }
    const back = await world.start(offline);
    await until(
      world.host(leaderId),
      () => stateOf(leader, "t").isr.length === 3,
    );
    equal(logEnd(back, "t"), 5);
  }));

Deno.test("a broker that was stopped leads again once it is in sync", () =>
  withThree(async (world) => {
    const { brokers } = world;
    await brokers[0].createTopic("t", { replicationFactor: 3 });
    const { leaderId } = stateOf(brokers[0], "t");
    const other = brokers[leaderId % 3];
    equal(await brokers[leaderId - 1].stop(), true);
    const whileOffline = stateOf(other, "t");
    ok(whileOffline.leaderId > 0 && whileOffline.leaderId !== leaderId);
    equal(whileOffline.isr.length, 2);
    await world.start(leaderId);
    await until(world.zk.host, () => stateOf(other, "t").leaderId === leaderId);
    deepEqual(stateOf(other, "t").isr, [1, 2, 3]);
  }));

Deno.test("brokers that share partitions stop in time without a coordinator", () =>
  withThree(async (world) => {
    const { brokers } = world;
    await brokers[0].createTopic("t", { replicationFactor: 3 });
    for (const name of ["b1", "b2", "b3"]) world.zk.net.partition(name, "zk");
    const startMs = world.zk.loop.nowMs;
    for (const each of brokers) await each.stop();
    ok(world.zk.loop.nowMs - startMs < 3 * 10_000);
    world.zk.net.heal();
    await Promise.all([1, 2, 3].map((id) => world.start(id)));
  }));

Deno.test("another broker takes over the partitions of a lost log directory", () =>
  withBrokers(3, async (world) => {
    const [one, ...others] = world.brokers;
    await one.createTopic("t", { partitionCount: 6, replicationFactor: 3 });
    // Not the controller, which knows its own directories.
    const lame = others.find(({ broker }) => !broker.cluster.isController)!;
    const { brokerId, partitions } = lame.broker;
    const findLed = () =>
      [...partitions].find(({ isLeader, log }) =>
        isLeader && log?.directoryPath === "/data/one"
      );
    await until(world.host(brokerId), () => findLed() !== undefined);
    const { partition: lost } = findLed()!;
    world.machines[brokerId - 1].disk.failNthCall(
      1,
      "io",
      ({ action, path }) => action === "sync" && path.startsWith("/data/one/"),
    );
    const client = await lame.connect();
    const rejected = await produceOne(client, "t", batchOf(["a"]), {
      partition: lost,
    });
    equal(rejected.errorCode, ErrorCode.KAFKA_STORAGE_ERROR);
    await world.untilAll(({ broker }) => {
      const { leaderId } = broker.partitions.get("t", lost).leadership;
      return leaderId !== brokerId && leaderId > 0;
    });
  }, {
    overridesOf: () => ({
      "log.dirs": "/data/one,/data/two",
      "log.flush.interval.messages": 1,
    }),
  }));

Deno.test("an acknowledgement waits for the disks of followers, not for their next long poll", () =>
  withBrokers(2, async (world) => {
    const [one] = world.brokers;
    // Each broker leads two, of which one has nothing new.
    await one.createTopic("t", { partitionCount: 4, replicationFactor: 2 });
    const { leaderId } = stateOf(one, "t");
    const client = await world.brokers[leaderId - 1].connect();
    await produceOne(client, "t", batchOf(["first"]));
    const startMs = world.zk.loop.nowMs;
    for (let i = 0; i < 10; i++) {
      const { errorCode } = await produceOne(client, "t", batchOf([`${i}`]));
      equal(errorCode, ErrorCode.NONE);
    }
    const tookMs = world.zk.loop.nowMs - startMs;
    ok(tookMs < 10 * 50, `${tookMs} ms`);
  }, { overridesOf: () => ({ "log.flush.interval.messages": 1 }) }));

Deno.test("a fetch from a diverged follower does not advance its progress (KAFKA-13141)", () =>
  withBrokers(2, async (world) => {
    const [one] = world.brokers;
    await one.createTopic("t", { replicationFactor: 2 });
    const { leaderId } = stateOf(one, "t");
    const leader = world.brokers[leaderId - 1];
    const client = await leader.connect();
    await produceOne(client, "t", batchOf(["a"]));
    const followerId = 3 - leaderId;
    world.machines[followerId - 1].crash("power");
    const { leadership, leaderState } = leader.broker.partitions.get(
      "t",
      0,
    );
    const asked = async (fetchOffset: number) => {
      await client.call(FETCH, 12, {
        replicaId: followerId,
        maxWaitMs: 0,
        minBytes: 1,
        sessionEpoch: -1,
        topics: [{
          topic: "t",
          partitions: [{
            partition: 0,
            currentLeaderEpoch: leadership.leaderEpoch,
            fetchOffset,
            lastFetchedEpoch: leadership.leaderEpoch,
            partitionMaxBytes: 1000,
          }],
        }],
      });
      return leaderState?.followers.get(followerId)?.endOffset;
    };
    equal(await asked(9), 1);
    equal(await asked(0), 0);
    world.machines[followerId - 1].restart();
    await world.start(followerId);
  }));

Deno.test("a new leader's first write does not wait for fetches that were sent before it led", () =>
  withThree(async (world) => {
    const [first] = world.brokers;
    const { clock } = world.host(1);
    const everywhere = { partitionCount: 3, replicationFactor: 3 };
    await first.createTopic("still", everywhere);
    for (const topic of ["a", "b", "c", "d"]) {
      await sleep(clock, 2130);
      await first.createTopic(topic, { replicationFactor: 3 });
      const leader = world.brokers[stateOf(first, topic).leaderId - 1];
      await until(world.host(1), () => logEnd(leader, topic) === 0);
      const client = await leader.connect();
      const startMs = clock.monotonicMs();
      const { errorCode } = await produceOne(client, topic, batchOf(["x"]));
      equal(errorCode, ErrorCode.NONE);
      const tookMs = clock.monotonicMs() - startMs;
      ok(tookMs < 100, `${tookMs} simulated ms`);
    }
  }));

for (const isController of [true, false]) {
  const broker = isController ? "the controller" : "another broker";
  Deno.test(`${broker} neither leads nor is in the ISR until it has created the log`, () =>
    withThree(async (world) => {
      const { cluster } = world.brokers.find(({ broker }) =>
        broker.cluster.isController === isController
      )!.broker;
      const id = cluster.brokerId;
      const otherId = id % 3 + 1;
      const { disk } = world.machines[id - 1];
      const create = (name: string, replicas: number[]) =>
        cluster.createTopic({ name, assignments: new Map([[0, replicas]]) });
      disk.failRandomly(1, "noSpace", ({ path }) =>
        path.endsWith("-0"));
      await create("leads", [id, otherId]);
      await create("follows", [otherId, id]);
      // It reports the missing leader, if the controller learns of it in time.
      await create("single", [id]).catch((error) =>
        match(error.message, /not all of its partitions have a leader/)
      );
      await sleep(world.zk.host.clock, 3000);
      for (const name of ["leads", "follows"]) {
        deepEqual(stateOf(world.broker(1), name), {
          leaderId: otherId,
          isr: [otherId],
        });
      }
      equal(stateOf(world.broker(1), "single").leaderId, -1);
      disk.clearFaults();
      await sleep(world.zk.host.clock, 30_000);
      for (const name of ["leads", "follows"]) {
        equal(stateOf(world.broker(1), name).isr.length, 2);
      }
      equal(stateOf(world.broker(1), "single").leaderId, id);
    }));
}

Deno.test("a replica whose log could not be created can be reassigned away and back", () =>
  withThree(async (world) => {
    const { cluster } = world.brokers.find(({ broker }) =>
      broker.cluster.isController
    )!.broker;
    const id = cluster.brokerId % 3 + 1;
    const leaderId = id % 3 + 1;
    const { disk } = world.machines[id - 1];
    const reassignTo = async (followerId: number) => {
      const replicas = [leaderId, followerId];
      await cluster.moveReplicas(new Map([["t", [{ index: 0, replicas }]]]));
      await sleep(world.zk.host.clock, 10_000);
      deepEqual(stateOf(world.broker(1), "t").isr, replicas.toSorted());
    };
    disk.failRandomly(1, "noSpace", ({ path }) => path.endsWith("/t-0"));
    await cluster.createTopic({
      name: "t",
      assignments: new Map([[0, [leaderId, id]]]),
    });
    await sleep(world.zk.host.clock, 3000);
    await reassignTo(cluster.brokerId);
    disk.clearFaults();
    await reassignTo(id);
  }));
