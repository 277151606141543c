// If every disk is full, only the voters' reserves can record a deletion.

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

const RESERVE_PATH = "/data/coordinator/.reserve";
const BOTH = "broker,controller";
const ONE = { 1: BOTH } as const;
const THREE = { 1: BOTH, 2: BOTH, 3: BOTH } as const;

/** Starts the nodes, and collects what would make them exit. */
async function start(world: KraftWorld, failures: Error[]): Promise<void> {
  await world.start();
  for (const { node, running } of world.nodes.values()) {
    void Promise.race([node.failed, running!.failed]).then((error) =>
      failures.push(error)
    );
  }
  await world.untilSettled();
}

async function createTopic(world: KraftWorld, name: string): Promise<void> {
  await world.broker(1).cluster.createTopic({
    name,
    assignments: new Map([[0, world.ids]]),
  });
  await sleep(world.host.clock, 1000);
}

for (
  const [name, roles] of Object.entries({
    "one node": ONE,
    "three nodes": THREE,
  })
) {
  for (const end of ["no restart", "stop", "kill"] as const) {
    Deno.test(`a cluster on completely full disks deletes a topic (${name}, ${end})`, () =>
      withKraftWorld(roles, async (world) => {
        const disks = world.ids.map((id) => world.machine(id).disk);
        const fill = () => {
          for (const disk of disks) disk.capacityBytes = disk.usedBytes;
        };
        const failures: Error[] = [];
        await start(world, failures);
        await createTopic(world, "t");
        const batch = batchOf(["x".repeat(500_000)]);
        await produceOne(await world.connect(1), "t", batch);
        fill();
        await sleep(world.host.clock, 10_000);
        if (end === "stop") {
          await Promise.all(world.ids.map((id) => world.stop(id)));
        }
        if (end === "kill") { for (const id of world.ids) world.kill(id); }
        fill();
        if (end !== "no restart") await start(world, failures);
        fill();
        // An election writes files too.
        world.controller(world.leaderId()!)!.view!.peer!.role!.stop();
        await sleep(world.host.clock, 3000);
        fill();
        // More than the last block of the transaction log has room for.
        await world.controller(1)!.znodes
          .create("/change", new Uint8Array(10_000), "persistent");
        fill();
        await world.broker(1).cluster.deleteTopic({ name: "t" });
        await until(
          world.host,
          () =>
            disks.every((disk) =>
              disk.capacityBytes - disk.usedBytes > 400_000
            ),
        );
        deepEqual(failures, []);
      }));
  }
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
    equal(host.disk.stat(RESERVE_PATH)?.sizeBytes, MIB);
    deepEqual(failures, []);
  }));

for (const change of ["deleted", "emptied"] as const) {
  Deno.test(`a running node restores a reserve that an operator has ${change}`, () =>
    withKraftWorld(ONE, async (world) => {
      const { disk, host } = world.machine(1);
      await start(world, []);
      if (change === "deleted") host.disk.remove(RESERVE_PATH);
      else disk.writeFile(RESERVE_PATH, new Uint8Array());
      await createTopic(world, "t");
      equal(host.disk.stat(RESERVE_PATH)?.sizeBytes, MIB);
    }));
}
