// Reassignments as the controller sees them; the test plays the brokers' part.

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { sleep } from "../../../platform/host/host.ts";
import {
  moveIn,
  sessionWith,
  settled,
  withCoordinator,
} from "../../../testing/fixtures/cluster_fixture.ts";
import type { ClusterMembership } from "../cluster.ts";
import {
  type PartitionImage,
  partitionOf,
} from "../../metadata/cluster_image.ts";
import {
  encodeTopic,
  parseTopic,
  topicPath,
} from "../../metadata/znode_layout.ts";

const placed = (cluster: ClusterMembership, index = 0) => {
  const partition = partitionOf(cluster.image, "t", index)!;
  return [partition.replicas, partition.addingReplicas];
};

/** The leader of a partition reports these replicas as in sync. */
async function sync(
  controller: ClusterMembership,
  { index, leader, leaderEpoch, partitionEpoch }: PartitionImage,
  ids: readonly number[],
): Promise<void> {
  const isr = ids.map((brokerId) => ({ brokerId, brokerEpoch: -1 }));
  const topic = "t";
  const [{ errorCode }] = await controller.changeIsrs(
    [{ topic, index, leaderEpoch, partitionEpoch, isr }],
    leader,
  );
  equal(errorCode, 0);
}

Deno.test("a valid reassignment is started, and can be canceled in progress", () =>
  withCoordinator(async (_sim, coordinator, join) => {
    const { cluster: one } = await join(1);
    const { cluster: two } = await join(2);
    const three = await join(3);
    const assignments = new Map([[0, [1]], [1, [3]]]);
    await one.createTopic({ name: "t", assignments });
    const cases: [index: number, replicas: number[] | null, RegExp][] = [
      [0, [], /Empty replica list/],
      [0, [2, 2], /Duplicate replica ids .* 2,2/],
      [0, [2, -1], /Invalid broker id/],
      [0, [1, 7], /not alive. Replica list: 7, live broker list: 1,2,3/],
      [0, null, /No partition reassignment/],
      [2, [1], /does not exist/],
      // Apache Kafka checks the replicas first.
      [2, [7], /not alive/],
      [2, null, /No partition reassignment/],
    ];
    const rejections = await moveIn(
      one,
      "t",
      cases.map(([index, replicas]) => ({ index, replicas })),
    );
    for (const [place, [, , message]] of cases.entries()) {
      match(`${rejections[place]?.message}`, message);
    }
    await rejects(moveIn(two, "t", [{ index: 0, replicas: [2] }]), {
      errorName: "NOT_CONTROLLER",
    });

    const move = (replicas: number[] | null, index = 0) =>
      moveIn(one, "t", [{ index, replicas }]);
    deepEqual(await move([2, 1]), [null]);
    deepEqual(placed(one), [[2, 1], [2]]);
    await sync(one, partitionOf(one.image, "t", 0)!, [1, 2]);
    await settled(
      one,
      (image) => partitionOf(image, "t", 0)?.addingReplicas.length === 0,
    );
    deepEqual(placed(one), [[2, 1], []]);
    deepEqual(await move([3]), [null]);
    deepEqual(placed(one), [[3, 2, 1], [3]]);
    deepEqual(await move(null), [null]);
    deepEqual(placed(one), [[2, 1], []]);

    // An offline broker may keep its replicas, but gets no new ones.
    await coordinator.expireSession(three.znodes.sessionId);
    await settled(one, ({ brokers }) => brokers.size === 2);
    deepEqual(await move([1, 3], 1), [null]);
    deepEqual(placed(one, 1), [[1, 3], [1]]);
    match(`${(await move([1, 3]))[0]?.message}`, /not alive/);
    await one.deleteTopic({ name: "t" });
    match(`${(await move([1]))[0]?.message}`, /does not exist/);
  }));

