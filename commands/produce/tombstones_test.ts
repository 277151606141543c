// A tombstone reaches its key, whichever partitioner wrote it, or the command fails.

import { equal, match } from "node:assert/strict";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

const RECORDS = Array.from({ length: 40 }, (_, id) => `user-${id}:v\n`).join(
  "",
);

async function fill(cluster: CommandCluster, flags: string): Promise<void> {
  await cluster.kq("topic create t -p 6 -r 1 -c cleanup.policy=compact");
  await cluster.kq(`produce t -k :${flags}`, `ada:private\n${RECORDS}`);
}

Deno.test("a single tombstone goes to the partition that has its key", () =>
  CommandCluster.run(async (cluster) => {
    await fill(cluster, " -X partitioner=consistent_random");
    await cluster.kq("produce t --key ada --tombstone");
    equal(
      await cluster.kq("consume t --until-end --where key==ada -f %p=%V,"),
      "0=7,0=-1,",
    );
    for (const partition of [1, 2]) {
      await cluster.kq(`produce t:${partition} --key ada`, "v");
    }
    const { exitCode, stderr } = await cluster.attempt(
      "produce t --key ada --tombstone",
    );
    match(stderr, /the key has a value in partitions 1 and 2 of t/);
    equal(exitCode, 3);
  }));

Deno.test("a list of tombstones needs the partitioner of the topic's keys", () =>
  CommandCluster.run(async (cluster) => {
    await fill(cluster, " -X partitioner=consistent_random");
    const { exitCode, stderr } = await cluster.attempt("produce t -k : -Z", {
      stdin: "ada:\n",
    });
    match(
      stderr,
      /pass -X partitioner=consistent_random\n.*line 1 was not sent/,
    );
    equal(exitCode, 1);
    equal(await cluster.kq("consume t --count"), "41\n");
    await cluster.kq(
      "produce t -k : -Z -X partitioner=consistent_random",
      "ada:\n",
    );
  }));

Deno.test("tombstones for kq's own keys need nothing but Read", () =>
  CommandCluster.run(async (cluster) => {
    await fill(cluster, "");
    await cluster.kq("produce t -k : -Z", "ada:\nuser-1:\n");
    await cluster.kq("acl add tenant write --topic t");
    const line = "produce t --key ada --tombstone";
    const { exitCode, stderr } = await cluster.attempt(line, {
      user: "tenant",
    });
    match(stderr, /needs Read on t to find the key/);
    equal(exitCode, 1);
    equal(
      (await cluster.attempt(`${line} --yes`, { user: "tenant" })).exitCode,
      0,
    );
  }));

Deno.test("a list of tombstones notices one key of another partitioner among thousands", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t -p 6 -r 1 -c cleanup.policy=compact");
    const many = Array.from({ length: 4000 }, (_, id) => `k${id}:v\n`).join("");
    await cluster.kq("produce t -k :", many);
    await cluster.kq(
      "produce t -k : -X partitioner=consistent_random",
      "ada:private\n",
    );
    await cluster.kq("produce t -k :", many);
    const { exitCode, stderr } = await cluster.attempt("produce t -k : -Z", {
      stdin: "ada:\n",
    });
    match(stderr, /not where kq would send them/);
    equal(exitCode, 1);
  }));
