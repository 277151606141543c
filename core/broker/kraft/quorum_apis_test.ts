import { deepEqual, equal, match, ok } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { until } from "../../testing/fixtures/broker_fixture.ts";
import {
  CONTROLLER_PORT,
  type KraftWorld,
  withKraftWorld,
} from "../../testing/fixtures/kraft_world.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  apiVersionsRequest,
  apiVersionsResponse,
} from "../../platform/wire/kafka/messages/api_versions.ts";
import {
  describeClusterRequest,
  describeClusterResponse,
} from "../../platform/wire/kafka/messages/describe_cluster.ts";
import {
  describeQuorumRequest,
  describeQuorumResponse,
} from "../../platform/wire/kafka/messages/describe_quorum.ts";
import {
  unregisterBrokerRequest,
  unregisterBrokerResponse,
} from "../../platform/wire/kafka/messages/unregister_broker.ts";
import {
  updateFeaturesRequest,
  updateFeaturesResponse,
} from "../../platform/wire/kafka/messages/update_features.ts";
import { ZERO_UUID } from "../../platform/wire/kafka/schema.ts";
import { readMetaProperties } from "../../log/directories/meta_properties.ts";
import { formatStorage } from "./format.ts";

const BOTH = "broker,controller";
const DESCRIBE_CLUSTER = [
  describeClusterRequest,
  describeClusterResponse,
] as const;

async function describeQuorum(
  world: KraftWorld,
  id: number,
  port?: number,
  version = 2,
) {
  const client = await world.connect(id, port);
  return await client.call(
    [describeQuorumRequest, describeQuorumResponse],
    version,
    {
      topics: [{
        topicName: "__cluster_metadata",
        partitions: [{ partitionIndex: 0 }],
      }],
    },
  );
}

async function quorumAt(world: KraftWorld, id: number) {
  const { topics: [{ partitions: [quorum] }] } = await describeQuorum(
    world,
    id,
  );
  const ids = (replicas: typeof quorum.observers) =>
    replicas.map(({ replicaId }) => replicaId);
  return {
    ...quorum,
    voterIds: ids(quorum.currentVoters),
    observerIds: ids(quorum.observers),
  };
}

function dynamicQuorum(...ids: number[]) {
  return {
    "controller.quorum.voters": "",
    "controller.quorum.bootstrap.servers": ids.map((id) =>
      `n${id}:${CONTROLLER_PORT}`
    ).join(),
  };
}

Deno.test("DescribeQuorum shows the leader, and how far a stopped voter lags", () =>
  withKraftWorld({ 1: BOTH, 2: BOTH, 3: BOTH, 4: "broker" }, async (world) => {
    await world.start();
    await world.untilSettled();
    await sleep(world.host.clock, 2000);
    const before = await quorumAt(world, 4);
    equal(before.leaderId, world.leaderId());
    deepEqual([before.voterIds, before.observerIds], [[1, 2, 3], [4]]);
    ok(before.highWatermark > 0);
    for (const voter of before.currentVoters) {
      equal(voter.logEndOffset, before.highWatermark);
    }
    const follower = before.leaderId % 3 + 1;
    equal(
      (await describeQuorum(world, follower, CONTROLLER_PORT)).errorCode,
      ErrorCode.NOT_CONTROLLER,
    );
    equal(
      (await describeQuorum(world, follower, undefined, 0)).errorCode,
      ErrorCode.NONE,
    );
    world.kill(follower);
    await world.untilSettled();
    const after = await quorumAt(world, before.leaderId);
    const stopped = after.currentVoters[follower - 1];
    equal(stopped.logEndOffset, before.highWatermark);
    ok(after.highWatermark > before.highWatermark);
    ok(stopped.lastFetchTimestamp < world.host.clock.wallMs() - 1000);
    equal(await world.removeVoter(4, follower), ErrorCode.UNSUPPORTED_VERSION);
  }));

Deno.test("DescribeQuorum shows the directory id of a broker whose storage was formatted", () =>
  withKraftWorld(
    { 1: "controller", 2: "broker", 3: "broker" },
    async (world) => {
      const clusterId = "xmb-LnloSdqnwnMsDnTSkA";
      for (const id of [1, 2]) {
        await formatStorage(world.machine(id).host, world.load(id).config, {
          clusterId,
        });
      }
      await world.start();
      await world.untilSettled();
      const { directoryId } = readMetaProperties(
        world.machine(2).host.disk,
        "/data",
      )!;
      deepEqual(
        (await quorumAt(world, 2)).observers.map((each) =>
          each.replicaDirectoryId
        ),
        [directoryId, ZERO_UUID],
      );
      equal(
        (await describeQuorum(world, 1, CONTROLLER_PORT, 1)).errorCode,
        ErrorCode.NONE,
      );
    },
  ));

Deno.test("DescribeCluster lists controllers, and offline brokers until they are unregistered", () =>
  withKraftWorld({ 1: BOTH, 2: "broker" }, async (world) => {
    await world.start();
    await world.untilSettled();
    const request = { includeClusterAuthorizedOperations: false };
    const controller = await world.connect(1, CONTROLLER_PORT);
    const controllers = await controller.call(DESCRIBE_CLUSTER, 2, {
      ...request,
      endpointType: 2,
    });
    deepEqual(
      [
        controllers.controllerId,
        controllers.brokers.map(({ host, port }) => `${host}:${port}`),
      ],
      [1, ["n1:9093"]],
    );
    equal(
      (await controller.call(DESCRIBE_CLUSTER, 1, request)).errorCode,
      ErrorCode.MISMATCHED_ENDPOINT_TYPE,
    );
    const client = await world.connect(1);
    const brokers = async (includeFencedBrokers: boolean) =>
      (await client.call(DESCRIBE_CLUSTER, 2, {
        ...request,
        includeFencedBrokers,
      }))
        .brokers.map(({ host, isFenced }) => [host, isFenced]);
    const unregister = async () =>
      (await client.call(
        [unregisterBrokerRequest, unregisterBrokerResponse],
        0,
        { brokerId: 2 },
      )).errorCode;
    equal(await unregister(), ErrorCode.INVALID_REQUEST);
    await world.stop(2);
    await world.untilSettled();
    deepEqual(await brokers(false), [["n1", false]]);
    deepEqual(await brokers(true), [["n1", false], ["n2", true]]);
    equal(await unregister(), ErrorCode.NONE);
    equal(await unregister(), ErrorCode.BROKER_ID_NOT_REGISTERED);
    deepEqual(await brokers(true), [["n1", false]]);
  }));

