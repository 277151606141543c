import { deepEqual, equal, match } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { NO_LEADER } from "../../replication/metadata/cluster_image.ts";
import { batchOf, produceOne } from "../../testing/fixtures/broker_fixture.ts";
import {
  testImage,
  testPartition,
  testTopic,
} from "../../testing/fixtures/image_fixture.ts";
import {
  type KraftWorld,
  withKraftWorld,
} from "../../testing/fixtures/kraft_world.ts";
import { askHttp, requestBytes } from "../../testing/http_client.ts";
import { partitionsToRejoin } from "./readiness.ts";

const BOTH = "broker,controller";
const THREE = { 1: BOTH, 2: BOTH, 3: BOTH } as const;
const READY = "200 ready";

async function probe(
  world: KraftWorld,
  id: number,
  query = "in-sync",
): Promise<string> {
  const { status, body } = await world.nodes.get(id)!.running!
    .getLocally("/readyz", new URLSearchParams(query));
  return `${status} ${body}`.trim();
}

async function expectAllReady(world: KraftWorld): Promise<void> {
  await sleep(world.host.clock, 40_000);
  for (const id of world.ids) equal(await probe(world, id), READY);
}

async function startWithRecord(world: KraftWorld): Promise<void> {
  await world.start();
  await world.untilSettled();
  await world.broker(1).cluster.createTopic({
    name: "orders",
    assignments: new Map([[0, world.ids]]),
  });
  await expectAllReady(world);
  await produceOne(await world.connect(1), "orders", batchOf(["a"]));
}

Deno.test("only a partition that has a leader and counts on the broker delays readiness", () => {
  const image = testImage([], [testTopic("t", [
    testPartition(0, [1, 2], { isr: [1] }),
    testPartition(1, [1, 2], { isrEpochs: [5, 6] }),
    testPartition(2, [1, 2], { isr: [1], removingReplicas: [2] }),
    testPartition(3, [1, 2], { isrEpochs: [5, 7] }),
    testPartition(4, [1, 2], { isr: [1], leader: NO_LEADER }),
    testPartition(5, [1, 2], { isr: [1], addingReplicas: [2] }),
    testPartition(6, [1, 3], { isr: [1] }),
    testPartition(7, [2], { isrEpochs: [6] }),
  ])]);
  deepEqual(partitionsToRejoin(image, { id: 2, epoch: 7 }), [
    "t:0",
    "t:1",
    "t:2",
  ]);
});

for (const end of ["stop", "kill", "wipe"] as const) {
  Deno.test(`a broker is in sync only once it has rejoined the ISR (${end})`, () =>
    withKraftWorld(THREE, async (world) => {
      world.settingsOf = () => ({ "http.listeners": "127.0.0.1:9404" });
      await startWithRecord(world);
      await world[end === "kill" ? "kill" : "stop"](3);
      if (end === "wipe") world.wipe(3);
      const { host, net } = world.machine(3);
      for (const to of ["n1", "n2"]) net.blockPort("n3", to, 9092);
      await world.start([3]);
      const missing = "The broker has not rejoined the ISR of 1 partition";
      equal(await probe(world, 3), `503 ${missing} (orders:0).`);
      equal(await probe(world, 3, ""), READY);
      const remote = await askHttp(
        await host.net.connect({ host: "127.0.0.1", port: 9404 }),
        requestBytes("GET /readyz?in-sync", { Host: "other.example" }),
      );
      deepEqual([remote.status, remote.body.trim()], [503, `${missing}.`]);
      net.heal();
      await expectAllReady(world);
    }));
}

Deno.test("a voter is in sync only while it follows the quorum's leader", () =>
  withKraftWorld(THREE, async (world) => {
    await world.start();
    await world.untilSettled();
    const id = world.ids.find((each) => each !== world.leaderId())!;
    world.controller(id)!.view!.peer!.role!.stop();
    await sleep(world.host.clock, 0);
    match(await probe(world, id), /^503 .* controller has not caught up/);
    await expectAllReady(world);
  }));

Deno.test("a broker that was in sync stays ready when the other nodes fail", () =>
  withKraftWorld(THREE, async (world) => {
    await startWithRecord(world);
    for (const id of [2, 3]) world.kill(id);
    await sleep(world.host.clock, 60_000);
    match(await probe(world, 1, ""), /^503/);
    equal(await probe(world, 1), READY);
  }));

for (const roles of [{ 1: BOTH } as const, THREE]) {
  Deno.test(`all of ${Object.keys(roles).length} nodes are in sync after they restart together`, () =>
    withKraftWorld(roles, async (world) => {
      await startWithRecord(world);
      await Promise.all(world.ids.map((id) => world.stop(id)));
      await world.start();
      await expectAllReady(world);
    }));
}
