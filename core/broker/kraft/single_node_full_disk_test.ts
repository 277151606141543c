// A single node has no other controller that could record a deletion for it.

import { deepEqual, equal, match } from "node:assert/strict";
import { MIB } from "../../platform/base/units.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  batchOf,
  produceOne,
  until,
} from "../../testing/fixtures/broker_fixture.ts";
import {
  type KraftWorld,
  withKraftWorld,
} from "../../testing/fixtures/kraft_world.ts";

const ONE = { 1: "broker,controller" } as const;

/** Starts the node, and collects what would make it exit. */
async function start(world: KraftWorld, failures: Error[]): Promise<void> {
  await world.start();
  const { node, running } = world.nodes.get(1)!;
  void Promise.race([node.failed, running!.failed]).then((error) =>
    failures.push(error)
  );
  await world.untilSettled();
}

async function createTopic(world: KraftWorld, name: string): Promise<void> {
  await world.broker(1).cluster.createTopic({
    name,
    assignments: new Map([[0, [1]]]),
  });
  await sleep(world.host.clock, 1000);
}

for (const end of ["no restart", "stop", "kill"] as const) {
  Deno.test(`a single node on a completely full disk deletes a topic (${end})`, () =>
    withKraftWorld(ONE, async (world) => {
      const { disk } = world.machine(1);
      const failures: Error[] = [];
      await start(world, failures);
      await createTopic(world, "t");
      const batch = batchOf(["x".repeat(500_000)]);
      await produceOne(await world.connect(1), "t", batch);
      disk.capacityBytes = disk.usedBytes;
      await sleep(world.host.clock, 10_000);
      if (end === "stop") await world.stop(1);
      if (end === "kill") world.kill(1);
      disk.capacityBytes = disk.usedBytes;
      if (end !== "no restart") await start(world, failures);
      disk.capacityBytes = disk.usedBytes;
      // More than the last block of the transaction log has room for.
      await world.controller(1)!.znodes
        .create("/change", new Uint8Array(10_000), "persistent");
      disk.capacityBytes = disk.usedBytes;
      await world.broker(1).cluster.deleteTopic({ name: "t" });
      await until(
        world.host,
        () => disk.capacityBytes - disk.usedBytes > 400_000,
      );
      deepEqual(failures, []);
    }));
}

Deno.test("a single node that has used up its reserve waits for space, and then reserves it again", () =>
  withKraftWorld(ONE, async (world) => {
    const { disk, host } = world.machine(1);
    const failures: Error[] = [];
    await start(world, failures);
    disk.capacityBytes = disk.usedBytes;
    world.controller(1)!.znodes
      .create("/large", new Uint8Array(2 * MIB), "persistent").catch(() => {});
    await sleep(world.host.clock, 30_000);
    match(world.lines.join("\n"), /until its disk has space/);
    disk.capacityBytes = Infinity;
    await sleep(world.host.clock, 20_000);
    await createTopic(world, "t");
    equal(host.disk.stat("/data/coordinator/.reserve")?.sizeBytes, MIB);
    deepEqual(failures, []);
  }));
