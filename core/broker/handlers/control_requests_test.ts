// The controller's requests to a broker: LeaderAndIsr, UpdateMetadata, StopReplica.

import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import {
  deleteTopicPath,
  encodeTopic,
  topicPath,
} from "../../replication/metadata/znode_layout.ts";
import {
  TestBroker,
  type TestClient,
} from "../../testing/fixtures/broker_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  allocateProducerIdsRequest,
  allocateProducerIdsResponse,
} from "../../platform/wire/kafka/messages/allocate_producer_ids.ts";
import {
  leaderAndIsrRequest,
  leaderAndIsrResponse,
} from "../../platform/wire/kafka/messages/leader_and_isr.ts";
import {
  stopReplicaRequest,
  stopReplicaResponse,
} from "../../platform/wire/kafka/messages/stop_replica.ts";
import {
  updateMetadataRequest,
  updateMetadataResponse,
} from "../../platform/wire/kafka/messages/update_metadata.ts";

const LEADER_AND_ISR = [leaderAndIsrRequest, leaderAndIsrResponse] as const;
const STOP_REPLICA = [stopReplicaRequest, stopReplicaResponse] as const;
const UPDATE_METADATA = [
  updateMetadataRequest,
  updateMetadataResponse,
] as const;

interface World {
  readonly broker: TestBroker;
  readonly client: TestClient;
  readonly topicId: string;
  readonly controllerEpoch: number;
}

async function withTopic(test: (world: World) => Promise<void>): Promise<void> {
  const sim = simHost(61);
  await sim.run(async () => {
    const broker = await TestBroker.start(sim.host);
    await broker.createTopic("t");
    const { image } = broker.broker.cluster;
    await test({
      broker,
      client: await broker.connect(),
      topicId: image.topics.get("t")!.topicId,
      controllerEpoch: image.controllerEpoch,
    });
    await broker.stop();
  });
}

const ASSIGNED = { partitionIndex: 0, leader: 1, isr: [1], replicas: [1] };

function leaderAndIsr(
  { client, topicId, controllerEpoch }: World,
  version: number,
  changes: {
    readonly leaderEpoch?: number;
    readonly partitionEpoch?: number;
    readonly topicName?: string;
    readonly topicId?: string;
    readonly controllerEpoch?: number;
    readonly brokerEpoch?: number;
  } = {},
) {
  const topic = { topicName: "t", topicId, ...changes };
  const state = {
    ...ASSIGNED,
    topicName: topic.topicName,
    controllerEpoch,
    leaderEpoch: changes.leaderEpoch ?? 0,
    partitionEpoch: changes.partitionEpoch ?? 0,
  };
  return client.call(LEADER_AND_ISR, version, {
    controllerId: 1,
    controllerEpoch: changes.controllerEpoch ?? controllerEpoch,
    ...(changes.brokerEpoch === undefined
      ? {}
      : { brokerEpoch: changes.brokerEpoch }),
    ...(version >= 5 ? { type: 1 } : {}),
    ...(version < 2 ? { ungroupedPartitionStates: [state] } : {
      topicStates: [{
        topicName: topic.topicName,
        topicId: topic.topicId,
        partitionStates: [state],
      }],
    }),
    liveLeaders: [],
  });
}

type LeaderAndIsrResponse = Awaited<ReturnType<typeof leaderAndIsr>>;

const codes = (response: LeaderAndIsrResponse) => [
  response.errorCode,
  ...response.partitionErrors.map((each) => each.errorCode),
  ...response.topics.flatMap((topic) =>
    topic.partitionErrors.map((each) => each.errorCode)
  ),
];

Deno.test("LeaderAndIsr reports a usable replica, in every version", () =>
  withTopic(async (world) => {
    for (let version = 0; version <= 7; version++) {
      const response = await leaderAndIsr(world, version);
      deepStrictEqual(codes(response), [0, 0], `v${version}`);
      if (version >= 5) strictEqual(response.topics[0].topicId, world.topicId);
    }
  }));

Deno.test("LeaderAndIsr rejects stale epochs, and partitions that are not on this broker", () =>
  withTopic(async (world) => {
    const { STALE_CONTROLLER_EPOCH, STALE_BROKER_EPOCH } = ErrorCode;
    const cases = [
      [{ controllerEpoch: 0 }, [
        STALE_CONTROLLER_EPOCH,
        STALE_CONTROLLER_EPOCH,
      ]],
      [{ brokerEpoch: 0 }, [STALE_BROKER_EPOCH, STALE_BROKER_EPOCH]],
      [{ topicName: "u" }, [0, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]],
      [{ topicId: "AAAAAAAAAAAAAAAAAAAAAQ" }, [
        0,
        ErrorCode.INCONSISTENT_TOPIC_ID,
      ]],
    ] as const;
    for (const [changes, expected] of cases) {
      deepStrictEqual(codes(await leaderAndIsr(world, 7, changes)), expected);
    }
    // A request from an unknown controller has no effect.
    const { controllerEpoch } = world;
    const unknown = { controllerEpoch: controllerEpoch + 1 };
    deepStrictEqual(codes(await leaderAndIsr(world, 7, unknown)), [
      STALE_CONTROLLER_EPOCH,
      STALE_CONTROLLER_EPOCH,
    ]);
    deepStrictEqual(codes(await leaderAndIsr(world, 7)), [0, 0]);
  }));

