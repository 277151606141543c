import { deepEqual, ok } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import {
  CONTROLLER_PORT,
  withKraftWorld,
} from "../../testing/fixtures/kraft_world.ts";

const BOTH = "broker,controller";

Deno.test("new nodes that start together all become voters", () =>
  withKraftWorld({ 1: BOTH, 2: BOTH, 3: BOTH, 4: BOTH }, async (world) => {
    const voterIds = () => world.controller(1)!.voters!.map(({ id }) => id);
    world.settingsOf = () => ({
      "controller.quorum.voters": "",
      "controller.quorum.bootstrap.servers": `n1:${CONTROLLER_PORT}`,
      "controller.quorum.auto.join.enable": "true",
    });
    await world.start([1]);
    world.machine(1).disk.syncDelayMs = 20;
    await world.start([2, 3, 4]);
    ok(voterIds().length < 4, "their first requests collide");
    await sleep(world.host.clock, 5000);
    deepEqual(voterIds(), [1, 2, 3, 4]);
  }));
