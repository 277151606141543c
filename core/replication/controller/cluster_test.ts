import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import {
  settled,
  TEST_ENDPOINTS,
  textOf as text,
  withCoordinator,
} from "../../testing/fixtures/cluster_fixture.ts";
import type { ClusterMembership } from "./cluster.ts";
import { openCluster } from "./cluster_member.ts";
import {
  type ConfigOverrides,
  partitionOf,
  topicsDelta,
} from "../metadata/cluster_image.ts";

Deno.test("openCluster() creates the cluster, registers and becomes controller", async () => {
  await withCoordinator(async (_sim, _coordinator, join) => {
    const { cluster, znodes } = await join(1, { rack: "r1" });
    const { image } = cluster;
    equal(cluster.isController, true);
    equal(image.controllerId, 1);
    equal(image.controllerEpoch, 1);
    equal(image.brokers.get(1)?.epoch, cluster.brokerEpoch);
    deepEqual(image.brokers.get(1)?.endpoints, TEST_ENDPOINTS);
    equal(image.brokers.get(1)?.rack, "r1");
    equal(cluster.clusterId.length, 22);
    const stat = await znodes.exists("/brokers/ids/1");
    equal(Number(stat?.czxid), cluster.brokerEpoch);
    equal(stat?.ephemeralOwner, znodes.sessionId);
    equal(
      await text(znodes, "/cluster/id"),
      `{"version":"1","id":"${cluster.clusterId}"}`,
    );
    equal(await text(znodes, "/controller_epoch"), "1");
    equal((await znodes.exists("/controller_epoch"))?.version, 1);
    equal(
      await text(znodes, "/feature"),
      '{"features":{},"version":2,"status":1}',
    );
  });
});

Deno.test("createTopic() writes Kafka's znodes and resolves when there are leaders", async () => {
  await withCoordinator(async (_sim, _coordinator, join) => {
    const { cluster, znodes } = await join(1);
    const seen: string[] = [];
    cluster.onChange((image, before) => {
      ok(image !== before, "there is something new");
      const delta = topicsDelta(before, image);
      for (const topic of delta.created) seen.push(`created ${topic.name}`);
      for (const { after } of delta.changed) {
        seen.push(
          `changed ${after.name} ${after.partitions.map((p) => p.leader)}`,
        );
      }
    });
    const created = await cluster.createTopic({
      name: "t1",
      partitionCount: 2,
      config: new Map([["cleanup.policy", "compact"]]),
    });
    deepEqual(created.assignments, [[1], [1]]);
    const topic = cluster.image.topics.get("t1");
    equal(topic?.topicId, created.topicId);
    equal(topic, cluster.image.topicsById.get(created.topicId));
    const { isrEpochs, ...partition } = topic!.partitions[1];
    equal(isrEpochs?.length, 1);
    deepEqual(partition, {
      index: 1,
      replicas: [1],
      addingReplicas: [],
      removingReplicas: [],
      leader: 1,
      leaderEpoch: 0,
      isr: [1],
      controllerEpoch: 1,
      partitionEpoch: 0,
    });
    equal(topic?.config.get("cleanup.policy"), "compact");
    deepEqual(seen, ["created t1", "changed t1 1,1"]);
    equal(
      await text(znodes, "/brokers/topics/t1"),
      `{"partitions":{"0":[1],"1":[1]},"topic_id":"${created.topicId}",` +
        '"adding_replicas":{},"removing_replicas":{},"version":3}',
    );
    equal(
      await text(znodes, "/brokers/topics/t1/partitions/0/state"),
      '{"controller_epoch":1,"leader":1,"version":1,"leader_epoch":0,"isr":[1]}',
    );
    equal(
      await text(znodes, "/config/topics/t1"),
      '{"version":1,"config":{"cleanup.policy":"compact"}}',
    );
  });
});

