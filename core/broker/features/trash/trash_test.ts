// The trash: undelete, purge, expiry, and logs that vanish from the metadata without proof.

import {
  deepStrictEqual,
  ok,
  rejects,
  strictEqual,
  throws,
} from "node:assert/strict";
import { clusterHealth } from "../../../tools/health/cluster_health.ts";
import { DAY_MS } from "../../../platform/base/units.ts";
import { createAdmin } from "../../../client/admin.ts";
import { deleteTreeOperations } from "../../../replication/controller/metadata_recovery/snapshot.ts";
import type {
  ZnodeClient,
  ZnodeOperation,
} from "../../../platform/coordination/znode_client.ts";
import { sleep } from "../../../platform/host/host.ts";
import { statePath } from "../../../replication/metadata/znode_layout.ts";
import {
  batchOf,
  produceOne,
  TestBroker,
  until,
} from "../../../testing/fixtures/broker_fixture.ts";
import { withBrokers } from "../../../testing/fixtures/broker_world.ts";
import { loadLazyModules } from "../../../testing/lazy_modules.ts";
import { type SimHost, simHost } from "../../../testing/sim/host.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import { TrashAdmin } from "./trash_admin.ts";

await loadLazyModules();

Deno.test("Undelete restores records, settings and offsets, also on a broker that was offline", () =>
  withBrokers(3, async (world) => {
    const { host } = world.zk;
    const admin = createAdmin(host, { "bootstrap.servers": world.bootstrap });
    await world.broker(1).broker.cluster.createTopic({
      name: "t",
      assignments: new Map([[0, [1, 2, 3]]]),
      config: new Map([["retention.ms", "-1"], [
        "leader.replication.throttled.replicas",
        "0:1",
      ]]),
    });
    await produceOne(
      await world.broker(1).connect(),
      "t",
      batchOf(["a", "b", "c"]),
    );
    await admin.deleteRecords([{ topic: "t", partition: 0, beforeOffset: 1 }]);
    await admin.alterGroupOffsets("g", [{
      topic: "t",
      partition: 0,
      offset: 2,
    }]);
    await world.broker(3).stop();
    await admin.deleteTopics(["t"]);
    await sleep(host.clock, 1000);
    await world.broker(1).createTopic("t");
    deepStrictEqual((await admin.listDeletedTopics()).map(({ name }) => name), [
      "t",
    ]);
    await rejects(admin.undeleteTopic("t"), /already exists/);

    await admin.undeleteTopic("t", { as: "u" });
    const { broker } = await world.start(3);
    ok(world.broker(3).lines.every((line) => !line.includes("set aside")));
    await world.untilAll(({ broker }) =>
      broker.logDirs.log("u", 0)?.logEndOffset === 3
    );
    const log = world.broker(1).broker.logDirs.log("u", 0)!;
    deepStrictEqual([log.logStartOffset, log.config["retention.ms"]], [1, -1]);
    deepStrictEqual([...broker.cluster.image.topics.get("u")!.config.keys()], [
      "retention.ms",
    ]);
    deepStrictEqual(broker.logDirs.retired(), []);
    const offsets = world.brokers.flatMap((
      { broker },
    ) => [...broker.groups.shards()])
      .flatMap(({ state }) => state.offsets.get("g", "u", 0)?.offset ?? []);
    deepStrictEqual(offsets, [2]);
    deepStrictEqual(await admin.listDeletedTopics(), []);
    admin.close();
  }));

/** Runs a test on a single broker that has a topic `t` with one record. */
async function withTopic(
  test: (sim: SimHost, broker: TestBroker) => Promise<TestBroker | void>,
) {
  const sim = simHost(1);
  await sim.run(async () => {
    const broker = await TestBroker.start(sim.host, {
      "log.segment.delete.delay.ms": 10,
    });
    await broker.createTopic("t");
    await produceOne(await broker.connect(), "t", batchOf(["a"]));
    await (await test(sim, broker) ?? broker).stop();
  });
}

const folders = ({ host }: SimHost) =>
  host.disk.list("/data/logs").filter((name) => name.startsWith("t-0"));

