import { deepEqual, equal, match, ok } from "node:assert/strict";
import {
  testBothWays,
  values,
  withSites,
} from "../../core/testing/fixtures/mirror_world.ts";

const PREFIXED = "replication.policy.class=DefaultReplicationPolicy";

testBothWays("records, partitions, settings and groups arrive", {
  keys: [PREFIXED, "sync.topic.configs.interval.seconds=2"],
}, async (world, keeps) => {
  const { a, b } = world;
  await a.kq("topic create t --partitions 1 --config retention.ms=123456789");
  await a.write("t", values("plain", 5), "-H h=1 --key k");
  await (await a.begin("x", "t", values("aborted", 3))).abortTransaction();
  await (await a.begin("x", "t", values("committed", 3))).commitTransaction();
  await a.write("t", values("zipped", 5), "-z gzip");
  await a.read("t", "--group g -n 6");
  const late = await world.mirror("status --max-lag 1ms", 1);
  match(
    late.stderr,
    /no mirror is running[^]*t: [\d.]+ s behind, more than --max-lag/,
  );
  equal(
    late.rows[0].bytesBehind,
    a.brokers[0].broker.partitions.get("t", 0).log!.sizeBytes,
  );
  const mirror = world.start("-z zstd");
  await world.caughtUp();
  const format = `-f ${keeps ? "%o," : ""}%k,%v,%d,%h{%k=%v}\\n`;
  deepEqual(await b.read("a.t", format), await a.read("t", format));
  deepEqual(await b.read("a.t", "--group g -n 2"), [
    "committed1",
    "committed2",
  ]);
  match((await b.kq("config get topic a.t")).join(), /retention.ms +123456789/);
  await a.kq("topic alter t --partitions 2");
  await a.kq("config set topic t retention.ms=987654321");
  await a.write("t", ["second"], "-p 1");
  await a.write("fresh", ["new"]);
  await world.sleep(4000);
  deepEqual([await b.read("a.t:1"), await b.read("a.fresh")], [["second"], [
    "new",
  ]]);
  match((await b.kq("config get topic a.t")).join(), /retention.ms +987654321/);
  deepEqual((await world.mirror("check")).rows.map((row) => row.records), [
    1,
    13,
    1,
  ]);
  equal((await world.mirror("check -t t -s 2 -e 10")).rows[0].records, 4);
  await world.mirror("status -t nothing", 4);
  await mirror.stop();
  match(
    mirror.process.stderr,
    /^\S+Z INFO a->b: this process has 8 of 8 shares of the topics\n$/,
  );
});

testBothWays(
  "group offsets stay correct across compaction gaps and deleted log starts",
  {},
  async (world, keeps) => {
    const { a, b } = world;
    await a.kq("topic create c --config cleanup.policy=compact");
    await a.write(
      "c",
      ["k:1", "l:2", "k:3", "m:4", "k:5", "n:6"],
      "-k : -z lz4",
    );
    await a.read("c", "--group g -n 2");
    await a.kq("compact c");
    for (const topic of ["cut", "empty"]) await a.write(topic, values("v", 6));
    await a.kq("topic purge cut --before 4 --yes");
    await a.kq("topic purge empty --all --yes");
    const mirror = world.start();
    await world.caughtUp();
    deepEqual(await b.read("c", "--group g"), ["4", "5", "6"]);
    deepEqual(await b.read("cut"), ["v4", "v5"]);
    await world.mirror("check");
    await world.mirror("promote -t empty --yes");
    await b.write("empty", ["next"]);
    deepEqual(await b.read("empty", "-f %o\\n"), [keeps ? "6" : "0"]);
    ok(!mirror.process.stderr.includes("deleted"), mirror.process.stderr);
  },
);

testBothWays(
  "processes share the work, and one that stalled mirrors nothing twice",
  { keys: ["takeover.ms=6000"] },
  async (world) => {
    const { a, b } = world, topics = values("t", 4);
    for (const topic of topics) await a.write(topic, ["first"]);
    const one = world.start(), other = world.start();
    await one.says(/4 of 8/);
    await other.says(/4 of 8/);
    await world.caughtUp();
    one.machine.stall(12_000);
    for (const topic of topics) await a.write(topic, ["second"]);
    await other.says(/4 of 8[^]*8 of 8[^]*4 of 8/);
    for (const topic of topics) await a.write(topic, ["third"]);
    await world.caughtUp();
    for (const topic of topics) {
      deepEqual(await b.read(topic), ["first", "second", "third"]);
    }
  },
);