Deno.test("createTopic() fails with Kafka's errors and changes nothing", async () => {
  await withCoordinator(async (_sim, coordinator, join) => {
    const { cluster } = await join(1);
    const one = { partitionCount: 1, replicationFactor: 1 };
    await cluster.createTopic({ name: "a.b", ...one });
    const zxid = coordinator.lastZxid;
    const assigned = (...rows: [number, number[]][]) => ({
      name: "x",
      assignments: new Map(rows),
    });
    const cases: [
      string,
      RegExp,
      Parameters<ClusterMembership["createTopic"]>[0],
    ][] = [
      ["TOPIC_ALREADY_EXISTS", /^Topic 'a.b' already exists.$/, {
        name: "a.b",
        ...one,
      }],
      ["INVALID_TOPIC_EXCEPTION", /collides with existing topics: a.b$/, {
        name: "a_b",
        ...one,
      }],
      ["INVALID_TOPIC_EXCEPTION", /the empty string/, { name: "", ...one }],
      ["INVALID_TOPIC_EXCEPTION", /'..' is not allowed/, {
        name: "..",
        ...one,
      }],
      ["INVALID_TOPIC_EXCEPTION", /longer than the max allowed length 249/, {
        name: "x".repeat(250),
        ...one,
      }],
      ["INVALID_TOPIC_EXCEPTION", /other than ASCII alphanumerics/, {
        name: "a/b",
        ...one,
      }],
      ["INVALID_PARTITIONS", /larger than 0/, {
        name: "x",
        partitionCount: 0,
        replicationFactor: 1,
      }],
      ["INVALID_REPLICATION_FACTOR", /larger than 0/, {
        name: "x",
        partitionCount: 1,
        replicationFactor: 0,
      }],
      [
        "INVALID_REPLICATION_FACTOR",
        /^Replication factor: 2 larger than available brokers: 1.$/,
        { name: "x", partitionCount: 1, replicationFactor: 2 },
      ],
      [
        "INVALID_REPLICA_ASSIGNMENT",
        /consecutive/,
        assigned([0, [1]], [2, [1]]),
      ],
      [
        "INVALID_REPLICA_ASSIGNMENT",
        /same number of replicas/,
        assigned([0, [1]], [1, []]),
      ],
      ["INVALID_REPLICA_ASSIGNMENT", /Duplicate/, assigned([0, [1, 1]])],
      [
        "INVALID_REPLICA_ASSIGNMENT",
        /Unknown broker\(s\).*: 7/,
        assigned([0, [7]]),
      ],
      ["INVALID_REPLICA_ASSIGNMENT", /no replicas/, assigned([0, []])],
    ];
    for (const [errorName, message, options] of cases) {
      await rejects(cluster.createTopic(options), { errorName, message });
      await rejects(cluster.createTopic({ ...options, validateOnly: true }), {
        errorName,
      });
    }
    const would = await cluster.createTopic({
      name: "y",
      ...one,
      validateOnly: true,
    });
    equal(would.topicId, "AAAAAAAAAAAAAAAAAAAAAA");
    equal(coordinator.lastZxid, zxid, "nothing was written");
    const racing = await Promise.allSettled([
      cluster.createTopic({ name: "race", ...one }),
      cluster.createTopic({ name: "race", ...one }),
    ]);
    deepEqual(racing.map((each) => each.status).sort(), [
      "fulfilled",
      "rejected",
    ]);
  });
});

