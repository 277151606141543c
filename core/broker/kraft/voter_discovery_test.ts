// One bootstrap name has the addresses of all nodes.

import { deepEqual, equal, match } from "node:assert/strict";
import { createAdmin } from "../../client/admin.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  type KraftWorld,
  withKraftWorld,
} from "../../testing/fixtures/kraft_world.ts";
import { loadLazyModules } from "../../testing/lazy_modules.ts";
import { bootstrapProblems } from "../../tools/connection/bootstrap_clusters.ts";

await loadLazyModules();

const BOTH = "broker,controller";
const THREE = { 1: BOTH, 2: BOTH, 3: BOTH } as const;

function publish(world: KraftWorld, ids: readonly number[]): void {
  world.machine(1).net.sharedNames.set("nodes", ids.map((id) => `n${id}`));
  world.settingsOf = () => ({
    "cluster.id": "same",
    "controller.quorum.voters": "",
    "controller.quorum.bootstrap.servers": "nodes:9093",
    "controller.quorum.auto.join.enable": "true",
    "default.replication.factor": 3,
  });
}

async function expectOneCluster(world: KraftWorld): Promise<void> {
  await world.untilSettled();
  await sleep(world.host.clock, 5000);
  for (const id of world.ids) {
    deepEqual(world.controller(id)!.voters!.map(({ host }) => host).sort(), [
      "n1",
      "n2",
      "n3",
    ]);
  }
}

Deno.test("nodes behind one name form one cluster, which a node with a new disk rejoins", () =>
  withKraftWorld(THREE, async (world) => {
    publish(world, [1, 2, 3]);
    await world.start();
    await expectOneCluster(world);
    await world.stop(1);
    world.wipe(1);
    await world.start([1]);
    await expectOneCluster(world);
  }));

Deno.test("nodes form one cluster if their addresses appear one by one", () =>
  withKraftWorld(THREE, async (world) => {
    publish(world, [1]);
    const first = world.start([1]);
    await sleep(world.host.clock, 15_000);
    equal(world.nodes.size, 0);
    match(
      world.lines.join("\n"),
      /the bootstrap name nodes leads only to this node/,
    );
    publish(world, [1, 2]);
    await Promise.all([first, world.start([2])]);
    publish(world, [1, 2, 3]);
    await world.start([3]);
    await expectOneCluster(world);
  }));

Deno.test("health tells clusters with the same id apart", () =>
  withKraftWorld({ 1: BOTH, 2: BOTH }, async (world) => {
    world.settingsOf = (id) => ({
      "cluster.id": "same",
      "controller.quorum.voters": `${id}@n${id}:9093`,
    });
    await world.start();
    const admin = createAdmin(world.host, {
      "bootstrap.servers": "n1:9092,n2:9092",
    });
    match(
      (await bootstrapProblems(admin)).join(),
      /n1:9092 to same with broker 1; n2:9092 to same with broker 2/,
    );
    admin.close();
  }));
