// Health reports a last in-sync replica whose log is missing or outdated, in log directories that are in use.

import { deepEqual, equal, match } from "node:assert/strict";
import { sleep } from "../../core/platform/host/host.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import {
  type KraftWorld,
  type Volume,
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

type Damage = (world: KraftWorld, snapshot: Volume) => void;

const LAST_MEMBER_CASES: Record<string, [Damage, string[]]> = {
  "keeps its disk": [() => {}, []],
  "loses a partition's folder": [
    (world) => world.machine(2).host.disk.removeTree("/data/pair-0"),
    ["pair-0"],
  ],
  "loses the folder of a partition that has another in-sync replica": [
    (world) => world.machine(2).host.disk.removeTree("/data/safe-0"),
    [],
  ],
  "returns to a snapshot from before its last run": [
    (world, snapshot) => world.restore(2, snapshot),
    ["later-0", "only-0", "pair-0"],
  ],
};

for (const [name, [damage, lost]] of Object.entries(LAST_MEMBER_CASES)) {
  Deno.test(`health names exactly the lost logs after the last ISR member ${name}`, () =>
    withKraftWorld(
      { 1: "broker,controller", 2: "broker", 3: "broker" },
      async (world) => {
        const kq = (line: string, stdin?: string) =>
          runCommand([...line.split(" "), "-b", "n1:9092"], {
            host: world.host,
            stdin,
          });
        const produce = async (topics: readonly string[]): Promise<void> => {
          for (const topic of topics) {
            equal((await kq(`produce ${topic}`, "v\n")).exitCode, 0);
          }
          await sleep(world.host.clock, 1000);
        };
        await world.start();
        await world.untilSettled();
        await kq("topic create only --replica-assignment 2");
        await kq("topic create pair --replica-assignment 2:3");
        await kq("topic create safe --replica-assignment 2:1");
        await produce(["only", "pair", "safe"]);
        await world.stop(2);
        const snapshot = world.snapshot(2);
        await world.start([2]);
        await kq("topic create later --replica-assignment 2");
        await sleep(world.host.clock, 5000);
        await world.stop(3);
        await produce(["later", "only", "pair", "safe"]);
        await world.stop(2);
        damage(world, snapshot);
        await world.start([2, 3]);
        await sleep(world.host.clock, 10_000);
        const { exitCode, stdout } = await kq("cluster health");
        const named = stdout.match(/\S+(?= (starts again|may have lost))/g);
        deepEqual(named?.toSorted() ?? [], lost, stdout);
        equal(exitCode, lost.length === 0 ? 0 : 1, stdout);
      },
    ));
}
