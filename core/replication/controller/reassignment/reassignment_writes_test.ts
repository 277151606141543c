import { equal } from "node:assert/strict";
import {
  textOf,
  withCoordinator,
} from "../../../testing/fixtures/cluster_fixture.ts";
import { partitionOf } from "../../metadata/cluster_image.ts";
import { beginReassignment } from "./decide_reassignment.ts";
import { writeMoves } from "./reassignment_writes.ts";
import { topicPath } from "../../metadata/znode_layout.ts";

Deno.test("a reassignment decided on different replicas than the znode has is not written", () =>
  withCoordinator(async (_sim, _coordinator, join) => {
    const { cluster, znodes } = await join(1);
    await cluster.createTopic({ name: "t", assignments: new Map([[0, [1]]]) });
    const stored = await textOf(znodes, topicPath("t"));
    const step = beginReassignment(
      partitionOf(cluster.image, "t", 0)!,
      [2],
      () => 1,
    );
    const controllerEpoch = { epoch: 1, epochVersion: -1 };
    for (
      const other of [{ replicas: [3] }, { adding: [1] }, { removing: [1] }]
    ) {
      const steps = [{ ...step, before: { ...step.before, ...other } }];
      equal(
        await writeMoves(znodes, { name: "t", steps }, controllerEpoch),
        false,
      );
    }
    equal(await textOf(znodes, topicPath("t")), stored);
  }));
