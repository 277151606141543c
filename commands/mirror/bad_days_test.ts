import { deepEqual, equal, match } from "node:assert/strict";
import { shardOf } from "../../core/tools/mirror/state_store.ts";
import {
  testBothWays,
  values,
  withSites,
} from "../../core/testing/fixtures/mirror_world.ts";
import { caseCount } from "../../core/testing/thoroughness.ts";

testBothWays(
  "a topic with other content is left as it is; an empty one is grown",
  { b: { "message.max.bytes": 2000 } },
  async (world) => {
    const { a, b } = world;
    await a.kq("topic create taken small --partitions 3");
    await a.write("taken", ["same", "ours"], "-p 0");
    await a.write("small", ["x".repeat(5000)], "-p 2");
    await b.write("taken", ["theirs"]);
    await b.kq("topic create small --partitions 1");
    const mirror = world.start();
    await mirror.says(
      /taken is stopped: taken is at the target already, with other records/,
    );
    await world.caughtUp("-t small");
    equal((await b.read("small:2"))[0].length, 5000);
    deepEqual((await world.mirror("status", 1)).rows.map((row) => row.state), [
      "copying",
      "stopped",
    ]);
    match(
      (await world.mirror("check", 1)).stderr,
      /taken:0: offset 0 and the mirror topic's 0 have different values\n.*no taken:1/,
    );
    await b.kq("topic delete taken --yes");
    await mirror.says(/taken resumes/);
    await world.mirror("check");
  },
);

Deno.test("a record above the target's limit stops its topic there, until the limit is raised", () =>
  withSites({
    keys: ["keep.offsets=false", "sync.topic.configs.enabled=false"],
  }, async (world) => {
    const lines = [...values("x".repeat(500), 8), "y".repeat(5000), "last"];
    await world.a.write("t", lines);
    await world.b.kq("topic create t --config max.message.bytes=2000");
    const mirror = world.start();
    await mirror.says(
      /t is stopped: .*offset 8 of partition 0: raise max.message.bytes of t there to 50\d\d/,
    );
    deepEqual(await world.b.read("t"), lines.slice(0, 8));
    await world.b.kq("config set topic t max.message.bytes=6000");
    await mirror.says(/t resumes/);
    deepEqual(await world.b.read("t"), lines);
  }));

testBothWays(
  "a recreated topic, or one that has lost records, stops; deleted records are reported",
  {},
  async (world) => {
    const { a, b } = world;
    for (const topic of ["anew", "lost", "purged"]) {
      await a.write(topic, ["old"]);
    }
    await a.write("lost", ["gone"]);
    const first = world.start();
    await world.caughtUp();
    await a.kq("topic delete anew --yes");
    await a.write("anew", values("new", 3));
    await first.says(/anew is stopped: it was recreated at the source/);
    await first.stop();
    await a.brokers[0].broker.partitions.get("lost", 0).truncateTo(1);
    await a.write("lost", ["else"]);
    await a.write("lost", ["more"]);
    await a.write("purged", values("missed", 3));
    await a.write("purged", ["kept"]);
    await a.kq("topic purge purged --before 4 --yes");
    const second = world.start();
    await second.says(
      /lost is stopped: offset 1 of partition 0 is not what was mirrored/,
    );
    await second.says(
      /purged: offsets 1 to 3 of partition 0 were deleted at the source before they were mirrored/,
    );
    await world.caughtUp("-t purged");
    deepEqual([
      await b.read("anew"),
      await b.read("lost"),
      await b.read("purged"),
    ], [["old"], ["old", "gone"], ["old", "kept"]]);
    match((await world.mirror("status -t purged")).stderr, /offsets 1 to 3/);
    match(
      (await world.mirror("check -t lost", 1)).stderr,
      /offset 1 and the mirror topic's \d have different values/,
    );
  },
);

testBothWays(
  "mirroring resumes after a network outage, and after either cluster is restarted or rebuilt",
  {},
  async (world) => {
    const { a, b, user: { net } } = world;
    await a.write("t", ["0"]);
    const mirror = world.start();
    await world.caughtUp();
    for (const site of ["a0", "b0"]) net.partition("m0", site);
    await a.write("t", ["1"]);
    await world.sleep(1000 * caseCount(70, 3600));
    net.heal();
    await mirror.says(/cluster a: Cannot reach[^]*cluster a: works again/);
    for (const site of [a, b]) {
      await world.caughtUp();
      site.kill();
      await site.start();
      await a.write("t", [site.name]);
    }
    await world.caughtUp();
    deepEqual(await b.read("t"), ["0", "1", "a", "b"]);
    b.burn();
    await b.start();
    await world.caughtUp();
    deepEqual(await b.read("t"), ["0", "1", "a", "b"]);
  },
);

