// Simulated nodes adopt Kafka's data, reject what they cannot adopt, and export it again.

import {
  deepStrictEqual,
  match,
  ok,
  rejects,
  strictEqual,
} from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { sleep } from "../../platform/host/host.ts";
import { readMarker } from "../../log/directories/adoption_marker.ts";
import {
  readWhole,
  writeFileUnsynced,
} from "../../platform/host/replace_file.ts";
import { readMetadataLog } from "../../log/metadata_log/read_log.ts";
import type { MetadataRecordInput } from "../../log/metadata_log/records.ts";
import { snapshotName } from "../../log/metadata_log/snapshot_file.ts";
import { DATA, SimNode } from "../../testing/fixtures/adopting_node.ts";
import { TestBroker } from "../../testing/fixtures/broker_fixture.ts";
import {
  aclRecord,
  configRecord,
  featureRecord,
  FIRST_SEGMENT,
  KAFKA_CLUSTER_ID,
  listFiles,
  ORDERS_EPOCH,
  ORDERS_ID,
  ordersCluster,
  writeKafkaNode,
} from "../../testing/fixtures/kraft_data.ts";
import { simHost } from "../../testing/sim/host.ts";

const KEY_PASSWORD = "listener.name.other.ssl.key.password";

/** Runs a test on nodes 1 to `count`. */
function withNodes(
  { count = 1, voters = [1], seed = 1 },
  test: (nodes: SimNode[]) => Promise<void>,
): Promise<void> {
  const first = simHost(seed, { name: "n1" });
  const { loop, net } = first;
  const nodes = Array.from({ length: count }, (_, index) => {
    const name = `n${index + 1}`;
    const sim = index === 0
      ? first
      : simHost(seed + index, { name, loop, net });
    return new SimNode(sim, index + 1, voters);
  });
  return first.run(() => test(nodes));
}

function write(
  { sim, id }: SimNode,
  records: readonly MetadataRecordInput[],
  orders: readonly string[] | null = ["a", "b"],
): Promise<void> {
  const data = { nodeId: id, records, orders: orders ?? undefined };
  return writeKafkaNode(sim.host.disk, DATA, data);
}

const all = <T>(nodes: SimNode[], run: (node: SimNode) => Promise<T>) =>
  Promise.all(nodes.map(run));
const filesOf = ({ sim }: SimNode) => listFiles(sim.host.disk, "/data");
const metadataOf = ({ sim }: SimNode) => readMetadataLog(sim.host.disk, DATA);
const THREE = { count: 3, voters: [1, 2, 3] };

Deno.test("a node adopts its data, exports it with later changes, and adopts it again", () =>
  withNodes({}, async ([node]) => {
    node.settings["password.encoder.secret"] = "secret";
    await write(node, [
      ...ordersCluster([1]),
      configRecord(2, "orders", "internal.segment.bytes", "5"),
      configRecord(4, "1", KEY_PASSWORD, "hidden"),
      configRecord(16, "all/of", "interval.ms", "1000"),
      configRecord(32, "..", "consumer.session.timeout.ms", "50000"),
      aclRecord("a/b", { id: "YWNsLXdpdGgtYS1zbGFzaA", host: "10.0.0.0/8" }),
      aclRecord("..", { id: KAFKA_CLUSTER_ID, resourceType: 5, operation: 15 }),
    ]);
    const before = metadataOf(node).image;
    await node.start();
    await node.untilInSync("orders");
    const { cluster, logDirs } = node.broker;
    strictEqual(cluster.clusterId, KAFKA_CLUSTER_ID);
    const { topicId, partitions } = cluster.image.topics.get("orders")!;
    strictEqual(topicId, ORDERS_ID);
    strictEqual(partitions[0].leaderEpoch, ORDERS_EPOCH + 1);
    deepStrictEqual([...logDirs.logs()].map(({ name }) => name), ["orders-0"]);
    strictEqual(logDirs.log("orders", 0)!.logEndOffset, 2);
    strictEqual((await cluster.allocateProducerIds()).firstId, 3000);
    match(cluster.image.brokerConfigs.get(1)!.get(KEY_PASSWORD)!, /encrypted/);
    match(
      node.lines.join("\n"),
      /internal.segment.bytes of topic orders has no effect/,
    );
    await cluster.createTopic({
      name: "new",
      partitionCount: 1,
      replicationFactor: 1,
    });
    await node.untilInSync("new");
    await rejects(
      cluster.createTopic({
        name: "__cluster_metadata",
        partitionCount: 1,
        replicationFactor: 1,
      }),
      /prohibited/,
    );
    await rejects(node.export(), /Cannot lock/);
    await node.stop();

    await rejects(node.export({ release: "3.9" }), /adopted from Kafka 4.4/);
    strictEqual((await node.export()).kind, "voter");
    deepStrictEqual(
      filesOf(node).filter((line) => /kq|coordinator/.test(line)),
      [],
    );
    const { image, position } = metadataOf(node);
    ok(position.epoch > 1);
    deepStrictEqual([...image.features], [["metadata.version", 33]]);
    deepStrictEqual(image.configs, before.configs);
    deepStrictEqual(image.credentials, before.credentials);
    const aclsOf = ({ acls }: typeof image) =>
      new Set([...acls.values()].map((acl) => ({ ...acl, id: "" })));
    strictEqual(image.acls.size, 3);
    deepStrictEqual(aclsOf(image), aclsOf(before));
    strictEqual(image.nextProducerId, 4000);
    strictEqual((await node.export()).kind, "unchanged");

    await node.start();
    await node.untilInSync("new");
    await node.stop();
  }));

