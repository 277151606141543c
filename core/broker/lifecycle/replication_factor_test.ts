// Internal topics gain replicas once there are enough brokers.

import { deepEqual, equal, ok } from "node:assert/strict";
import { brokerZnodes } from "../../client/zookeeper/broker_znodes.ts";
import { loadBrokerConfig } from "../../platform/config/broker/broker_config_load.ts";
import {
  encodeTopic,
  parseTopic,
  topicPath,
} from "../../replication/metadata/znode_layout.ts";
import {
  batchOf,
  produceOne,
  until,
} from "../../testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../testing/fixtures/broker_world.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";

const OWN = ["__consumer_offsets", "__transaction_state"];

function partitionsOf({ brokers }: BrokerWorld, topic: string) {
  return brokers[0].broker.cluster.image.topics.get(topic)?.partitions ?? [];
}

Deno.test("topics created by a single broker gain replicas on brokers that join", () =>
  withBrokers(3, async (world) => {
    const [first, second, third] = world.brokers;
    await third.stop();
    await second.stop();
    const { cluster } = first.broker;
    await until(world.zk.host, () => cluster.image.brokers.size === 1);
    const { offsetsTopic, transactionsTopic } = first.broker;
    await offsetsTopic.ensure();
    await transactionsTopic.ensure();
    for (const name of OWN) {
      const partitions = partitionsOf(world, name);
      deepEqual(partitions.map(({ replicas }) => replicas), Array(6).fill([1]));
    }
    await world.start(2);
    await world.start(3);
    const isWhole = () =>
      OWN.every((name) =>
        partitionsOf(world, name).every((each) =>
          each.replicas.length === 3 && each.isr.length === 3 &&
          each.addingReplicas.length === 0
        )
      );
    await until(world.zk.host, isWhole);
    for (const name of OWN) {
      const leaders = partitionsOf(world, name).map(({ replicas: [id] }) => id);
      deepEqual(leaders.sort(), [1, 1, 2, 2, 3, 3]);
      const lines = world.brokers.flatMap(({ lines }) => lines)
        .filter((line) => line.includes(`of ${name} to the configured 3,`));
      equal(lines.length, 1, lines.join("\n"));
    }
  }));

Deno.test("replicas that are being added do not count for min.insync.replicas", () =>
  withBrokers(1, async (world) => {
    const [{ broker }] = world.brokers;
    const client = await world.brokers[0].connect();
    await world.brokers[0].createTopic("t", {
      config: { "min.insync.replicas": "2" },
    });
    const { config } = loadBrokerConfig({
      overrides: ["zookeeper.connect=zk:2181"],
    });
    const znodes = await brokerZnodes(world.zk.host, config, () => {});
    const path = topicPath("t");
    const { data } = await znodes.get(path);
    const assignment = parseTopic(path, data);
    const write = (adding: readonly number[]) =>
      znodes.set(
        path,
        encodeTopic({
          ...assignment,
          replicas: new Map([[0, [1, 7]]]),
          adding: new Map([[0, adding]]),
        }),
        -1,
      );
    const partition = broker.partitions.get("t", 0);
    await write([7]);
    await until(
      world.host(1),
      () => partition.leadership.replicas.length === 2,
    );
    const taken = await produceOne(client, "t", batchOf(["a"]));
    equal(taken.errorCode, ErrorCode.NONE);
    await write([]);
    await until(
      world.host(1),
      () => partition.leadership.adding?.length === 0,
    );
    const rejected = await produceOne(client, "t", batchOf(["b"]));
    equal(rejected.errorCode, ErrorCode.NOT_ENOUGH_REPLICAS);
    ok(partition.isLeader);
    await znodes.close();
  }));
