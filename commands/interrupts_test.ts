// Commands that wait for a cluster exit soon after Ctrl-C, on a simulated host with no
// broker listening.

import { equal, ok } from "node:assert/strict";
import { run } from "../core/tools/cli/run.ts";
import { sleep } from "../core/platform/host/host.ts";
import { FakeProcess } from "../core/testing/fakes/fake_process.ts";
import { loadLazyModules } from "../core/testing/lazy_modules.ts";
import { simHost } from "../core/testing/sim/host.ts";
import { commands } from "./mod.ts";

const WAIT_MS = 8000;
const SOON_MS = 5000;

for (
  const line of [
    "consume t",
    "consume t --group g",
    "produce t",
    "produce t --transactional-id id",
    "perf produce t -n 10 -s 10",
    "perf consume t -n 10",
  ]
) {
  Deno.test(`kq ${line} exits soon after Ctrl-C if no broker is listening`, async () => {
    await loadLazyModules();
    const sim = simHost(1);
    const { host } = sim;
    await sim.run(async () => {
      const process = new FakeProcess({ stdin: "a\n" });
      const ended = run([...line.split(" "), "-b", "127.0.0.1:9092"], {
        host,
        process,
        table: commands,
      });
      await sleep(host.clock, WAIT_MS);
      process.signal("SIGINT");
      const fromMs = host.clock.monotonicMs();
      equal(await ended, 130);
      ok(host.clock.monotonicMs() - fromMs <= SOON_MS);
    });
  });
}
