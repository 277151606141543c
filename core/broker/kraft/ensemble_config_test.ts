import { equal, ok } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { withKraftWorld } from "../../testing/fixtures/kraft_world.ts";

/** The number of new snapshot files after a node has created 20 topics. */
async function snapshotCount(
  settings: Readonly<Record<string, string>>,
): Promise<number> {
  let count = 0;
  await withKraftWorld({ 1: "broker,controller" }, async (world) => {
    world.settingsOf = () => settings;
    await world.start([1]);
    await world.untilSettled();
    const snapshots = (): string[] =>
      world.machine(1).disk.paths().filter((path) => /\/snapshot\./.test(path));
    const before = snapshots();
    for (let index = 0; index < 20; index++) {
      await world.broker(1).cluster.createTopic({
        name: `t${index}`,
        assignments: new Map([[0, [1]]]),
      });
    }
    await sleep(world.host.clock, 1000);
    count = snapshots().filter((path) => !before.includes(path)).length;
  });
  return count;
}

Deno.test("metadata.log.max.record.bytes.between.snapshots triggers snapshots", async () => {
  equal(await snapshotCount({}), 0);
  ok(
    await snapshotCount({
      "metadata.log.max.record.bytes.between.snapshots": "2048",
    }) > 0,
  );
});
