// How znode commands behave while no server responds, in virtual time.

import { equal, match, ok } from "node:assert/strict";
import { run } from "../../core/tools/cli/run.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { simHost } from "../../core/testing/sim/host.ts";
import { commands } from "../mod.ts";

const ADDRESS = "127.0.0.1:2181";

Deno.test("znode commands report which servers do not respond, then time out", async () => {
  await loadLazyModules();
  for (const isListening of [true, false]) {
    const sim = simHost(2);
    const { host } = sim;
    await sim.run(async () => {
      if (isListening) {
        await host.net.listen({ host: "127.0.0.1", port: 2181 }, () => {});
      }
      const startMs = host.clock.monotonicMs();
      const process = new FakeProcess();
      const words = ["zk", "ls", "/", "-z", ADDRESS, "--timeout", "7s"];
      equal(await run(words, { host, process, table: commands }), 7);
      const tookMs = host.clock.monotonicMs() - startMs;
      ok(tookMs >= 7000 && tookMs < 7500, `${tookMs}`);
      match(
        process.stderr,
        /^waiting for ZooKeeper at 127.0.0.1:2181: .+\nkq zk ls: Cannot reach ZooKeeper at 127.0.0.1:2181 within 7000 ms: .+\n$/,
      );
    });
  }
});

Deno.test("commands on an ensemble's servers report which of them do not respond", async () => {
  await loadLazyModules();
  const sim = simHost(2);
  const { host } = sim;
  await sim.run(async () => {
    await host.net.listen({ host: "127.0.0.1", port: 2181 }, () => {});
    const startMs = host.clock.monotonicMs();
    const process = new FakeProcess();
    const words = ["coordinator", "status", `${ADDRESS},127.0.0.1:2182`];
    equal(await run(words, { host, process, table: commands }), 1);
    const tookMs = host.clock.monotonicMs() - startMs;
    ok(tookMs >= 5000 && tookMs < 5500, `${tookMs}`);
    match(
      process.stderr,
      /^waiting for 127.0.0.1:2181: no response yet\nkq coordinator status: no quorum.*\n$/,
    );
  });
});
