import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { sleep } from "../../../platform/host/host.ts";
import {
  testBroker,
  testImage,
  testPartition,
  testTopic,
} from "../../../testing/fixtures/image_fixture.ts";
import { simHost } from "../../../testing/sim/host.ts";
import { LeaderBalance } from "./leader_balance.ts";

const elsewhere = testPartition(0, [2, 1], { leader: 1, leaderEpoch: 4 });
const image = testImage([testBroker(1), testBroker(2)], [
  testTopic("t", [elsewhere, testPartition(1, [2, 1])]),
]);

Deno.test("a broker gets its leadership back once, and after that only at the periodic check", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const { clock } = sim.host;
    const settings = { isEnabled: false, everyMs: 5000, percentage: 49 };
    const balance = new LeaderBalance(clock, () => settings);
    const changes = (fenced: number[] = []) =>
      balance.decide(image, new Set(fenced)).map(({ index, state }) => [
        index,
        state.leader,
        state.leaderEpoch,
      ]);
    deepStrictEqual(changes(), []);
    settings.isEnabled = true;
    deepStrictEqual(changes(), [[0, 2, 5]]);
    await sleep(clock, 4999);
    deepStrictEqual(changes(), []);
    await sleep(clock, 1);
    deepStrictEqual(changes(), [[0, 2, 5]]);
    deepStrictEqual(changes(), []);
    await sleep(clock, 5000);
    deepStrictEqual(changes([2]), [], "it is about to stop");
    settings.percentage = 50;
    await sleep(clock, 5000);
    deepStrictEqual(changes(), [], "half of it may be elsewhere");
  });
});

Deno.test("the periodic check runs at the configured interval, and at least a second apart", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const { clock } = sim.host;
    const settings = { isEnabled: true, everyMs: 3000, percentage: 10 };
    let looks = 0;
    const stop = new LeaderBalance(clock, () => settings)
      .everyLook(() => looks++);
    await sleep(clock, 2999);
    strictEqual(looks, 0);
    settings.everyMs = 0;
    await sleep(clock, 1);
    strictEqual(looks, 1);
    await sleep(clock, 2500);
    strictEqual(looks, 3);
    stop();
    await sleep(clock, 5000);
    strictEqual(looks, 3);
  });
});
