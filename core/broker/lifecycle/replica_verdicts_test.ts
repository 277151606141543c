// What a broker reports at its start about records that its disk has lost.

import { deepEqual, equal, match } from "node:assert/strict";
import {
  batchOf,
  produceOne,
  TestBroker,
} from "../../testing/fixtures/broker_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import { sleep } from "../../platform/host/host.ts";
import { writeFileUnsynced } from "../../platform/host/replace_file.ts";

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

Deno.test("The loss of a log's end is reported as a lower bound", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const first = await TestBroker.start(sim.host);
    await first.createTopic("t");
    await produceOne(await first.connect(), "t", batchOf(["a", "b"]));
    await first.stop();
    const path = `/data/logs/t-0/${"0".repeat(20)}.log`;
    writeFileUnsynced(sim.host.disk, path, new Uint8Array());
    const second = await TestBroker.start(sim.host);
    await second.stop();
    match(
      second.lines.join("\n"),
      /t-0 lost at least the acknowledged offsets 0 to 1:/,
    );
  });
});

for (const cause of ["an empty disk", "a deleted folder", "a finished move"]) {
  Deno.test(`A move's copy without its source is reported unless it is complete: ${cause}`, async () => {
    const sim = simHost(1);
    await sim.run(async () => {
      const { disk } = sim.host;
      const start = () =>
        TestBroker.start(sim.host, {
          "log.dirs": "/data/logs,/data/two",
        });
      const first = await start();
      await first.createTopic("a");
      await first.createTopic("t");
      await produceOne(await first.connect(), "t", batchOf(["a"]));
      const isFinished = cause === "a finished move";
      if (isFinished) {
        first.broker.logDirs.moves.move(
          { topic: "t", partition: 0 },
          "/data/logs",
        );
        await sleep(sim.host.clock, 1000);
      }
      await first.stop();
      disk.rename(
        isFinished ? "/data/logs/t-0" : "/data/two/t-0",
        `/data/logs/t-0.${"0a".repeat(16)}-future`,
      );
      if (cause === "an empty disk") disk.removeTree("/data/two");
      const second = await start();
      equal(second.broker.logDirs.log("t", 0)!.logEndOffset, 1);
      await second.stop();
      equal(
        /t-0 may have lost acknowledged records: only an unfinished copy/.test(
          second.lines.join("\n"),
        ),
        !isFinished,
      );
    });
  });
}
