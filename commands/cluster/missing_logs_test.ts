// Health reports an only replica whose log is missing from log directories that are in use.

import { deepEqual, equal, match } from "node:assert/strict";
import { sleep } from "../../core/platform/host/host.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import {
  type KraftWorld,
  withKraftWorld,
} from "../../core/testing/fixtures/kraft_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";

await loadLazyModules();

const CASES: Record<string, [(world: KraftWorld) => unknown, string[]]> = {
  "a directory is removed from log.dirs": [
    (world) => world.settingsOf = () => ({ "log.dirs": "/a" }),
    ["t-1"],
  ],
  "a partition's folder is deleted": [
    (world) => world.machine(2).host.disk.removeTree("/a/t-0"),
    ["t-0"],
  ],
  "log.dirs is reordered": [
    (world) => world.settingsOf = () => ({ "log.dirs": "/b,/a" }),
    [],
  ],
};

for (const [name, [change, lost]] of Object.entries(CASES)) {
  Deno.test(`health names exactly the lost logs after ${name}`, () =>
    withKraftWorld({ 1: "broker,controller", 2: "broker" }, async (world) => {
      const kq = (line: string) =>
        runCommand([...line.split(" "), "-b", "n1:9092"], { host: world.host });
      world.settingsOf = () => ({ "log.dirs": "/a,/b" });
      await world.start();
      await world.untilSettled();
      await kq("topic create t --replica-assignment 2,2");
      await sleep(world.host.clock, 1000);
      world.nodes.delete(2);
      world.machine(2).crash("power");
      // The broker is still registered, so it leads a partition that it has never seen.
      await kq("topic create unseen --replica-assignment 2");
      world.machine(2).restart();
      change(world);
      await world.start([2]);
      await sleep(world.host.clock, 3000);
      const { exitCode, stdout } = await kq("cluster health");
      deepEqual(stdout.match(/\S+(?= starts again empty)/g) ?? [], lost);
      equal(exitCode, lost.length === 0 ? 0 : 1, stdout);
    }));
}

Deno.test("health names a log directory that has failed", () =>
  withKraftWorld({ 1: "broker,controller", 2: "broker" }, async (world) => {
    const kq = (line: string, stdin?: string) =>
      runCommand([...line.split(" "), "-b", "n1:9092"], {
        host: world.host,
        stdin,
      });
    world.settingsOf = () => ({ "log.dirs": "/a,/b" });
    await world.start();
    await world.untilSettled();
    await kq("topic create t --replica-assignment 1:2,1:2 -c flush.messages=1");
    await sleep(world.host.clock, 1000);
    world.machine(2).disk.failNthCall(
      1,
      "io",
      ({ action, path }) => action === "sync" && path.startsWith("/b/t-1/"),
    );
    equal((await kq("produce t --partition 1", "v\n")).exitCode, 0);
    await sleep(world.host.clock, 3000);
    const { exitCode, stdout } = await kq("cluster health");
    match(stdout, /broker 2: the log directory "\/b" is offline/);
    equal(exitCode, 1);
  }));
