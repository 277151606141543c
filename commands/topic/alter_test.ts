import { doesNotMatch, equal, match, notEqual } from "node:assert/strict";
import { decodeUtf8 } from "../../core/platform/base/bytes.ts";
import { readWhole } from "../../core/platform/host/replace_file.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";

await loadLazyModules();

const CREATE =
  "topic create t --replica-assignment 1:2 -c min.insync.replicas=2";

Deno.test("topic alter checks every step before the first", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq(CREATE);
    await cluster.kq("acl add tenant alter-configs describe --topic t");
    const before = await cluster.kq("topic describe t");
    for (
      const [flags, user] of [
        ["-p 2 --replication-factor 1"],
        ["-c min.insync.replicas=3 --replication-factor 1"],
        ["--replication-factor 9"],
        ["-p 1 --replication-factor 9"],
        ["-p 2", "tenant"],
        ["--replication-factor 3", "tenant"],
      ] as const
    ) {
      const { exitCode } = await cluster.attempt(
        `topic alter t -c retention.ms=1s ${flags}`,
        { user },
      );
      notEqual(exitCode, 0, flags);
      await cluster.sleep(500);
      equal(await cluster.kq("topic describe t"), before, flags);
    }
  }));

Deno.test("topic alter applies the settings to a topic that has enough partitions, and says so", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 2");
    for (const count of [2, 1]) {
      const line = `topic alter t -p ${count} -c segment.ms=${count}000000`;
      equal((await cluster.attempt(`${line} --dry-run`)).exitCode, 1);
      const { exitCode, stderr } = await cluster.attempt(line);
      equal(exitCode, 1);
      match(stderr, /INVALID_PARTITIONS/);
      match(
        stderr,
        /^changed: the settings of topic t\nto undo.*: kq config /m,
      );
      await cluster.sleep(500);
      match(
        await cluster.kq("config get topic t"),
        new RegExp(`segment.ms +${count}000000`),
      );
    }
  }));

Deno.test("topic alter applies a factor with the new settings, and to the new partitions", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq(CREATE);
    const line =
      "topic alter t --delete-config min.insync.replicas -p 3 --replication-factor 1";
    await cluster.kq(`${line} --dry-run`);
    await cluster.kq(line);
    await cluster.sleep(3000);
    const described = await cluster.kq("topic describe t -o ndjson");
    equal(described.match(/"replicas":\[\d\]/g)?.length, 3, described);
  }));

Deno.test("topic alter --throttle limits the new replicas", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq(CREATE);
    await cluster.kq(
      "produce t -X compression.type=none",
      `${"x".repeat(600_000)}\n`.repeat(6),
    );
    await cluster.kq("topic alter t --replication-factor 3 --throttle 2kB/s");
    await cluster.sleep(5000);
    match(await cluster.kq("reassign status -o ndjson"), /"topic":"t"/);
  }));

Deno.test("after a step fails, topic alter reports and undoes only the earlier steps", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq(CREATE);
    await cluster.kq(
      "fault add --api AlterPartitionReassignments --error POLICY_VIOLATION",
    );
    for (
      const flags of [
        "-c segment.ms=1d",
        "-c segment.ms=2d --undo-file /undo.sh",
      ]
    ) {
      const { exitCode, stderr } = await cluster.attempt(
        `topic alter t --replication-factor 3 ${flags}`,
      );
      equal(exitCode, 1);
      match(
        stderr,
        /^changed: the settings of topic t\nto undo.*: kq config /m,
      );
      doesNotMatch(stderr, /nothing was changed|reassign execute/);
    }
    const script = decodeUtf8(
      readWhole(cluster.terminal.host.disk, "/undo.sh")!,
    );
    match(script, /segment.ms=1d/);
  }));

Deno.test("after Ctrl-C, topic alter reports the steps so far", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq(CREATE);
    await cluster.kq("fault add --api AlterPartitionReassignments --delay 5s");
    const process = new FakeProcess();
    cluster.terminal.host.clock.after(1000, () => process.signal("SIGINT"));
    const { exitCode, stderr } = await cluster.attempt(
      "topic alter t -c segment.ms=1d --replication-factor 3",
      { process },
    );
    equal(exitCode, 130);
    match(
      stderr,
      /^changed: the settings of topic t\nmay have changed: the replicas of t-0\nto undo/m,
    );
  }));
