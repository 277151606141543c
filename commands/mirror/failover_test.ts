import { deepEqual, equal, match } from "node:assert/strict";
import {
  testBothWays,
  values,
  withSites,
} from "../../core/testing/fixtures/mirror_world.ts";
import { caseStride } from "../../core/testing/thoroughness.ts";

testBothWays(
  "a group resumes on the mirror topic, and fails back without reading anything twice",
  {},
  async (world, keeps) => {
    const { a, b } = world;
    await a.write("t", values("a", 4));
    await a.read("t", "--group g -n 3");
    await a.read("t", "--group slow -n 1");
    const mirror = world.start();
    await world.caughtUp();
    if (keeps) {
      match(
        (await b.attempt("produce t", "x\n")).stderr,
        /is a mirror topic.*kq mirror promote/,
      );
    }
    await world.mirror("return --yes", 3);
    await mirror.stop();
    await a.write("t", values("lost", 2));
    const planned = await world.mirror("promote --force --dry-run");
    deepEqual([planned.rows[0].lost, planned.rows[0].readAgainAtMost], [2, 0]);
    a.kill();
    await world.mirror("status --timeout 1s", 7);
    const promoted = await world.mirror("promote --force --timeout 1s");
    deepEqual(
      [promoted.rows[0].mayLoseMore, promoted.rows[0].readAgainByGroup],
      [true, { g: 1, slow: 3 }],
    );
    await b.write("t", values("b", 3));
    deepEqual(await b.read("t", "--group g -n 2"), ["a3", "b0"]);
    await a.start();
    await world.start().says(/t rests: its mirror topic is promoted/);
    const early = await world.mirror("return --copy-only --yes");
    deepEqual(early.rows[0].lostRanges, [{
      partition: 0,
      fromOffset: 4,
      toOffset: 6,
    }]);
    equal((await world.mirror("status")).rows[0].state, "returning");
    await b.write("t", ["b3"]);
    await world.mirror("return --yes");
    await a.write("t", ["home"]);
    deepEqual(await a.read("t", "--group g -n 3"), ["b1", "b2", "b3"]);
    deepEqual(await a.read("t", "--group slow"), [
      "a1",
      "a2",
      "a3",
      ...keeps ? [] : values("lost", 2),
      ...values("b", 4),
      "home",
    ]);
    await world.caughtUp();
    deepEqual(await b.read("t"), [
      ...values("a", 4),
      ...values("b", 4),
      "home",
    ]);
    await world.mirror("check");
    // Once more, as a planned failover.
    equal((await world.mirror("promote --yes")).rows[0].lost, 0);
    await b.write("t", ["again", "end"]);
    deepEqual(await b.read("t", "--group g -n 2"), ["home", "again"]);
    await world.mirror("return --yes");
    deepEqual(await a.read("t", "--group g"), ["end"]);
  },
);

testBothWays("a rebuilt site gets everything back", {
  keys: [
    "replication.policy.class=DefaultReplicationPolicy",
    "emit.heartbeats.enabled=true",
  ],
}, async (world) => {
  const { a, b } = world;
  await a.kq("topic create t --partitions 2 --config segment.ms=123456789");
  await a.write("t", values("a", 3), "-p 1");
  await a.read("t", "--group g -n 1");
  world.start();
  await world.caughtUp();
  a.burn();
  await world.mirror("promote --yes --timeout 1s");
  await b.write("a.t", ["b"], "-p 1");
  await a.start();
  await world.mirror("return --yes");
  deepEqual(await a.read("t", "--group g"), ["a1", "a2", "b"]);
  match((await a.kq("config get topic t")).join(), /segment.ms +123456789/);
  await a.write("t", ["home"], "-p 1");
  await world.caughtUp("-t t -t heartbeats");
  deepEqual(await b.read("a.t"), [...values("a", 3), "b", "home"]);
});

testBothWays(
  "promote and return, killed at any moment, are finished by running them again",
  {},
  async (world) => {
    const { a, b } = world;
    world.start();
    for (let ms = 30, isDone = false; !isDone; ms += 4 * caseStride(20)) {
      await a.write("t", [`a${ms}`]);
      await world.caughtUp();
      await world.interrupt("promote --yes", ms);
      await world.mirror("promote --yes");
      await a.write("t", ["lost"]);
      await b.write("t", [`b${ms}`, `c${ms}`]);
      deepEqual(await b.read("t", "--group g -n 2"), [`a${ms}`, `b${ms}`]);
      isDone = await world.interrupt("return --yes", ms);
      match(
        (await world.mirror("return --yes", null)).stderr,
        /failed back|no mirror topic is promoted/,
      );
      deepEqual(await a.read("t", "--group g"), [`c${ms}`]);
    }
    deepEqual(
      (await a.read("t")).filter((value) => value !== "lost"),
      await b.read("t"),
    );
  },
);

const QUIET = ["emit.heartbeats.enabled=false"];

