import { ok } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { withThreeNodes } from "../../testing/fixtures/three_nodes.ts";

Deno.test("a stopping controller accepts connections for as long as any broker names it", () =>
  withThreeNodes(async ({ world, kq }) => {
    await kq("topic create t --partitions 3");
    const { clock, net } = world.host;
    const clusters = [1, 2, 3].map((id) => world.broker(id).cluster);
    const stoppingId = clusters[0].image.controllerId;
    const stopped = world.stop(stoppingId);
    const isNamed = () =>
      clusters.some(({ image }) => image.controllerId === stoppingId);
    const endMs = clock.monotonicMs() + 5000;
    while (isNamed() && clock.monotonicMs() < endMs) await sleep(clock, 1);
    ok(!isNamed());
    // A client that has just read the old metadata still has time to connect.
    await sleep(clock, 100);
    (await net.connect({ host: `n${stoppingId}`, port: 9092 })).close();
    await stopped;
  }));