Deno.test("createPartitions() adds partitions with leaders and keeps the old", async () => {
  await withCoordinator(async (_sim, _coordinator, join) => {
    const { cluster, znodes } = await join(1);
    await cluster.createTopic({
      name: "t",
      partitionCount: 2,
      replicationFactor: 1,
    });
    const before = partitionOf(cluster.image, "t", 0);
    const { assignments } = await cluster.createPartitions({
      name: "t",
      totalCount: 4,
    });
    deepEqual(assignments, [[1], [1]]);
    equal(cluster.image.topics.get("t")?.partitions.length, 4);
    equal(partitionOf(cluster.image, "t", 3)?.leader, 1);
    deepEqual(partitionOf(cluster.image, "t", 0), before);
    equal((await znodes.exists("/brokers/topics/t"))?.version, 1);
    const cases: [
      string,
      RegExp,
      Parameters<ClusterMembership["createPartitions"]>[0],
    ][] = [
      ["UNKNOWN_TOPIC_OR_PARTITION", /'x' does not exist/, {
        name: "x",
        totalCount: 4,
      }],
      ["INVALID_PARTITIONS", /already has 4 partitions/, {
        name: "t",
        totalCount: 4,
      }],
      ["INVALID_PARTITIONS", /higher than the requested 3/, {
        name: "t",
        totalCount: 3,
      }],
      ["INVALID_REPLICA_ASSIGNMENT", /by 1 but 2 assignments/, {
        name: "t",
        totalCount: 5,
        assignments: [[1], [1]],
      }],
      ["INVALID_REPLICA_ASSIGNMENT", /Unknown broker/, {
        name: "t",
        totalCount: 5,
        assignments: [[3]],
      }],
    ];
    for (const [errorName, message, options] of cases) {
      await rejects(cluster.createPartitions(options), { errorName, message });
    }
  });
});

Deno.test("deleteTopic() removes every znode of a topic, by name or by id", async () => {
  await withCoordinator(async (_sim, _coordinator, join) => {
    const { cluster, znodes } = await join(1);
    const make = (name: string) =>
      cluster.createTopic({ name, partitionCount: 3, replicationFactor: 1 });
    await make("kept");
    const { topicId } = await make("gone");
    await cluster.deleteTopic({ topicId });
    equal(cluster.image.topics.has("gone"), false);
    deepEqual((await znodes.children("/brokers/topics")).names, ["kept"]);
    deepEqual((await znodes.children("/config/topics")).names, ["kept"]);
    deepEqual((await znodes.children("/admin/delete_topics")).names, []);
    await rejects(cluster.deleteTopic({ topicId }), {
      errorName: "UNKNOWN_TOPIC_ID",
    });
    await rejects(cluster.deleteTopic({ name: "gone" }), {
      errorName: "UNKNOWN_TOPIC_OR_PARTITION",
    });
    const again = await make("gone");
    ok(again.topicId !== topicId);
    await cluster.deleteTopic({ name: "gone" });
    await cluster.deleteTopic({ name: "kept" });
    equal(cluster.image.topicsById.size, 0);
  });
});

Deno.test("configuration is replaced, announced, and visible when the call resolves", async () => {
  await withCoordinator(async (_sim, _coordinator, join) => {
    const { cluster, znodes } = await join(1);
    await cluster.createTopic({
      name: "t",
      partitionCount: 1,
      replicationFactor: 1,
    });
    await cluster.setTopicConfig("t", new Map([["retention.ms", "5"]]));
    deepEqual([...cluster.image.topics.get("t")!.config], [[
      "retention.ms",
      "5",
    ]]);
    await cluster.setTopicConfig("t", new Map());
    equal(cluster.image.topics.get("t")?.config.size, 0);
    await cluster.setBrokerConfig(1, new Map([["log.cleaner.threads", "3"]]));
    await cluster.setBrokerConfig(
      null,
      new Map([["log.cleaner.threads", "2"]]),
    );
    equal(cluster.image.brokerConfigs.get(1)?.get("log.cleaner.threads"), "3");
    equal(cluster.image.brokerDefaultConfig.get("log.cleaner.threads"), "2");
    equal(
      await text(znodes, "/config/brokers/<default>"),
      '{"version":1,"config":{"log.cleaner.threads":"2"}}',
    );
    equal(
      await text(znodes, "/config/changes/config_change_0000000000"),
      '{"version":2,"entity_path":"topics/t"}',
    );
    await rejects(cluster.setTopicConfig("x", new Map()), {
      errorName: "UNKNOWN_TOPIC_OR_PARTITION",
    });
  });
});

