// How `kq consume` behaves when no records arrive, on a simulated cluster with virtual
// time.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { run } from "../../core/tools/cli/run.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { encodeBatch } from "../../core/platform/record/record_batch.ts";
import { FakeCluster } from "../../core/testing/fakes/fake_broker.ts";
import type { FakePartition } from "../../core/testing/fakes/fake_cluster.ts";
import { serveGroups } from "../../core/testing/fakes/fake_group.ts";
import {
  FakeProcess,
  type FakeProcessOptions,
} from "../../core/testing/fakes/fake_process.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { type SimHost, simHost } from "../../core/testing/sim/host.ts";
import { commands } from "../mod.ts";

interface Running {
  readonly process: FakeProcess;
  readonly ended: Promise<number>;
}

interface Scene {
  readonly sim: SimHost;
  readonly fake: FakeCluster;
  readonly partition: FakePartition;
  consume(flags: string, options?: FakeProcessOptions): Running;
}

async function scene(job: (scene: Scene) => Promise<void>): Promise<void> {
  await loadLazyModules();
  const sim = simHost(1);
  const fake = new FakeCluster(sim, 2);
  const [partition] = fake.state.createTopic("t").partitions;
  serveGroups(fake, fake.broker(2));
  await sim.run(async () => {
    await fake.start();
    await job({
      sim,
      fake,
      partition,
      consume(flags, options = {}) {
        const process = new FakeProcess(options);
        const words = ["consume", ...flags.split(" "), "-b", fake.bootstrap];
        const ended = run(words, { host: sim.host, process, table: commands });
        return { process, ended };
      },
    });
  });
  fake.stop();
}

function fill(partition: FakePartition, ...values: string[]): void {
  for (const text of values) {
    const value = new TextEncoder().encode(text);
    const records = [{ timestampMs: 0, key: null, value }];
    partition.append(encodeBatch({ records }));
  }
}

const ENDLESS =
  "reading new records until Ctrl-C; --until-end stops at the current end\n";

Deno.test("consume reports once what it is waiting for, continues, and ends with --timeout", () =>
  scene(async ({ sim, fake, partition, consume }) => {
    const { clock } = sim.host;
    fill(partition, "a");
    const { process, ended } = consume("t --timeout 20s");
    await sleep(clock, 1000);
    fake.state.moveLeader("t", 0, -1);
    await sleep(clock, 2000);
    equal(process.stderr, ENDLESS);
    await sleep(clock, 8000);
    const word = "waiting: t:0: Partition 0 of topic t has no leader at the " +
      "moment\n";
    equal(process.stderr, ENDLESS + word);
    fake.state.moveLeader("t", 0, 2);
    fill(partition, "b");
    await sleep(clock, 2000);
    equal(process.stdout, "a\nb\n");
    fake.state.moveLeader("t", 0, -1);
    const lostAtMs = clock.monotonicMs();
    equal(await ended, 5);
    const waitedMs = clock.monotonicMs() - lostAtMs;
    ok(waitedMs > 19_000 && waitedMs < 23_000, `${waitedMs}`);
    match(
      process.stderr,
      /^reading .*\n(waiting: .*\n){2}kq consume: gave up after 20000 ms: t:0: .*no leader/,
    );
  }));

Deno.test("consume with an end gives up after ten seconds; without one it keeps waiting", () =>
  scene(async ({ sim, fake, partition, consume }) => {
    fill(partition, "a");
    const bounded = consume("t -n 5");
    const open = consume("t");
    await sleep(sim.host.clock, 1000);
    fake.state.topics.delete("t");
    equal(await bounded.ended, 4);
    match(bounded.process.stderr, /gave up .*t:0: Topic t does not exist\n$/);
    await sleep(sim.host.clock, 60_000);
    equal(
      open.process.stderr,
      `${ENDLESS}waiting: t:0: Topic t does not exist\n`,
    );
    const recreated = fake.state.createTopic("t", 2).partitions;
    fill(recreated[0], "b", "c");
    fill(recreated[1], "d");
    await sleep(sim.host.clock, 10_000);
    const lines = open.process.stdout.trim().split("\n");
    deepEqual([lines[0], lines.slice(1).sort()], ["a", ["b", "c", "d"]]);
    open.process.signal("SIGINT");
    equal(await open.ended, 130);
  }));

