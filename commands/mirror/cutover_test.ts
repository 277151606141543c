// A planned cutover finishes or changes nothing, also team by team and after a rehearsal.

import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { withKafkaSource } from "../../core/testing/fixtures/kafka_source.ts";
import {
  type MirrorWorld,
  testBothWays,
  values,
  withSites,
} from "../../core/testing/fixtures/mirror_world.ts";
import { shardOf } from "../../core/tools/mirror/state_store.ts";

async function mirrorOnce(world: MirrorWorld): Promise<void> {
  const mirror = world.start();
  await world.caughtUp();
  await mirror.stop();
}

async function states(world: MirrorWorld): Promise<unknown[]> {
  return (await world.mirror("status")).rows.map(({ state }) => state);
}

testBothWays(
  "promote copies the records, partitions and offsets that a stopped mirror left",
  {},
  async (world) => {
    const { a, b } = world;
    await a.write("t", values("v", 3));
    await a.read("t", "--group rewound");
    await mirrorOnce(world);
    await a.kq("offset reset rewound --topic t --to-offset 1 --execute");
    await a.write("t", ["read", "unread"]);
    await a.read("t", "--group g -n 4");
    await a.kq("topic alter t --partitions 2");
    await a.write("t", ["added"], "-p 1");
    const [{ lost, toCopy }] = (await world.mirror("promote --dry-run")).rows;
    deepEqual([lost, toCopy, await b.read("t")], [0, 3, values("v", 3)]);
    await world.mirror("promote --strict --yes");
    await world.mirror("check --strict");
    deepEqual((await b.read("t", "--group g")).sort(), ["added", "unread"]);
    equal((await b.read("t", "--group rewound")).length, 5);
  },
);

testBothWays(
  "promote gives up the records of a source that has diverged",
  {},
  async (world) => {
    await world.a.write("t", ["mirrored"]);
    await mirrorOnce(world);
    await world.a.brokers[0].broker.partitions.get("t", 0).truncateTo(0);
    await world.a.write("t", values("other", 2));
    await world.mirror("promote --strict --yes", 3);
    equal((await world.mirror("promote --yes")).rows[0].lost, 1);
    deepEqual(await world.b.read("t"), ["mirrored"]);
  },
);

Deno.test("promote changes no state if it cannot copy a record", () =>
  withSites({
    keys: ["keep.offsets=false", "sync.topic.configs.enabled=false"],
  }, async (world) => {
    const { a, b } = world;
    await a.kq("topic create other t");
    await mirrorOnce(world);
    const open = await a.begin("x", "t", ["open"]);
    await a.write("t", ["x".repeat(5000)]);
    match(
      (await world.mirror("promote --yes --timeout 1s", 3)).stderr,
      /of t: .*transaction that is open/,
    );
    await open.abortTransaction();
    await b.kq("config set topic t max.message.bytes=2000");
    match(
      (await world.mirror("promote --yes", 3)).stderr,
      /nothing was promoted: .*raise max.message.bytes.*--force/,
    );
    deepEqual(await states(world), ["waiting", "waiting"]);
    await world.mirror("promote --yes --force");
    deepEqual(await states(world), ["promoted", "promoted"]);
  }));

Deno.test("promote names a topic that is newer than the mirror, and completes an interrupted promotion", () =>
  withSites({}, async (world) => {
    const { a, b } = world;
    await a.write("t", ["first"]);
    await mirrorOnce(world);
    await b.kq("config set topic t mirror.state=closed");
    for (const topic of ["new", "t"]) await a.write(topic, ["second"]);
    match(
      (await world.mirror("promote --dry-run", 0)).stderr,
      /missing: topic new/,
    );
    await world.mirror("promote --yes --strict", 3);
    deepEqual(await states(world), ["waiting", "closed"]);
    match(
      (await world.mirror("promote --yes", 1)).stderr,
      /missing: topic new/,
    );
    deepEqual(await states(world), ["waiting", "promoted"]);
    world.start();
    await world.sleep(5000);
    await world.mirror("promote --yes");
    deepEqual(await b.read("new"), ["second"]);
    deepEqual(await b.read("t"), ["first", "second"]);
  }));