Deno.test("brokers that change the same configuration at once do not undo each other", async () => {
  await withCoordinator(async (_sim, _coordinator, join) => {
    const { cluster: one } = await join(1);
    const { cluster: two } = await join(2);
    await one.createTopic({ name: "t", assignments: new Map([[0, [1]]]) });
    await settled(two, ({ topics }) => topics.has("t"));
    const add = (cluster: ClusterMembership, key: string) => {
      const decide = (now: ConfigOverrides) => new Map([...now, [key, "1"]]);
      return Promise.all([
        cluster.setTopicConfig("t", decide),
        cluster.setBrokerConfig(null, decide),
      ]);
    };
    await Promise.all([add(one, "a"), add(two, "b")]);
    await settled(
      one,
      ({ topics, brokerDefaultConfig }) =>
        topics.get("t")!.config.size === 2 && brokerDefaultConfig.size === 2,
    );
  });
});

Deno.test("metadata survives a restart, in a new controller epoch", async () => {
  await withCoordinator(async (_sim, _coordinator, join) => {
    const first = await join(1);
    const { clusterId } = first.cluster;
    await first.cluster.createTopic({
      name: "t",
      partitionCount: 2,
      replicationFactor: 1,
    });
    await first.cluster.setBrokerConfig(null, new Map([["a", "b"]]));
    const before = first.cluster.image.topics.get("t");
    await first.cluster.close();
    equal(await first.znodes.exists("/brokers/ids/1"), null);
    equal(await first.znodes.exists("/controller"), null);
    const { cluster } = await join(1, { expectedClusterId: clusterId });
    deepEqual(cluster.image.topics.get("t"), before);
    equal(cluster.image.controllerEpoch, 2);
    equal(cluster.image.brokerDefaultConfig.get("a"), "b");
    ok(cluster.brokerEpoch > first.cluster.brokerEpoch);
  });
});

Deno.test("openCluster() rejects another cluster's logs, and a second broker with the same id", async () => {
  await withCoordinator(async (_sim, _coordinator, join) => {
    await join(1);
    await rejects(join(2, { expectedClusterId: "AbCdEfGhIjKlMnOpQrStUw" }), {
      errorName: "INCONSISTENT_CLUSTER_ID",
    });
    await rejects(join(1, { registrationTimeoutMs: 1000 }), {
      errorName: "DUPLICATE_BROKER_REGISTRATION",
    });
  });
});

Deno.test("a start that fails leaves the live broker of its id registered", async () => {
  await withCoordinator(async (sim, coordinator, join) => {
    const live = await join(1);
    const znodes = await coordinator.connect();
    const starting = openCluster({
      host: sim.host,
      znodes,
      brokerId: 1,
      endpoints: TEST_ENDPOINTS,
      beforeJoining: async (cluster) => {
        await cluster.close();
        throw new Error("the data directory is locked");
      },
    });
    await rejects(starting, /locked/);
    const registered = await znodes.exists("/brokers/ids/1");
    equal(registered?.ephemeralOwner, live.znodes.sessionId);
  });
});

Deno.test("a cluster that a KRaft controller has taken over is left alone", async () => {
  await withCoordinator(async (_sim, coordinator, join) => {
    const znodes = await coordinator.connect();
    const content =
      '{"version":2,"brokerid":3000,"timestamp":"1","kraftControllerEpoch":0}';
    await znodes.create("/controller", encodeUtf8(content), "persistent");
    await rejects(join(1), /KRaft controller leads .* kraftControllerEpoch 0/);
    equal(await text(znodes, "/controller"), content);
    equal(await znodes.exists("/brokers"), null, "nothing is made there");
  });
});

Deno.test("a controller that stops leaves a KRaft controller in its place", async () => {
  await withCoordinator(async (_sim, coordinator, join) => {
    const { cluster } = await join(1);
    const znodes = await coordinator.connect();
    // The migration replaces the znode and bumps the epoch atomically.
    const closed = cluster.close();
    await znodes.multi([
      {
        kind: "set",
        path: "/controller_epoch",
        data: encodeUtf8("2"),
        version: -1,
      },
      { kind: "delete", path: "/controller", version: -1 },
      {
        kind: "create",
        path: "/controller",
        data: encodeUtf8("{}"),
        mode: "persistent",
      },
    ]);
    await closed;
    equal(await text(znodes, "/controller"), "{}");
  });
});

