import { equal, match } from "node:assert/strict";
import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { encodeBatch } from "../../core/platform/record/record_batch.ts";
import { FakeCluster } from "../../core/testing/fakes/fake_broker.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { simHost } from "../../core/testing/sim/host.ts";
import { run } from "../../core/tools/cli/run.ts";
import { commands } from "../mod.ts";

Deno.test("streams state distinguishes a missing key from an unreadable partition", async () => {
  await loadLazyModules();
  const sim = simHost(1);
  const fake = new FakeCluster(sim, 2);
  const { partitions } = fake.state.createTopic("app-counts-changelog", 2);
  partitions.forEach((partition, index) => {
    const key = encodeUtf8(`key${index}`), value = encodeUtf8("value");
    partition.leader = index + 1;
    partition.append(
      encodeBatch({ records: [{ timestampMs: 0, key, value }] }),
    );
  });
  const state = async (...args: string[]) => {
    const process = new FakeProcess({});
    const words = [
      "streams",
      "state",
      "app",
      "counts",
      ...args,
      "-b",
      fake.bootstrap,
    ];
    const code = await run(words, { host: sim.host, process, table: commands });
    return { code, stdout: process.stdout, stderr: process.stderr };
  };
  await sim.run(async () => {
    await fake.start();
    match((await state("other")).stderr, /counts has no key other/);
    // The broker stops after the end offsets were listed.
    partitions[1].read = () => {
      fake.broker(2).stop();
      return new Uint8Array();
    };
    const { code, stdout, stderr } = await state();
    equal(code, 5, stderr);
    match(stdout, /key0/);
    match(stderr, /incomplete: could not read app-counts-changelog:1 offset 0/);
  });
  fake.stop();
});
