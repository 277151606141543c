// A voter whose tree is corrupt takes the others', also if it leads.

import { deepEqual, equal, match } from "node:assert/strict";
import { writeSnapshot } from "../../ensemble/storage/snapshot_file.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  type KraftWorld,
  withKraftWorld,
} from "../../testing/fixtures/kraft_world.ts";

const BOTH = "broker,controller";
const THREE = { 1: BOTH, 2: BOTH, 3: BOTH } as const;

function storeOf(world: KraftWorld, id: number) {
  return world.controller(id)!.view!.store;
}

/** @returns The leader, which also wins every election among equal histories. */
async function start(world: KraftWorld): Promise<number> {
  await world.start();
  await world.untilSettled();
  await sleep(world.host.clock, 1500);
  equal(world.leaderId(), world.ids.at(-1));
  return world.ids.at(-1)!;
}

/** Corrupts the tree, and takes a snapshot of it, so that the files confirm it. */
async function corruptFiles(world: KraftWorld, id: number): Promise<void> {
  const { tree, files } = storeOf(world, id);
  const { lastZxid } = tree;
  world.corruptTree(id);
  tree.restoreZxid(lastZxid);
  await writeSnapshot(world.machine(id).host, files, tree, {});
}

async function expectRepaired(
  world: KraftWorld,
  setAsideIds: readonly number[],
): Promise<void> {
  await sleep(world.host.clock, 20_000);
  const ids = [...world.nodes.keys()];
  for (const id of ids) {
    equal(
      storeOf(world, id).tree.get("/brokers")!.version,
      0,
      `node ${id} is corrupt`,
    );
  }
  deepEqual(
    ids.filter((id) =>
      world.machine(id).disk.paths().some((path) => path.includes("/diverged-"))
    ),
    setAsideIds,
  );
  await world.broker(ids[0]).cluster.createTopic({
    name: "t",
    assignments: new Map([[0, ids]]),
  });
}

for (const offlineCount of [0, 1]) {
  Deno.test(`a leader with a corrupt tree reloads it from its files (${offlineCount} offline)`, () =>
    withKraftWorld(THREE, async (world) => {
      const leaderId = await start(world);
      if (offlineCount > 0) await world.stop(1);
      world.corruptTree(leaderId);
      // A node that follows afterwards also takes the new leader's tree.
      await expectRepaired(world, offlineCount === 0 ? [leaderId] : []);
      match(world.lines.join("\n"), /^3: .*was reloaded from them/m);
    }));
}

for (const roles of [THREE, { ...THREE, 4: BOTH, 5: BOTH } as const]) {
  Deno.test(`a leader with corrupt files is outvoted (${Object.keys(roles).length} voters)`, () =>
    withKraftWorld(roles, async (world) => {
      const leaderId = await start(world);
      await corruptFiles(world, leaderId);
      await expectRepaired(world, [leaderId]);
    }));
}

Deno.test("a leader with corrupt files concedes, also if the others cannot elect one of their own", () =>
  withKraftWorld(THREE, async (world) => {
    const leaderId = await start(world);
    const { net } = world.machine(1);
    net.partition("n1", "n2");
    await corruptFiles(world, leaderId);
    await sleep(world.host.clock, 15_000);
    net.heal();
    await expectRepaired(world, [leaderId]);
  }));

Deno.test("a follower with corrupt files is outvoted without an election", () =>
  withKraftWorld(THREE, async (world) => {
    const leaderId = await start(world);
    const { role } = world.controller(leaderId)!.view!.peer!;
    await corruptFiles(world, 1);
    await expectRepaired(world, [1]);
    equal(world.controller(leaderId)!.view!.peer!.role, role);
  }));

Deno.test("without a majority for either digest, the quorum goes on, and keeps the loser's files", () =>
  withKraftWorld(THREE, async (world) => {
    await start(world);
    await world.stop(1);
    await corruptFiles(world, 2);
    await expectRepaired(world, [2]);
  }));

Deno.test("a voter that responds to pings but confirms no digest does not count for the leader", () =>
  withKraftWorld(THREE, async (world) => {
    const leaderId = await start(world);
    // Like a voter that has diverged again right after it took the leader's tree.
    const { guard } = world.controller(1)!.view!.peer!;
    guard.compareDigest = () => {
      guard.isDifferent = true;
      return null;
    };
    world.corruptTree(leaderId);
    await expectRepaired(world, []);
  }));