Deno.test("a reassignment starts from the current replicas, not from the last seen ones", () =>
  withCoordinator(async (sim, _coordinator, join) => {
    const { cluster, znodes } = await join(1);
    for (const id of [2, 3]) await join(id);
    const assignments = new Map([[0, [1]]]);
    await cluster.createTopic({ name: "t", assignments });
    const path = topicPath("t");
    const before = parseTopic(path, (await znodes.get(path)).data);
    const changed = encodeTopic({
      ...before,
      replicas: new Map([[0, [3, 1]]]),
      adding: new Map([[0, [3]]]),
    });
    const others = znodes.set(path, changed, -1);
    const moved = moveIn(cluster, "t", [{ index: 0, replicas: [2, 1] }]);
    deepEqual(placed(cluster), [[1], []], "it has not been seen yet");
    await others;
    deepEqual(await moved, [null]);
    deepEqual(placed(cluster), [[2, 1], [2]]);
    // While the new replica catches up, there is nothing to write.
    const { stat } = await znodes.get(path);
    await sleep(sim.host.clock, 60_000);
    equal((await znodes.get(path)).stat.version, stat.version);
  }));

Deno.test("a topic gets its target replication factor, a few partitions at a time", () =>
  withCoordinator(async (_sim, _coordinator, join) => {
    const lines: string[] = [];
    const { cluster: one, znodes } = await join(1, {
      wantedReplicas: () => new Map([["t", 2], ["unknown", 2]]),
      logger: (line) => lines.push(line),
    });
    await one.createTopic({
      name: "t",
      partitionCount: 7,
      replicationFactor: 1,
    });
    // A broker of Apache Kafka counts on what there is.
    const foreign = '{"endpoints":["PLAINTEXT://h:1"]}';
    await znodes.create("/brokers/ids/9", encodeUtf8(foreign), "ephemeral");
    const { cluster: two } = await join(2);
    await settled(one, ({ brokers }) => brokers.size === 3);
    const inFlight = () =>
      one.image.topics.get("t")!.partitions.filter(({ addingReplicas }) =>
        addingReplicas.length > 0
      );
    await one.createTopic({ name: "s", assignments: new Map([[0, [1]]]) });
    equal(inFlight().length, 0);
    await znodes.delete("/brokers/ids/9", -1);
    await settled(one, () => inFlight().length > 0);
    equal(inFlight().length, 5);
    equal(lines.length, 1);
    match(lines[0], /Raising the replication factor of t to the configured 2/);

    const [first] = inFlight();
    await sync(one, first, [1, 2]);
    await settled(
      one,
      ({ topics }) =>
        topics.get("t")!.partitions.filter(({ replicas }) =>
          replicas.length === 2
        ).length === 6,
    );
    await settled(one, () => inFlight().length === 5);
    for (let rest = inFlight(); rest.length > 0; rest = inFlight()) {
      const [{ index }] = rest;
      await sync(one, rest[0], [1, 2]);
      await settled(
        one,
        (image) => partitionOf(image, "t", index)?.addingReplicas.length === 0,
      );
    }
    const { partitions } = one.image.topics.get("t")!;
    deepEqual(
      partitions.map(({ replicas }) => replicas.length),
      Array(7).fill(2),
    );
    equal(lines.length, 1);
    await two.close();
  }));

Deno.test("the reassignments of many topics do not take one write's time each", () =>
  withCoordinator(async ({ host: { clock } }, coordinator, join) => {
    const real = await coordinator.connect();
    const writeMs = 100;
    const znodes = sessionWith(real, {
      multi: (operations) =>
        sleep(clock, writeMs).then(() => real.multi(operations)),
    });
    const { cluster } = await join(1, { znodes });
    await join(2);
    const names = Array.from({ length: 20 }, (_, index) => `t${index}`);
    for (const name of names) {
      await cluster.createTopic({ name, assignments: new Map([[0, [1]]]) });
    }
    const startMs = clock.monotonicMs();
    const rejections = await cluster.moveReplicas(
      new Map(names.map((name) => [name, [{ index: 0, replicas: [1, 2] }]])),
    );
    deepEqual([...rejections.values()], names.map(() => [null]));
    ok(clock.monotonicMs() - startMs < 5 * writeMs);
  }));
