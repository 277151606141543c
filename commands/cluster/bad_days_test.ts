// What commands report about a wiped disk, a paused broker and an offline partition.

import {
  deepEqual,
  doesNotMatch,
  equal,
  match,
  ok,
  rejects,
} from "node:assert/strict";
import { run } from "../../core/tools/cli/run.ts";
import { sleep } from "../../core/platform/host/host.ts";
import {
  batchOf,
  produceOne,
} from "../../core/testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../core/testing/fixtures/broker_world.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { commands } from "../mod.ts";

await loadLazyModules();

async function runOn(world: BrokerWorld, id: number, words: string[]) {
  const process = new FakeProcess({});
  const host = world.host(id);
  const code = await run(words, { host, process, table: commands });
  return { code, stdout: process.stdout, stderr: process.stderr };
}

const kq = (world: BrokerWorld, line: string, ...more: string[]) =>
  runOn(world, 1, [...line.split(" "), ...more, "-b", "b1:9092"]);

/** Broker 2 or 3, whichever is not the controller. */
const victimOf = (world: BrokerWorld) =>
  world.broker(1).broker.cluster.image.controllerId === 2 ? 3 : 2;

/** Partition 0 of topic `t` is on broker 1, and partition 1 on the victim. Each has a record. */
function withTopic(
  test: (world: BrokerWorld, victim: number) => Promise<void>,
): Promise<void> {
  return withBrokers(3, async (world) => {
    const victim = victimOf(world);
    await world.createTopic("t", [1, victim]);
    await sleep(world.zk.host.clock, 500);
    for (const [partition, id] of [1, victim].entries()) {
      const client = await world.broker(id).connect();
      await produceOne(client, "t", batchOf([`{"n":${partition}}`]), {
        partition,
      });
    }
    await test(world, victim);
  }, { overridesOf: () => ({ "zookeeper.session.timeout.ms": 10_000 }) });
}

Deno.test("health and doctor report an only replica on a wiped disk, and no new partition", () =>
  withTopic(async (world, id) => {
    await world.broker(id).stop();
    await rejects(
      world.broker(1).broker.cluster.createTopic({
        name: "new",
        assignments: new Map([[0, [id]]]),
      }),
      /is created, but not all of its partitions have a leader/,
    );
    world.host(id).disk.removeTree("/data/logs");
    const { lines } = await world.start(id);
    await sleep(world.zk.host.clock, 3000);
    match(lines.join("\n"), /t-1 starts again empty/);
    const health = await kq(world, "cluster health");
    equal(health.code, 1);
    deepEqual(health.stdout.match(/\S+ starts again/g), ["t-1 starts again"]);
    match((await kq(world, "doctor --only data")).stdout, /t-1 starts again/);
    await world.broker(id).stop();
    await world.start(id);
    await sleep(world.zk.host.clock, 3000);
    equal((await kq(world, "cluster health")).code, 1);
    await kq(world, "cluster losses --acknowledge");
    equal((await kq(world, "cluster health")).code, 0);
  }));

Deno.test("wait cluster --healthy prints the lost records, and waits for their acknowledgement", () =>
  withTopic(async (world, id) => {
    await world.broker(id).stop();
    world.host(id).disk.removeTree("/data/logs");
    const waiting = kq(world, "wait cluster --healthy --for 2m");
    await sleep(world.zk.host.clock, 15_000);
    await world.start(id);
    await sleep(world.zk.host.clock, 15_000);
    await kq(world, "cluster losses --acknowledge");
    const { code, stderr } = await waiting;
    match(stderr, /^waiting: .*\nwaiting: .*t-1 starts again empty/);
    equal(code, 0);
  }));

Deno.test("health and doctor name a paused broker, and the true timeout", () =>
  withTopic(async (world, id) => {
    for (const line of ["cluster health", "doctor --only health --only data"]) {
      world.machines[id - 1].stall(5000);
      const { code, stdout } = await kq(world, line);
      equal(code, 1);
      match(stdout, new RegExp(`broker ${id} does not respond: .* 3000 ms`));
      doesNotMatch(stdout, /within 1 ms/);
      await sleep(world.zk.host.clock, 10_000);
    }
  }));

Deno.test("consume --group reads the partitions that have a leader, with a warning", () =>
  withTopic(async (world, id) => {
    await world.broker(id).stop();
    const ended = await kq(world, "consume t --group g --until-end");
    deepEqual([ended.code, ended.stdout], [1, '{"n":0}\n'], ended.stderr);
    match(ended.stderr, /the result is incomplete: could not read t:1/);
    match(ended.stderr, /skipping partitions that have no leader: t:1/);
    const open = await kq(world, "consume t --group h --idle-timeout 20s");
    equal(open.stdout, '{"n":0}\n');
    match(open.stderr, /t:1: .*no leader/);
    await world.start(id);
    const rest = await kq(world, "consume t --group g --until-end");
    equal(rest.stdout, '{"n":1}\n');
  }));

