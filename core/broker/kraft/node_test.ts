import {
  deepEqual,
  equal,
  match,
  notEqual,
  ok,
  rejects,
} from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { sleep } from "../../platform/host/host.ts";
import { readMetaProperties } from "../../log/directories/meta_properties.ts";
import { writeFileUnsynced } from "../../platform/host/replace_file.ts";
import {
  batchOf,
  produceOne,
  TestBroker,
  until,
} from "../../testing/fixtures/broker_fixture.ts";
import {
  type KraftWorld,
  withKraftWorld,
} from "../../testing/fixtures/kraft_world.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import { CLUSTER_ID } from "../../replication/metadata/znode_layout.ts";
import { formatStorage } from "./format.ts";

const BOTH = "broker,controller";
const THREE = { 1: BOTH, 2: BOTH, 3: BOTH } as const;

function createTopic(
  world: KraftWorld,
  id: number,
  name: string,
  replicas = 1,
) {
  return world.broker(id).cluster.createTopic({
    name,
    partitionCount: 1,
    replicationFactor: replicas,
  });
}

function topicsOf(world: KraftWorld, id: number): string[] {
  return [...world.broker(id).cluster.image.topics.keys()].sort();
}

Deno.test("three combined nodes form one cluster, which outlives the quorum's leader", () =>
  withKraftWorld(THREE, async (world) => {
    world.settingsOf = () => ({ "cluster.id": "my-cluster" });
    await world.start();
    await world.untilSettled();
    for (const id of world.ids) equal(world.broker(id).clusterId, "my-cluster");
    await createTopic(world, 1, "before", 3);
    const leader = world.leaderId()!;
    const other = leader % 3 + 1;
    world.kill(leader);
    await world.untilSettled();
    notEqual(world.leaderId(), leader);
    await createTopic(world, other, "after", 2);
    await world.start([leader]);
    await world.untilSettled();
    deepEqual(topicsOf(world, leader), ["after", "before"]);
  }));

Deno.test("dedicated controllers and brokers take any node ids", () =>
  withKraftWorld({
    0: "controller",
    256: "controller",
    2147483647: "controller",
    1001: "broker",
    1002: "broker",
  }, async (world) => {
    await world.start();
    await world.untilSettled();
    await createTopic(world, 1001, "t", 2);
    const { clusterId } = world.broker(1002);
    const identity = () =>
      readMetaProperties(world.machine(256).host.disk, "/data");
    await until(world.host, () => identity() !== null);
    const { directoryId: _, ...stored } = identity()!;
    deepEqual(stored, { brokerId: 256, clusterId, isKraft: true });
    // Brokers keep their registration while the controllers restart one by one.
    const { brokerEpoch } = world.broker(1001).cluster;
    for (const id of [0, 256, 2147483647]) {
      await world.stop(id);
      await world.start([id]);
    }
    await createTopic(world, 1001, "u", 2);
    equal(world.broker(1001).cluster.brokerEpoch, brokerEpoch);
  }));

Deno.test("a controller that hears of the cluster id again while it stores it keeps running", () =>
  withKraftWorld({ 1: "controller", 2: "broker" }, async (world) => {
    await world.start([1]);
    const { disk } = world.machine(1).host;
    const controller = world.controller(1)!;
    const failures: Error[] = [];
    void controller.failed.then((error) => failures.push(error));
    const sync = Promise.withResolvers<void>();
    const open = disk.open.bind(disk);
    disk.open = (path, mode) => {
      const file = open(path, mode);
      if (path.endsWith("/meta.properties.tmp")) file.sync = () => sync.promise;
      return file;
    };
    await world.start([2]);
    const { data, stat } = await controller.znodes.get(CLUSTER_ID);
    await controller.znodes.set(CLUSTER_ID, data, stat.version);
    await sleep(world.host.clock, 1_000);
    equal(readMetaProperties(disk, "/data"), null);
    sync.resolve();
    await sleep(world.host.clock, 1_000);
    deepEqual(failures, []);
    equal(
      readMetaProperties(disk, "/data")?.clusterId,
      world.broker(2).clusterId,
    );
  }));

