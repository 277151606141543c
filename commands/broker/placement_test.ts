// Where new replicas go while a broker is offline or cordoned.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import {
  withCombinedNodes,
  withThreeNodes,
} from "../../core/testing/fixtures/three_nodes.ts";

Deno.test("an offline broker counts for placement, and gets its replicas when it returns", () =>
  withThreeNodes(async ({ world, kq, settled }) => {
    await kq("topic create grown");
    await kq("topic create single --replica-assignment 3");
    await world.stop(3);
    await world.untilSettled();
    await kq("topic create new --partitions 6");
    await kq("topic create pair --partitions 6 --replication-factor 2");
    await kq(
      "topic create manual --replica-assignment 3:1 -c min.insync.replicas=2",
    );
    await kq("topic alter grown single --partitions 3");
    await kq("produce new", { stdin: "a\n" });
    for (const { replicas, isr } of await settled("new")) {
      deepEqual([replicas[2], isr.toSorted()], [3, [1, 2]]);
    }
    ok((await settled("pair")).every(({ replicas }) => !replicas.includes(3)));
    match(
      (await kq("topic create none --replica-assignment 3", { exitCode: 1 }))
        .stderr,
      /are offline/,
    );
    match(
      (await kq("topic create four --replication-factor 4", { exitCode: 1 }))
        .stderr,
      /available brokers: 3/,
    );
    match(
      (await kq("produce manual --timeout 2s", { stdin: "a\n", exitCode: 1 }))
        .stderr,
      /NOT_ENOUGH_REPLICAS|min.insync/,
    );

    world.warnings.length = 0;
    await world.start([3]);
    for (const topic of ["new", "grown", "manual"]) {
      ok((await settled(topic)).every(({ isr }) => isr.includes(3)), topic);
    }
    deepEqual(world.warnings, []);
    await kq("cluster health");
  }));

Deno.test("new topics and the first group work while a rack is offline", () =>
  withThreeNodes(async ({ world, kq }) => {
    await world.stop(3);
    await world.untilSettled();
    await kq("topic create pair --replication-factor 2");
    await kq("produce pair", { stdin: "a\n" });
    await kq("offset reset g --topic pair --to-earliest --execute");
  }, (id) => ({
    "broker.rack": id === 3 ? "b" : "a",
    "offsets.topic.replication.factor": 3,
    "offsets.topic.num.partitions": 4,
  })));

Deno.test("kq produce names a replication factor that prevents auto-creation", () =>
  withThreeNodes(async ({ kq }) => {
    match(
      (await kq("produce new --timeout 2s", { stdin: "a\n", exitCode: 1 }))
        .stderr,
      /INVALID_REPLICATION_FACTOR/,
    );
  }, () => ({ "default.replication.factor": 4 })));

Deno.test("cordoned log directories get no new replicas", () =>
  withThreeNodes(async ({ world, kq, settled }) => {
    match(
      (await kq("topic create all -r 3", { exitCode: 1 })).stderr,
      /broker 3 are in cordoned.log.dirs/,
    );
    await kq("topic create automatic");
    deepEqual((await settled("automatic"))[0].replicas.toSorted(), [1, 2]);
    await kq("topic create manual --replica-assignment 3", { exitCode: 1 });
    await kq("config set broker 3 cordoned.log.dirs=/elsewhere", {
      exitCode: 1,
    });
    await kq("config set broker 3 cordoned.log.dirs=/data/a/");
    await kq("topic create all --partitions 4");
    equal((await settled("all")).length, 4);
    deepEqual(
      world.broker(3).logDirs.directories.map(({ logs }) => logs.size),
      [0, 4],
    );

    await kq("config set broker 3 cordoned.log.dirs=*");
    await kq("broker demote 3");
    const stdin =
      '{"partitions": [{"topic": "all", "partition": 0, "replicas": [1, 3]}]}';
    match(
      (await kq("reassign execute -", { stdin, exitCode: 1 })).stderr,
      /cordoned.log.dirs/,
    );
    await kq("topic alter all --replication-factor 2");
    ok((await settled("all")).every(({ replicas }) => !replicas.includes(3)));
  }, (id) => ({ "cordoned.log.dirs": id === 3 ? "*" : "" })));

Deno.test("an offline broker with replicas comes before one without, even in another rack", () =>
  withCombinedNodes(4, async ({ world, kq, settled }) => {
    await kq("topic create old");
    await world.start([4]);
    await world.stop(4);
    await world.stop(2);
    await settled("old");
    await kq("topic create new");
    deepEqual((await settled("new"))[0].replicas.toSorted(), [1, 2, 3]);
  }, (id) => ({
    "broker.rack": id === 4 ? "b" : "a",
    "controller.quorum.voters": "",
    "controller.quorum.bootstrap.servers": "n1:9093,n2:9093,n3:9093",
  })));

Deno.test("a restore counts only the space of brokers that get replicas", () =>
  withThreeNodes(async ({ world, kq }) => {
    await kq("topic create t");
    await kq("produce t", { stdin: "a\n" });
    await kq("backup create --to /b");
    await kq("topic delete t --yes");
    await world.stop(3);
    await world.untilSettled();
    await kq("backup restore --from /b --require-space");
    equal((await kq("consume t --count")).stdout, "1\n");
  }));

Deno.test("a plan uses a cordoned broker that it names, and warns", () =>
  withThreeNodes(async ({ kq, settled }) => {
    await kq("topic create later --replica-assignment 1");
    await kq("config set broker 3 cordoned.log.dirs=*");
    const plan = await kq("reassign plan --topics later --brokers 3");
    match(plan.stderr, /warning: broker 3 .* cordoned.log.dirs/);
    await kq("config unset broker 3 cordoned.log.dirs");
    await kq("reassign execute -", { stdin: plan.stdout });
    deepEqual((await settled("later"))[0].replicas, [3]);
  }));