for (const cause of ["expiry", "purge", "a tight disk"]) {
  Deno.test(`The trash survives a restart, and is emptied by ${cause}`, () =>
    withTopic(async (sim, first) => {
      await first.broker.cluster.deleteTopic({ name: "t" });
      await until(sim.host, () => folders(sim)[0].endsWith("-delete"));
      await first.stop();
      const retentionMs = cause === "expiry" ? 20_000 : DAY_MS;
      const second = await TestBroker.start(sim.host, {
        "log.trash.retention.ms": retentionMs,
      });
      await sleep(sim.host.clock, 10_000);
      strictEqual(folders(sim).length, 1);
      if (cause === "purge") {
        await second.broker.features.get(TrashAdmin).purge(new Set(["t"]));
      }
      if (cause === "a tight disk") {
        sim.disk.capacityBytes = Math.ceil(sim.disk.usedBytes * 1.15);
      }
      await until(sim.host, () => folders(sim).length === 0);
      sim.disk.capacityBytes = Infinity;
      return second;
    }));
}

Deno.test("A topic that vanishes without a tombstone is set aside and reported", () =>
  withTopic(async (sim, broker) => {
    const znodes = await broker.connectZnodes();
    await znodes.multi(await deleteTreeOperations(znodes, "/brokers/topics/t"));
    await sleep(sim.host.clock, 120_000);
    ok(folders(sim)[0].endsWith("-stray"));
    const admin = createAdmin(sim.host, {
      "bootstrap.servers": "127.0.0.1:9092",
    });
    const { dataProblems } = await clusterHealth(admin);
    ok(dataProblems[0].startsWith("broker 1 has set aside 1 log"));
    admin.close();
  }));

Deno.test("A broker that stops right after a deletion saves the offsets for an undelete", () =>
  withBrokers(1, async (world) => {
    const { host } = world.zk;
    const admin = createAdmin(host, { "bootstrap.servers": world.bootstrap });
    await world.broker(1).createTopic("t");
    await admin.alterGroupOffsets("g", [{
      topic: "t",
      partition: 0,
      offset: 0,
    }]);
    await admin.deleteTopics(["t"]);
    await world.broker(1).stop();
    await world.start(1);
    await sleep(host.clock, 1000);
    await admin.undeleteTopic("t");
    await sleep(host.clock, 5000);
    const { state } = world.broker(1).broker.groups.shardOf("g");
    deepStrictEqual([...state.offsets.of("g").keys()], ["t"]);
    await admin.close();
  }));

/** More than fit one transaction of an undelete. */
const WIDE = 300;
const WIDE_SAMPLE = [0, 150, WIDE - 1];

/** Deletes a topic `w` that has a record in some of its many partitions. */
async function deleteWideTopic(
  sim: SimHost,
  broker: TestBroker,
): Promise<void> {
  await broker.createTopic("w", { partitionCount: WIDE });
  const { cluster, logDirs } = broker.broker;
  for (const partition of WIDE_SAMPLE) {
    logDirs.log("w", partition)!.append(batchOf(["a"]), {
      leaderEpoch: 0,
      nowMs: sim.host.clock.wallMs(),
      origin: "client",
    });
  }
  await cluster.deleteTopic({ name: "w" });
  await sleep(sim.host.clock, 2000);
}

function wideEndOffsets({ broker }: TestBroker): unknown[] {
  return WIDE_SAMPLE.map((partition) => {
    const { isLeader, log } = broker.partitions.find("w", partition) ?? {};
    return isLeader && log?.logEndOffset;
  });
}

/** Makes the transactions that create the state of a partition fail; returns a function that undoes this. */
function failStateOf(znodes: ZnodeClient, partition: number): () => void {
  const prototype = Object.getPrototypeOf(znodes);
  const original = prototype.multi;
  prototype.multi = function (operations: ZnodeOperation[]) {
    return operations.some(({ path }) => path === statePath("w", partition))
      ? Promise.reject(new Error("injected failure"))
      : original.call(this, operations);
  };
  return () => prototype.multi = original;
}

