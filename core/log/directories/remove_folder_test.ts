import { deepEqual, equal } from "node:assert/strict";
import { MIB } from "../../platform/base/units.ts";
import { queuedHost } from "../../testing/fixtures/queued_disk_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import { removeFolder } from "./remove_folder.ts";

Deno.test("large segments of a deleted log are unlinked off the event loop, then the rest", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const { disk } = sim.host;
    disk.makeDirectory("/t");
    for (
      const [name, size] of [["0.log", MIB], ["9.log", 1], [
        "9.index",
        1,
      ]] as const
    ) {
      const file = disk.open(`/t/${name}`, "create");
      file.writeAt(new Uint8Array(size), 0);
      file.close();
    }
    const unlinked: string[] = [];
    const unlink = disk.unlink.bind(disk);
    disk.unlink = (path) => unlink(path).then(() => void unlinked.push(path));
    await removeFolder(disk, "/t");
    deepEqual(unlinked, ["/t/0.log"]);
    equal(disk.stat("/t"), null);
    await removeFolder(disk, "/t");
  });
});

Deno.test("a folder is removed while retention is still unlinking one of its segments", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const { host: { disk }, writer } = await queuedHost(sim.host, "/data");
    disk.makeDirectory("/data/t");
    const file = disk.open("/data/t/0.log.deleted", "create");
    file.writeAt(new Uint8Array(MIB), 0);
    await writer.whenDone();
    sim.disk.writers!.hungPath = "/data";
    file.close();
    const removals = Promise.all([
      disk.unlink("/data/t/0.log.deleted"),
      removeFolder(disk, "/data/t"),
    ]);
    sim.disk.writers!.resume();
    await removals;
    await writer.whenDone();
    equal(sim.host.disk.stat("/data/t"), null);
  });
});