Deno.test("an export warns of features that Kafka will lack, unless its release raises them", async () => {
  for (const release of [undefined, "4.4"] as const) {
    await withNodes({}, async ([node]) => {
      await node.start();
      await node.stop();
      await node.export({ release });
      deepStrictEqual(
        Object.fromEntries(metadataOf(node).image.features),
        release === undefined ? { "metadata.version": 21 } : {
          "metadata.version": 33,
          "group.version": 1,
          "share.version": 2,
          "streams.version": 1,
          "transaction.version": 2,
        },
      );
      strictEqual(
        /KIP-848 consumer groups, share groups and streams groups/.test(
          node.lines.join("\n"),
        ),
        release === undefined,
      );
    });
  }
});

const REJECTED: readonly [MetadataRecordInput, RegExp][] = [
  [
    featureRecord("metadata.version", 34),
    /metadata.version is 34, and kq supports up to 33/,
  ],
  [featureRecord("future.version", 1), /future.version is 1/],
  [
    { kind: "zkMigration", data: { zkMigrationState: 1 } },
    /migration from ZooKeeper/,
  ],
  [
    configRecord(2, "orders", "remote.storage.enable", "TRUE"),
    /topic orders uses tiered storage/,
  ],
  [
    configRecord(2, "orders", "retention.ms", "soon"),
    /topic orders: retention.ms: expected/,
  ],
  [configRecord(4, "1", KEY_PASSWORD, "hidden"), /set password.encoder.secret/],
  [
    configRecord(4, "1", "listener.name.a.ssl.client.auth", "required"),
    /dynamic setting listener.name.a.ssl.client.auth/,
  ],
  [configRecord(64, "x", "y", "z"), /unknown resource type 64/],
  [aclRecord("t", { operation: 16 }), /operation 16/],
  [
    { kind: "topic", data: { name: "empty", topicId: KAFKA_CLUSTER_ID } },
    /topic empty has no partition 0/,
  ],
  [
    { kind: "removeTopic", data: { topicId: KAFKA_CLUSTER_ID } },
    /unknown topic id/,
  ],
];

async function rejectsUnchanged(node: SimNode, error: RegExp): Promise<void> {
  const before = filesOf(node);
  await rejects(node.start(), error);
  deepStrictEqual(filesOf(node), before);
}

Deno.test("what cannot be adopted is named before anything is written", async () => {
  for (const [record, error] of REJECTED) {
    await withNodes({}, async ([node]) => {
      await write(node, [...ordersCluster([1]), record]);
      await rejectsUnchanged(node, error);
    });
  }
});

Deno.test("an address range that an older Kafka never matched is not adopted", () =>
  withNodes({}, async ([node]) => {
    await write(node, [
      ...ordersCluster([1]),
      featureRecord("metadata.version", 21),
      aclRecord("t", { host: "10.0.0.0/8" }),
    ]);
    await rejectsUnchanged(node, /address range/);
  }));

