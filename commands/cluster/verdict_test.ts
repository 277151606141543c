// The verdict of kq cluster health, with which kq wait cluster and kq broker list agree.

import { deepEqual, equal, match } from "node:assert/strict";
import type { BrokerRow } from "../../core/broker/features/console/rows.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { withThreeNodes } from "../../core/testing/fixtures/three_nodes.ts";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";
import { startApplication } from "../../core/testing/scenarios/lag/application.ts";

for (const topics of ["a topic", "no topic"]) {
  for (const [first, second, pauseMs] of [[2, 3, 0], [3, 2, 30_000]]) {
    Deno.test(`three nodes with ${topics} are unavailable without nodes ${first} and ${second}`, () =>
      withThreeNodes(async ({ world, kq }) => {
        // Without a quorum, nothing names a broker that was fenced and has no replicas.
        const lastCount = topics === "no topic" && pauseMs > 0 ? 2 : 3;
        const expect = async (status: string, reached: number[]) => {
          const count = status === "unavailable" ? lastCount : 3;
          const exitCode = status === "healthy" ? 0 : 1;
          const found = JSON.parse(
            (await kq("cluster health --groups -o json", { exitCode })).stdout,
          );
          deepEqual(
            [found.status, found.reachedBrokers, found.brokerCount],
            [status, reached, count],
          );
          await kq("wait cluster --healthy --for 20s", {
            exitCode: exitCode * 5,
          });
          const rows: BrokerRow[] = JSON.parse(
            (await kq("broker list --all -o json")).stdout,
          );
          equal(rows.length, count);
          deepEqual(
            rows.filter((row) => row.isResponding).map(({ id }) => id),
            reached,
          );
        };
        if (topics === "a topic") await kq("topic create t -p 3");
        await sleep(world.host.clock, 5000);
        await expect("healthy", [1, 2, 3]);
        world.kill(first);
        await sleep(world.host.clock, pauseMs);
        if (pauseMs > 0) await expect("degraded", [1, second]);
        world.kill(second);
        await sleep(world.host.clock, 60_000);
        await expect("unavailable", [1]);
        match(
          (await kq("cluster health", { exitCode: 1 })).stdout,
          new RegExp(
            `^not healthy: unavailable, 1 of ${lastCount} brokers reached, `,
          ),
        );
      }));
  }
}

Deno.test("health lists a stuck group, and a queue without workers has a diagnosis", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.kq("topic create t --replica-assignment 1");
    await cluster.kq("produce t", "x\n".repeat(9));
    await cluster.kq("offset seek healthy t 4 --execute");
    await cluster.kq(
      "offset reset q --share --topic t --to-offset 2 --execute",
    );
    const stop = startApplication(cluster.terminal.host, "healthy", {
      "bootstrap.servers": "b1:9092",
      "max.poll.interval.ms": "20000",
    }, { topic: "t", batchMs: 25_000 });
    await cluster.sleep(65_000);
    match(
      await cluster.kq("cluster health --groups"),
      /^healthy: .*\ngroup healthy is stuck: The group has been at offset 4 /,
    );
    await stop();
    const [{ diagnosis }] = JSON.parse(
      await cluster.kq("group describe q -o json"),
    );
    equal(
      diagnosis.summary,
      "The group has no members, and a lag of 7 offsets.",
    );
  }));