Deno.test("a broker waits for its former registration to expire", async () => {
  await withCoordinator(async (sim, coordinator, join) => {
    const former = await join(1);
    let lost = 0;
    former.cluster.onLost(() => lost++);
    sim.host.clock.after(5000, () => {
      coordinator.expireSession(former.znodes.sessionId);
    });
    const { cluster } = await join(1);
    equal(lost, 1);
    equal(cluster.isController, true);
    equal(cluster.image.controllerId, 1);
    ok(sim.host.clock.monotonicMs() >= 5000);
  });
});

Deno.test("broker ids are generated above the reserved ones", async () => {
  await withCoordinator(async (_sim, _coordinator, join) => {
    equal((await join(-1)).cluster.brokerId, 1001);
    equal((await join(-1)).cluster.brokerId, 1002);
    equal((await join(-1, { reservedBrokerIdMax: 5 })).cluster.brokerId, 8);
  });
});

Deno.test("the controller moves leaders off a broker that leaves, and the next controller continues", async () => {
  await withCoordinator(async (_sim, coordinator, join) => {
    const one = await join(1);
    const two = await join(2);
    const three = await join(3);
    equal(two.cluster.isController, false);
    const create = (name: string, ...rows: number[][]) =>
      two.cluster.createTopic({ name, assignments: new Map(rows.entries()) });
    await create("t", [3, 2], [2, 3]);
    await create("single", [3]);
    await coordinator.expireSession(three.znodes.sessionId);
    const leaders = () =>
      ["t", "single"].flatMap((name) =>
        two.cluster.image.topics.get(name)!.partitions
      ).map((each) => [each.leader, each.leaderEpoch, each.isr]);
    await settled(
      one.cluster,
      (image) => partitionOf(image, "single", 0)?.leader === -1,
    );
    await settled(
      two.cluster,
      (image) => partitionOf(image, "single", 0)?.leader === -1,
    );
    deepEqual(leaders(), [[2, 1, [2]], [2, 1, [2]], [-1, 1, [3]]]);
    await coordinator.expireSession(one.znodes.sessionId);
    await settled(two.cluster, (image) => image.controllerId === 2);
    equal(two.cluster.image.controllerEpoch, 2);
    const again = await join(3);
    await settled(
      again.cluster,
      (image) => partitionOf(image, "single", 0)?.leader === 3,
    );
    await settled(
      two.cluster,
      (image) => partitionOf(image, "single", 0)?.leader === 3,
    );
    deepEqual(leaders(), [[2, 1, [2]], [2, 1, [2]], [3, 2, [3]]]);
  });
});

Deno.test("a controller whose znode was removed is elected again", async () => {
  await withCoordinator(async (_sim, coordinator, join) => {
    const { cluster } = await join(1);
    const other = await coordinator.connect();
    await other.delete("/controller", -1);
    await settled(cluster, (image) => image.controllerEpoch === 2);
    equal(cluster.image.controllerId, 1);
    await cluster.createTopic({
      name: "t",
      partitionCount: 1,
      replicationFactor: 1,
    });
  });
});

Deno.test("allocateProducerIds() never returns an id twice", async () => {
  await withCoordinator(async (_sim, _coordinator, join) => {
    const [one, two] = [await join(1), await join(2)];
    const blocks = await Promise.all(
      [one, two, one, two].map(({ cluster }) => cluster.allocateProducerIds()),
    );
    deepEqual(
      blocks.map((block) => block.firstId).sort((a, b) => a - b),
      [0, 1000, 2000, 3000],
    );
    equal(
      (await text(one.znodes, "/latest_producer_id_block")).replace(
        /"broker":\d/,
        '"broker":1',
      ),
      '{"version":1,"broker":1,"block_start":"3000","block_end":"3999"}',
    );
  });
});