Deno.test("a running Kafka, a wrong node id and a missing metadata log change nothing", () =>
  withNodes({}, async ([node]) => {
    const { host } = node.sim;
    await write(node, ordersCluster([1]));
    const lock = host.disk.lock(`${DATA}/.lock`);
    await rejectsUnchanged(node, /Cannot lock/);
    lock.release();
    const listener = await host.net.listen(
      { host: "n1", port: 9093 },
      () => {},
    );
    await rejectsUnchanged(node, /9093/);
    listener.close();
    await rejectsUnchanged(
      new SimNode(node.sim, 2, [2]),
      /belongs to node 1, not to 2/,
    );
    await rejects(
      TestBroker.start(host),
      /not the configuration of a KRaft node/,
    );
    node.settings["metadata.log.dir"] = "/data/elsewhere";
    await rejectsUnchanged(node, /has no metadata log/);
  }));

Deno.test("the newest log of a majority is adopted, and late nodes join", () =>
  withNodes({ ...THREE, count: 4 }, async (nodes) => {
    const cluster = ordersCluster([1, 2, 3, 4], [2, 3]);
    const committed = [
      ...cluster,
      configRecord(2, "orders", "segment.ms", "99999"),
    ];
    const uncommitted = [
      ...committed,
      configRecord(2, "orders", "segment.ms", "11111"),
    ];
    await write(nodes[0], cluster, ["a"]);
    await write(nodes[1], committed);
    await write(nodes[2], uncommitted);
    await write(nodes[3], cluster, ["a"]);
    await all([nodes[0], nodes[1], nodes[3]], (node) => node.start());
    await nodes[2].start();
    await all(nodes, (node) => node.untilInSync("orders"));
    for (const { broker, lines } of nodes) {
      const { config } = broker.cluster.image.topics.get("orders")!;
      strictEqual(config.get("segment.ms"), "99999");
      // Only the eligible replicas had the second record.
      strictEqual(broker.logDirs.log("orders", 0)!.logEndOffset, 2);
      deepStrictEqual(
        lines.filter((line) => /comparing logs|recovery/.test(line)),
        [],
      );
    }

    await nodes[3].stop();
    await all(nodes.slice(0, 3), (node) => node.stop());
    const results = await all(nodes, (node) => node.export());
    deepStrictEqual(results.map(({ kind }) => kind), [
      "voter",
      "voter",
      "voter",
      "broker",
    ]);
    const [first, ...others] = nodes.map(({ sim }) =>
      listFiles(sim.host.disk, `${DATA}/__cluster_metadata-0`)
    );
    deepStrictEqual(others, [first, first, []]);
    await all(nodes, (node) => node.start());
    await all(nodes, (node) => node.untilInSync("orders"));
    await all(nodes, (node) => node.stop());
  }));

Deno.test("a minority of the voters waits, and an export cancels its adoption", () =>
  withNodes(THREE, async ([node]) => {
    await write(node, ordersCluster([1, 2, 3]));
    const before = filesOf(node);
    const start = rejects(node.start(), /interrupted/);
    await sleep(node.sim.host.clock, 30_000);
    match(node.lines.join("\n"), /a majority of the controllers 1, 2, 3/);
    node.interrupt();
    await start;
    await rejects(TestBroker.start(node.sim.host), /KRaft mode/);
    strictEqual((await node.export()).kind, "cancelled");
    deepStrictEqual(filesOf(node), before);
  }));

Deno.test("empty voters do not outvote the one with data", async () => {
  await withNodes(THREE, async (nodes) => {
    await write(nodes[0], ordersCluster([1, 2, 3]));
    const first = nodes.slice(0, 2).map((node) => node.start().catch(String));
    await sleep(nodes[0].sim.host.clock, 10_000);
    match(nodes[1].lines.join("\n"), /all of the controllers 1, 2, 3 must run/);
    await rejects(nodes[2].start(), /a minority may lack committed changes/);
    for (const error of await Promise.all(first)) {
      match(String(error), /a minority/);
    }
  });
  await withNodes(THREE, async ([late, ...empty]) => {
    for (const node of [late, ...empty]) {
      node.settings["cluster.id"] = KAFKA_CLUSTER_ID;
    }
    // A new cluster needs all voters, so Kafka's volume is mounted after the first start.
    await all([late, ...empty], (node) => node.start());
    await late.stop();
    late.sim.host.disk.removeTree("/data");
    await write(late, ordersCluster([1, 2, 3]));
    const before = filesOf(late);
    await rejects(late.start(), /started a cluster without it/);
    await late.export();
    deepStrictEqual(filesOf(late), before);
    await all(empty, (node) => node.stop());
  });
});

