import { equal, match } from "node:assert/strict";
import { createAdmin } from "../../client/admin.ts";
import {
  CONTROLLER_PORT,
  withKraftWorld,
} from "../../testing/fixtures/kraft_world.ts";
import { loadLazyModules } from "../../testing/lazy_modules.ts";
import { probeVoters, quorumLoss } from "./voter_removal.ts";

await loadLazyModules();

const BOTH = "broker,controller";

Deno.test("the quorum needs the voter that connects the two ends of a cut link", () =>
  withKraftWorld({ 1: BOTH, 2: BOTH, 3: BOTH }, async (world) => {
    await world.start();
    await world.untilSettled();
    const leaderId = world.leaderId()!;
    const [a, b] = world.ids.filter((id) => id !== leaderId);
    const { net } = world.machine(a);
    const admin = createAdmin(world.host, { "bootstrap.servers": "n1:9092" });
    net.blockPort(`n${a}`, `n${b}`, CONTROLLER_PORT);
    net.blockPort(`n${b}`, `n${a}`, CONTROLLER_PORT);
    const voters = await probeVoters(admin);
    match(
      quorumLoss(voters, [leaderId]) ?? "",
      new RegExp(`voters ${a}, ${b} cannot all reach each other`),
    );
    equal(quorumLoss(voters, [a]), null);
    net.heal();
    equal(quorumLoss(await probeVoters(admin), [leaderId]), null);
    await admin.close();
  }));