testBothWays(
  "the rate counts what is fetched and what is sent",
  {},
  async (world) => {
    const { clock } = world.user.host;
    const tookMs = async (topic: string, flags: string) => {
      await world.a.write(
        topic,
        values("x".repeat(1000), 100),
        "-X batch.size=4000",
      );
      const beganMs = clock.monotonicMs();
      const mirror = world.start(`--rate 40kB/s ${flags}`);
      await world.until(() =>
        (world.b.brokers[0].broker.partitions.find(topic, 0)?.log
          ?.logEndOffset ?? 0) >= 100
      );
      const ms = clock.monotonicMs() - beganMs;
      await world.caughtUp();
      await mirror.stop();
      return ms;
    };
    const plainMs = await tookMs("plain", ""),
      packedMs = await tookMs("packed", "-z gzip");
    ok(
      plainMs > 4500 && plainMs < 7500 && packedMs > 2500 &&
        packedMs < plainMs - 900,
      `${plainMs} ${packedMs}`,
    );
  },
);

Deno.test("a group rewound at the source is rewound at the target, unless it consumes there", () =>
  withSites({}, async (world) => {
    const { a, b } = world;
    await a.write("t", values("v", 6));
    await a.read("t", "--group back -n 4");
    await a.read("t", "--group moved -n 1");
    world.start();
    await world.caughtUp();
    await b.read("t", "--group moved -n 4");
    await a.read("t", "--group moved -n 1");
    await a.kq("offset reset back --topic t --to-offset 1 --execute");
    await world.sleep(2000);
    deepEqual([
      await b.read("t", "--group back -n 1"),
      await b.read("t", "--group moved"),
    ], [["v1"], ["v5"]]);
  }));

Deno.test("offsets that were set back on the target stay until a process joins, which may have done that", () =>
  withSites({}, async (world) => {
    const { a, b } = world;
    // The first process keeps some of these topics.
    const topics = values("t", 8);
    for (const topic of topics) {
      await a.write(topic, values("v", 6));
      await a.kq(`offset seek g ${topic} 4 --execute`);
    }
    world.start();
    await world.caughtUp();
    await world.sleep(10_000);
    const offsets = async () =>
      new Set(
        (await b.kq("offset export g")).map((line) => line.split(",")[2]),
      );
    await b.kq("offset reset g --all-topics --to-offset 1 --execute");
    await world.sleep(70_000);
    deepEqual(await offsets(), new Set(["1"]));
    world.start();
    await world.sleep(20_000);
    deepEqual(await offsets(), new Set(["4"]));
  }));

const GUARDED = {
  "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
  "allow.everyone.if.no.acl.found": "true",
};

Deno.test("ACLs are mirrored on request, except Write ACLs", () => {
  const site = { ...GUARDED, "super.users": "User:ANONYMOUS" };
  return withSites({
    a: site,
    b: site,
    keys: [PREFIXED, "sync.topic.acls.interval.seconds=1"],
  }, async (world) => {
    await world.a.write("t", ["v"]);
    await world.a.kq("acl add User:all all --topic t");
    await world.a.kq("acl add User:writer write --topic t");
    world.start("--acls");
    await world.caughtUp();
    const rules = await world.b.kq("acl list -o ndjson");
    equal(rules.length, 1);
    for (const word of [/User:all/, /"read"/i, /"a\.t"/]) match(rules[0], word);
  });
});

Deno.test("a mirrored allow ACL keeps the prefixed and wildcard deny ACLs that limit it", () => {
  const site = { ...GUARDED, "super.users": "User:ANONYMOUS" };
  return withSites({
    a: site,
    b: site,
    keys: [PREFIXED, "sync.topic.acls.interval.seconds=1"],
  }, async (world) => {
    for (const topic of ["pay", "hr"]) await world.a.write(topic, ["v"]);
    for (
      const acl of [
        "* read --topic pay",
        "ann read --topic hr",
        "bob all --deny --topic p --prefix",
        "eve read --deny --topic *",
        "* read --deny --topic h --prefix",
        "* write --deny --topic *",
        "kim describe --deny --topic p --prefix",
        "joe read --topic pay --prefix",
      ]
    ) await world.a.kq(`acl add ${acl}`);
    world.start("--acls");
    await world.caughtUp();
    const rows = await world.b.kq("acl list -o csv");
    deepEqual(rows.slice(1).sort(), [
      "User:*,allow,read,topic,a.pay,literal,*",
      "User:ann,allow,read,topic,a.hr,literal,*",
      "User:ann,deny,read,topic,a.hr,literal,*",
      "User:bob,deny,all,topic,a.pay,literal,*",
      "User:eve,deny,read,topic,a.pay,literal,*",
      "User:kim,deny,describe,topic,a.pay,literal,*",
    ]);
  });
});

testBothWays(
  "a topic without Write permission stops, and the others continue",
  { b: GUARDED },
  async (world) => {
    await world.a.write("t", ["v"]);
    await world.a.write("other", ["v"]);
    await world.b.kq("acl add User:* all --topic t");
    await world.b.kq("acl add User:* write --deny --topic t");
    await world.start().says(/t is stopped: .*the target.*No permission/);
    await world.caughtUp("-t other");
    deepEqual(await world.b.read("t"), []);
  },
);