testBothWays(
  "mirror topics that keep their names never form a loop",
  {},
  async (world, keeps) => {
    const { a, b } = world;
    await a.kq("topic create t");
    const both = world.start("--set b->a.enabled=true");
    await both.says(
      /t is stopped: it would be mirrored in a loop: both directions/,
    );
    await both.stop();
    world.start();
    await world.caughtUp();
    const back = world.start(
      `--set keep.offsets=${keeps}`,
      `--from ${b.bootstrap} --to ${a.bootstrap}`,
    );
    await back.says(
      /t is stopped: it would be mirrored in a loop: it is itself the mirror topic/,
    );
    await world.start("", `--from x=${a.bootstrap} --to y=${a.bootstrap}`).says(
      /t is stopped: .* one cluster/,
    );
    await a.write("t", ["once"]);
    await world.caughtUp();
    deepEqual([await a.read("t"), await b.read("t")], [["once"], ["once"]]);
  },
);

Deno.test("two directions mirror each other's topics, but not the mirror topics", () =>
  withSites({
    keys: [
      "replication.policy.class=DefaultReplicationPolicy",
      "b->a.enabled=true",
    ],
  }, async (world) => {
    for (const site of [world.a, world.b]) await site.write("t", [site.name]);
    world.start();
    await world.sleep(7000);
    const names = (await world.a.kq("topic list -o name")).filter((name) =>
      !name.endsWith(".internal")
    );
    deepEqual(names, ["b.heartbeats", "b.t", "heartbeats", "t"]);
    match(
      (await world.mirror("promote", 2)).stderr,
      /choose one of a->b, b->a/,
    );
  }));

testBothWays(
  "a partial cluster outage blocks neither other topics nor a failover",
  {
    brokerCount: 2,
  },
  async (world) => {
    const { a, b } = world;
    const neighbour = values("n", 99).find((name) =>
      shardOf(name) === shardOf("t")
    )!;
    for (const site of [a, b]) {
      await site.kq("topic create t --replica-assignment 2");
    }
    await a.write(neighbour, ["0"]);
    const mirror = world.start("--timeout 2s");
    await world.caughtUp();
    await b.brokers[1].stop();
    await world.sleep(3000);
    await a.write("t", ["waits"]);
    await mirror.says(/t: .*partition 0 of its mirror topic has no leader/);
    await a.write(neighbour, ["1"]);
    await world.sleep(1000);
    deepEqual(await b.read(neighbour), ["0", "1"]);
    await b.start([1]);
    await world.caughtUp();
    world.user.net.refuseConnections("m0", "a1");
    world.user.net.resetConnections("m0");
    await mirror.says(/broker 2 of a: .*a1:9092/);
    await a.brokers[1].stop();
    equal(
      (await world.mirror("promote --yes --timeout 1s")).rows[0].mayLoseMore,
      true,
    );
    deepEqual(await b.read("t"), ["waits"]);
  },
);

Deno.test("a mirror topic stops if its open transaction ended among deleted records", () =>
  withSites({}, async (world) => {
    const open = await world.a.begin("x", "t", ["undecided"]);
    const first = world.start();
    await world.caughtUp();
    await first.stop();
    await open.abortTransaction();
    await world.a.kq("topic purge t --all --yes");
    await (await world.a.begin("x", "t", ["next"])).commitTransaction();
    await world.start().says(
      /t is stopped: the source has deleted the marker of a transaction in partition 0;/,
    );
    deepEqual(await world.b.read("t", "--allow-partial"), []);
  }));

Deno.test("mirroring resumes after MirrorMaker 2's last record, not at its stored offset", () =>
  withSites({}, async (world) => {
    const { a, b } = world;
    await a.write("t", values("v", 6));
    await b.write("t", await a.read("t", "-n 4 -o ndjson"), "-i ndjson");
    const key =
      '["MirrorSourceConnector",{"cluster":"a","partition":0,"topic":"t"}]';
    await b.write("mm2-offsets.a.internal", [`${key}={"offset":1}`], "-k =");
    world.start();
    await world.caughtUp();
    deepEqual(await b.read("t"), values("v", 6));
    equal((await world.mirror("check")).rows[0].records, 6);
  }));

testBothWays(
  "a corrupt batch stops its topic, and the error names the repair",
  { brokerCount: 2 },
  async (world) => {
    await world.a.kq("topic create t --replica-assignment 1:2");
    await world.a.write("t", ["x".repeat(200)], "-X compression.type=none");
    await world.sleep(5000);
    const path = `/data/logs0/t-0/${"0".repeat(20)}.log`;
    world.a.machines[0].disk.flipBit(path, 100, 3);
    await world.start().says(
      /t is stopped: .*corrupt.* kq cluster verify t:0 --repair/,
    );
  },
);