Deno.test("a transaction that was open at the failover is aborted on both sides", () =>
  withSites({ keys: QUIET }, async (world) => {
    const { a, b } = world;
    await a.write("t", ["before"]);
    const open = await a.begin("x", "t", ["open"]);
    world.start();
    await world.caughtUp();
    equal((await world.mirror("promote --yes")).rows[0].abortedTransactions, 1);
    // This producer has the same id and sequence number as the first one had at the
    // source.
    await b.write("t", ["after"]);
    const late = await b.begin("y", "t", ["late"]);
    match(
      (await world.mirror("return --yes --timeout 1s", 1)).stderr,
      /a transaction is open in t at b/,
    );
    await open.abortTransaction();
    await late.commitTransaction();
    await world.mirror("return --yes");
    await a.write("t", ["home"]);
    await world.caughtUp();
    for (const site of [a, b]) {
      deepEqual(await site.read("t"), ["before", "after", "late", "home"]);
    }
    await world.mirror("check");
  }));

Deno.test("failback truncates every replica, and waits for one that is down", () =>
  withSites({ brokerCount: 2, keys: QUIET }, async (world) => {
    const { a, b } = world;
    await a.kq("topic create t --replica-assignment 1:2");
    await a.write("t", ["both"]);
    const mirror = world.start();
    await world.caughtUp();
    await mirror.stop();
    await a.write("t", ["lost"]);
    await a.read("t", "--group g");
    await b.brokers[0].stop();
    await world.mirror("promote --yes --force");
    await b.write("t", ["new"]);
    await a.brokers[1].stop();
    match(
      (await world.mirror("return --yes --timeout 2s", 1)).stderr,
      /Broker 2 has not truncated its replica of t-0/,
    );
    await a.start([1]);
    await world.mirror("return --yes");
    await world.sleep(2000);
    await a.brokers[0].stop();
    deepEqual([await a.read("t"), await a.read("t", "--group g")], [[
      "both",
      "new",
    ], ["new"]]);
  }));

Deno.test("a power failure after a failback does not bring back truncated records", () =>
  withSites({ brokerCount: 2, keys: QUIET }, async (world) => {
    const { a } = world;
    const logs = () =>
      a.brokers.map(({ broker }) => broker.partitions.get("t", 0).log!);
    await a.write("t", ["both"]);
    const mirror = world.start();
    await world.caughtUp();
    await mirror.stop();
    await a.write("t", ["lost"]);
    for (const log of logs()) await log.flush();
    await world.mirror("promote --yes --force");
    await world.mirror("return --yes");
    for (const machine of a.machines) machine.crash("power", "lost");
    await a.start();
    deepEqual(await a.read("t"), ["both"]);
    deepEqual(logs().map((log) => log.logEndOffset), [1, 1]);
  }));

Deno.test("a source that accepted other records in place of lost ones is truncated where it diverges", () =>
  withSites({ keys: QUIET }, async (world) => {
    const { a } = world;
    for (const value of values("v", 3)) await a.write("t", [value]);
    world.start();
    await world.caughtUp();
    await world.mirror("promote --yes");
    await a.brokers[0].broker.partitions.get("t", 0).truncateTo(1);
    for (const value of values("other", 3)) await a.write("t", [value]);
    equal((await world.mirror("return --yes")).rows[0].lost, 3);
    deepEqual(await a.read("t"), values("v", 3));
  }));

Deno.test("checkpoints replace offsets that are not synced, and active members block failback", () =>
  withSites({
    keys: [
      ...QUIET,
      "sync.group.offsets.enabled=false",
      "emit.checkpoints.interval.seconds=1",
    ],
  }, async (world) => {
    const { a, b } = world;
    await a.write("t", values("v", 3));
    await a.read("t", "--group g -n 2");
    world.start();
    await world.caughtUp();
    deepEqual(await b.kq("group list -o name"), ["kq-mirror.a"]);
    a.kill();
    await world.mirror("promote --yes --timeout 1s");
    const reading = b.kq("consume t --group g -n 2");
    await a.start();
    await world.sleep(1000);
    match(
      (await world.mirror("return --yes", 3)).stderr,
      /group g has members at b/,
    );
    await b.write("t", ["v3"]);
    deepEqual(await reading, ["v2", "v3"]);
  }));

Deno.test("a key whose lost value replaced an older one gets the older value back", () =>
  withSites({ keys: QUIET }, async (world) => {
    const { a } = world;
    await a.kq("topic create t --config cleanup.policy=compact");
    await a.write("t", ["k:old", "l:other"], "-k :");
    world.start();
    await world.caughtUp();
    await world.mirror("promote --yes");
    await a.write("t", ["k:lost"], "-k :");
    await a.kq("compact t");
    const [{ lost, toCopy }] = (await world.mirror("return --yes")).rows;
    deepEqual([lost, toCopy, await a.read("t")], [1, 2, ["old", "other"]]);
  }));