Deno.test("a new quorum waits for all voters, logs why, and can be stopped; later a majority is enough", () =>
  withKraftWorld(THREE, async (world) => {
    const started = rejects(world.start([1]), /stopped/);
    await sleep(world.host.clock, 120_000);
    match(world.lines.join("\n"), /all of the controllers 1, 2, 3 must run/);
    ok(world.lines.length < 10);
    await world.stop(1);
    await started;
    await world.start();
    for (const id of world.ids) await world.stop(id);
    await world.start([1, 2]);
    await world.untilSettled();
  }));

Deno.test("a node without a quorum does not log each rejected session", () =>
  withKraftWorld(THREE, async (world) => {
    await world.start();
    await world.stop(3);
    await world.stop(2);
    await sleep(world.host.clock, 30_000);
    const { length } = world.lines;
    await sleep(world.host.clock, 120_000);
    deepEqual(
      world.lines.slice(length).filter((line) => line.includes("Closed")),
      [],
    );
  }));

for (const quorum of ["voters", "bootstrap.servers"]) {
  Deno.test(`a single node with ${quorum} takes over its embedded coordinator's data`, () =>
    withKraftWorld({ 1: BOTH }, async (world) => {
      const { host } = world.machine(1);
      const before = await TestBroker.start(host, { "log.dirs": "/data/logs" });
      await before.createTopic("t");
      await produceOne(await before.connect(), "t", batchOf(["a"]));
      await before.stop();
      host.disk.rename("/data/coordinator", "/data/logs/coordinator");
      world.settingsOf = () => ({
        "log.dirs": "/data/logs",
        "cluster.id": "ignored",
        "controller.quorum.voters": "",
        [`controller.quorum.${quorum}`]: `${
          quorum === "voters" ? "1@" : ""
        }unknown:9093`,
      });
      await world.start();
      equal(world.broker(1).clusterId, before.broker.clusterId);
      match(world.lines.join("\n"), /cluster.id \(ignored\) is ignored/);
      world.kill(1);
      await world.start();
      const client = await world.connect(1);
      await until(
        world.host,
        () =>
          world.broker(1).cluster.image.topics.get("t")?.partitions[0]
            .leader === 1,
      );
      equal((await produceOne(client, "t", batchOf(["b"]))).baseOffset, 1);
    }));
}

for (const roles of [{ 1: BOTH }, THREE] as const) {
  const isSingle = roles !== THREE;
  Deno.test(`after a power cut, ${isSingle ? "a single node does not wait" : "one of three nodes waits"} for its old session`, () =>
    withKraftWorld(roles, async (world) => {
      await world.start();
      await createTopic(world, 1, "before");
      world.nodes.delete(1);
      world.machine(1).crash("power");
      world.machine(1).restart();
      const cutMs = world.host.clock.monotonicMs();
      await world.start([1]);
      await createTopic(world, 1, "after");
      const tookMs = world.host.clock.monotonicMs() - cutMs;
      equal(tookMs < 1000, isSingle, `${tookMs} ms`);
      deepEqual(topicsOf(world, 1), ["after", "before"]);
    }));
}

Deno.test("a single node does not take the registration of another broker with its id", () =>
  withKraftWorld({ 1: BOTH, 2: "broker" }, async (world) => {
    world.settingsOf = () => ({
      "node.id": 1,
      "controller.quorum.voters": "",
      "controller.quorum.bootstrap.servers": "n1:9093",
    });
    await world.start([1]);
    await world.nodes.get(1)!.running!.shutdown();
    await world.start([2]);
    world.kill(1);
    await rejects(world.start([1]), {
      errorName: "DUPLICATE_BROKER_REGISTRATION",
    });
  }));

