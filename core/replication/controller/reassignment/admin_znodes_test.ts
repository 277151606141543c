// The admin znodes that tools of Kafka 0.8 to 2.8 write are executed, then deleted.
import { moveIn } from "../../../testing/fixtures/cluster_fixture.ts";

import { deepEqual, equal } from "node:assert/strict";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { brokerZnodes } from "../../../client/zookeeper/broker_znodes.ts";
import { loadBrokerConfig } from "../../../platform/config/broker/broker_config_load.ts";
import type { ZnodeClient } from "../../../platform/coordination/znode_client.ts";
import { until } from "../../../testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../../testing/fixtures/broker_world.ts";
import {
  PREFERRED_ELECTION,
  REASSIGN_PARTITIONS,
} from "./admin_znode_layout.ts";

/** Runs a test with a session like that of a tool. */
const withTool = (
  test: (world: BrokerWorld, znodes: ZnodeClient) => Promise<void>,
) =>
  withBrokers(3, async (world) => {
    const { config } = loadBrokerConfig({
      overrides: ["zookeeper.connect=zk:2181"],
    });
    const znodes = await brokerZnodes(world.zk.host, config, () => {});
    await test(world, znodes);
    await znodes.close();
  });

const partitionsOf = (world: BrokerWorld, topic: string) =>
  world.broker(1).broker.cluster.image.topics.get(topic)!.partitions;

const write = (znodes: ZnodeClient, path: string, partitions: unknown) =>
  znodes.create(
    path,
    encodeUtf8(JSON.stringify({ version: 1, partitions })),
    "persistent",
  );

Deno.test("partitions are reassigned as a tool requested, and the znode is deleted after the last", () =>
  withTool(async (world, znodes) => {
    await world.createTopic("t", [1, 1]);
    await write(znodes, REASSIGN_PARTITIONS, [
      { topic: "t", partition: 0, replicas: [2, 3] },
      { topic: "t", partition: 1, replicas: [7] },
      { topic: "none", partition: 0, replicas: [1] },
    ]);
    await until(
      world.zk.host,
      async () => await znodes.exists(REASSIGN_PARTITIONS) === null,
    );
    await world.untilAll(() =>
      partitionsOf(world, "t")[0].replicas.join() === "2,3"
    );
    deepEqual(partitionsOf(world, "t")[1].replicas, [1]);
    const rejected = world.brokers.flatMap(({ lines }) => lines)
      .filter((line) => line.includes("Ignoring the reassignment"));
    equal(rejected.length, 2, rejected.join("\n"));
  }));

Deno.test("a canceled reassignment does not start again", () =>
  withTool(async (world, znodes) => {
    await world.createTopic("t", [1]);
    const { controllerId } = world.broker(1).broker.cluster.image;
    const target = controllerId === 2 ? 3 : 2;
    world.zk.net.partition("b1", `b${target}`);
    await write(znodes, REASSIGN_PARTITIONS, [
      { topic: "t", partition: 0, replicas: [target] },
    ]);
    const isMoving = () => partitionsOf(world, "t")[0].replicas.length === 2;
    await until(world.zk.host, isMoving);
    const { cluster } = world.broker(controllerId).broker;
    const [rejection] = await moveIn(cluster, "t", [
      { index: 0, replicas: null },
    ]);
    equal(rejection, null);
    await until(
      world.zk.host,
      async () => await znodes.exists(REASSIGN_PARTITIONS) === null,
    );
    deepEqual(partitionsOf(world, "t")[0].replicas, [1]);
    world.zk.net.heal();
  }));

Deno.test("preferred leaders are elected as a tool requested", () =>
  withTool(async (world, znodes) => {
    const { cluster } = world.broker(1).broker;
    const assignments = new Map([[0, [1, 2]], [1, [1, 2]]]);
    await cluster.createTopic({ name: "t", assignments });
    const controller = world.broker(cluster.image.controllerId).broker;
    // Reordering the replicas does not change the leader.
    const moves = [0, 1].map((index) => ({ index, replicas: [2, 1] }));
    await moveIn(controller.cluster, "t", moves);
    const leaders = () =>
      partitionsOf(world, "t").map(({ leader }) => leader).join();
    await until(world.zk.host, () => leaders() === "1,1");
    await write(znodes, PREFERRED_ELECTION, [{ topic: "t", partition: 1 }]);
    await until(world.zk.host, () => leaders() === "1,2");
    await until(
      world.zk.host,
      async () => await znodes.exists(PREFERRED_ELECTION) === null,
    );
  }));
