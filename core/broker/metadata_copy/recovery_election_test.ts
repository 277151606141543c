// Elections after a metadata recovery, when brokers have lost their disks too.

import { deepEqual, equal } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import {
  batchOf,
  produceOne,
  until,
} from "../../testing/fixtures/broker_fixture.ts";
import { BrokerWorld } from "../../testing/fixtures/broker_world.ts";
import { ClusterCoordinator } from "../../testing/scenarios/cluster/coordinator.ts";
import { simHost } from "../../testing/sim/host.ts";

const WAIT_MS = 10_000;
const IDS = [1, 2, 3];

/** Loses the metadata and the `wiped` disks, and recovers with broker 3 and the `started` ones. */
type Recover = (wiped: number[], started: number[]) => Promise<void>;

const imageOf = (world: BrokerWorld) => world.broker(3).broker.cluster.image;
const stateOf = (world: BrokerWorld, topic = "t") =>
  imageOf(world).topics.get(topic)!.partitions[0];
const controllerOf = (world: BrokerWorld) =>
  world.broker(imageOf(world).controllerId).broker;
const lostTopics = (world: BrokerWorld) =>
  [...controllerOf(world).metrics.replication.losses.all()]
    .map(({ topic }) => topic).sort();
const untilInSync = (world: BrokerWorld) =>
  until(
    world.zk.host,
    () =>
      ["t", "unused"].map((topic) => stateOf(world, topic))
        .every(({ leader, isr }) => leader > 0 && isr.length === 2),
  );

/** Brokers 1 and 2 hold `t`, with one record, and `unused`, with none. */
async function withTopics(
  test: (world: BrokerWorld, recover: Recover) => Promise<void>,
): Promise<void> {
  const zk = simHost(1, { name: "zk" });
  const { host, loop, net } = zk;
  const machines = IDS.map((id) => simHost(id, { name: `b${id}`, loop, net }));
  await zk.run(async () => {
    const coordinator = new ClusterCoordinator(host, 500);
    await coordinator.start();
    const world = new BrokerWorld(zk, machines, () => ({
      "unclean.recovery.timeout.ms": WAIT_MS,
      "metadata.recovery.timeout.ms": 2000,
    }));
    for (const id of IDS) await world.start(id);
    await world.untilAll(({ broker }) => broker.cluster.image.brokers.has(3));
    const { cluster } = world.broker(1).broker;
    for (const name of ["t", "unused"]) {
      await cluster.createTopic({ name, assignments: new Map([[0, [1, 2]]]) });
    }
    await produceOne(await world.broker(1).connect(), "t", batchOf(["a"]));
    await test(world, async (wiped, started) => {
      await sleep(host.clock, 2000);
      for (const id of IDS) world.kill(id);
      for (const id of wiped) world.host(id).disk.removeTree("/data/logs");
      await coordinator.lose();
      await coordinator.start();
      await coordinator.beginRecovery(cluster.clusterId, () => {});
      for (const id of [3, ...started]) await world.start(id);
    });
    for (const each of world.brokers) await each.stop();
    await coordinator.lose();
  });
}

for (const event of ["nothing", "a restart", "a second recovery"]) {
  Deno.test(`An empty disk waits for the offline replica after a metadata recovery, followed by ${event}`, () =>
    withTopics(async (world, recover) => {
      await recover([1], [1]);
      await sleep(world.zk.host.clock, 2000);
      if (event === "a restart") {
        await world.broker(1).stop();
        await world.start(1);
      }
      if (event === "a second recovery") await recover([], [1]);
      await sleep(world.zk.host.clock, 3 * WAIT_MS);
      equal(stateOf(world).leader, -1);
      await world.start(2);
      await untilInSync(world);
      equal(world.broker(1).broker.logDirs.log("t", 0)!.logEndOffset, 1);
      deepEqual(lostTopics(world), []);
    }));
}

Deno.test("After a metadata recovery, a log with records ends the wait, and an empty one needs an unclean election", () =>
  withTopics(async (world, recover) => {
    await recover([], [1]);
    await sleep(world.zk.host.clock, 3 * WAIT_MS);
    equal(stateOf(world).leader, 1);
    const { cluster } = controllerOf(world);
    equal(cluster.waitingPartitionCount, 1);
    const topic = "unused";
    await cluster.electLeader({ topic, index: 0, election: "unclean" });
    await until(world.zk.host, () => stateOf(world, topic).leader === 1);
    deepEqual(lostTopics(world), []);
    await world.start(2);
  }));

Deno.test("After a metadata recovery, the loss of all replicas' disks is reported", () =>
  withTopics(async (world, recover) => {
    await recover([1, 2], [1, 2]);
    await untilInSync(world);
    deepEqual(lostTopics(world), ["t", "unused"]);
  }));

Deno.test("After a metadata recovery, the loss of the last ISR member's disk is reported even if it restarts", () =>
  withTopics(async (world, recover) => {
    // Broker 2 must learn the high watermark, which is the only evidence after the restart.
    await sleep(world.zk.host.clock, 2000);
    await world.broker(2).stop();
    await produceOne(await world.broker(1).connect(), "t", batchOf(["b"]));
    await recover([1], [1]);
    await sleep(world.zk.host.clock, 2000);
    await world.broker(1).stop();
    for (const id of [1, 2]) await world.start(id);
    await untilInSync(world);
    deepEqual(lostTopics(world), ["t"]);
  }));

Deno.test("After a metadata recovery, an uncommitted record outside the ISR is no sign of a loss", () =>
  withTopics(async (world, recover) => {
    await untilInSync(world);
    const client = await world.broker(1).connect();
    const log = world.broker(1).broker.logDirs.log("unused", 0)!;
    const append = log.append.bind(log);
    log.append = (bytes, options) => {
      queueMicrotask(() => world.kill(1));
      // The record must be in the file before the kill.
      return append(bytes, { ...options, mayDefer: false });
    };
    produceOne(client, "unused", batchOf(["a"])).catch(() => {});
    await until(world.zk.host, () => stateOf(world, "unused").leader === 2);
    equal(world.broker(2).broker.logDirs.log("unused", 0)!.logEndOffset, 0);
    await recover([], [1, 2]);
    await untilInSync(world);
    equal(world.broker(2).broker.logDirs.log("unused", 0)!.logEndOffset, 1);
    deepEqual(lostTopics(world), []);
  }));

for (const wiped of [[1], [1, 2]]) {
  Deno.test(`A minority of a recovered ISR waits or reports a loss, with wiped brokers ${wiped}`, () =>
    withTopics(async (world, recover) => {
      const { host } = world.zk;
      const name = "wide", assignments = new Map([[0, IDS]]);
      await world.broker(1).broker.cluster.createTopic({ name, assignments });
      const client = await world.broker(1).connect();
      await produceOne(client, name, batchOf(["a"]));
      await sleep(host.clock, 2000);
      world.kill(3);
      await sleep(host.clock, 8000);
      await produceOne(client, name, batchOf(["b"]));
      await recover(wiped, wiped);
      await sleep(host.clock, 3 * WAIT_MS);
      const isLost = wiped.includes(2);
      if (!isLost) {
        await world.broker(1).stop();
        await sleep(host.clock, 3 * WAIT_MS);
        for (const id of [1, 2]) await world.start(id);
      }
      await until(host, () => stateOf(world, name).leader > 0);
      equal(stateOf(world, name).leader, isLost ? 3 : 2);
      equal(lostTopics(world).includes(name), isLost);
    }));
}
