import { deepEqual, equal, throws } from "node:assert/strict";
import {
  appendTest,
  openTestLogs,
  testTopicConfig,
} from "../../testing/fixtures/log_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";

Deno.test("a new log never reuses a folder", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const config = testTopicConfig();
    const logs = await openTestLogs(sim.host, { topicConfig: config });
    const log = logs.createLog({
      topic: "orders",
      partition: 0,
      topicId: null,
      config,
    });
    appendTest(log, ["a"]);
    await log.flush();
    // This is how the folder appears on a file system that ignores case.
    const segment = "00000000000000000000.log";
    const bytes = sim.disk.readFile(`${log.place.path}/${segment}`);
    const folder = `${log.directoryPath}/Orders-0`;
    sim.host.disk.makeDirectory(folder);
    sim.disk.writeFile(`${folder}/${segment}`, bytes);
    throws(
      () =>
        logs.createLog({
          topic: "Orders",
          partition: 0,
          topicId: null,
          config,
        }),
      /it holds orders-0, because this file system ignores case/,
    );
    deepEqual(sim.disk.readFile(`${folder}/${segment}`), bytes);
    equal(log.isOnline, true);
    await logs.close();
  });
});
