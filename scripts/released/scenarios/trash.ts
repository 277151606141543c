// Deleted topics in the trash: one with committed offsets, and one whose name is in use
// again.

import { deepStrictEqual, equal } from "node:assert/strict";
import { KEEP_TRASH, overrides, startBroker } from "../servers.ts";
import {
  committedRecords,
  type Scenario,
  type ScenarioRun,
} from "./scenario.ts";

export const trash: Scenario = {
  name: "trash",
  title: "a topic in the trash is undeleted with its settings and offsets",

  async write(run) {
    const kq = await start(run);
    await kq.ok(
      "topic create orders --partitions 2 -c max.message.bytes=900000",
    );
    await kq.ok("produce orders -p 0", "a\nb\n");
    await kq.ok("produce orders -p 1 --transactional-id writer", "c\n");
    await kq.ok("consume orders:0 --group billing -s earliest -n 1");
    await kq.ok("topic create audit --partitions 1");
    await kq.ok("produce audit", "old\n");
    await kq.ok("topic delete orders audit --yes");
    await kq.ok("topic create audit --partitions 1");
    await kq.ok("produce audit", "new\n");
  },

  async verify(run) {
    const kq = await start(run);
    await kq.fields("topic list --deleted");
    await kq.fields("topic undelete orders");
    await kq.values("config get topic orders");
    equal(await kq.ok("consume orders:0 --group billing -n 1"), "b\n");
    await kq.ok("produce orders -p 1 --transactional-id writer", "d\n");
    deepStrictEqual(
      await committedRecords(kq, "orders"),
      ["0:0:a", "0:1:b", "1:0:c", "1:2:d"],
    );
    await kq.ok("topic undelete audit --as audit-old");
    deepStrictEqual(await committedRecords(kq, "audit-old"), ["0:0:old"]);
    deepStrictEqual(await committedRecords(kq, "audit"), ["0:0:new"]);
  },
};

async function start(run: ScenarioRun) {
  const broker = await run.own(
    startBroker(`${run.folder}/broker`, overrides(KEEP_TRASH)),
  );
  return run.cli("-b", broker.address);
}
