// A broker's cluster membership during failures, joins and shutdowns.

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  sessionWith,
  settled,
  TEST_ENDPOINTS,
  withCoordinator,
} from "../../testing/fixtures/cluster_fixture.ts";
import type { ClusterMembership, ClusterOptions } from "./cluster.ts";
import { partitionOf } from "../metadata/cluster_image.ts";
import {
  CONTROLLER,
  encodeController,
  encodeTopic,
  topicPath,
} from "../metadata/znode_layout.ts";

const ONE = { partitionCount: 1, replicationFactor: 1 };

/** A session that sends every write twice: the response to each first attempt is lost. */
function repeating(znodes: ZnodeClient): ZnodeClient {
  return sessionWith(znodes, {
    multi: async (operations) => {
      await znodes.multi(operations);
      return await znodes.multi(operations);
    },
    set: async (path, data, version) => {
      await znodes.set(path, data, version);
      return await znodes.set(path, data, version);
    },
  });
}

Deno.test("a broker behaves the same if the first response to each write is lost", async () => {
  await withCoordinator(async (_sim, coordinator, join) => {
    const znodes = repeating(await coordinator.connect());
    const { cluster } = await join(1, { znodes });
    equal(cluster.isController, true);
    equal(cluster.image.brokers.get(1)?.epoch, cluster.brokerEpoch);
    const { topicId } = await cluster.createTopic({ name: "t", ...ONE });
    equal(cluster.image.topics.get("t")?.topicId, topicId);
    await cluster.createPartitions({ name: "t", totalCount: 3 });
    equal(partitionOf(cluster.image, "t", 2)?.leader, 1);
    await rejects(cluster.createTopic({ name: "t", ...ONE }), {
      errorName: "TOPIC_ALREADY_EXISTS",
    });
    await cluster.deleteTopic({ name: "t" });
    equal(cluster.image.topics.size, 0);
  });
});

Deno.test("a broker knows when its session may have expired, and leads nothing without one", async () => {
  await withCoordinator(async (sim, coordinator, join) => {
    const { clock } = sim.host;
    const real = await coordinator.connect();
    let livesUntilMs = Infinity;
    let { sessionId } = real;
    const znodes = sessionWith(real, {
      get livesUntilMs() {
        return livesUntilMs;
      },
      get sessionId() {
        return sessionId;
      },
    });
    const { cluster } = await join(1, { znodes });
    equal(cluster.isCutOff, false);
    livesUntilMs = clock.monotonicMs() + 100;
    equal(cluster.isCutOff, false);
    await sleep(clock, 100);
    equal(cluster.isCutOff, true);
    livesUntilMs = Infinity;
    equal(cluster.isCutOff, false);
    equal(cluster.isFenced, false);
    sessionId = 7n;
    equal(cluster.isFenced, true, "it is not registered in this session");
    ({ sessionId } = real);
    await coordinator.expireSession(sessionId);
    equal(cluster.isFenced, true);
  });
});

Deno.test("an admin call fails with an error while there is no coordinator", async () => {
  await withCoordinator(async (sim, coordinator, join) => {
    const real = await coordinator.connect();
    let isUnreachable = false;
    const znodes = sessionWith(real, {
      livesUntilMs: Number.MAX_VALUE,
      get: (path, watch) =>
        isUnreachable ? new Promise<never>(() => {}) : real.get(path, watch),
    });
    const { cluster } = await join(1, { znodes });
    equal((await cluster.allocateProducerIds()).firstId, 0);
    isUnreachable = true;
    const startMs = sim.host.clock.monotonicMs();
    await rejects(cluster.allocateProducerIds(), {
      errorName: "REQUEST_TIMED_OUT",
    });
    equal(Math.round(sim.host.clock.monotonicMs() - startMs), 90_000);
  });
});

Deno.test("a broker sees the cluster before other brokers see it, and leads as soon as it has joined", async () => {
  await withCoordinator(async (sim, coordinator, join) => {
    const { cluster } = await join(0);
    equal(cluster.brokerId, 0);
    const ten = await join(10);
    const assignments = new Map([[0, [10]]]);
    await cluster.createTopic({ name: "t", assignments });
    await coordinator.expireSession(ten.znodes.sessionId);
    await settled(
      cluster,
      (image) => partitionOf(image, "t", 0)?.leader === -1,
    );
    const again = await join(10, {
      beforeJoining: (self) => {
        equal(self.image.topics.size, 1);
        equal(cluster.image.brokers.has(10), false);
        return Promise.resolve();
      },
    });
    equal(partitionOf(again.cluster.image, "t", 0)?.leader, 10);
    await join(2);
    deepEqual([...cluster.image.brokers.keys()], [0, 2, 10]);
    await again.cluster.close();
    await settled(
      cluster,
      (image) => partitionOf(image, "t", 0)?.leader === -1,
    );
    // A broker that cannot lead it does not wait for that either.
    const startMs = sim.host.clock.monotonicMs();
    const lost = await join(10, { isReplicaLost: () => true });
    ok(sim.host.clock.monotonicMs() - startMs < 1000);
    const endpoints = [{ ...TEST_ENDPOINTS[0], port: 1234 }];
    await lost.cluster.setEndpoints(endpoints);
    await settled(
      cluster,
      ({ brokers }) => brokers.get(10)?.endpoints[0].port === 1234,
    );
  });
});

