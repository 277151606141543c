import { deepEqual, equal } from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import type {
  ZnodeClient,
  ZnodeWatcher,
} from "../../platform/coordination/znode_client.ts";
import { sleep } from "../../platform/host/host.ts";
import { systemHost } from "../../platform/host/system_host.ts";
import {
  sessionWith,
  withCoordinator,
} from "../../testing/fixtures/cluster_fixture.ts";
import { MetadataFollower } from "./metadata_follower.ts";
import {
  createOperation,
  encodeAssignment,
  savedTopic,
} from "./saved_topic.ts";
import { CONFIG_CHANGES, statePath, topicPath } from "./znode_layout.ts";

const ONE = { partitionCount: 1, replicationFactor: 1 };

async function following(znodes: ZnodeClient) {
  const reported: string[] = [];
  const follower = new MetadataFollower({
    clock: systemHost.clock,
    znodes,
    clusterId: "c",
    onImage: () => reported.push("image"),
    onStored: () => reported.push("stored"),
    onRefreshed: () => {},
    onFailure: (error) => reported.push((error as Error).message),
    logger: () => {},
  });
  await follower.start();
  reported.length = 0;
  return { follower, reported };
}

Deno.test("look() reads new and named topics before any watch fires", () =>
  withCoordinator(async (_sim, coordinator, join) => {
    const { cluster } = await join(1);
    for (const name of ["a", "b"]) await cluster.createTopic({ name, ...ONE });
    const real = await coordinator.connect();
    const { follower, reported } = await following(sessionWith(real, {
      get: (path) => real.get(path),
      exists: (path) => real.exists(path),
      children: (path) => real.children(path),
    }));
    for (const name of ["a", "b"]) {
      await cluster.createPartitions({ name, totalCount: 2 });
    }
    await cluster.createTopic({ name: "c", ...ONE });
    equal(follower.hasTopic("c"), false);
    await follower.look(["a", "missing"]);
    const countOf = (name: string) =>
      follower.image.topics.get(name)?.partitions.length;
    deepEqual(["a", "b", "c"].map(countOf), [2, 1, 1]);
    deepEqual(reported.splice(0), ["image", "stored"]);
    await follower.look([]);
    follower.hear(() => {});
    follower.close();
    await follower.look(["b"]);
    deepEqual(reported, []);
  }));

Deno.test("the watchers of a topic are removed with it", () =>
  withCoordinator(async (sim, coordinator, join) => {
    const { cluster } = await join(1);
    const real = await coordinator.connect();
    const watchers = new Set<ZnodeWatcher | undefined>();
    await following(sessionWith(real, {
      get: (path, watch) => {
        if (path === statePath("t", 0)) watchers.add(watch);
        return real.get(path, watch);
      },
    }));
    await cluster.createTopic({ name: "t", ...ONE });
    await cluster.deleteTopic({ name: "t" });
    await sleep(sim.host.clock, 100);
    await cluster.createTopic({ name: "t", ...ONE });
    await sleep(sim.host.clock, 100);
    equal(watchers.size, 2);
  }));

Deno.test("a state without an assignment adds no partition, also if a deleted topic left its watch", () =>
  withCoordinator(async (sim, coordinator, join) => {
    const { cluster } = await join(1);
    const znodes = await coordinator.connect();
    const { follower, reported } = await following(znodes);
    await cluster.createTopic({ name: "t", ...ONE, partitionCount: 3 });
    const path = statePath("t", 2);
    const { data } = await znodes.get(path);
    await cluster.close();
    // The order in which a large topic is deleted, and then undeleted.
    const topic = savedTopic(follower.image.topics.get("t")!);
    const withoutPartitions = encodeAssignment({ ...topic, partitions: [] });
    for (
      const step of [
        () => znodes.delete(path, -1),
        () => znodes.set(topicPath("t"), withoutPartitions, -1),
        () => znodes.multi([createOperation(path, data)]),
      ]
    ) {
      await step();
      await sleep(sim.host.clock, 100);
    }
    deepEqual(follower.image.topics.get("t")!.partitions, []);
    deepEqual(new Set(reported), new Set(["image", "stored"]));
  }));

Deno.test("znodes that cannot be read any more are reported", () =>
  withCoordinator(async (sim, coordinator, join) => {
    await join(1);
    const real = await coordinator.connect();
    let isBroken = false;
    const { reported } = await following(sessionWith(real, {
      get: (path, watch) =>
        isBroken ? Promise.reject(new Error("broken")) : real.get(path, watch),
    }));
    isBroken = true;
    await join(2);
    await sleep(sim.host.clock, 100);
    deepEqual(reported, ["broken"]);
  }));

Deno.test("a topic that is deleted while another is created is dropped", () =>
  withCoordinator(async (_sim, coordinator, join) => {
    const { cluster } = await join(1);
    await cluster.createTopic({ name: "a", ...ONE });
    const real = await coordinator.connect();
    const { follower } = await following(
      sessionWith(real, { children: (path) => real.children(path) }),
    );
    await cluster.deleteTopic({ name: "a" });
    await cluster.createTopic({ name: "b", ...ONE });
    await follower.look([]);
    deepEqual([follower.hasTopic("a"), follower.hasTopic("b")], [false, true]);
  }));

Deno.test("each config change notification is read once", () =>
  withCoordinator(async (sim, coordinator, join) => {
    const { cluster } = await join(1);
    await cluster.createTopic({ name: "t", ...ONE });
    const real = await coordinator.connect();
    let readCount = 0;
    await following(sessionWith(real, {
      get: (path, watch) => {
        if (path.startsWith(CONFIG_CHANGES)) readCount++;
        return real.get(path, watch);
      },
    }));
    for (const value of ["1", "2", "3"]) {
      await cluster.setTopicConfig("t", new Map([["retention.ms", value]]));
      await sleep(sim.host.clock, 100);
    }
    equal(readCount, 3);
  }));

Deno.test("a topic keeps its id if a tool writes its znode without one", () =>
  withCoordinator(async (sim, coordinator, join) => {
    const { cluster, znodes } = await join(1);
    const { topicId } = await cluster.createTopic({ name: "t", ...ONE });
    await cluster.close();
    const { follower } = await following(await coordinator.connect());
    await znodes.set(
      topicPath("t"),
      encodeUtf8('{"version":1,"partitions":{"0":[1]}}'),
      -1,
    );
    await sleep(sim.host.clock, 100);
    const topic = follower.image.topics.get("t")!;
    deepEqual([topic.topicId, topic.isIdLost], [topicId, true]);
  }));
