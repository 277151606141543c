// A lag of 0 is not reported as success for a group that has not read everything.

import { equal, match } from "node:assert/strict";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

Deno.test("wait group --lag counts a partition that was added while the group was stopped", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    await cluster.kq("offset seek g t latest --execute");
    await cluster.kq("topic alter t --partitions 4");
    await cluster.kq("wait group g --lag 0 --for 5s");
    await cluster.kq("produce t --partition 3", "a\n");
    const { exitCode, stderr } = await cluster.attempt(
      "wait group g --lag 0 --for 2s",
    );
    equal(exitCode, 5);
    match(stderr, /has not committed an offset in t:3/);
    await cluster.kq("wait group g --lag 0 --for 2s --allow-partial");
  }));

Deno.test("an offset past the end of its partition is reported", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t --replica-assignment 5");
    await cluster.kq("produce t", "a\n");
    await cluster.kq("offset seek g t latest --execute");
    const { path } =
      cluster.brokers.broker(5).broker.logDirs.log("t", 0)!.place;
    cluster.brokers.host(5).disk.removeTree(path);
    await cluster.kill([5]);
    await cluster.restart([5]);
    for (
      const [line, exitCode] of [["wait group g --lag 0", 1], [
        "group describe g",
        0,
      ]] as const
    ) {
      const result = await cluster.attempt(line);
      equal(result.exitCode, exitCode);
      match(result.stderr, /offset 1 is committed in t:0, which ends at 0/);
    }
  }));

Deno.test("group describe shows the lag of a group that is stuck at a corrupt batch", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    await cluster.kq("offset seek g t 1 --execute");
    await cluster.kq("fault add --api Fetch --topic t --error CORRUPT_MESSAGE");
    const { exitCode, stdout, stderr } = await cluster.attempt(
      "group describe g -o json",
    );
    equal(exitCode, 1);
    match(stderr, /the lag in seconds is unknown/);
    equal(JSON.parse(stdout)[0].lag, 6);
  }));