/** Three brokers, 1 as controller, each topic with its replicas. */
async function withThree(
  topics: Readonly<Record<string, number[]>>,
  test: (
    brokers: readonly ClusterMembership[],
    lines: readonly string[],
    leaders: () => (number | undefined)[],
  ) => Promise<void>,
  options: Partial<ClusterOptions> = {},
): Promise<void> {
  await withCoordinator(async (_sim, _coordinator, join) => {
    const lines: string[] = [];
    const logger = (line: string) => lines.push(line);
    const brokers: ClusterMembership[] = [];
    for (const id of [1, 2, 3]) {
      brokers.push((await join(id, { ...options, logger })).cluster);
    }
    for (const [name, replicas] of Object.entries(topics)) {
      const assignments = new Map([[0, replicas]]);
      await brokers[0].createTopic({ name, assignments });
    }
    const leaders = () =>
      Object.keys(topics).map((name) =>
        partitionOf(brokers[2].image, name, 0)?.leader
      );
    await test(brokers, lines, leaders);
  });
}

const leads =
  (topic: string, leader: number) => (image: ClusterMembership["image"]) =>
    partitionOf(image, topic, 0)?.leader === leader;

Deno.test("one broker takes over from a controller whose process has ended", () =>
  withThree(
    { a: [1, 2], b: [1] },
    async ([one, two, three], lines, leaders) => {
      const { brokerEpoch } = one;
      three.brokerEnded(1, brokerEpoch - 1);
      await two.createTopic({ name: "more", ...ONE });
      equal(one.isController, true, "it was a former life of it");
      for (const each of [three, two]) each.brokerEnded(1, brokerEpoch);
      await settled(three, leads("a", 2));
      const { controllerId, controllerEpoch } = three.image;
      deepEqual([controllerId, controllerEpoch], [2, 2]);
      deepEqual(leaders(), [2, 1], "nobody else has it");
      await settled(one, (image) => image.controllerId === 2);
      deepEqual(
        [one, two, three].map((each) => each.isController),
        [false, true, false],
      );
      equal(lines.length, 1);
      match(lines[0], /Took over from controller 1/);
    },
  ));

Deno.test("leadership moves away from a broker whose process has ended", () =>
  withThree({ a: [2, 3], b: [3, 2] }, async ([one, two, three], _, leaders) => {
    one.brokerEnded(2, two.brokerEpoch);
    await settled(three, leads("a", 3));
    deepEqual(leaders(), [3, 3]);
    equal(three.image.controllerEpoch, 1);
  }));

Deno.test("controlled shutdown moves leadership away, except for partitions that only that broker has", () =>
  withThree(
    { a: [2, 1], b: [2], c: [2, 3], d: [1, 2] },
    async ([one, two, three], _lines, leaders) => {
      await three.close();
      await settled(
        one,
        (image) => partitionOf(image, "c", 0)?.isr.length === 1,
      );
      await rejects(two.controlledShutdown(2, two.brokerEpoch), {
        errorName: "NOT_CONTROLLER",
      });
      await rejects(one.controlledShutdown(2, two.brokerEpoch - 1), {
        errorName: "STALE_BROKER_EPOCH",
      });
      await rejects(one.controlledShutdown(7, -1), {
        errorName: "BROKER_NOT_AVAILABLE",
      });
      deepEqual(leaders().slice(0, 3), [2, 2, 2]);
      for (const epoch of [two.brokerEpoch, -1]) {
        deepEqual(await one.controlledShutdown(2, epoch), [{
          topic: "c",
          index: 0,
        }]);
        await settled(one, leads("a", 1));
      }
      deepEqual(
        ["b", "d"].map((name) => partitionOf(one.image, name, 0)?.leader),
        [2, 1],
      );
    },
  ));

Deno.test("an out-of-sync replica leads only if its topic or the broker allows it", async () => {
  const settings = { on: "true", off: "false", unset: null };
  for (const isDefault of [false, true]) {
    await withThree({}, async ([one, , three]) => {
      for (const [name, value] of Object.entries(settings)) {
        const key = "unclean.leader.election.enable";
        const config = new Map(value === null ? [] : [[key, value]]);
        const assignments = new Map([[0, [3, 1]]]);
        await one.createTopic({ name, assignments, config });
        const state = { leaderEpoch: 0, partitionEpoch: 0 };
        const isr = [{ brokerId: 3, brokerEpoch: -1 }];
        await one.changeIsrs([{ topic: name, index: 0, ...state, isr }], 3);
      }
      await three.close();
      const leader = isDefault ? 1 : -1;
      await settled(one, leads("unset", leader));
      deepEqual(
        Object.keys(settings).map((name) =>
          partitionOf(one.image, name, 0)?.leader
        ),
        [1, -1, leader],
      );
    }, { uncleanElectionDefault: () => isDefault });
  }
});