Deno.test("a coordinator that cannot write any more loses the broker", async () => {
  await withCoordinator(async (sim, _coordinator, join) => {
    const { cluster } = await join(1);
    let lost = 0;
    cluster.onLost(() => lost++);
    sim.disk.failNthCall(1, "io", (call) => call.action === "sync");
    await rejects(
      cluster.createTopic({
        name: "t",
        partitionCount: 1,
        replicationFactor: 1,
      }),
      { kind: "io" },
    );
    equal(lost, 1);
  });
});

Deno.test("znodes with invalid content count as absent", async () => {
  await withCoordinator(async (_sim, coordinator, join) => {
    const lines: string[] = [];
    const { cluster } = await join(1, { logger: (line) => lines.push(line) });
    const other = await coordinator.connect();
    // Kafka creates a registration empty, and fills it at once.
    await other.create("/brokers/ids/7", null, "ephemeral");
    await other.create(
      "/brokers/topics/odd",
      new Uint8Array([0xff]),
      "persistent",
    );
    await cluster.createTopic({
      name: "t",
      partitionCount: 1,
      replicationFactor: 1,
    });
    deepEqual([...cluster.image.topics.keys()], ["t"]);
    deepEqual([...cluster.image.brokers.keys()], [1]);
    deepEqual(lines, ["Znode /brokers/topics/odd does not hold a JSON object"]);
  });
});

const topicNames = Array.from({ length: 300 }, (_, i) => `many.${i}`);

Deno.test("topics that are deleted together take only a few writes, even if one of them is blocked", async () => {
  await withCoordinator(async (_sim, _coordinator, join) => {
    const lines: string[] = [];
    const logger = (line: string) => lines.push(line);
    const { cluster, znodes } = await join(1, { logger });
    const shape = { partitionCount: 1, replicationFactor: 1 };
    await Promise.all(
      topicNames.map((name) => cluster.createTopic({ name, ...shape })),
    );
    // A znode that no broker has created.
    const strange = "/brokers/topics/many.7/partitions/5";
    await znodes.create(strange, null, "persistent");
    let imageCount = 0;
    cluster.onChange(() => imageCount++);
    const results = await Promise.allSettled(
      topicNames.map((name) =>
        cluster.deleteTopic({ name }, { timeoutMs: 1000 })
      ),
    );
    const left = topicNames.filter((_, i) => results[i].status === "rejected");
    deepEqual(left, ["many.7"]);
    ok(
      lines.length > 0 &&
        lines.every((line) => /NOT_EMPTY.*many\.7/.test(line)),
    );
    deepEqual([...cluster.image.topics.keys()], left);
    ok(imageCount < 40, `${imageCount} images`);
    await znodes.delete(strange, -1);
    await cluster.deleteTopic({ name: "many.7" });
    equal(cluster.image.topics.size, 0);
  });
});

Deno.test("the controller checks the changed topics, and all topics when a broker joins", async () => {
  await withCoordinator(async (_sim, _coordinator, join) => {
    const { cluster, znodes } = await join(1);
    const assignments = new Map([[0, [1]], [1, [1]]]);
    for (const name of ["a", "b", "c"]) {
      await cluster.createTopic({ name, assignments });
    }
    // It has no leader until its broker registers.
    const data = new TextEncoder().encode(
      '{"partitions":{"0":[2]},"topic_id":null,"adding_replicas":{},"removing_replicas":{},"version":3}',
    );
    await znodes.create("/brokers/topics/d", data, "persistent");
    await cluster.createTopic({ name: "e", assignments });
    equal(partitionOf(cluster.image, "d", 0)?.leader, -1);
    const other = await join(2);
    for (let i = 0; i < 50; i++) await znodes.exists("/");
    equal(partitionOf(other.cluster.image, "d", 0)?.leader, 2);
    equal(partitionOf(cluster.image, "b", 1)?.leader, 1);
  });
});
