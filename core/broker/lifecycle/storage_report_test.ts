// What a broker reports at its start about records that its disk has lost.

import { deepEqual } from "node:assert/strict";
import {
  batchOf,
  produceOne,
  TestBroker,
} from "../../testing/fixtures/broker_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";

Deno.test("A missing folder of an only replica is reported, even if no checkpoint shows records", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const first = await TestBroker.start(sim.host);
    await first.createTopic("used");
    await first.createTopic("empty");
    await produceOne(await first.connect(), "used", batchOf(["a"]));
    await first.stop();
    sim.host.disk.removeTree("/data/logs/used-0");
    sim.host.disk.removeTree("/data/logs/empty-0");
    const second = await TestBroker.start(sim.host);
    await second.stop();
    deepEqual(second.lines.join("\n").match(/\S+(?= starts again empty)/g), [
      "used-0",
      "empty-0",
    ]);
  });
});
