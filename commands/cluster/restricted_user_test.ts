// Maintenance commands for users who lack some permissions, such as DescribeConfigs on topics.

import { doesNotMatch, equal, match } from "node:assert/strict";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { QuorumCluster } from "../../core/testing/scenarios/commands/quorum_world.ts";
import type { RunOptions } from "../../core/testing/scenarios/commands/terminal.ts";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

/** Runs a command, checks its exit code, and returns all its output. */
type Kq = (
  exitCode: number,
  line: string,
  options?: RunOptions,
) => Promise<string>;

/** `operator` is the default user. `viewer` may only describe topics. */
function withUsers(
  test: (kq: Kq, cluster: QuorumCluster) => Promise<void>,
): Promise<void> {
  return QuorumCluster.run(async (cluster) => {
    for (
      const grant of [
        "operator describe create --topic *",
        "operator alter alter-configs --cluster",
        "viewer describe --topic *",
      ]
    ) await cluster.kq(`acl add ${grant}`);
    await cluster.kq("config set broker default min.insync.replicas=2");
    await test(async (wanted, line, options) => {
      const { exitCode, stdout, stderr } = await cluster.attempt(line, {
        user: "operator",
        ...options,
      });
      equal(exitCode, wanted, `${line}: ${stdout}${stderr}`);
      return stdout + stderr;
    }, cluster);
  });
}

Deno.test("restart checks respect min.insync.replicas without DescribeConfigs on topics", () =>
  withUsers(async (kq, cluster) => {
    await cluster.kq("topic create wide -r 3");
    await cluster.kq("topic create lax -r 2 -c min.insync.replicas=1");
    await cluster.sleep(2000);
    // The labels of a restore are topic configs too.
    const restores =
      "warning: could not check unfinished restores: this user needs DescribeConfigs on the topics\n";
    doesNotMatch(
      (await kq(0, "cluster restart-order")).replace(restores, ""),
      /warning/,
    );
    equal(await kq(0, "wait cluster --strict"), restores);
    match(
      await kq(0, "cluster health", { user: "viewer" }),
      /survives at most \d+ more node failure/,
    );
    match(
      (await kq(0, "cluster health")).replace(restores, ""),
      /survives 1 more node failure.*\n$/,
    );

    await cluster.kq("topic create bulk --replica-assignment 1:2");
    await cluster.sleep(2000);
    match(
      await kq(3, "cluster restart-order -o name"),
      /acks=all writes fail for bulk:0 \(ISR below min.insync.replicas\)/,
    );
    match(
      await kq(3, "cluster restart-order -o json"),
      /"acks=all writes fail for bulk:0 /,
    );
    match(await kq(0, "cluster health"), /survives 0 more node failures/);
    await kq(5, "wait cluster --strict --for 3s");
    match(await kq(0, "topic describe --at-min-isr"), /bulk/);
    for (
      const line of [
        "cluster restart-order",
        "cluster health",
        "wait cluster --healthy",
        "topic describe --at-min-isr",
      ]
    ) {
      match(
        await kq(0, line, { user: "viewer" }),
        /warning: could not check min.insync.replicas of .*bulk.* needs DescribeConfigs/,
      );
    }

    await cluster.kill([2]);
    match(await kq(1, "cluster health"), /rejecting acks=all: bulk:0 /);
  }));

Deno.test("a restricted user gets true results, and the names of missing permissions", () =>
  withUsers(async (kq, cluster) => {
    const viewer = { user: "viewer" } as const;
    for (const line of ["election preferred", "election preferred --dry-run"]) {
      match(await kq(1, line, viewer), /Alter (on )?the cluster/);
    }
    equal(await kq(0, "wait cluster --ensemble", viewer), "");
    match(
      await kq(1, "wait cluster --nodes 3", viewer),
      /--nodes needs DescribeConfigs on the cluster/,
    );

    match(await kq(0, "topic create x -p 6"), /\nx +6 +3\n/);
    doesNotMatch(
      await kq(0, "topic create y -p 6 --dry-run", {
        process: new FakeProcess({ stdoutIsTerminal: true }),
      }),
      /-1/,
    );

    await kq(0, "broker demote 3 --maintenance");
    await cluster.kq("topic create new -p 3 -r 3");
    match(
      await kq(0, "config set broker default maintenance.brokers-=3"),
      /run kq broker promote 3\n/,
    );
    match(await kq(0, "broker promote 3"), /\nnew /);
  }));

Deno.test("a throttled reassignment is not reported as receiving no data", () =>
  withUsers(async (kq, cluster) => {
    await cluster.kq(
      "topic create big --replica-assignment 1 -c min.insync.replicas=1",
    );
    await cluster.kq("produce big", `${"x".repeat(500_000)}\n`.repeat(8));
    await kq(0, "reassign execute - --throttle 1KiB --detach", {
      stdin: '{"partitions":[{"topic":"big","partition":0,"replicas":[3]}]}',
    });
    await cluster.sleep(3000);
    match(
      await kq(0, "reassign status", { user: "admin" }),
      /its share of the throttle/,
    );
    match(
      await kq(0, "reassign status"),
      /may be throttled; .* DescribeConfigs/,
    );
  }));

Deno.test("an ensemble that the user cannot check is still reported", () =>
  CommandCluster.run(async (cluster) => {
    const { stderr } = await cluster.attempt("wait cluster --ensemble", {
      user: "stranger",
    });
    match(stderr, /could not check the coordinator ensemble/);
  }));
