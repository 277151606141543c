// A purge that exits with 0 leaves none of the records that it named.

import { equal, match } from "node:assert/strict";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";

/** Broker 3 leads `t` with ten acknowledged records, but has not learned their high watermark. */
async function failOver(cluster: CommandCluster, flags: string): Promise<void> {
  await cluster.kq(
    `topic create t --replica-assignment 2:3 -c min.insync.replicas=2${flags}`,
  );
  await cluster.kq("produce t --key k", "v\n".repeat(10));
  await cluster.kill([2]);
  const { log } = cluster.brokers.broker(3).broker.partitions.get("t", 0);
  equal(log!.highWatermark, 0);
}

function writeOffsets(cluster: CommandCluster, offset: number): void {
  cluster.writeFile(
    "/t.json",
    JSON.stringify({ partitions: [{ topic: "t", partition: 0, offset }] }),
  );
}

for (
  const [args, leftCount, flags = ""] of [
    ["t --all", 0],
    ["t --before @-1s", 0],
    ["t --before -3", 3],
    ["--offset-json-file /t.json", 0],
    ["t --all --compacted", 0, " -c cleanup.policy=compact"],
  ] as const
) {
  Deno.test(`after a failover, topic purge ${args} waits for the last records, or fails`, () =>
    CommandCluster.run(async (cluster) => {
      await failOver(cluster, flags);
      writeOffsets(cluster, -1);
      const line = `topic purge ${args} --yes`;
      const { exitCode, stderr } = await cluster.attempt(line);
      equal(exitCode, 1, stderr);
      match(
        stderr,
        /t:0: the records above the high watermark were not deleted/,
      );
      await Promise.all([
        cluster.kq(line),
        cluster.sleep(3000).then(() => cluster.restart([2])),
      ]);
      equal(Number(await cluster.kq("consume t --count")), leftCount);
    }));
}

Deno.test("a compacted topic keeps its settings if the purge is interrupted while it waits", () =>
  CommandCluster.run(async (cluster) => {
    await failOver(cluster, " -c cleanup.policy=compact");
    const settings = () => cluster.kq("kafka-configs.sh --describe --topic t");
    const before = await settings();
    const stop = cluster.startInBackground(
      "topic purge t --all --compacted --yes",
    );
    await cluster.sleep(10_000);
    match((await stop()).stderr, /waiting until the last records/);
    equal(await settings(), before);
  }));

Deno.test("purged records stay deleted if their only broker is killed at once", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t --replica-assignment 2");
    await cluster.kq("produce t", "v\n".repeat(10));
    cluster.brokers.machines[1].disk.syncDelayMs = 20;
    await cluster.kq("topic purge t --before 6 --yes");
    await cluster.kill([2]);
    await cluster.restart([2]);
    equal(Number(await cluster.kq("consume t --count")), 4);
  }));

Deno.test("an offset file must not delete records that --before keeps", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    writeOffsets(cluster, 2);
    for (
      const [flag, exitCode, count] of [["--before 1", 2, 3], ["--all", 0, 1], [
        "--before 3",
        0,
        1,
      ], [
        "--before 2",
        0,
        1,
      ]]
    ) {
      equal(
        (await cluster.attempt(
          `topic purge --offset-json-file /t.json ${flag} --yes`,
        )).exitCode,
        exitCode,
      );
      equal(Number(await cluster.kq("consume t:0 --count")), count);
    }
  }));
