// How long idle servers take to stop, in virtual time.

import { equal, ok } from "node:assert/strict";
import { sleep } from "../core/platform/host/host.ts";
import { FakeProcess } from "../core/testing/fakes/fake_process.ts";
import { loadLazyModules } from "../core/testing/lazy_modules.ts";
import { simHost } from "../core/testing/sim/host.ts";
import { run } from "../core/tools/cli/run.ts";
import { commands } from "./mod.ts";

for (
  const line of [
    "broker start --override log.dirs=/data",
    "coordinator start --data /data",
  ]
) {
  Deno.test(`kq ${line} stops within a second of SIGTERM`, async () => {
    await loadLazyModules();
    const sim = simHost(1);
    const { host } = sim;
    await sim.run(async () => {
      const process = new FakeProcess();
      const running = run(line.split(" "), { host, process, table: commands });
      while (!process.stderr.includes("ready on")) {
        equal(
          await Promise.race([running, sleep(host.clock, 5)]),
          undefined,
          process.stderr,
        );
      }
      const startMs = host.clock.monotonicMs();
      process.signal("SIGTERM");
      equal(await running, 0);
      ok(host.clock.monotonicMs() - startMs < 1000);
    });
  });
}
