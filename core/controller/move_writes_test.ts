import { equal } from "node:assert/strict";
import { textOf, withCoordinator } from "../testing/cluster_fixture.ts";
import { partitionOf } from "./cluster_image.ts";
import { beginMove } from "./decide_move.ts";
import { writeMoves } from "./move_writes.ts";
import { topicPath } from "./znode_layout.ts";

Deno.test("a move that was decided on other replicas than the znode has is not written", () =>
  withCoordinator(async (_sim, _coordinator, join) => {
    const { cluster, znodes } = await join(1);
    await cluster.createTopic({ name: "t", assignments: new Map([[0, [1]]]) });
    const stored = await textOf(znodes, topicPath("t"));
    const step = beginMove(partitionOf(cluster.image, "t", 0)!, [2], () => 1);
    const term = { epoch: 1, epochVersion: -1 };
    for (
      const other of [{ replicas: [3] }, { adding: [1] }, { removing: [1] }]
    ) {
      const steps = [{ ...step, before: { ...step.before, ...other } }];
      equal(await writeMoves(znodes, { name: "t", steps }, term), false);
    }
    equal(await textOf(znodes, topicPath("t")), stored);
  }));
