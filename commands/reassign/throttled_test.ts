// What an operator does during a slow reassignment: cancel it, start another, or check its progress.

import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { sleep } from "../../core/platform/host/host.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../core/testing/fixtures/broker_world.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";

await loadLazyModules();

const EXECUTE = "reassign execute - --throttle 1KiB";

/** Runs a command, and checks its exit code. */
type Kq = (
  exitCode: number,
  line: string,
  stdin?: string,
) => ReturnType<typeof runCommand>;

function planOf(...topics: string[]): string {
  return JSON.stringify({
    partitions: topics.map((topic) => ({ topic, partition: 0, replicas: [2] })),
  });
}

/** The topics `large` and `small` are on broker 1. */
function withTopics(
  test: (kq: Kq, world: BrokerWorld) => Promise<void>,
  brokerCount: number = 2,
): Promise<void> {
  return withBrokers(brokerCount, async (world) => {
    const kq: Kq = async (wanted, line, stdin) => {
      const result = await runCommand([...line.split(" "), "-b", "b2:9092"], {
        host: world.zk.host,
        stdin,
      });
      equal(result.exitCode, wanted, `${line}: ${result.stderr}`);
      return result;
    };
    await world.createTopic("large", [1]);
    await world.createTopic("small", [1]);
    await kq(0, "produce large", `${"x".repeat(500_000)}\n`.repeat(12));
    await test(kq, world);
  }, {
    overridesOf: () => ({
      "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
      "allow.everyone.if.no.acl.found": "true",
    }),
  });
}

async function figuresOf(status: ReturnType<Kq>): Promise<unknown[]> {
  const [row] = JSON.parse((await status).stdout);
  return [row.copiedBytes, row.totalBytes, row.bytesPerSecond, row.secondsLeft];
}

Deno.test("execute starts no more partitions after a cancellation", () =>
  withTopics(async (kq, { zk }) => {
    const plan = planOf("large", "small");
    const running = kq(1, `${EXECUTE} --concurrency 1`, plan);
    await sleep(zk.host.clock, 8000);
    await kq(0, "reassign cancel --all");
    match((await running).stderr, /small-0: skipped, because .* large-0/);
    await kq(1, "reassign verify -", planOf("small"));
    await kq(0, "reassign execute - --concurrency 1", plan);
    await kq(0, "reassign verify -", plan);
  }));

Deno.test("a resumed execute does not restart a partition that is canceled before its turn", () =>
  withTopics(async (kq, { zk }) => {
    await kq(0, `${EXECUTE} --detach`, planOf("large"));
    const running = kq(
      1,
      `${EXECUTE} --concurrency 1`,
      planOf("small", "large"),
    );
    await sleep(zk.host.clock, 8000);
    await kq(0, "reassign cancel -", planOf("large"));
    match((await running).stderr, /large-0: it is on 1, not on 2/);
  }));

Deno.test("execute continues with the other partitions after a topic is deleted", () =>
  withTopics(async (kq, { zk }) => {
    const running = kq(
      1,
      `${EXECUTE} --concurrency 1`,
      planOf("large", "small"),
    );
    await sleep(zk.host.clock, 8000);
    await kq(0, "topic delete large --yes");
    match((await running).stderr, /large-0: its topic was deleted/);
    await kq(0, "reassign verify -", planOf("small"));
  }));

Deno.test("a throttle warns of other reassignments on its brokers, and their rate can be restored", () =>
  withTopics(async (kq) => {
    const slow = () => kq(0, `${EXECUTE} --detach`, planOf("large"));
    const rates = async () =>
      (await kq(0, "config get broker 1 -o csv")).stdout;
    await slow();
    const second = await kq(
      0,
      "reassign execute - --throttle 2KiB --detach",
      planOf("small"),
    );
    match(second.stderr, /rates are per broker.* large-0/);
    await kq(0, "reassign cancel -", planOf("small"));
    match(await rates(), /throttled.rate,2048/);
    doesNotMatch((await slow()).stderr, /rates are per broker/);
    match(await rates(), /throttled.rate,1024/);
  }));

Deno.test("status has no figures if ACLs hide a topic that is being reassigned", () =>
  withTopics(async (kq) => {
    await kq(0, `${EXECUTE} --detach`, planOf("large"));
    await kq(0, "acl add alice read --topic small");
    await kq(0, "reassign status");
    await kq(0, "acl add alice read --topic large");
    const status = kq(0, "reassign status -o json");
    deepEqual(await figuresOf(status), [null, null, null, null]);
    equal(JSON.parse((await status).stdout)[0].isPartial, true);
    doesNotMatch(
      (await kq(0, "reassign status --allow-hidden")).stdout,
      /0 B|0:00/,
    );
  }));

Deno.test("status has no figures for a partition without a leader", () =>
  withTopics(async (kq, world) => {
    await kq(0, `${EXECUTE} --detach`, planOf("large"));
    world.kill(1);
    await sleep(world.zk.host.clock, 30_000);
    const status = kq(0, "reassign status -o json");
    deepEqual(await figuresOf(status), [null, null, null, null]);
    match((await status).stdout, /it has no leader/);
    await world.start(1);
  }));

