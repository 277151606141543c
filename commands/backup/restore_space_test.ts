// `kq backup restore` compares its size with the free space first.

import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { run } from "../../core/tools/cli/run.ts";
import { commands } from "../mod.ts";
import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { values, withSites } from "../../core/testing/fixtures/mirror_world.ts";
import { mayFit } from "../../core/tools/backup/restore/disk_space.ts";

const RESTORE = "backup restore --from /b";

Deno.test("free space counts only where a replica can use it", () => {
  const partitions = Array(4).fill({ sizeBytes: 10, replicationFactor: 3 });
  equal(mayFit(partitions, [40, 40, 40]), true);
  equal(mayFit(partitions, [30, 30, 30, 30]), true);
  equal(mayFit(partitions, [900, 900, 39]), false);
  equal(mayFit([{ sizeBytes: 10, replicationFactor: 1 }], [9, 9]), false);
});

Deno.test("low disk space is a question on a terminal, needs --yes in a script, and is an error on request", () =>
  withSites({
    a: { "remote.log.storage.url": "/remote" },
    b: { "log.dirs.min.free.bytes": 0 },
  }, async ({ a, b, user: { host } }) => {
    await a.kq("topic create t -c remote.storage.enable=true");
    const lines = values("x".repeat(10_000), 10);
    await a.write("t", lines, "-z none");
    await a.kq("backup create --to /b");
    b.machines[0].host.disk.space = () => ({
      freeBytes: 50_000,
      totalBytes: 60_000,
    });
    for (const flags of ["--require-space --dry-run", "--require-space"]) {
      const { exitCode, stderr } = await b.attempt(`${RESTORE} ${flags}`);
      match(
        stderr,
        /does not fit.* t was tiered, so set remote.log.storage.url/,
      );
      equal(exitCode, 3);
    }
    const process = new FakeProcess({ stdin: "n\n", stdinIsTerminal: true });
    const args = `${RESTORE} -b ${b.bootstrap}`.split(" ");
    equal(await run(args, { host, process, table: commands }), 3);
    equal((await b.attempt(RESTORE)).exitCode, 2);
    deepEqual(await b.kq("topic list -o name"), []);
    for (const flags of ["--dry-run", "--yes"]) {
      const { exitCode, stderr } = await b.attempt(`${RESTORE} ${flags}`);
      match(stderr, /warning: the restore may fill the disks/);
      equal(exitCode, 0);
    }
    deepEqual(await b.read("t"), lines);
    // The space of a replaced or deleted topic is used again.
    const preview = `${RESTORE} --overwrite --dry-run`;
    doesNotMatch((await b.attempt(preview)).stderr, /replicas need/);
    await b.kq("topic delete t --yes");
    doesNotMatch((await b.attempt(preview)).stderr, /replicas need/);
  }));