Deno.test("consume reports records held back by an open transaction", () =>
  scene(async ({ sim, partition, consume }) => {
    fill(partition, "a", "b");
    partition.lastStableOffset = 1;
    const { process, ended } = consume(
      "t --isolation-level read_committed -n 2",
    );
    await sleep(sim.host.clock, 30_000);
    equal(
      process.stderr,
      "waiting: t:0: an open transaction holds back 1 offset\n",
    );
    partition.lastStableOffset = null;
    equal(await ended, 0);
    equal(process.stdout, "a\nb\n");
  }));

Deno.test("consume reads new partitions, and new topics of a pattern, from their start", () =>
  scene(async ({ sim, fake, partition, consume }) => {
    fill(partition, "a");
    const named = consume("t -s latest");
    const pattern = consume("t.* -r -s latest");
    await sleep(sim.host.clock, 1000);
    const other = fake.state.createTopic("t2").partitions[0];
    fill(other, "b");
    const { partitions } = fake.state.topics.get("t")!;
    const added = fake.state.createTopic("x").partitions[0];
    partitions.push(added);
    fill(added, "c");
    await sleep(sim.host.clock, 12_000);
    equal(named.process.stdout, "c\n");
    deepEqual(pattern.process.stdout.trim().split("\n").sort(), ["b", "c"]);
    for (const { process, ended } of [named, pattern]) {
      process.signal("SIGINT");
      equal(await ended, 130);
    }
  }));

Deno.test("consume ends when its output pipe closes, even if no records arrive", () =>
  scene(async ({ partition, consume }) => {
    fill(partition, "a", "b");
    for (const flags of ["t", "t -g g"]) {
      const { process, ended } = consume(flags, { stdoutCapacityBytes: 4 });
      process.loseReader();
      equal(await ended, 0);
      equal(process.stderr, flags === "t" ? ENDLESS : "");
    }
  }));

Deno.test("a member with blocked output stays in the group, then leaves and reports it", () =>
  scene(async ({ sim, partition, consume }) => {
    fill(partition, "a", "b");
    const { process, ended } = consume(
      "t -g g -X max.poll.interval.ms=60000",
    );
    process.holdStdout();
    await sleep(sim.host.clock, 50_000);
    const slow = "waiting for standard output, which is blocked\n";
    equal(process.stderr, slow);
    await sleep(sim.host.clock, 20_000);
    equal(
      process.stderr,
      `${slow}left group g because standard output was blocked; uncommitted ` +
        "records will be delivered again\n",
    );
    process.signal("SIGTERM");
    equal(await ended, 143);
    equal(process.stdout, "");
    match(process.stderr, /interrupted while standard output was blocked/);
    // Nothing was committed, so that the next member prints all.
    const next = consume("t -g g -n 2");
    equal(await next.ended, 0);
    equal(next.process.stdout, "a\nb\n");
  }));

Deno.test("consume --group commits its start before it prints", async () => {
  for (const [start, rest] of [["latest", "c"], ["-1", "b c"]]) {
    await scene(async ({ sim, partition, consume }) => {
      fill(partition, "a", "b");
      const { process, ended } = consume(`t -g g -s ${start}`);
      process.holdStdout();
      // Less than the commit interval.
      await sleep(sim.host.clock, 2000);
      fill(partition, "c");
      await sleep(sim.host.clock, 1000);
      process.signal("SIGTERM");
      await ended;
      const next = consume("t -g g -s latest --until-end");
      equal(await next.ended, 0);
      equal(next.process.stdout.trim().replaceAll("\n", " "), rest);
    });
  }
});

Deno.test("consume --group reports records that were deleted before it read them", () =>
  scene(async ({ sim, partition, consume }) => {
    fill(partition, ...Array.from({ length: 200 }, (_, index) => `${index}`));
    const flags = "t -g g --until-end -X max.partition.fetch.bytes=1";
    const during = consume(flags);
    while (during.process.stdout === "") await sleep(sim.host.clock, 1);
    partition.logStartOffset = 199;
    equal(await during.ended, 1);
    match(
      during.process.stderr,
      /incomplete: .*t:0 offsets \d+ to 198 .*deleted/,
    );
    match(during.process.stdout, /\n199\n$/);

    fill(partition, "a", "b", "c");
    partition.logStartOffset = 202;
    const before = consume(flags);
    equal(await before.ended, 0);
    match(before.process.stderr, /warning: t:0 offsets 200 to 201: .*deleted/);
    equal(before.process.stdout, "c\n");
  }));