Deno.test("a node of another cluster is rejected", () =>
  withKraftWorld({ 1: BOTH, 2: "broker" }, async (world) => {
    world.settingsOf = (id) => ({ "cluster.id": `cluster-${id}` });
    await world.start([1]);
    await rejects(
      world.start([2]),
      /controller 1 belongs to cluster cluster-1, not to cluster-2/,
    );
    equal(world.broker(1).cluster.image.brokers.size, 1);
  }));

Deno.test("the voters of a static quorum cannot be replaced in the settings", () =>
  withKraftWorld(THREE, async (world) => {
    world.settingsOf = () => ({ "controller.quorum.voters": "1@n1:9093" });
    await world.start([1]);
    await world.stop(1);
    world.settingsOf = () => ({});
    await rejects(
      world.start([1]),
      /expected the voters .* \(1\), got 1, 2, 3/,
    );
  }));

Deno.test("a controller that lost its disk gets the metadata back", () =>
  withKraftWorld(THREE, async (world) => {
    await world.start();
    await world.untilSettled();
    await createTopic(world, 1, "t", 3);
    await world.stop(3);
    world.machine(3).host.disk.removeTree("/data");
    await world.start([3]);
    deepEqual(topicsOf(world, 3), ["t"]);
  }));

Deno.test("the brokers rebuild the metadata if every controller lost it", () =>
  withKraftWorld(THREE, async (world) => {
    await world.start();
    await world.untilSettled();
    const { topicId } = await createTopic(world, 1, "t", 3);
    await sleep(world.host.clock, 1000);
    for (const id of world.ids) world.kill(id);
    for (const id of world.ids) {
      world.machine(id).host.disk.removeTree("/data/coordinator");
    }
    await world.start();
    await world.untilSettled();
    equal(world.broker(2).cluster.image.topics.get("t")?.topicId, topicId);
  }));

Deno.test("a broker does not join a new cluster that has its cluster's id", () =>
  withKraftWorld(
    { 1: "controller", 2: "broker", 3: "broker" },
    async (world) => {
      world.settingsOf = () => ({ "cluster.id": "same" });
      await world.start([1, 2]);
      await createTopic(world, 2, "t");
      await world.stop(2);
      await world.stop(1);
      world.machine(1).host.disk.removeTree("/data");
      await world.start([1, 3]);
      await rejects(world.start([2]), /another cluster with the id same/);
      ok(world.machine(2).host.disk.stat("/data/t-0") !== null);
    },
  ));

Deno.test("formatted storage gives the cluster its id, and is checked", () =>
  withKraftWorld({ 1: BOTH, 2: "broker" }, async (world) => {
    const format = (id: number, clusterId: string) =>
      formatStorage(world.machine(id).host, world.load(id).config, {
        clusterId,
      });
    deepEqual(await format(1, "formatted"), ["/data"]);
    deepEqual(await format(1, "formatted"), []);
    await rejects(format(1, "other"), /belongs to cluster formatted/);
    await world.start();
    equal(world.broker(2).clusterId, "formatted");
    await world.stop(2);
    world.settingsOf = () => ({ "node.id": 5 });
    await rejects(world.start([2]), /belongs to node 2, not to 5/);
  }));

Deno.test("a controller does not start empty next to Kafka's metadata log", () =>
  withKraftWorld({ 1: "controller" }, async (world) => {
    const { disk } = world.machine(1).host;
    const folder = "/data/__cluster_metadata-0";
    disk.makeDirectory(folder);
    writeFileUnsynced(disk, `${folder}/${"0".repeat(20)}.log`, encodeUtf8("x"));
    await rejects(world.start(), /has no meta.properties/);
    deepEqual(disk.list("/data"), ["__cluster_metadata-0"]);
  }));

