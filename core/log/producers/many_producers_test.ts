// The limit on producer ids, and snapshots that are written in the background.

import {
  deepStrictEqual,
  match,
  ok,
  rejects,
  strictEqual,
} from "node:assert/strict";
import { giveWay, sleep } from "../../platform/host/host.ts";
import {
  appendTest,
  createTestLog,
  openTestLogs,
  testTopicConfig,
  TOPIC_ID,
} from "../../testing/fixtures/log_fixture.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import type { PartitionLog } from "../partition_log.ts";
import { offsetName } from "../segment/segment_names.ts";
import { decodeProducerSnapshot, PIECE_ENTRIES } from "./producer_snapshot.ts";

const CONFIG = testTopicConfig();
const COUNT = PIECE_ENTRIES + 10;
const SNAPSHOT = `/data/logs/t-0/${offsetName(COUNT)}.snapshot`;

function send(
  log: PartitionLog,
  producerId: number,
  options: Parameters<typeof appendTest>[2] = {},
): { isDuplicate: boolean } {
  return appendTest(log, ["v"], {
    producerId,
    producerEpoch: 0,
    baseSequence: 0,
    ...options,
  });
}

/** A log that has just rolled, and has not written its snapshot yet. */
async function rolledLog(sim: SimHost): Promise<PartitionLog> {
  const { log } = await createTestLog(sim.host, CONFIG);
  for (let id = 0; id < COUNT; id++) send(log, id);
  await log.flush();
  log.roll();
  strictEqual(sim.host.disk.stat(SNAPSHOT), null);
  return log;
}

function savedIds(sim: SimHost): number[] {
  const entries = decodeProducerSnapshot(SNAPSHOT, sim.disk.readFile(SNAPSHOT));
  return Array.from(entries, ({ producerId }) => producerId);
}

Deno.test("past the limit, the oldest idle ids of the largest partition expire, with one warning", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const reports: string[] = [];
    const dirs = await openTestLogs(sim.host, {
      broker: { "producer.id.max.count": "5000" },
      report: (text) => reports.push(text),
    });
    const [quiet, busy] = ["quiet", "busy"].map((topic) =>
      dirs.createLog({ topic, partition: 0, topicId: TOPIC_ID, config: CONFIG })
    );
    for (let id = 0; id < 100; id++) send(quiet, id);
    send(busy, 0, { isTransactional: true });
    for (let id = 1; id < 4900; id++) send(busy, id);
    await sleep(sim.host.clock, 15_000);
    deepStrictEqual([busy.producers.count, reports], [4900, []]);
    // An old id that is in use, although its records have old timestamps.
    send(busy, 1, { baseSequence: 1, timestampMs: 1 });
    send(busy, 4900);
    await sleep(sim.host.clock, 30_000);
    strictEqual(quiet.producers.count, 100);
    ok(Math.abs(busy.producers.count - 4400) < 10);
    deepStrictEqual(
      [0, 1, 2, 400, 600, 4900].filter((id) => busy.producers.has(id)),
      [0, 1, 600, 4900],
    );
    strictEqual(busy.lastStableOffset, 0);
    strictEqual(send(busy, 2, { baseSequence: 1 }).isDuplicate, false);
    strictEqual(reports.length, 1);
    match(reports[0], /had 5001, above producer.id.max.count=5000.* busy-0 /);
  });
});

Deno.test("idle ids expire at the check interval, or at its default if it is not positive", async () => {
  for (const [interval, countLater] of [["1000", 0], ["-1", 1]] as const) {
    const sim = simHost(1);
    await sim.run(async () => {
      const dirs = await openTestLogs(sim.host, {
        broker: {
          "producer.id.expiration.ms": "1000",
          "producer.id.expiration.check.interval.ms": interval,
        },
      });
      const log = dirs.createLog({
        topic: "t",
        partition: 0,
        topicId: TOPIC_ID,
        config: CONFIG,
      });
      send(log, 1, { timestampMs: sim.host.clock.wallMs() });
      await sleep(sim.host.clock, 5000);
      strictEqual(log.producers.count, countLater);
      await sleep(sim.host.clock, 600_000);
      strictEqual(log.producers.count, 0);
    });
  }
});

Deno.test("a large snapshot has the state of its roll, also if a truncation replaces it during the write", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const log = await rolledLog(sim);
    while (sim.host.disk.stat(`${SNAPSHOT}.tmp`) === null) {
      await giveWay(sim.host.clock);
    }
    log.truncateTo(COUNT - 1);
    send(log, 70_000);
    log.roll();
    send(log, 80_000);
    await log.flush();
    deepStrictEqual(savedIds(sim).slice(COUNT - 2), [COUNT - 2, 70_000]);
    strictEqual(sim.host.disk.stat(`${SNAPSHOT}.tmp`), null);
  });
});

Deno.test("a large snapshot that finds the disk full is written by a later flush", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const log = await rolledLog(sim);
    sim.disk.capacityBytes = sim.disk.usedBytes + 1000;
    await rejects(log.flush(), { errorName: "KAFKA_STORAGE_ERROR" });
    sim.disk.capacityBytes = Infinity;
    await log.flush();
    strictEqual(savedIds(sim).length, COUNT);
  });
});

Deno.test("a crash after a roll loses no producer, even if its records are being deleted", async () => {
  for (let callCount = 1, isDeleted = false; !isDeleted; callCount += 4) {
    const sim = simHost(callCount);
    await sim.run(async () => {
      const log = await rolledLog(sim);
      log.deleteRecordsBefore(COUNT);
      const endCount = sim.disk.callCount + callCount;
      while (sim.disk.callCount < endCount) await sleep(sim.host.clock, 0.05);
    });
    sim.crash("power");
    sim.restart();
    await sim.run(async () => {
      const log = (await openTestLogs(sim.host)).log("t", 0)!;
      strictEqual(log.producers.count, COUNT);
      ok(send(log, 5).isDuplicate);
      isDeleted = log.logStartOffset === COUNT;
    });
  }
});

Deno.test("a seed has the same producers with a pending, a written and a missing snapshot", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const log = await rolledLog(sim);
    const expected = [...log.producers.snapshot()];
    send(log, 70_000);
    deepStrictEqual([...log.remote.seedAt(COUNT).producers], expected);
    await log.flush();
    deepStrictEqual([...log.remote.seedAt(COUNT).producers], expected);
    sim.host.disk.remove(SNAPSHOT);
    deepStrictEqual([...log.remote.seedAt(COUNT).producers], expected);
  });
});