Deno.test("a controller that has lost its replica elects another leader", async () => {
  let isLost = false;
  await withThree(
    { a: [1, 3], b: [2, 3] },
    async ([one, , three], _, leaders) => {
      isLost = true;
      one.replicasLost();
      await settled(three, leads("a", 3));
      deepEqual(leaders(), [3, 2]);
    },
    { isReplicaLost: (topic) => isLost && topic === "a" },
  );
});

Deno.test("partitions are added to a topic's current state, not to the last seen one", async () => {
  await withCoordinator(async (_sim, _coordinator, join) => {
    const { cluster, znodes } = await join(1);
    const { topicId } = await cluster.createTopic({ name: "t", ...ONE });
    const path = topicPath("t");
    const none = new Map<number, number[]>();
    const topic = {
      topicId,
      replicas: new Map([[0, [1]]]),
      adding: none,
      removing: none,
    };
    const moved = new Map([[0, [1]]]);
    const cases: [Partial<typeof topic>, errorName: string][] = [
      [{ adding: moved }, "REASSIGNMENT_IN_PROGRESS"],
      [{ removing: moved }, "REASSIGNMENT_IN_PROGRESS"],
      [{ replicas: new Map([[0, [1]], [1, [1]]]) }, "INVALID_PARTITIONS"],
      [{ topicId: "AAAAAAAAAAAAAAAAAAAAAQ" }, "INVALID_PARTITIONS"],
    ];
    for (const [change, errorName] of cases) {
      const before = cluster.image;
      const write = (content: typeof topic) =>
        znodes.set(path, encodeTopic(content), -1);
      const changed = write({ ...topic, ...change });
      const adding = cluster.createPartitions({ name: "t", totalCount: 2 });
      equal(cluster.image, before, "it has not been seen yet");
      await rejects(adding, { errorName });
      await changed;
      await settled(cluster, (image) => image !== before);
      await write(topic);
      await settled(cluster, ({ topics }) => {
        const now = topics.get("t")!;
        return now.topicId === topicId && now.partitions.length === 1 &&
          now.partitions[0].addingReplicas.length +
                now.partitions[0].removingReplicas.length === 0;
      });
    }
  });
});

Deno.test("config change notifications are deleted after 15 minutes", async () => {
  await withCoordinator(async (sim, _coordinator, join) => {
    const { cluster, znodes } = await join(1);
    const change = (value: string) =>
      cluster.setBrokerConfig(1, new Map([["k", value]]));
    const notes = async () =>
      (await znodes.children("/config/changes")).names.map((name) =>
        Number(name.slice(-10))
      ).sort();
    await change("a");
    await sleep(sim.host.clock, 10 * 60_000);
    await change("b");
    await cluster.createTopic({ name: "s", ...ONE });
    deepEqual(await notes(), [0, 1]);
    await sleep(sim.host.clock, 6 * 60_000);
    await change("c");
    await cluster.createTopic({ name: "t", ...ONE });
    deepEqual(await notes(), [1, 2]);
    equal(cluster.image.brokerConfigs.get(1)?.get("k"), "c");
  });
});

Deno.test("producer ids end at the largest safe integer", async () => {
  await withCoordinator(async (_sim, _coordinator, join) => {
    const { cluster, znodes } = await join(1);
    const end = Number.MAX_SAFE_INTEGER - 1000;
    const data = new TextEncoder().encode(`{"block_end":"${end}"}`);
    await znodes.set("/latest_producer_id_block", data, -1);
    deepEqual(await cluster.allocateProducerIds(), {
      firstId: end + 1,
      count: 1000,
    });
    await rejects(cluster.allocateProducerIds(), /used up/);
  });
});

Deno.test("a broker that restarted before an Apache Kafka controller was elected re-registers once", () =>
  withCoordinator(async (sim, coordinator, join) => {
    const former = await join(1);
    const two = await join(2);
    const assignments = new Map([[0, [1, 2]]]);
    await former.cluster.createTopic({ name: "t", assignments });
    const apache = await coordinator.connect();
    await apache.multi([
      { kind: "delete", path: CONTROLLER, version: -1 },
      {
        kind: "create",
        path: CONTROLLER,
        data: encodeController(3, 0),
        mode: "ephemeral",
      },
    ]);
    await settled(former.cluster, ({ controllerId }) => controllerId === 3);
    await coordinator.expireSession(former.znodes.sessionId);
    const { cluster } = await join(1);
    const epochAfterNews = async () => {
      const { brokerEpoch, image: { controllerEpoch, topics } } = cluster;
      const topic = { ...topics.get("t")!, isDeleted: false };
      await cluster.hear({ controllerEpoch, brokerEpoch, topics: [topic] });
      await sleep(sim.host.clock, 1000);
      equal(two.cluster.image.brokers.get(1)?.epoch, cluster.brokerEpoch);
      return cluster.brokerEpoch;
    };
    const missed = cluster.brokerEpoch;
    const shown = await epochAfterNews();
    ok(shown > missed);
    equal(cluster.isFenced, false);
    equal(await epochAfterNews(), shown);
  }));
