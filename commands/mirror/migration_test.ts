// A migration carries all of a cluster's state, or names what it does not.

import { deepEqual, equal, match } from "node:assert/strict";
import {
  type MirrorWorld,
  testBothWays,
  values,
  withSites,
} from "../../core/testing/fixtures/mirror_world.ts";

const SECURED = {
  "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
  "super.users": "User:ANONYMOUS;User:root",
};
const QUEUES = { "share.coordinator.state.topic.num.partitions": 1 };
const ODD_TOPICS = [
  "__debezium-heartbeat.shop",
  "db.replica",
  "device.heartbeats",
  "heartbeats",
  "payments-internal",
];

/** The items that are not equal. */
async function differences(
  world: MirrorWorld,
  exitCode: number,
  flags = "",
): Promise<string[]> {
  const { rows } = await world.mirror(`check --items ${flags}`, exitCode);
  return rows.filter(({ status }) => status !== "equal").map((
    { status, kind, name },
  ) => `${status}: ${kind} ${name}`);
}

Deno.test("every topic and group arrives under its own name, and no heartbeat is added", () =>
  withSites({ keys: ["emit.heartbeats.enabled=true"] }, async (world) => {
    const { a, b } = world;
    for (const topic of ODD_TOPICS) await a.write(topic, ["v"]);
    await a.read("db.replica", "--group connect-sink");
    const mirror = world.start();
    await world.caughtUp();
    await mirror.says(/the topic heartbeats is an application's/);
    deepEqual(await differences(world, 0), []);
    deepEqual(await a.read("heartbeats"), ["v"]);
    a.kill();
    const { stderr, rows } = await world.mirror("promote --yes --timeout 1s");
    match(stderr, /not compared, because a is unreachable: topics, .*schemas/);
    deepEqual(rows.map(({ copy }) => copy), ODD_TOPICS);
    await world.sleep(2000);
    for (const topic of ODD_TOPICS) deepEqual(await b.read(topic), ["v"]);
    deepEqual(await b.read("db.replica", "--group connect-sink"), []);
  }));

Deno.test("MirrorMaker 2's exclusions are named, and mirror.all renames no topic", () =>
  withSites({}, async (world) => {
    const { a, b } = world, flags = "--set mirror.all=false";
    for (const topic of ["device.heartbeats", "payments-internal"]) {
      await a.write(topic, ["old"]);
    }
    await a.read("payments-internal", "--group connect-sink");
    const first = world.start(flags);
    await world.caughtUp(flags);
    const renamed = "not transferable: topic device.heartbeats";
    deepEqual(await differences(world, 0, flags), [
      renamed,
      "excluded: topic payments-internal",
      "excluded: group connect-sink",
    ]);
    await first.stop();
    deepEqual(await differences(world, 1), [
      renamed,
      "missing: topic payments-internal",
      "missing: group connect-sink",
    ]);
    await a.write("device.heartbeats", ["new"]);
    const beatCount = (await b.read("a.heartbeats", "-f %o\\n")).length;
    world.start();
    await world.caughtUp();
    deepEqual(await differences(world, 0), [renamed]);
    deepEqual(await b.read("a.device.heartbeats"), ["old", "new"]);
    await world.until(async () =>
      (await b.read("a.heartbeats", "-f %o\\n")).length > beatCount + 2
    );
  }));

testBothWays("a queue's backlog and settings move, and come back", {
  a: { ...QUEUES, "group.share.delivery.count.limit": 7 },
  b: QUEUES,
}, async (world) => {
  const { a, b } = world, take = "consume jobs --share --group workers -n";
  await a.kq("config set group workers share.auto.offset.reset=earliest");
  await a.write("jobs", ["done"]);
  await a.kq(`${take} 1`);
  await a.write("jobs", values("waiting", 2));
  world.start();
  await world.caughtUp();
  deepEqual(await differences(world, 0), []);
  deepEqual((await world.mirror("promote --yes")).rows[0].readAgainByGroup, {
    workers: 0,
  });
  match(
    (await b.kq("config get group workers")).join(),
    /reset +earliest.*count.limit +7/,
  );
  deepEqual(await b.kq(`${take} 2`), values("waiting", 2));
  await b.write("jobs", ["last"]);
  await b.write("born", ["v"]);
  await world.mirror("return --copy-only");
  match(
    (await world.mirror("return --yes")).stderr,
    /missing: topic born: created on b[^]*1 item above needs/,
  );
  deepEqual(await a.kq(`${take} 1`), ["last"]);
});

testBothWays(
  "a promoted topic has the settings that it inherited, and failback adds none",
  {
    a: {
      "log.retention.hours": 2160,
      "log.cleanup.policy": "compact",
      "log.message.timestamp.type": "LogAppendTime",
    },
  },
  async (world) => {
    const { a, b } = world;
    await a.write("t", ["x".repeat(3000)], "--key k");
    await a.kq("config set topic t max.message.bytes=2000");
    const before = await a.kq("export --only topics");
    world.start();
    await world.caughtUp();
    await world.mirror("check");
    deepEqual(await b.read("t", "-f %d\\n"), await a.read("t", "-f %d\\n"));
    await world.mirror("promote --yes");
    deepEqual(
      JSON.parse((await b.kq("export -o json")).join("")).topics.at(-1).config,
      {
        "cleanup.policy": "compact",
        "max.message.bytes": "2000",
        "message.timestamp.type": "LogAppendTime",
        "retention.ms": "7776000000",
      },
    );
    await world.mirror("return --yes");
    deepEqual(
      (await a.kq("export --only topics")).slice(1 - before.length),
      before.slice(1),
    );
  },
);

testBothWays(
  "history that only the source has fails the check, and counts as lost",
  {},
  async (world) => {
    await world.a.write("t", values("v", 5));
    world.start();
    await world.caughtUp();
    await world.b.kq("topic purge t --before 3 --yes");
    equal((await world.mirror("check", 1)).rows[0].equal, false);
    deepEqual(await differences(world, 1), ["missing: records t"]);
    equal((await world.mirror("promote --dry-run")).rows[0].lost, 3);
  },
);

Deno.test("a prepared topic keeps its longer retention, and more partitions fail the check", () =>
  withSites({}, async (world) => {
    await world.a.kq("topic create long wide --partitions 2");
    await world.b.kq("topic create long --partitions 2 -c retention.ms=-1");
    await world.b.kq("topic create wide --partitions 5");
    await world.start().says(
      /wide: 5 partitions on b and 2 on a, so keys will move/,
    );
    await world.caughtUp();
    deepEqual(await differences(world, 1), [
      "excluded: topic long",
      "different: topic wide",
    ]);
  }));

testBothWays(
  "ACLs, users, quotas and schemas arrive, except what endangers the target",
  {
    a: SECURED,
    b: SECURED,
  },
  async (world, keeps) => {
    const { a, b } = world;
    await a.write("shop.orders", ["v"]);
    await a.kq("schema register order - --type AVRO", '"int"');
    for (
      const line of [
        "acl add app read --topic shop. --group shop. --prefix",
        "acl add app write --topic * --transactional-id tx",
        "acl add app alter --cluster",
        "user create app",
        "user create root",
        "quota set --user app produce=1MB/s",
      ]
    ) await a.kq(line);
    match(
      (await differences(world, 1)).join(),
      /missing: ACL.*missing: user app.*missing: quota.*missing: schema order/,
    );
    world.start("--all-acls");
    await world.caughtUp();
    await world.mirror("check --all-acls");
    equal(
      (await b.attempt("acl check app write --topic shop.orders")).exitCode ===
        0,
      keeps,
    );
    await world.mirror("promote --all-acls --yes");
    await a.kq("acl remove app write --transactional-id tx --yes");
    deepEqual((await differences(world, 0)).map((line) => line.toLowerCase()), [
      'not transferable: acl allow "user:app" alter on literal cluster "kafka-cluster" from *',
      'extra: acl allow "user:app" write on literal transactionalid "tx" from *',
      "not transferable: user root",
    ]);
    const acls = await a.kq("acl list");
    match(
      (await world.mirror("return --all-acls --yes")).stderr,
      /"tx".*may have been revoked/,
    );
    deepEqual(await a.kq("acl list"), acls);
  },
);

Deno.test("promoting one translated topic adds no Write ACLs for the others", () =>
  withSites(
    { a: SECURED, b: SECURED, keys: ["keep.offsets=false"] },
    async (world) => {
      await world.a.kq("topic create first second");
      await world.a.kq("acl add app write --topic first --topic second");
      world.start("--all-acls");
      await world.caughtUp();
      await world.mirror("promote --all-acls -t first --yes");
      deepEqual((await world.b.kq("acl list -o csv")).slice(1), [
        "User:app,allow,write,topic,first,literal,*",
      ]);
    },
  ));

Deno.test("records that an application deleted before a failback do not fail the check", () =>
  withSites({ keys: ["keep.offsets=false"] }, async (world) => {
    await world.a.write("repartition", ["old"]);
    world.start();
    await world.caughtUp();
    await world.mirror("promote --yes");
    await world.b.write("repartition", ["new"]);
    await world.b.kq("topic purge repartition --all --yes");
    await world.mirror("return --yes");
    await world.caughtUp();
    await world.mirror("check");
  }));

Deno.test("the source's default retention does not delete an existing mirror topic's history", () =>
  withSites({
    a: { "log.retention.ms": 20_000, "log.retention.check.interval.ms": 1000 },
    b: { "log.retention.ms": -1, "log.retention.check.interval.ms": 1000 },
  }, async (world) => {
    const { a, b } = world;
    await a.write("archive", ["old"]);
    const earlier = world.start("--set mirror.all=false");
    await world.caughtUp();
    await earlier.stop();
    await world.until(async () => (await a.read("archive")).length === 0);
    await a.kq("topic create later");
    world.start();
    await world.caughtUp();
    await world.sleep(10_000);
    deepEqual(await b.read("archive"), ["old"]);
    deepEqual(await differences(world, 0), [
      "excluded: topic archive",
      "extra: records archive",
    ]);
  }));

Deno.test("--acls grants only read access to single topics, and no flag opens an excluded topic", () =>
  withSites(
    { a: SECURED, b: SECURED, keys: ["topics.exclude=local"] },
    async (world) => {
      const { a, b } = world;
      const acls = async () => (await b.kq("acl list -o csv")).slice(1).sort();
      await a.kq("topic create t local");
      await a.kq("acl add app read --topic t --topic local");
      await a.kq("acl add etl write --topic *");
      await a.kq("user create app");
      await a.kq("quota set --user-defaults produce=1MB/s");
      world.start("--acls");
      await world.caughtUp();
      const read = "User:app,allow,read,topic,t,literal,*";
      deepEqual(await acls(), [read]);
      match(
        (await differences(world, 1, "--acls --strict")).join(),
        /missing: ACL.*etl.*missing: user app,missing: quota/,
      );
      match((await world.mirror("check --acls")).stderr, /warning: .*--strict/);
      await differences(
        world,
        0,
        "--acls --strict --set mirror.all.acls=false",
      );
      await world.mirror("promote --all-acls --yes");
      deepEqual(await acls(), [read, "User:etl,allow,write,topic,*,literal,*"]);
    },
  ));

Deno.test("promote opens the mirror topics, but fails if another topic stays behind", () =>
  withSites({}, async (world) => {
    await world.a.kq("topic create t forgotten");
    world.start("--topics t");
    await world.caughtUp("--topics t");
    match(
      (await world.mirror("promote --yes", 1)).stderr,
      /missing: topic forgotten[^]*promoted: /,
    );
    await world.b.write("t", ["v"]);
    await world.mirror("promote --yes", 1);
    await world.mirror("promote --yes --topics t");
  }));

Deno.test("promote does not wait for a stopped source, unless --timeout asks for it", () =>
  withSites({}, async (world) => {
    await world.a.write("t", ["v"]);
    world.start();
    await world.caughtUp();
    world.a.kill();
    match(
      (await world.mirror("promote --dry-run --timeout 5s")).stderr,
      /within 5000 ms/,
    );
    equal(await world.interrupt("promote --yes", 3000), true);
    await world.b.write("t", ["next"]);
  }));

Deno.test("a failover needs neither the quotas that it does not copy, nor permissions on group settings", () => {
  const site = {
    "authorizer.class.name": SECURED["authorizer.class.name"],
    "allow.everyone.if.no.acl.found": "true",
  };
  return withSites({ a: site, b: site }, async (world) => {
    const { a, b } = world;
    await a.write("t", values("v", 2));
    await a.read("t", "--group g -n 1");
    await a.kq("config set group g consumer.session.timeout.ms=50000");
    await a.kq("quota set --client-defaults produce=10MB/s");
    for (const each of [a, b]) await each.kq("acl add * read --group g");
    world.start();
    await world.caughtUp();
    await world.mirror("check --strict", 1);
    await world.mirror("check");
    match(
      (await world.mirror("promote --yes")).stderr,
      /missing: quota[^]*not copied: .*group "g"/,
    );
    deepEqual(await b.read("t", "--group g"), ["v1"]);
    await world.mirror("return --yes");
  });
});

Deno.test("check fails while the source hides the groups that the flow copies", () =>
  withSites({
    a: {
      "authorizer.class.name": SECURED["authorizer.class.name"],
      "allow.everyone.if.no.acl.found": "true",
    },
  }, async (world) => {
    await world.a.write("t", values("v", 2));
    await world.a.read("t", "--group g -n 1");
    await world.a.kq("acl add User:billing read --group *");
    world.start();
    await world.caughtUp();
    match((await world.mirror("check", 1)).stderr, /not compared: group/);
    await world.mirror("check --allow-hidden");
    await world.mirror("promote --yes");
  }));

Deno.test("a mirror topic with three replicas keeps its own default minimum ISR", () =>
  withSites({ brokerCount: 3 }, async (world) => {
    await world.a.kq("topic create single -r 1");
    world.start("--set replication.factor=3");
    await world.caughtUp();
    await world.mirror("promote --yes");
    const { image } = world.b.brokers[0].broker.cluster;
    const { partitions, config } = image.topics.get("single")!;
    deepEqual(
      [partitions[0].replicas.length, config.get("min.insync.replicas")],
      [3, undefined],
    );
  }));

Deno.test("only an empty topic takes over an inherited cleanup policy and minimum ISR", () =>
  withSites({
    b: { "log.cleanup.policy": "compact", "min.insync.replicas": 2 },
    brokerCount: 2,
  }, async (world) => {
    const { a, b } = world;
    await a.write("existing", ["v"], "--key k");
    const earlier = world.start("--set mirror.all=false");
    await world.caughtUp();
    await earlier.stop();
    for (const site of [a, b]) await site.kq("topic create prepared");
    await a.kq("topic create new");
    world.start();
    await world.caughtUp();
    await world.mirror("promote --yes");
    deepEqual(
      ["existing", "prepared", "new"].map((topic) => {
        const { config } = b.brokers[0].broker.partitions.get(topic, 0).log!;
        return `${config["cleanup.policy"]} ${config["min.insync.replicas"]}`;
      }),
      ["compact 2", "delete 1", "delete 1"],
    );
  }));
