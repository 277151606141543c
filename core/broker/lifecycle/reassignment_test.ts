// Partitions that a client reassigns to other brokers.

import { deepEqual, equal, ok } from "node:assert/strict";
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
import {
  metadataRequest,
  metadataResponse,
} from "../../platform/wire/kafka/messages/metadata.ts";
import {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from "../../platform/wire/kafka/messages/alter_partition_reassignments.ts";
import {
  electLeadersRequest,
  electLeadersResponse,
} from "../../platform/wire/kafka/messages/elect_leaders.ts";
import {
  listPartitionReassignmentsRequest,
  listPartitionReassignmentsResponse,
} from "../../platform/wire/kafka/messages/list_partition_reassignments.ts";
import {
  movePartitionsRequest,
  movePartitionsResponse,
} from "../../platform/wire/kafka/messages/move_partitions.ts";

const MOVE = [
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
] as const;
const LIST = [
  listPartitionReassignmentsRequest,
  listPartitionReassignmentsResponse,
] as const;
const MOVE_THROTTLED = [
  movePartitionsRequest,
  movePartitionsResponse,
] as const;
const ELECT = [electLeadersRequest, electLeadersResponse] as const;

const controllerOf = ({ brokers: [{ broker }] }: BrokerWorld) =>
  broker.cluster.image.controllerId;

const partitionOf = ({ brokers: [{ broker }] }: BrokerWorld) =>
  broker.cluster.image.topics.get("t")!.partitions[0];

/** Sends one broker a request to reassign the partition `t-0`. */
async function move(
  world: BrokerWorld,
  replicas: number[] | null,
  brokerId = controllerOf(world),
): Promise<number> {
  const client = await world.broker(brokerId).connect();
  const response = await client.call(MOVE, 0, {
    timeoutMs: 1000,
    topics: [{ name: "t", partitions: [{ partitionIndex: 0, replicas }] }],
  });
  client.io.close();
  return response.errorCode || response.responses[0].partitions[0].errorCode;
}

Deno.test("a partition is reassigned with all its records, while it is being written", () =>
  withBrokers(3, async (world) => {
    await world.createTopic("t", [1]);
    const write = async (value: string) => {
      const client = await world.broker(partitionOf(world).leader).connect();
      const response = await produceOne(client, "t", batchOf([value]));
      client.io.close();
      equal(response.errorCode, ErrorCode.NONE);
      return response.baseOffset;
    };
    equal(await write("a"), 0);
    equal(await move(world, [2, 3]), ErrorCode.NONE);
    equal(await write("b"), 1);
    const isThere = () => partitionOf(world).replicas.join() === "2,3";
    await until(world.zk.host, isThere);
    const { leader, isr, addingReplicas, removingReplicas } = partitionOf(
      world,
    );
    deepEqual([leader, [...isr].sort()], [2, [2, 3]]);
    deepEqual([addingReplicas, removingReplicas], [[], []]);
    equal(await write("c"), 2);
    for (const id of [2, 3]) {
      const { partitions } = world.broker(id).broker;
      await until(
        world.zk.host,
        () => partitions.get("t", 0).log?.logEndOffset === 3,
      );
    }
    equal(world.broker(1).broker.logDirs.log("t", 0), undefined);
    // Reordering the replicas moves no data, and changes the preferred leader.
    equal(await move(world, [3, 2]), ErrorCode.NONE);
    deepEqual(partitionOf(world).replicas, [3, 2]);
  }));

Deno.test("a cancelled reassignment leaves everything as it was", () =>
  withBrokers(3, async (world) => {
    await world.createTopic("t", [1]);
    const target = controllerOf(world) === 2 ? 3 : 2;
    world.zk.net.partition("b1", `b${target}`);
    equal(await move(world, [target]), ErrorCode.NONE);
    const client = await world.broker(controllerOf(world)).connect();
    const list = async () => {
      const { topics } = await client.call(LIST, 0, {
        timeoutMs: 1000,
        topics: null,
      });
      return topics.map(({ partitions }) => partitions);
    };
    deepEqual(await list(), [[{
      partitionIndex: 0,
      replicas: [target, 1],
      addingReplicas: [target],
      removingReplicas: [1],
    }]]);
    equal(await move(world, null), ErrorCode.NONE);
    deepEqual(await list(), []);
    deepEqual(partitionOf(world).replicas, [1]);
    equal(await move(world, null), ErrorCode.NO_REASSIGNMENT_IN_PROGRESS);
    client.io.close();
    world.zk.net.heal();
  }));

Deno.test("only the controller reassigns partitions and elects leaders", () =>
  withBrokers(2, async (world) => {
    await world.createTopic("t", [1]);
    const other = 3 - controllerOf(world);
    equal(await move(world, [2], other), ErrorCode.NOT_CONTROLLER);
    const client = await world.broker(other).connect();
    const listed = await client.call(LIST, 0, { timeoutMs: 1, topics: null });
    equal(listed.errorCode, ErrorCode.NOT_CONTROLLER);
    const slowed = await client.call(MOVE_THROTTLED, 0, { topics: [] });
    equal(slowed.errorCode, ErrorCode.NOT_CONTROLLER);
    const elect = (version: number) =>
      client.call(ELECT, version, {
        topicPartitions: [{ topic: "t", partitions: [0] }],
        timeoutMs: 1000,
      });
    equal((await elect(2)).errorCode, ErrorCode.NOT_CONTROLLER);
    const [{ partitionResult }] = (await elect(0)).replicaElectionResults;
    equal(partitionResult[0].errorCode, ErrorCode.NOT_CONTROLLER);
    ok(partitionOf(world).replicas.join() === "1");
    client.io.close();
  }));

Deno.test("a throttled reassignment keeps to its rate, and its throttle is removed afterwards", () =>
  withBrokers(2, async (world) => {
    await world.createTopic("t", [1]);
    const leader = await world.broker(1).connect();
    for (let i = 0; i < 20; i++) {
      const batch = batchOf(["x".repeat(100_000)]);
      const { errorCode } = await produceOne(leader, "t", batch);
      equal(errorCode, ErrorCode.NONE);
    }
    leader.io.close();
    const { clock } = world.zk.host;
    const startMs = clock.monotonicMs();
    const client = await world.broker(controllerOf(world)).connect();
    const slowly = async (replicas: number[], rate: number) => {
      const { errorCode, responses } = await client.call(MOVE_THROTTLED, 0, {
        bytesPerSecond: rate,
        topics: [{ name: "t", partitions: [{ partitionIndex: 0, replicas }] }],
      });
      return errorCode || responses[0].partitions[0].errorCode;
    };
    equal(await slowly([2], 0), ErrorCode.INVALID_REQUEST);
    equal(await slowly([], 1000), ErrorCode.INVALID_REPLICA_ASSIGNMENT);
    equal(await slowly([2], 200_000), ErrorCode.NONE);
    const { cluster } = world.broker(1).broker;
    await until(
      world.zk.host,
      () => partitionOf(world).replicas.join() === "2",
    );
    const tookMs = clock.monotonicMs() - startMs;
    // The last fetch may exceed the rate, by at most the size of one fetch.
    ok(tookMs > 4500, `${tookMs} ms`);
    await until(world.zk.host, () => {
      const { topics, brokerConfigs } = cluster.image;
      const configs = [topics.get("t")!.config, ...brokerConfigs.values()];
      return configs.every(({ size }) => size === 0);
    });
    client.io.close();
  }));

Deno.test("after a reassignment, all brokers report the leader's current epoch (KAFKA-9212)", () =>
  withBrokers(3, async (world) => {
    await world.createTopic("t", [1]);
    for (const replicas of [[1, 2], [1, 3]]) {
      equal(await move(world, replicas), ErrorCode.NONE);
      await world.untilAll(({ broker: { cluster } }) => {
        const [{ isr }] = cluster.image.topics.get("t")!.partitions;
        return isr.toSorted().join() === replicas.join();
      });
    }
    const { leaderEpoch } =
      world.broker(1).broker.partitions.get("t", 0).leadership;
    ok(leaderEpoch > 0);
    for (const broker of world.brokers) {
      const client = await broker.connect();
      const { topics } = await client.call(
        [metadataRequest, metadataResponse],
        9,
        { topics: [{ name: "t" }] },
      );
      equal(topics[0].partitions[0].leaderEpoch, leaderEpoch);
      client.io.close();
    }
  }));
