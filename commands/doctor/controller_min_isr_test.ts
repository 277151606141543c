import { doesNotMatch, equal, match } from "node:assert/strict";
import { commands } from "../mod.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import {
  type Settings,
  withKraftWorld,
} from "../../core/testing/fixtures/kraft_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { run } from "../../core/tools/cli/run.ts";

await loadLazyModules();

Deno.test("doctor notes a min.insync.replicas that only the controller sets, and its remedy works", () =>
  withKraftWorld({ 1: "controller", 2: "broker" }, async (world) => {
    const { host } = world;
    const kq = async (line: string): Promise<string> => {
      const process = new FakeProcess({});
      const words = `${line} -b n2:9092`.split(" ");
      equal(
        await run(words, { host, process, table: commands }),
        0,
        process.stderr,
      );
      return process.stdout;
    };
    world.settingsOf = (id): Settings =>
      id === 1 ? { "min.insync.replicas": 2 } : {};
    await world.start();
    const doctor = "doctor --only voter-metadata -o json";
    const report = await kq(doctor);
    match(report, /controller sets min.insync.replicas=2, .* 1 on broker 2;/);
    await kq(/run kq ([^"]+)/.exec(report)![1]);
    await sleep(host.clock, 1000);
    doesNotMatch(await kq(doctor), /controller sets/);
  }));
