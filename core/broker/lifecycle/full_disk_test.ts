// A disk that fills up: producers are rejected in time, groups keep committing, and
// everything recovers when there is free space again.

import { deepStrictEqual, match, ok, strictEqual } from "node:assert/strict";
import { clusterHealth } from "../../tools/health/cluster_health.ts";
import { MIB } from "../../platform/base/units.ts";
import { createAdmin } from "../../client/admin.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  batchOf,
  produceOne,
  TestBroker,
} from "../../testing/fixtures/broker_fixture.ts";
import { loadLazyModules } from "../../testing/lazy_modules.ts";
import { simHost } from "../../testing/sim/host.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../platform/wire/kafka/messages/offset_commit.ts";

await loadLazyModules();

Deno.test("A nearly full disk rejects only producers, until there is free space again", async () => {
  const sim = simHost(411);
  await sim.run(async () => {
    const broker = await TestBroker.start(sim.host, {
      "log.dirs.min.free.bytes": 4 * MIB,
      "offsets.topic.num.partitions": 1,
      "log.segment.bytes": MIB,
    });
    await broker.createTopic("__consumer_offsets");
    await broker.createTopic("t");
    const client = await broker.connect();
    const commit = async () => {
      const { topics } = await client.call(
        [offsetCommitRequest, offsetCommitResponse],
        7,
        {
          groupId: "g",
          generationIdOrMemberEpoch: -1,
          memberId: "",
          topics: [{
            name: "t",
            partitions: [{
              partitionIndex: 0,
              committedOffset: 1,
              committedMetadata: "",
            }],
          }],
        },
      );
      return topics[0].partitions[0].errorCode;
    };
    sim.disk.capacityBytes = sim.disk.usedBytes + 8 * MIB;
    await sleep(sim.host.clock, 1500);
    const records = batchOf(["x".repeat(100_000)]);
    let acknowledgedCount = 0;
    let rejected = await produceOne(client, "t", records);
    for (; rejected.errorCode === ErrorCode.NONE; acknowledgedCount++) {
      rejected = await produceOne(client, "t", records);
    }
    ok(acknowledgedCount >= 35 && acknowledgedCount <= 52);
    strictEqual(rejected.errorCode, ErrorCode.KAFKA_STORAGE_ERROR);
    match(rejected.errorMessage!, /nearly full/);
    strictEqual(await commit(), ErrorCode.NONE, "groups commit all the same");
    strictEqual((await broker.createTopic("u")).length, 22);
    const { log } = broker.broker.partitions.get("t", 0);
    strictEqual(log!.logEndOffset, acknowledgedCount);
    strictEqual(log!.deleteRecordsBefore(acknowledgedCount), acknowledgedCount);
    log!.roll();
    log!.deleteRecordsBefore(acknowledgedCount);
    await sleep(sim.host.clock, 70_000);
    const taken = await produceOne(client, "t", records);
    strictEqual(taken.errorCode, ErrorCode.NONE);
    deepStrictEqual(
      broker.lines.filter((line) => line.startsWith("Log directory")).map((
        line,
      ) => line.includes("nearly full")),
      [true, false],
    );
    strictEqual(await broker.stop(), true);
  });
});

Deno.test("A slow disk that fills up completely rejects the batch, and still deletes a topic", async () => {
  const sim = simHost(412);
  await sim.run(async () => {
    const broker = await TestBroker.start(sim.host, {
      "log.dirs.min.free.bytes": 0,
    });
    await broker.createTopic("t");
    await broker.createTopic("old");
    const client = await broker.connect();
    const records = batchOf(["x".repeat(200_000)]);
    const produce = (topic: string) => produceOne(client, topic, records);
    for (let count = 0; count < 10; count++) await produce("old");
    sim.disk.capacityBytes = sim.disk.usedBytes + 4 * MIB;
    await sleep(sim.host.clock, 1500);
    sim.disk.writers!.lateChance = 1;
    let acknowledgedCount = 0;
    while ((await produce("t")).errorCode === ErrorCode.NONE) {
      acknowledgedCount++;
    }
    // From the first rejection on, the disk counts as nearly full.
    strictEqual((await produce("t")).errorCode, ErrorCode.KAFKA_STORAGE_ERROR);
    const { log } = broker.broker.partitions.get("t", 0);
    strictEqual(log!.logEndOffset, acknowledgedCount);
    const admin = createAdmin(sim.host, {
      "bootstrap.servers": "127.0.0.1:9092",
    });
    await admin.deleteTopics(["old"]);
    admin.close();
    await sleep(sim.host.clock, 70_000);
    strictEqual((await produce("t")).baseOffset, acknowledgedCount);
    strictEqual(await broker.stop(), true);
  });
});

Deno.test("A full disk is a health problem, and a batch behind a rejected one is not out of order", async () => {
  const sim = simHost(412);
  await sim.run(async () => {
    const broker = await TestBroker.start(sim.host, {
      "log.dirs.min.free.bytes": 4 * MIB,
    });
    await broker.createTopic("t");
    const client = await broker.connect();
    const produce = async (baseSequence: number) => {
      const producer = { producerId: 7, producerEpoch: 0, baseSequence };
      const records = batchOf(["a"], producer);
      return (await produceOne(client, "t", records)).errorCode;
    };
    strictEqual(await produce(0), ErrorCode.NONE);
    sim.disk.capacityBytes = sim.disk.usedBytes + MIB;
    await sleep(sim.host.clock, 1500);
    const admin = createAdmin(sim.host, {
      "bootstrap.servers": "127.0.0.1:9092",
    });
    match((await clusterHealth(admin)).problems.join(), /is nearly full/);
    strictEqual(await produce(1), ErrorCode.KAFKA_STORAGE_ERROR);
    sim.disk.capacityBytes = Infinity;
    await sleep(sim.host.clock, 1500);
    deepStrictEqual((await clusterHealth(admin)).problems, []);
    strictEqual(await produce(2), ErrorCode.KAFKA_STORAGE_ERROR);
    strictEqual(await produce(1), ErrorCode.NONE);
    await sleep(sim.host.clock, 5000);
    // Its predecessor may still be retried.
    strictEqual(await produce(3), ErrorCode.NOT_LEADER_OR_FOLLOWER);
    strictEqual(await produce(3), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    await admin.close();
    await broker.stop();
  });
});