Deno.test("promote --strict stops for a topic that was deleted after a rehearsal, until it is mirrored again", () =>
  withSites({}, async (world) => {
    const { a, b } = world;
    for (const topic of ["rehearsed", "t"]) {
      await a.write(topic, values("v", 3));
    }
    await a.read("rehearsed", "--group g -n 1");
    await mirrorOnce(world);
    await world.mirror("promote --yes -t rehearsed");
    await b.read("rehearsed", "--group g");
    await b.kq("topic delete rehearsed --yes");
    match(
      (await world.mirror("promote --yes --strict", 3)).stderr,
      /nothing was promoted: topic rehearsed is missing/,
    );
    await mirrorOnce(world);
    await world.mirror("promote --yes");
    deepEqual(await b.read("rehearsed", "--group g"), ["v1", "v2"]);
  }));

Deno.test("promote names the clients that have not stopped, and --strict promotes nothing", () =>
  withSites({}, async (world) => {
    const { a, b } = world;
    await a.write("t", values("v", 3));
    await b.kq("topic create moved");
    world.start();
    await world.caughtUp();
    let isWriting = true;
    const writing = (async () => {
      while (isWriting) await a.write("t", ["late"]);
    })();
    match(
      (await world.mirror("promote --strict --yes", 3)).stderr,
      /producers still write to t/,
    );
    isWriting = false;
    await writing;
    const readers = [
      a.kq("consume t --group forgotten -s latest -n 1"),
      b.kq("consume moved --group shared -n 1"),
    ];
    await world.sleep(1000);
    await a.read("t", "--group shared -n 2");
    await world.mirror("promote --strict --yes", 3);
    const { stderr, rows } = await world.mirror(
      "promote --yes --groups shared",
    );
    match(
      stderr,
      /forgotten: it still has members on a[^]*shared: .*cannot be updated/,
    );
    deepEqual(rows[0].readAgainByGroup, { shared: 2 });
    match(
      (await world.mirror("check --groups forgotten")).stderr,
      /still has members on a/,
    );
    await a.write("t", ["end"]);
    await b.write("moved", ["end"]);
    await Promise.all(readers);
  }));

Deno.test("the mirror warns if the target cannot place the source's replicas", () =>
  withSites({ brokerCount: 2 }, async (world) => {
    await world.a.kq("topic create t");
    await world.b.brokers[1].stop();
    const mirror = world.start();
    await mirror.says(/replication factor of 1 instead of 2/);
    await mirror.stop();
  }));

Deno.test("promote warns about topics with fewer replicas than the target's default", () =>
  withSites({ brokerCount: 2 }, async (world) => {
    await world.a.kq("topic create single --replication-factor 1");
    await world.a.kq("topic create replicated");
    await mirrorOnce(world);
    match(
      (await world.mirror("promote --yes")).stderr,
      /warning: single: fewer replicas than the default of 2 on b/,
    );
  }));

testBothWays(
  "mirrors with different selections work side by side, and take over what both select",
  {},
  async (world) => {
    const { a, b } = world;
    const topics = values("t", 99).filter((name) => shardOf(name) === 0).slice(
      0,
      3,
    ).sort();
    const write = async (value: string): Promise<void> => {
      for (const topic of topics) await a.write(topic, [value]);
    };
    await write("0");
    const first = world.start(`--topics ${topics.slice(0, 2)}`);
    await world.caughtUp(`-t ${topics[1]}`);
    const second = world.start(`--topics ${topics.slice(1)}`);
    await second.says(/is mirrored by a process with other --topics/);
    await write("1");
    await world.caughtUp();
    first.machine.stall(20_000);
    await write("2");
    await world.sleep(16_000);
    deepEqual(await states(world), ["waiting", "copying", "copying"]);
    await world.caughtUp();
    await first.stop();
    await write("3");
    await world.mirror("promote --yes");
    for (const topic of topics) deepEqual(await b.read(topic), values("", 4));
  },
);

