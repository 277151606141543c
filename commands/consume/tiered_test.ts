// `kq consume` of offsets that are only in an object store that fails.

import { equal, match } from "node:assert/strict";
import { run } from "../../core/tools/cli/run.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { TieredWorld } from "../../core/testing/fixtures/tiered_world.ts";
import { commands } from "../mod.ts";

const REASON = "t:0: its leader cannot read offset 0: tiered storage or a disk";

for (const state of ["down", "hanging"] as const) {
  Deno.test(`consume reports a store that is ${state}, and gives up or continues`, () => {
    const world = new TieredWorld(7, 1, {});
    const consume = (flags: string) => {
      const process = new FakeProcess();
      const words = `consume t ${flags} -b ${world.bootstrap}`.split(" ");
      const { host } = world.zk;
      return { process, ended: run(words, { host, process, table: commands }) };
    };
    return world.run(async () => {
      await world.createTiered([1]);
      world.append(1, "v");
      await world.untilRemote(1);
      Object.assign(world.bucket.faults, { state, hangMs: 20_000 });
      const bounded = consume("--until-end");
      equal(await bounded.ended, 5);
      match(
        bounded.process.stderr,
        /t:0 offsets 0 to 1 \(gave up after 10000 ms: its leader cannot read offset 0/,
      );
      const { process, ended } = consume("-n 1 --timeout 5m");
      await world.sleep(30_000);
      world.bucket.heal();
      equal(await ended, 0);
      equal(process.stdout.trim(), "v");
      match(process.stderr, RegExp(`^waiting: ${REASON}[^\\n]*\\n$`));
    });
  });
}