Deno.test("an export needs stopped brokers, and a voter that missed it takes another's snapshot", () =>
  withNodes(THREE, async (nodes) => {
    await all(nodes, (node) => write(node, ordersCluster([1, 2, 3])));
    await all(nodes, (node) => node.start());
    await nodes[0].stop();
    await rejects(nodes[0].export({ timeoutMs: 1000 }), /still running: 2, 3/);
    await all(nodes.slice(1), (node) => node.stop());
    const [result] = await all(
      nodes.slice(0, 2),
      (node) => node.export({ timeoutMs: 30_000 }),
    );
    match(nodes[0].lines.join("\n"), /have not confirmed their export: 3;/);
    match(nodes[0].lines.join("\n"), /3 can still join this export for \d+ s/);
    ok(result.kind === "voter");
    const name = result.path.split("/").at(-1)!;
    const bytes = readWhole(nodes[0].sim.host.disk, result.path)!;
    await rejects(
      nodes[2].export({ snapshot: { name, bytes: bytes.subarray(0, -1) } }),
      /corrupt/,
    );
    const kafkasOwn = snapshotName({ epoch: 1, endOffset: 5 });
    await rejects(
      nodes[2].export({ snapshot: { name: kafkasOwn, bytes } }),
      /not written by this export/,
    );
    await nodes[2].export({ snapshot: { name, bytes } });
    deepStrictEqual(metadataOf(nodes[2]), metadataOf(nodes[0]));
  }));

Deno.test("a cluster that began on kq is exported, also with a dynamic quorum", () =>
  withNodes(THREE, async (nodes) => {
    for (const { settings } of nodes) {
      delete settings["controller.quorum.voters"];
      settings["controller.quorum.bootstrap.servers"] =
        "n1:9093,n2:9093,n3:9093";
    }
    await all(nodes, (node) => node.start());
    await nodes[0].broker.cluster.createTopic({
      name: "t",
      assignments: new Map([[0, [1, 2, 3]]]),
    });
    await all(nodes, (node) => node.untilInSync("t"));
    await all(nodes, (node) => node.stop());
    await all(nodes, (node) => node.export());
    const { image, voters } = metadataOf(nodes[0]);
    deepStrictEqual([...image.features], [["metadata.version", 21]]);
    for (const [index, { sim }] of nodes.entries()) {
      const text = new TextDecoder().decode(
        readWhole(sim.host.disk, `${DATA}/meta.properties`)!,
      );
      ok(
        text.includes(`directory.id=${voters![index].voterDirectoryId}\n`),
        text,
      );
    }
    await all(nodes, (node) => node.start());
    await all(nodes, (node) => node.untilInSync("t"));
    await all(nodes, (node) => node.stop());
  }));

Deno.test("users that Kafka 3.3 cannot store prevent the export, and kq keeps running", () =>
  withNodes({}, async ([node]) => {
    const { disk } = node.sim.host;
    await write(node, [
      ...ordersCluster([1]),
      featureRecord("metadata.version", 7),
    ]);
    await node.start();
    await node.stop();
    await rejects(node.export(), /user "alice" needs Kafka 3.5 or later/);
    strictEqual(readMarker(disk, DATA)?.state, "adopted");
    // An adopted node no longer reads Kafka's log.
    writeFileUnsynced(
      disk,
      `${DATA}/__cluster_metadata-0/${FIRST_SEGMENT}`,
      encodeUtf8("x"),
    );
    await node.start();
    await node.stop();
    await node.export({ release: "3.5" });
    strictEqual(metadataOf(node).image.features.get("metadata.version"), 11);
  }));

Deno.test("a node with logs in its trash is exported only after a clean shutdown", () =>
  withNodes({}, async ([node]) => {
    const { disk, clock } = node.sim.host;
    await write(node, ordersCluster([1]));
    await node.start();
    await node.broker.cluster.deleteTopic({ name: "orders" });
    await sleep(clock, 1000);
    await node.stop();
    disk.remove(`${DATA}/.kafka_cleanshutdown`);
    await rejects(node.export(), /was not shut down cleanly/);
    await node.start();
    await node.stop();
    strictEqual((await node.export()).kind, "voter");
  }));