Deno.test("A large topic has its records when the undelete returns", () =>
  withTopic(async (sim, broker) => {
    await deleteWideTopic(sim, broker);
    const { features } = broker.broker;
    const trashAdmin = features.get(TrashAdmin);
    await trashAdmin.undelete((await trashAdmin.list())[0], "w");
    deepStrictEqual(wideEndOffsets(broker), [1, 1, 1]);
  }));

for (const partition of WIDE_SAMPLE) {
  Deno.test(`An undelete that is interrupted at partition ${partition} is completed, even after the trash has expired`, () =>
    withTopic(async (sim, first) => {
      await deleteWideTopic(sim, first);
      const { features } = first.broker;
      const trashAdmin = features.get(TrashAdmin);
      const stop = failStateOf(await first.connectZnodes(), partition);
      try {
        const [deleted] = await trashAdmin.list();
        await rejects(trashAdmin.undelete(deleted, "w"), /injected failure/);
        await first.stop();
      } finally {
        stop();
      }
      const second = await TestBroker.start(sim.host, {
        "log.trash.retention.ms": 0,
      });
      await sleep(sim.host.clock, 10_000);
      deepStrictEqual(wideEndOffsets(second), [1, 1, 1]);
      return second;
    }));
}

/** Makes every rename take time, so that logs are set aside and restored in turns. */
function slowDownRenames({ host }: SimHost): void {
  const { clock, disk } = host;
  const [monotonicMs, rename] = [clock.monotonicMs, disk.rename];
  let extraMs = 0;
  clock.monotonicMs = () => monotonicMs.call(clock) + extraMs;
  disk.rename = (from, to) => {
    extraMs += 2;
    rename.call(disk, from, to);
  };
}

/** Begins to undelete `w`, and returns while its logs are being restored. */
async function beginWideUndelete(
  sim: SimHost,
  broker: TestBroker,
): Promise<void> {
  await deleteWideTopic(sim, broker);
  slowDownRenames(sim);
  const { cluster, features, partitions } = broker.broker;
  const trashAdmin = features.get(TrashAdmin);
  const complete = Promise.withResolvers<void>();
  cluster.onChange(({ topics }) => {
    if (topics.get("w")?.partitions.length === WIDE) complete.resolve();
  });
  trashAdmin.undelete((await trashAdmin.list())[0], "w").catch(() => {});
  await complete.promise;
  ok(partitions.creation !== null);
}

Deno.test("A partition that waits for its log is not reported as unknown", () =>
  withTopic(async (sim, broker) => {
    await beginWideUndelete(sim, broker);
    const { partitions, cluster } = broker.broker;
    const { topicId } = cluster.image.topics.get("w")!;
    const pending = { code: ErrorCode.NOT_LEADER_OR_FOLLOWER };
    throws(() => partitions.get("w", WIDE - 1), pending);
    throws(() => partitions.getById(topicId, WIDE - 1), pending);
    throws(() => partitions.get("w", WIDE), {
      code: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    });
  }));

Deno.test("A clean shutdown leaves no log of an undeleted topic in the trash", () =>
  withTopic(async (sim, broker) => {
    await beginWideUndelete(sim, broker);
    await broker.stop();
    const names = sim.host.disk.list("/data/logs");
    deepStrictEqual(names.filter((name) => name.endsWith("-delete")), []);
  }));

Deno.test("A topic that is deleted again during its undelete can be undeleted whole", () =>
  withTopic(async (sim, broker) => {
    await beginWideUndelete(sim, broker);
    const { cluster, features, logDirs } = broker.broker;
    const trashAdmin = features.get(TrashAdmin);
    await cluster.deleteTopic({ name: "w" });
    await sleep(sim.host.clock, 2000);
    strictEqual(new Set(logDirs.retired().map((log) => log.topicId)).size, 2);
    const [deleted] = await trashAdmin.list();
    deepStrictEqual(deleted.missingPartitions, []);
    await trashAdmin.undelete(deleted, "w");
    deepStrictEqual(wideEndOffsets(broker), [1, 1, 1]);
  }));
