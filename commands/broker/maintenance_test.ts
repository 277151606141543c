// Maintenance of brokers and disks, and what it must not leave behind.

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { sleep } from "../../core/platform/host/host.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { withThreeNodes } from "../../core/testing/fixtures/three_nodes.ts";
import { CHECKS } from "../../core/tools/doctor/checks.ts";
import { kafkaScripts } from "../kafka_scripts/mod.ts";

const RECORDS = `${"x".repeat(500_000)}\n`.repeat(8);

function planOf(replicasByTopic: Record<string, number[]>): { stdin: string } {
  const partitions = Object.entries(replicasByTopic).map((
    [topic, replicas],
  ) => ({ topic, partition: 0, replicas }));
  return { stdin: JSON.stringify({ partitions }) };
}

Deno.test("a broker in maintenance leads only what no other replica can", () =>
  withThreeNodes(async ({ world, kq, settled }) => {
    const leaders = async (topic: string): Promise<number[]> =>
      (await settled(topic)).map(({ leader }) => leader);
    await kq("topic create t --replica-assignment 2:1:3,3:2:1,1:2:3");
    await kq("topic create pair --replica-assignment 3:2");
    await kq("topic create single --replica-assignment 2");
    match(
      (await kq("broker demote 2 --maintenance")).stderr,
      /warning: .* single:0/,
    );
    match((await kq("broker list")).stdout, /^ *2 .*,maintenance/m);
    match((await kq("cluster health")).stdout, /broker 2 is in maintenance/);

    await kq("topic create new --partitions 6");
    await kq("reassign execute -", planOf({ t: [2, 1, 3] }));
    await kq("reassign execute -", {
      stdin: (await kq("reassign plan --topics new")).stdout,
    });
    ok((await settled("new")).every(({ replicas }) => replicas[0] !== 2));
    await Promise.all(world.ids.map((id) => world.stop(id)));
    await world.start();
    ok(![...await leaders("t"), ...await leaders("new")].includes(2));
    deepEqual(await leaders("single"), [2]);

    await world.stop(3);
    deepEqual([await leaders("t"), await leaders("pair")], [[1, 1, 1], [2]]);
    await world.start([3]);
    deepEqual(await leaders("pair"), [3]);

    await kq("broker promote 2");
    equal((await leaders("t"))[0], 2);
    doesNotMatch((await kq("cluster health")).stdout, /maintenance/);
  }, () => ({ "auto.leader.rebalance.enable": "false" })));

Deno.test("a new replica changes no preferred leader, and survives the undo of a demotion", () =>
  withThreeNodes(async ({ kq, settled }) => {
    const replicas = async (): Promise<string[]> =>
      (await settled("t")).map((each) => each.replicas.join(""));
    await kq("topic create t --replica-assignment 2:1,1:3,3:1");
    await kq("broker demote 2");
    await kq("topic alter t --replication-factor 3");
    deepEqual(await replicas(), ["123", "132", "312"]);
    const undo = planOf({ t: [2, 1], gone: [2, 1] });
    await kq("reassign execute - --order-only", { ...undo, exitCode: 4 });
    match(
      (await kq("reassign execute - --order-only --skip-missing", undo)).stderr,
      /skipped topic gone/,
    );
    deepEqual(await replicas(), ["213", "132", "312"]);
    await kq(
      "reassign execute - --order-only --skip-missing",
      planOf({ gone: [1] }),
    );
  }));

Deno.test("reassign status counts the moves of a disk drain", () =>
  withThreeNodes(async ({ kq }) => {
    await kq("topic create t");
    for (let count = 0; count < 4; count++) {
      await kq("produce t -z none", { stdin: `${"x".repeat(600_000)}\n` });
    }
    await kq("broker drain 2 --log-dir /data/a --throttle 10kB/s --detach");
    match(
      (await kq("reassign status")).stderr,
      /broker 2 is moving 1 replica between its log directories/,
    );
  }));

Deno.test("a drained log directory stays empty, and can be removed", () =>
  withThreeNodes(async ({ world, kq, settled }) => {
    const counts = (): number[] =>
      world.broker(2).logDirs.directories.map(({ logs }) => logs.size);
    await kq("topic create t --partitions 4");
    await kq("produce t", { stdin: RECORDS });
    await kq("broker drain 2 --log-dir /data/c", { exitCode: 4 });
    await kq("broker drain 2 --log-dir /data/b --dry-run");
    deepEqual(counts(), [2, 2]);
    await kq("broker drain 2 --log-dir /data/b --throttle 1MB/s --detach");
    await settled("t");
    const again = "broker drain 2 --log-dir /data/b --throttle 1MB/s";
    const { stderr } = await kq(again);
    match(stderr, /no replicas left/);
    match((await kq("config get broker 2")).stdout, /replica\.alter/);
    await kq(/left it, kq (.*) removes it/.exec(stderr)![1]);
    await settled("t");
    doesNotMatch((await kq(again)).stderr, /throttle/);
    await kq("topic create new --partitions 2");
    await settled("new");
    deepEqual(counts(), [6, 0]);
    await kq("broker drain 2 --log-dir /data/a", { exitCode: 1 });

    await world.stop(2);
    world.settingsOf = () => ({ "log.dirs": "/data/a" });
    await world.start([2]);
    await kq("config unset broker 2 cordoned.log.dirs");
    await settled("t");
    await kq("cluster health");
  }));