Deno.test("a resumed execute applies its throttle, and does not skip a partition that has moved", () =>
  withTopics(async (kq, world) => {
    await world.createTopic("first", [2]);
    await world.createTopic("last", [2]);
    await kq(0, `${EXECUTE} --detach`, planOf("large"));
    const running = kq(
      1,
      "reassign execute - --throttle 2KiB --concurrency 1 -o json",
      planOf("first", "small", "large", "last"),
    );
    await sleep(world.zk.host.clock, 8000);
    const rates = await kq(0, "config get broker 1 -o csv");
    await kq(0, "reassign cancel --all");
    const rows: { moved: boolean }[] = JSON.parse((await running).stdout);
    match(rates.stdout, /throttled.rate,2048/);
    deepEqual(rows.map(({ moved }) => moved), [true, false, false, true]);
  }));

Deno.test("a second cancellation does not undo one that waits for an offline replica", () =>
  withTopics(async (kq, world) => {
    await kq(0, `${EXECUTE} --detach`, planOf("large"));
    doesNotMatch(
      (await kq(0, "reassign cancel --all --dry-run")).stderr,
      /warning: (?!the undo)/,
    );
    world.kill(1);
    await sleep(world.zk.host.clock, 30_000);
    for (let round = 0; round < 2; round++) {
      const { stdout, stderr } = await kq(0, "reassign cancel --all -o json");
      deepEqual(JSON.parse(stdout)[0].replicas, [1]);
      match(stderr, /large-0: the new replicas may stay/);
    }
    await world.start(1);
    await sleep(world.zk.host.clock, 30_000);
    await kq(0, "reassign verify -", planOf("large").replace("[2]", "[1]"));
  }));

Deno.test("cancel warns if the original replicas are below min.insync.replicas", () =>
  withTopics(async (kq, world) => {
    await kq(
      0,
      "topic create t --replica-assignment 1:2:3 --config min.insync.replicas=3",
    );
    world.kill(3);
    await sleep(world.zk.host.clock, 30_000);
    await kq(
      0,
      "reassign execute - --detach --force",
      planOf("t").replace("[2]", "[2,3]"),
    );
    await sleep(world.zk.host.clock, 5000);
    match((await kq(0, "reassign status")).stdout, /broker 3 is offline/);
    for (const flag of [" --dry-run", ""]) {
      match(
        (await kq(0, `reassign cancel --all${flag}`)).stderr,
        /t-0: with 2 of .* rejects acks=all/,
      );
    }
    await world.start(3);
  }, 3));

Deno.test("a stuck reassignment does not block its replacement under --concurrency", () =>
  withTopics(async (kq, world) => {
    await kq(0, `${EXECUTE} --detach`, planOf("large").replace("[2]", "[3]"));
    world.kill(3);
    await sleep(world.zk.host.clock, 30_000);
    const plan = planOf("small", "large");
    await kq(
      0,
      "reassign execute - --additional --concurrency 1 --throttle 10MB",
      plan,
    );
    await kq(0, "reassign verify -", plan);
    await world.start(3);
  }, 3));

for (const target of ["[2]", "[1,2]"]) {
  Deno.test(`execute to ${target} fails after a cancellation that waits for an offline replica`, () =>
    withTopics(async (kq, world) => {
      const plan = planOf("large", "small").replace("[2]", target);
      const running = kq(1, `${EXECUTE} --concurrency 1`, plan);
      await sleep(world.zk.host.clock, 8000);
      world.kill(1);
      await sleep(world.zk.host.clock, 30_000);
      await kq(0, "reassign cancel --all");
      const { stderr } = await running;
      match(stderr, /large-0: it is moving to 1, not to /);
      match(stderr, /small-0: skipped/);
      await world.start(1);
    }));
}

Deno.test("execute succeeds if a replaced reassignment returns to the plan's target", () =>
  withTopics(async (kq, { zk }) => {
    await kq(0, "produce small", `${"x".repeat(500_000)}\n`.repeat(12));
    const plan = planOf("large", "small");
    const running = kq(0, EXECUTE, plan);
    await sleep(zk.host.clock, 4000);
    await kq(
      0,
      `${EXECUTE} --additional --detach`,
      planOf("large").replace("[2]", "[2,3]"),
    );
    await sleep(zk.host.clock, 4000);
    await kq(0, "reassign execute - --additional --throttle 10MB", plan);
    await running;
  }, 3));

Deno.test("verify keeps the rates that another reassignment uses", () =>
  withTopics(async (kq) => {
    await kq(0, "reassign execute -", planOf("small"));
    await kq(0, `${EXECUTE} --detach`, planOf("large"));
    await kq(
      0,
      "config set topic small leader.replication.throttled.replicas=0:1",
    );
    match(
      (await kq(0, "reassign verify -", planOf("small"))).stderr,
      /broker 1 keeps its throttle rates/,
    );
    match(
      (await kq(0, "config get broker 1 -o csv")).stdout,
      /throttled.rate,1024/,
    );
    match(
      (await kq(0, "reassign execute - --detach", planOf("large"))).stderr,
      /large-0 keeps the throttle/,
    );
  }));

Deno.test("status --watch reports a cancellation", () =>
  withTopics(async (kq, { zk }) => {
    await kq(0, `${EXECUTE} --detach`, planOf("large"));
    const watching = kq(0, "reassign status --watch");
    await sleep(zk.host.clock, 4000);
    await kq(0, "reassign cancel --all");
    match((await watching).stderr, /large-0: it is on 1, not on 2/);
  }));

Deno.test("verify keeps a rate that was set before the reassignment", () =>
  withTopics(async (kq) => {
    await kq(
      0,
      "config set broker 1 leader.replication.throttled.rate=9000000",
    );
    await kq(0, EXECUTE, planOf("small"));
    await kq(0, "reassign verify -", planOf("small"));
    match(
      (await kq(0, "config get broker 1 -o csv")).stdout,
      /throttled.rate,9000000/,
    );
  }));