Deno.test("a newer state applies as soon as the controller sends it; an older one does not return", () =>
  withTopic(async (world) => {
    const { partitions } = world.broker.broker;
    const newer = { leaderEpoch: 3, partitionEpoch: 3 };
    deepStrictEqual(codes(await leaderAndIsr(world, 7, newer)), [0, 0]);
    const known = partitions.get("t", 0);
    strictEqual(known.leadership.leaderEpoch, 3);
    deepStrictEqual(codes(await leaderAndIsr(world, 7)), [
      0,
      ErrorCode.STALE_CONTROLLER_EPOCH,
    ]);
    strictEqual(known.leadership.leaderEpoch, 3);
  }));

Deno.test("StopReplica deletes a replica that the znodes no longer assign, unless the leader epoch is stale (KAFKA-13972)", () =>
  withTopic(async (world) => {
    const { client, broker, controllerEpoch } = world;
    const znodes = await broker.connectZnodes();
    const assign = (removing: readonly number[]) =>
      znodes.set(
        topicPath("t"),
        encodeTopic({
          topicId: world.topicId,
          replicas: new Map([[0, [1]]]),
          adding: new Map(),
          removing: new Map([[0, removing]]),
        }),
        -1,
      );
    const stop = async (version: number, leaderEpoch: number) => {
      const response = await client.call(STOP_REPLICA, version, {
        controllerId: 1,
        controllerEpoch,
        ...(version >= 3
          ? {
            topicStates: [{
              topicName: "t",
              partitionStates: [{
                partitionIndex: 0,
                leaderEpoch,
                deletePartition: true,
              }],
            }],
          }
          : { deletePartitions: true }),
        ...(version === 0 && {
          ungroupedPartitions: [{ topicName: "t", partitionIndex: 0 }],
        }),
        ...((version === 1 || version === 2) && {
          topics: [{ name: "t", partitionIndexes: [0] }],
        }),
      });
      return [response.errorCode, response.partitionErrors[0].errorCode];
    };
    await leaderAndIsr(world, 7, { leaderEpoch: 2, partitionEpoch: 2 });
    const { logDirs } = broker.broker;
    deepStrictEqual(await stop(4, 1), [0, ErrorCode.FENCED_LEADER_EPOCH]);
    deepStrictEqual(await stop(4, 2), [0, ErrorCode.INVALID_REQUEST]);
    ok(logDirs.log("t", 0) !== undefined);
    await assign([1]);
    for (const version of [4, 3, 2, 1, 0]) {
      deepStrictEqual(await stop(version, 2), [0, 0], `v${version}`);
      strictEqual(logDirs.log("t", 0), undefined);
    }
    // A newer leader epoch recreates it.
    await assign([]);
    await leaderAndIsr(world, 7, { leaderEpoch: 3, partitionEpoch: 3 });
    ok(logDirs.log("t", 0) !== undefined);
  }));

Deno.test("UpdateMetadata removes a topic only if it was really deleted, in every version", () =>
  withTopic(async ({ client, broker, topicId, controllerEpoch }) => {
    const state = {
      ...ASSIGNED,
      leader: -2,
      topicName: "t",
      controllerEpoch,
      leaderEpoch: 0,
      zkVersion: 0,
    };
    const end = async (version: number) => {
      const { errorCode } = await client.call(UPDATE_METADATA, version, {
        controllerId: 1,
        controllerEpoch,
        ...(version < 5 ? { ungroupedPartitionStates: [state] } : {
          topicStates: [{ topicName: "t", topicId, partitionStates: [state] }],
        }),
        liveBrokers: [],
      });
      return errorCode;
    };
    const { cluster, logDirs } = broker.broker;
    for (let version = 0; version <= 8; version++) {
      strictEqual(await end(version), 0);
      strictEqual(cluster.image.topics.size, 1, `v${version}`);
    }
    ok(logDirs.log("t", 0) !== undefined);
    const znodes = await broker.connectZnodes();
    await znodes.create(deleteTopicPath("t"), null, "persistent");
    strictEqual(await end(8), 0);
    strictEqual(cluster.image.topics.size, 0);
    strictEqual(logDirs.log("t", 0), undefined);
  }));

Deno.test("AllocateProducerIds gives each broker ids of its own", () =>
  withTopic(async ({ client, broker }) => {
    const { brokerEpoch } = broker.broker.cluster;
    const ask = (brokerId: number) =>
      client.call(
        [allocateProducerIdsRequest, allocateProducerIdsResponse],
        0,
        { brokerId, brokerEpoch },
      );
    const [one, two] = [await ask(1), await ask(1)];
    deepStrictEqual([one.errorCode, two.errorCode], [0, 0]);
    ok(two.producerIdStart >= one.producerIdStart + one.producerIdLen);
    strictEqual((await ask(7)).errorCode, ErrorCode.BROKER_ID_NOT_REGISTERED);
  }));
