import { deepEqual, equal, match } from "node:assert/strict";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";
import { sleep } from "../../core/platform/host/host.ts";

const COMPACTED = " -c cleanup.policy=compact";

async function status(
  cluster: CommandCluster,
  words: string,
): Promise<{ state: string; reason: string | null }[]> {
  return JSON.parse(await cluster.kq(`compact status ${words} -o json`));
}

Deno.test("compact status names what delays compaction", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("t");
    await cluster.leaveHanging("t");
    await cluster.kq("config set topic t cleanup.policy=compact --yes");
    await cluster.attempt("compact t");
    deepEqual((await status(cluster, "t")).map(({ reason }) => reason), [
      null,
      null,
      "a transaction is open from offset 3 (kq txn list, kq txn find-hanging)",
    ]);
    deepEqual(await status(cluster, "--uncleanable"), []);

    await cluster.fill(
      "young",
      ["a"],
      `${COMPACTED} -c min.compaction.lag.ms=3600000`,
    );
    await cluster.attempt("compact young:0");
    const [{ reason }] = await status(cluster, "young:0");
    equal(reason, "a segment has records newer than min.compaction.lag.ms");
  }));

Deno.test("compact status reports an uncleanable follower", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq(`topic create t --replica-assignment 1:2${COMPACTED}`);
    await cluster.kq("produce t --key k", "first\nsecond\n");
    cluster.brokers.machines[1].disk.flipBit(
      "/data/logs/t-0/00000000000000000000.log",
      70,
      3,
    );
    equal((await cluster.attempt("compact t")).exitCode, 1);
    const rows = await status(cluster, "--uncleanable");
    deepEqual(rows.map(({ state }) => state), ["uncleanable"]);
    match(rows[0].reason!, /^on broker 2: .*wrong checksum/);
  }));

Deno.test("compact status and doctor name a disk that is too full for compaction", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq(`topic create t --replica-assignment 2${COMPACTED}`);
    await cluster.kq("produce t --key k", `first\n${"x".repeat(500_000)}\n`);
    const { disk, host } = cluster.brokers.machines[1];
    disk.capacityBytes = disk.usedBytes + 100_000;
    equal((await cluster.attempt("compact t")).exitCode, 1);
    const remedy = /too little free space.*free some space in "\/data\/logs"/;
    match((await status(cluster, "t"))[0].reason!, remedy);
    match((await cluster.attempt("doctor")).stdout, remedy);
    disk.capacityBytes = Infinity;
    await sleep(host.clock, 40_000);
    deepEqual(await status(cluster, "--uncleanable"), []);
  }));
