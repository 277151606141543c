import { equal, match, ok } from "node:assert/strict";
import type { LoadRow } from "../../core/broker/features/console/rows.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { withThreeNodes } from "../../core/testing/fixtures/three_nodes.ts";

Deno.test("broker history shows past traffic, and names a broker that is down", () =>
  withThreeNodes(async ({ kq, world }) => {
    await kq("topic create t --replica-assignment 2:3");
    await sleep(world.host.clock, 61_000);
    await kq("produce t", { stdin: "x\n".repeat(600) });
    await world.stop(3);
    await sleep(world.host.clock, 61_000);
    const { stdout, stderr } = await kq("broker history -o json", {
      exitCode: 1,
    });
    const busy: LoadRow[] = JSON.parse(stdout).filter((row: LoadRow) =>
      row.recordsInPerSecond > 0
    );
    equal(busy.map(({ broker }) => broker).join(), "2");
    ok(Math.abs(busy[0].recordsInPerSecond - 10) < 0.2, stdout);
    match(stderr, /the history of broker 3 is missing/);
  }));
