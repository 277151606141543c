import { deepEqual, rejects } from "node:assert/strict";
import type { ZnodeClient } from "../../../platform/coordination/znode_client.ts";
import type { Clock } from "../../../platform/host/host.ts";
import {
  sessionWith,
  withCoordinator,
} from "../../../testing/fixtures/cluster_fixture.ts";
import { isZkError } from "../../../platform/wire/zookeeper/errors.ts";
import type { ClusterImage } from "../../metadata/cluster_image.ts";
import { deleteTopics } from "./topic_deletions.ts";
import { CONTROLLER_EPOCH, topicPath } from "../../metadata/znode_layout.ts";

const ACTIVE_EPOCH = { epoch: 1, epochVersion: 0 };
const NO_PARTITIONS = { topics: new Map() } as unknown as ClusterImage;

async function create(znodes: ZnodeClient, paths: readonly string[]) {
  await znodes.multi(
    paths.map((path) => ({
      kind: "create",
      path,
      data: null,
      mode: "persistent",
    })),
  );
}

/** Runs a test where these topics have one znode each. */
function withTopics(
  names: readonly string[],
  test: (
    znodes: ZnodeClient,
    left: () => Promise<string[]>,
    clock: Clock,
  ) => Promise<void>,
): Promise<void> {
  return withCoordinator(async (sim, coordinator) => {
    const znodes = await coordinator.connect();
    await create(znodes, [CONTROLLER_EPOCH, "/brokers", "/brokers/topics"]);
    await create(znodes, names.map(topicPath));
    await test(
      znodes,
      async () => [...(await znodes.children("/brokers/topics")).names],
      sim.host.clock,
    );
  });
}

Deno.test("many topics are deleted in one write, up to a limit", () => {
  // Each may have four znodes.
  const names = Array.from({ length: 150 }, (_, index) => `t${index}`);
  return withTopics(names, async (znodes, left, clock) => {
    const counts: number[] = [];
    const counting = sessionWith(znodes, {
      multi: (operations) => {
        counts.push(operations.filter(({ kind }) => kind === "delete").length);
        return znodes.multi(operations);
      },
    });
    await deleteTopics(counting, names, NO_PARTITIONS, ACTIVE_EPOCH, clock);
    deepEqual(counts, [62, 62, 26]);
    deepEqual(await left(), []);
  });
});

for (const stuck of ["a", "c"]) {
  Deno.test(`topic ${stuck} with an unknown znode is reported after the others are deleted`, () => {
    const names = ["a", "b", "c"];
    return withTopics(names, async (znodes, left, clock) => {
      await create(znodes, [`${topicPath(stuck)}/stray`]);
      await rejects(
        deleteTopics(znodes, names, NO_PARTITIONS, ACTIVE_EPOCH, clock),
        (error) => isZkError(error, "NOT_EMPTY"),
      );
      deepEqual(await left(), [stuck]);
    });
  });
}