testBothWays(
  "a promoted topic that is recreated stays its users', and a deleted one is mirrored again",
  {},
  async (world) => {
    const { a, b } = world;
    for (const topic of ["deleted", "recreated"]) await a.write(topic, ["old"]);
    world.start();
    await world.caughtUp();
    await world.mirror("promote --yes");
    await b.kq("topic delete deleted recreated --yes");
    await world.sleep(10_000);
    await b.kq("topic create recreated");
    await world.sleep(30_000);
    await b.write("recreated", ["new"]);
    deepEqual([await b.read("deleted"), await b.read("recreated")], [["old"], [
      "new",
    ]]);
    deepEqual(await states(world), ["copying", "promoted"]);
    await world.mirror("check --strict");
  },
);

Deno.test("a rehearsal keeps identical offsets, or kq names a remedy that restores them", () =>
  withKafkaSource(() =>
    withSites(
      { a: { "log.message.timestamp.type": "LogAppendTime" } },
      async (world) => {
        const { a, b } = world, topics = ["read", "written"];
        for (const topic of topics) await a.write(topic, ["before"]);
        world.start();
        await world.caughtUp();
        await world.mirror("promote --yes");
        await b.write("written", ["test"]);
        for (const topic of topics) await a.write(topic, ["during"]);
        const { stderr, rows } = await world.mirror("return --yes");
        match(
          stderr,
          /warning: written: .*new offsets.*\nwarning: written: .*new timestamps/,
        );
        deepEqual(rows.map(({ lost }) => lost), [0, 1]);
        await world.caughtUp();
        match(
          (await world.mirror("promote --dry-run")).stderr,
          /missing: records written: 1 from[^]*warning: written: offsets differ.*delete the mirror topic/,
        );
        await b.kq("topic delete written --yes");
        await world.caughtUp();
        doesNotMatch(
          (await world.mirror("promote --strict --yes")).stderr,
          /warning/,
        );
        for (const topic of topics) {
          deepEqual(
            await b.read(topic, "-f %o=%v\\n"),
            await a.read(topic, "-f %o=%v\\n"),
          );
        }
      },
    )
  ));

testBothWays(
  "a rewind arrives after a restart, and a missed tombstone fails the check",
  {},
  async (world) => {
    const { a, b } = world;
    await a.kq(
      "topic create t -c cleanup.policy=compact -c delete.retention.ms=0",
    );
    await a.write("t", ["kept:1", "deleted:2"], "-k :");
    await a.read("t", "--group g");
    await mirrorOnce(world);
    await a.kq("offset reset g --topic t --to-offset 0 --execute");
    await a.write("t", ['{"key":"deleted","value":null}'], "-i ndjson");
    for (const value of values("last:", 2)) {
      await a.write("t", [value], "-k :");
      await a.kq("compact t");
    }
    await mirrorOnce(world);
    deepEqual(await b.read("t", "--group g -n 1"), ["1"]);
    match((await world.mirror("check", 1)).stderr, /missed the tombstone/);
  },
);

testBothWays("a check passes while records are compacted and deleted", {
  maxLatencyMs: 20,
}, async (world) => {
  const { a, b } = world;
  await a.kq("topic create table -c cleanup.policy=compact");
  await a.kq("topic create log");
  world.start();
  await world.caughtUp();
  let isRunning = true;
  const loads = [
    () => a.write("table", ["k:v"], "-k :"),
    () => a.write("log", ["v"]),
    () => a.kq("topic purge log --all --yes").then(() => world.sleep(500)),
    () => b.kq("compact table"),
    () => a.kq("compact table").then(() => world.sleep(1000)),
  ].map(async (step) => {
    while (isRunning) await step();
  });
  for (let count = 0; count < 8; count++) await world.mirror("check");
  isRunning = false;
  await Promise.all(loads);
});
