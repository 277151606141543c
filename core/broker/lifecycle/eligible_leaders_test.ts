// Elections when the ISR is gone: from the ELR, or by comparing logs.

import { deepEqual, equal, match } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { describeElr } from "../../replication/metadata/eligible_replicas.ts";
import {
  batchOf,
  produceOne,
  until,
} from "../../testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../testing/fixtures/broker_world.ts";

const WAIT_MS = 20_000;

/** Broker 4 holds no replica. */
const imageOf = (world: BrokerWorld) => world.broker(4).broker.cluster.image;
const stateOf = (world: BrokerWorld) =>
  imageOf(world).topics.get("t")!.partitions[0];

/** Stops brokers 3 and 2 in turn. Broker 3 has one record, brokers 2 and 1 have two. */
function withLastReplica(
  minIsr: number,
  test: (world: BrokerWorld) => Promise<void>,
): Promise<void> {
  return withBrokers(4, async (world) => {
    const { cluster } = world.broker(1).broker;
    await cluster.createTopic({
      name: "t",
      assignments: new Map([[0, [1, 3, 2]]]),
    });
    const client = await world.broker(1).connect();
    for (const id of [3, 2]) {
      await produceOne(client, "t", batchOf(["a"]));
      await sleep(world.zk.host.clock, 1000);
      await world.broker(id).stop();
    }
    await until(world.zk.host, () => stateOf(world).isr.length === 1);
    await test(world);
  }, {
    overridesOf: () => ({
      "min.insync.replicas": minIsr,
      "unclean.recovery.timeout.ms": WAIT_MS,
    }),
  });
}

async function stopLeader(
  world: BrokerWorld,
  how: "power" | "wipe",
): Promise<void> {
  const machine = world.machines[0];
  machine.crash("power", "lost");
  machine.restart();
  if (how === "wipe") machine.host.disk.removeTree("/data/logs");
  await until(world.zk.host, () => stateOf(world).leader === -1);
}

Deno.test("an ELR member leads without waiting for the last ISR member", () =>
  withLastReplica(2, async (world) => {
    const eligible = () => describeElr(stateOf(world), imageOf(world).brokers);
    deepEqual(eligible(), { eligibleLeaderReplicas: [2], lastKnownElr: [] });
    await stopLeader(world, "power");
    await world.start(2);
    await until(world.zk.host, () => stateOf(world).leader === 2);
    await world.start(3);
    await until(world.zk.host, () => stateOf(world).isr.length === 2);
    deepEqual(eligible().eligibleLeaderReplicas, []);
    await world.start(1);
  }));

Deno.test("after a power cut, the best live log leads once the wait is over", () =>
  withLastReplica(1, async (world) => {
    await world.broker(1).broker.logDirs.log("t", 0)!.flush();
    await stopLeader(world, "power");
    await world.start(1);
    await sleep(world.zk.host.clock, WAIT_MS - 2000);
    equal(stateOf(world).leader, -1);
    await sleep(world.zk.host.clock, 4000);
    deepEqual([stateOf(world).leader, stateOf(world).isRecovering], [1, true]);
    for (const id of [2, 3]) await world.start(id);
  }));

Deno.test("an empty disk never ends the wait; an unclean election does, and the loss is kept and reported", () =>
  withLastReplica(1, async (world) => {
    await stopLeader(world, "wipe");
    await world.start(1);
    await sleep(world.zk.host.clock, 2 * WAIT_MS);
    equal(stateOf(world).leader, -1);
    const controller = world.broker(imageOf(world).controllerId);
    const { cluster } = controller.broker;
    equal(cluster.waitingPartitionCount, 1);
    await cluster.electLeader({ topic: "t", index: 0, election: "unclean" });
    match(
      controller.lines.join("\n"),
      /from offset 0 on that only brokers 1, 3, 2 had are lost/,
    );
    await world.start(3);
    const { losses } = (await world.start(2)).broker.metrics.replication;
    await until(world.zk.host, () => losses.lostRecordCount === 2);
  }));

for (const how of ["wipe", "power"] as const) {
  Deno.test(`the controller reports a loss only if the last ISR member lost its disk: ${how}`, () =>
    withLastReplica(1, async (world) => {
      await produceOne(await world.broker(1).connect(), "t", batchOf(["b"]));
      await world.broker(1).broker.logDirs.log("t", 0)!.flush();
      await stopLeader(world, how);
      for (const id of [3, 2, 1]) await world.start(id);
      await until(world.zk.host, () => stateOf(world).isr.length === 3);
      const { metrics } = world.broker(imageOf(world).controllerId).broker;
      const losses = [...metrics.replication.losses.all()];
      equal(losses.length, how === "wipe" ? 1 : 0);
      for (const { message } of losses) {
        match(
          message,
          /empty log, so any records from offset 2 on that only broker 1 had/,
        );
      }
    }));
}

Deno.test("an unclean election takes the longest log, not the first replica", () =>
  withLastReplica(1, async (world) => {
    await stopLeader(world, "power");
    for (const id of [3, 2]) await world.start(id);
    const { cluster } = world.broker(imageOf(world).controllerId).broker;
    await cluster.electLeader({ topic: "t", index: 0, election: "unclean" });
    await until(world.zk.host, () => stateOf(world).leader === 2);
    await world.start(1);
  }));