Deno.test("a throttle that may be the operator's is reported, and only its remedy removes it", () =>
  withThreeNodes(async ({ kq, settled }) => {
    await kq("topic create t");
    await kq(
      "config set topic t leader.replication.throttled.replicas=0:1 follower.replication.throttled.replicas=0:2",
    );
    await kq("config set broker 2 follower.replication.throttled.rate=9000");
    await settled("t");
    for (const flags of ["", " --throttle 1MB/s"]) {
      match(
        (await kq(`broker catch-up 2${flags}`)).stderr,
        /throttle remains on t-0; .* kq doctor --only throttles/,
      );
    }
    await kq("topic alter t --replication-factor 3 --throttle 1MB/s");
    await settled("t");
    const { stdout } = await kq("doctor --only throttles", { exitCode: 1 });
    const skips = CHECKS.filter(({ name }) => name !== "throttles")
      .map(({ name }) => `--skip ${name}`).join(" ");
    equal((await kq(`doctor ${skips}`)).stdout, stdout);
    const remedies = stdout.match(/config unset .*/g)!;
    equal(remedies.length, 2);
    for (const line of remedies) await kq(line);
    await settled("t");
    await kq("doctor --only throttles");
    await kq(
      "config set topic t leader.replication.throttled.replicas=* follower.replication.throttled.replicas=*",
    );
    await kq("config set broker 2 follower.replication.throttled.rate=9000");
    doesNotMatch((await kq("broker catch-up 2")).stderr, /throttle/);
    await kq("doctor --only throttles");
  }));

Deno.test("a reassignment that cannot fit warns, and its status names the disk", () =>
  withThreeNodes(async ({ world, kq, settled }) => {
    await kq("topic create t --replica-assignment 1:2");
    await kq("produce t", { stdin: RECORDS });
    const plan = planOf({ t: [1, 3] });
    doesNotMatch(
      (await kq("reassign execute - --dry-run", plan)).stderr,
      /warning/,
    );
    const { disk, host } = world.machine(3);
    disk.capacityBytes = 1e9;
    disk.capacityBytes -= host.disk.space("/data").freeBytes - 4_100_000;
    // The broker checks its free space once a second.
    await sleep(world.host.clock, 1000);
    match(
      (await kq("reassign execute - --dry-run", plan)).stderr,
      /does not fit on broker 3: it adds 4 MB/,
    );
    await kq("reassign execute - --detach", plan);
    await settled("t");
    match(
      (await kq("reassign status")).stdout,
      /the disk of \/data\/. on broker 3 is full/,
    );
  }, () => ({ "log.dirs.min.free.bytes": 2_000_000 })));

Deno.test("a restore counts an offline broker for the replicas, until that broker is unregistered", () =>
  withThreeNodes(async ({ world, kq, settled }) => {
    await kq("topic create t");
    await kq("produce t", { stdin: "a\n" });
    await kq("backup create --to /backup");
    await world.stop(3);
    await settled("t");
    const restore = async (name: string): Promise<[number, string]> => {
      const { stderr } = await kq(
        `backup restore --from /backup -t t --rename t=${name}`,
      );
      return [(await settled(name))[0].replicas.length, stderr];
    };
    equal((await restore("offline"))[0], 3);
    const unregistered = await runCommand(
      "kafka-cluster.sh unregister --id 3 -b n1:9092".split(" "),
      { host: world.host, table: kafkaScripts },
    );
    equal(unregistered.exitCode, 0, unregistered.stderr);
    const [count, stderr] = await restore("gone");
    equal(count, 2);
    match(stderr, /the replication factor is 2, and was 3/);
  }));

Deno.test("clients are not sent to a controller that has stopped and still flushes its logs", () =>
  withThreeNodes(async ({ world, kq, settled }) => {
    await kq("topic create t");
    await settled("t");
    const { controllerId } = world.broker(1).cluster.image;
    const other = world.broker(controllerId === 1 ? 2 : 1).cluster;
    const { logDirs } = world.broker(controllerId);
    const close = logDirs.close.bind(logDirs);
    let wasListed: boolean | null = null;
    logDirs.close = async (options) => {
      await sleep(world.host.clock, 200);
      wasListed = other.image.brokers.has(controllerId);
      return await close(options);
    };
    await world.stop(controllerId);
    equal(wasListed, false);
  }));