for (const id of [1, 2, 3]) {
  Deno.test(`combined node ${id}, whose controller's disk hangs, leaves the quorum and serves current metadata`, () =>
    withKraftWorld(THREE, async (world) => {
      await world.start();
      await world.untilSettled();
      const other = id % 3 + 1;
      await world.broker(id).cluster.createTopic({
        name: "t",
        assignments: new Map([[0, [id, other, other % 3 + 1]]]),
      });
      const client = await world.connect(id);
      const produce = async () =>
        (await produceOne(client, "t", batchOf(["a"]))).errorCode;
      equal(await produce(), ErrorCode.NONE);
      const { brokerEpoch } = world.broker(id).cluster;
      const partition = () =>
        world.broker(id).cluster.image.topics.get("t")!.partitions[0];
      const writers = world.machine(id).disk.writers!;
      writers.hungPath = "/";
      equal(await produce(), ErrorCode.KAFKA_STORAGE_ERROR);
      await sleep(world.host.clock, 12_000);
      equal(partition().leader, other);
      equal(await produce(), ErrorCode.NOT_LEADER_OR_FOLLOWER);
      match(
        world.lines.join("\n"),
        /Left the quorum .* its transaction log has taken/,
      );
      await createTopic(world, other, "during");
      await until(world.host, () => topicsOf(world, id).includes("during"));
      writers.resume();
      await world.untilSettled();
      await until(world.host, () => partition().isr.length === 3);
      equal(world.broker(id).cluster.brokerEpoch, brokerEpoch);
    }));
}

Deno.test("a combined node on a completely full disk stays up, restarts, and votes again when there is space", () =>
  withKraftWorld(THREE, async (world) => {
    await world.start();
    await world.untilSettled();
    await createTopic(world, 1, "big", 3);
    await sleep(world.host.clock, 1000);
    const { disk, host } = world.machine(3);
    const { totalBytes, freeBytes } = host.disk.space("/data");
    disk.capacityBytes = totalBytes - freeBytes;
    let failure: Error | null = null;
    const watch = () => {
      const { node, running } = world.nodes.get(3)!;
      Promise.race([node.failed, running!.failed]).then((error) =>
        failure = error
      );
    };
    watch();
    // More than the voter's reserve.
    for (const path of ["/large", "/large/child"]) {
      await world.controller(1)!.znodes
        .create(path, new Uint8Array(600_000), "persistent");
    }
    await sleep(world.host.clock, 20_000);
    match(
      world.lines.join("\n"),
      /Controller 3 leaves the quorum until its disk has space/,
    );
    equal(failure, null);
    world.kill(3);
    await world.start([3]);
    watch();
    await world.broker(3).cluster.deleteTopic({ name: "big" });
    await sleep(world.host.clock, 10_000);
    disk.capacityBytes = totalBytes;
    await until(world.host, () => world.controller(3)!.isReady);
    ok(world.controller(3)!.view!.store.tree.get("/large"));
    equal(failure, null);
  }));

Deno.test("voters do not wait long for an elected leader that never leads", () =>
  withKraftWorld(THREE, async (world) => {
    await world.start();
    await world.untilSettled();
    const { clock } = world.host;
    let gone: number | undefined;
    world.onLine = (line) => {
      const [, id] = /^(\d): Server \1 is elected/.exec(line) ?? [];
      if (id === undefined || gone !== undefined) return;
      gone = Number(id);
      clock.after(0, () => world.kill(gone!));
    };
    world.controller(world.leaderId()!)!.view!.peer!.role!.stop();
    await until(world.host, () => gone !== undefined);
    await sleep(clock, 6000);
    const other = world.controller(gone! % 3 + 1)!.view!;
    notEqual(other.service.replica(), null);
  }));

Deno.test("a voter that wins elections, but that too few can reach, lets another one lead", () =>
  withKraftWorld({ ...THREE, 4: THREE[1] }, async (world) => {
    await world.start();
    await world.untilSettled();
    await sleep(world.host.clock, 2000);
    equal(world.leaderId(), 4);
    // Voter 3 passes on the votes for voter 4.
    for (const name of ["n1", "n2"]) world.machine(4).net.partition("n4", name);
    await sleep(world.host.clock, 20_000);
    notEqual(world.controller(1)!.view!.service.replica(), null);
  }));
