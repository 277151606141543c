// The controller's reassignment throttles: what is set, and that it is removed.

import { deepEqual, equal } from "node:assert/strict";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { sleep } from "../../../platform/host/host.ts";
import {
  settled,
  textOf,
  withCoordinator,
} from "../../../testing/fixtures/cluster_fixture.ts";
import type { ClusterMembership } from "../cluster.ts";
import {
  type PartitionImage,
  partitionOf,
} from "../../metadata/cluster_image.ts";
import { MOVE_THROTTLE } from "./throttle_znode.ts";

const LEADER_RATE = "leader.replication.throttled.rate";
const FOLLOWER_RATE = "follower.replication.throttled.rate";
const LEADERS = "leader.replication.throttled.replicas";
const FOLLOWERS = "follower.replication.throttled.replicas";

const move = (
  cluster: ClusterMembership,
  replicas: number[] | null,
  rate?: number,
) => cluster.moveReplicas(new Map([["t", [{ index: 0, replicas }]]]), rate);

/** The overrides of a topic and of the brokers, according to the image. */
const setIn = ({ image }: ClusterMembership) => ({
  topic: Object.fromEntries(image.topics.get("t")?.config ?? []),
  brokers: Object.fromEntries(
    [...image.brokerConfigs].filter(([, config]) => config.size > 0)
      .map(([id, config]) => [id, Object.fromEntries(config)]),
  ),
});

const isUnthrottled = (cluster: ClusterMembership) => () => {
  const { topic, brokers } = setIn(cluster);
  return !JSON.stringify([topic, brokers]).includes("throttled");
};

/** The leader reports these replicas as in sync. */
async function sync(
  cluster: ClusterMembership,
  ids: readonly number[],
): Promise<void> {
  const { index, leader, leaderEpoch, partitionEpoch }: PartitionImage =
    partitionOf(cluster.image, "t", 0)!;
  const isr = ids.map((brokerId) => ({ brokerId, brokerEpoch: -1 }));
  const [{ errorCode }] = await cluster.changeIsrs(
    [{ topic: "t", index, leaderEpoch, partitionEpoch, isr }],
    leader,
  );
  equal(errorCode, 0);
}

Deno.test("a reassignment is throttled until its replicas are in sync, and external settings stay", () =>
  withCoordinator(async (_sim, _coordinator, join) => {
    const { cluster, znodes } = await join(1);
    for (const id of [2, 3]) await join(id);
    await cluster.createTopic({ name: "t", assignments: new Map([[0, [1]]]) });
    const kept = { "retention.ms": "5", [LEADERS]: "7:1" };
    await cluster.setTopicConfig("t", new Map(Object.entries(kept)));
    await cluster.setBrokerConfig(2, new Map([[FOLLOWER_RATE, "99"]]));

    await move(cluster, [1, 2, 3], 1000);
    await settled(cluster, ({ brokerConfigs }) => brokerConfigs.size === 3);
    deepEqual(setIn(cluster), {
      topic: { ...kept, [LEADERS]: "7:1,0:1", [FOLLOWERS]: "0:2,0:3" },
      brokers: {
        1: { [LEADER_RATE]: "1000" },
        2: { [FOLLOWER_RATE]: "1000" },
        3: { [FOLLOWER_RATE]: "1000" },
      },
    });
    equal(
      await textOf(znodes, MOVE_THROTTLE),
      `{"version":1,"rates":{"1":{"${LEADER_RATE}":"1000"},` +
        `"2":{"${FOLLOWER_RATE}":"1000"},"3":{"${FOLLOWER_RATE}":"1000"}},` +
        `"replicas":{"t":{"${LEADERS}":["0:1"],"${FOLLOWERS}":["0:2","0:3"]}},` +
        `"before":{"rates":{"2":{"${FOLLOWER_RATE}":"99"}},"replicas":{}}}`,
    );
    // An externally set higher rate for broker 3 is kept.
    await cluster.throttleMoves(2000);
    await cluster.setBrokerConfig(3, new Map([[FOLLOWER_RATE, "3000"]]));
    await sync(cluster, [1, 2]);
    await settled(
      cluster,
      ({ topics }) => topics.get("t")!.config.get(FOLLOWERS) === "0:3",
    );
    deepEqual(setIn(cluster).brokers, {
      1: { [LEADER_RATE]: "2000" },
      2: { [FOLLOWER_RATE]: "99" },
      3: { [FOLLOWER_RATE]: "3000" },
    });
    await sync(cluster, [1, 2, 3]);
    await settled(cluster, ({ brokerConfigs }) => !brokerConfigs.get(1)!.size);
    deepEqual(setIn(cluster), {
      topic: kept,
      brokers: {
        2: { [FOLLOWER_RATE]: "99" },
        3: { [FOLLOWER_RATE]: "3000" },
      },
    });
    equal(await znodes.exists(MOVE_THROTTLE), null);
  }));

Deno.test("the throttle of a reassignment is removed however the reassignment ends", () =>
  withCoordinator(async (_sim, _coordinator, join) => {
    const { cluster, znodes } = await join(1);
    for (const id of [2, 3]) await join(id);
    const assignments = new Map([[0, [1]]]);
    const ends: (() => Promise<unknown>)[] = [
      () => move(cluster, null),
      () => cluster.throttleMoves(null),
      () => cluster.deleteTopic({ name: "t" }),
    ];
    for (const end of ends) {
      if (!cluster.image.topics.has("t")) {
        await cluster.createTopic({ name: "t", assignments });
      }
      await move(cluster, [2], 1000);
      equal(isUnthrottled(cluster)(), false);
      await end();
      await settled(cluster, isUnthrottled(cluster));
      equal(await znodes.exists(MOVE_THROTTLE), null);
    }
    // A different target throttles a different broker.
    await cluster.createTopic({ name: "t", assignments });
    await move(cluster, [2], 1000);
    await move(cluster, [3], 1000);
    await settled(
      cluster,
      ({ topics }) => topics.get("t")!.config.get(FOLLOWERS) === "0:3",
    );
    // A rejected reassignment is not throttled.
    const [rejection] = (await move(cluster, [9], 5)).get("t")!;
    equal(rejection?.errorName, "INVALID_REPLICA_ASSIGNMENT");
    equal(setIn(cluster).brokers[3][FOLLOWER_RATE], "1000");
  }));

Deno.test("the next controller removes the previous one's throttles", () =>
  withCoordinator(async (sim, coordinator, join) => {
    const one = await join(1);
    const { cluster: two, znodes } = await join(2);
    const assignments = new Map([[0, [2]]]);
    await one.cluster.createTopic({ name: "t", assignments });
    await move(one.cluster, [2, 1], 1000);
    await coordinator.expireSession(one.znodes.sessionId);
    await settled(two, ({ controllerId }) => controllerId === 2);
    equal(isUnthrottled(two)(), false);
    await move(two, null);
    await settled(two, isUnthrottled(two));
    equal(await znodes.exists(MOVE_THROTTLE), null);
    // A corrupt throttle znode throttles nothing.
    await znodes.create(MOVE_THROTTLE, encodeUtf8("{"), "persistent");
    const three = await join(3);
    await two.close();
    await settled(three.cluster, ({ controllerId }) => controllerId === 3);
    await three.cluster.createTopic({
      name: "u",
      assignments: new Map([[0, [3]]]),
    });
    await sleep(sim.host.clock, 1000);
    equal(await three.znodes.exists(MOVE_THROTTLE), null);
  }));