Deno.test("consume --until-end with an offline partition prints the rest and fails", () =>
  withTopic(async (world, id) => {
    await world.broker(id).stop();
    for (const [flag, expected] of [["", 1], [" --allow-partial", 0]]) {
      const { code, stdout, stderr } = await kq(
        world,
        `consume t --until-end${flag}`,
      );
      deepEqual([code, stdout], [expected, '{"n":0}\n'], stderr);
      match(stderr, /the result is incomplete: could not read t:1 \(no leader/);
    }
  }));

Deno.test("a SELECT with an offline partition prints the rest and fails; a copy writes nothing", () =>
  withTopic(async (world, id) => {
    await world.broker(id).stop();
    const sql = (text: string) => kq(world, "sql --until-end -o ndjson", text);
    for (const text of ["select n from t", "select max(n) as n from t"]) {
      const { code, stdout, stderr } = await sql(text);
      deepEqual([code, stdout.toLowerCase()], [1, '{"n":0}\n'], stderr);
      match(stderr, /the result is incomplete: it has no records of t:1/);
    }
    const open = await kq(world, "sql -o ndjson", "select n from t limit 1");
    equal(open.stdout, '{"N":0}\n', open.stderr);
    match(open.stderr, /skipping partitions that have no leader: t:1/);
    ok((await sql("create stream copy as select n from t")).code !== 0);
    doesNotMatch((await kq(world, "topic list")).stdout, /copy/i);
    await world.start(id);
    equal((await sql("select n from t")).code, 0);
  }));

Deno.test("a Parquet export with an offline partition fails and leaves no file", () =>
  withTopic(async (world, id) => {
    await world.broker(id).stop();
    const to = "--until-end -o parquet --output-to /lake";
    const read = () =>
      kq(world, "sql -o ndjson", "select count(*) as n from '/lake'");
    ok((await kq(world, `sql ${to}`, "select n from t")).code !== 0);
    equal((await kq(world, `consume t ${to}`)).code, 1);
    match((await read()).stderr, /\/lake/);
    equal((await kq(world, `consume t ${to} --allow-partial`)).code, 0);
    equal((await read()).stdout, '{"N":1}\n');
  }));

Deno.test("--query-timeout ends a query that waits for records", () =>
  withTopic(async (world, id) => {
    const sql = (text: string) =>
      kq(world, "sql -o ndjson --query-timeout 3s", text);
    const all = await sql("select n from t");
    deepEqual([all.code, all.stdout.length], [0, 16], all.stderr);
    equal((await sql("print t")).code, 0);
    await world.broker(id).stop();
    const rest = await sql("select n from t");
    deepEqual([rest.code, rest.stdout], [0, '{"N":0}\n'], rest.stderr);
  }));

Deno.test("the console's message search reads the partitions that have a leader", () =>
  withTopic(async (world, id) => {
    await world.broker(id).stop();
    for (const flags of ["--from-offset=-50", "--grep n --max-messages 9"]) {
      const { code, stdout, stderr } = await kq(
        world,
        `consume t --until-end --max-scanned 1000 ${flags}`,
      );
      deepEqual([code, stdout], [1, '{"n":0}\n'], stderr);
      match(stderr, /skipping partitions that have no leader: t:1/);
    }
  }));

Deno.test("a new group that starts at the end reads the partitions that have a leader", () =>
  withTopic(async (world, id) => {
    await kq(world, "consume t --group warm --until-end");
    await world.broker(id).stop();
    const reading = kq(
      world,
      "consume t --group g --from-offset latest --max-messages 1",
    );
    await sleep(world.zk.host.clock, 8000);
    await produceOne(await world.broker(1).connect(), "t", batchOf(["new"]));
    const { code, stdout, stderr } = await reading;
    deepEqual([code, stdout], [0, "new\n"], stderr);
  }));

Deno.test("election unclean shows what is lost, and log dump reads the truncated records", () =>
  withBrokers(3, async (world) => {
    const { clock } = world.zk.host;
    await world.broker(1).broker.cluster.createTopic({
      name: "t",
      assignments: new Map([[0, [2, 3]]]),
    });
    await sleep(clock, 1000);
    const client = await world.broker(2).connect();
    for (const [id, value] of [[3, "replicated"], [2, "dropped"]] as const) {
      await produceOne(client, "t", batchOf([value]));
      await sleep(clock, 1000);
      await world.broker(id).stop();
      await sleep(clock, 1000);
    }
    await world.start(3);
    await sleep(clock, 1000);
    const preview = await kq(world, "election unclean t:0 --dry-run");
    deepEqual([preview.code, preview.stdout], [0, ""]);
    match(
      preview.stderr,
      /t-0: broker 3 has the best log and would lead; if it does, any records from offset 1 on that only broker 2 had are lost/,
    );
    const elected = await kq(world, "election unclean t:0 --yes");
    equal(elected.code, 0);
    match(elected.stdout, /^t +0 +3\b/m);
    await world.start(2);
    await sleep(clock, 3000);
    const folder = world.machines[1].disk.paths()
      .find((path) => path.endsWith("-stray/truncation.txt"))!
      .replace("/truncation.txt", "");
    const dump = await runOn(world, 2, ["log", "dump", folder, "--records"]);
    equal(dump.code, 0);
    match(dump.stdout, /dropped/);
    doesNotMatch(dump.stdout, /replicated/);
  }));
