import { deepStrictEqual } from "node:assert/strict";
import { openEmbeddedCoordinator } from "../../ensemble/embedded.ts";
import { simHost } from "../../testing/sim/host.ts";
import { reportLostDirectory, takeLostDirectories } from "./log_dir_events.ts";
import { ensureCluster } from "./registration.ts";

Deno.test("the controller is notified exactly once of each broker that has lost a directory", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const coordinator = await openEmbeddedCoordinator(sim.host, "/data");
    const znodes = await coordinator.connect();
    await ensureCluster(sim.host, znodes, null);
    for (const id of [3, 2, 3]) await reportLostDirectory(znodes, id);
    const path = "/log_dir_event_notification/log_dir_event_";
    const nonsense = new TextEncoder().encode("x");
    await znodes.create(path, nonsense, "persistentSequential");
    let watched = 0;
    const take = () => takeLostDirectories(znodes, () => watched++);
    deepStrictEqual([...await take()].sort(), [2, 3]);
    deepStrictEqual([...await take()], []);
    const before = watched;
    await reportLostDirectory(znodes, 1);
    deepStrictEqual([watched > before, [...await take()]], [true, [1]]);
    await coordinator.close();
  });
});