Deno.test("brokers and controllers report the features, whose levels do not change", () =>
  withKraftWorld({ 1: BOTH }, async (world) => {
    world.settingsOf = () => dynamicQuorum(1);
    await world.start();
    for (const port of [undefined, CONTROLLER_PORT]) {
      const client = await world.connect(1, port);
      const versions = (extra = {}) =>
        client.call([apiVersionsRequest, apiVersionsResponse], 5, {
          clientSoftwareName: "test",
          clientSoftwareVersion: "1",
          ...extra,
        });
      const levels = new Map(
        (await versions()).finalizedFeatures.map((
          each,
        ) => [each.name, each.maxVersionLevel]),
      );
      deepEqual([levels.get("metadata.version"), levels.get("kraft.version")], [
        33,
        1,
      ]);
      const { clusterId } = world.broker(1);
      equal(
        (await versions({ clusterId, nodeId: 1 })).errorCode,
        ErrorCode.NONE,
      );
      equal(
        (await versions({ clusterId, nodeId: 2 })).errorCode,
        ErrorCode.REBOOTSTRAP_REQUIRED,
      );
      const update = (maxVersionLevel: number) =>
        client.call([updateFeaturesRequest, updateFeaturesResponse], 2, {
          featureUpdates: [{ feature: "transaction.version", maxVersionLevel }],
        });
      equal((await update(2)).errorCode, ErrorCode.NONE);
      equal((await update(1)).errorCode, ErrorCode.INVALID_UPDATE_VERSION);
    }
  }));

Deno.test("unformatted bootstrap servers form one quorum, but only when all have started", () =>
  withKraftWorld({ 1: BOTH, 2: BOTH, 3: BOTH }, async (world) => {
    world.settingsOf = () => dynamicQuorum(1, 2, 3);
    const first = world.start([1, 2]);
    await sleep(world.host.clock, 20_000);
    equal(world.nodes.size, 0);
    await Promise.all([first, world.start([3])]);
    await world.untilSettled();
    deepEqual((await quorumAt(world, 1)).voterIds, [1, 2, 3]);
    // Afterwards a majority is enough, and a controller with a new disk rejoins.
    for (const id of world.ids) world.kill(id);
    world.machine(3).host.disk.removeTree("/data");
    await world.start([1, 2]);
    await world.start([3]);
    equal(world.broker(3).clusterId, world.broker(1).clusterId);
  }));

Deno.test("a dynamic quorum grows from one voter to three, and loses its first", () =>
  withKraftWorld({
    1: "controller",
    2: "controller",
    3: "controller",
    4: "broker",
  }, async (world) => {
    world.settingsOf = (id) => ({
      ...dynamicQuorum(1),
      "controller.quorum.auto.join.enable": `${id === 3}`,
    });
    for (const id of world.ids) {
      await formatStorage(world.machine(id).host, world.load(id).config, {
        clusterId: "c",
        voters: id === 1
          ? [{ id, host: "n1", port: CONTROLLER_PORT }]
          : undefined,
      });
    }
    await world.start([1, 4]);
    equal(await world.addVoter(4, 2), ErrorCode.REQUEST_TIMED_OUT);
    equal(await world.removeVoter(4, 1), ErrorCode.INVALID_REQUEST);
    await world.start([2]);
    match(world.lines.join("\n"), /Controller 2 is not a voter/);
    await world.stop(2);
    await world.start([2]);
    deepEqual((await quorumAt(world, 4)).observerIds, [2, 4]);
    equal(await world.addVoter(4, 2), ErrorCode.NONE);
    equal(await world.addVoter(4, 2), ErrorCode.DUPLICATE_VOTER);
    await world.start([3]);
    deepEqual((await quorumAt(world, 4)).voterIds, [1, 2, 3]);
    equal(await world.removeVoter(4, 1), ErrorCode.NONE);
    // The broker's only bootstrap server is gone, but it has learned the other voters.
    await world.stop(1);
    equal(await world.removeVoter(4, 1), ErrorCode.VOTER_NOT_FOUND);
    for (const id of [2, 3]) world.kill(id);
    await world.start([2, 3]);
    await world.broker(4).cluster.createTopic({
      name: "t",
      partitionCount: 1,
      replicationFactor: 1,
    });
    deepEqual((await quorumAt(world, 4)).voterIds, [2, 3]);
  }));

Deno.test("a static quorum becomes dynamic in a rolling restart", () =>
  withKraftWorld({ 1: BOTH, 2: BOTH, 3: BOTH }, async (world) => {
    await world.start();
    world.settingsOf = () => dynamicQuorum(1);
    for (const id of world.ids) {
      await world.stop(id);
      await world.start([id]);
    }
    await world.untilSettled();
    equal(await world.removeVoter(1, 3), ErrorCode.NONE);
    await until(
      world.host,
      async () => (await quorumAt(world, 3)).observerIds.join() === "3",
    );
  }));
