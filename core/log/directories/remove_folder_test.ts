import { deepEqual, equal } from "node:assert/strict";
import { MIB } from "../../platform/base/units.ts";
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
