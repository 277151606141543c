// Which records a log frees inside its first segment. `trim_sweep.ts` covers crashes.

import { deepEqual, equal, ok } from "node:assert/strict";
import { KIB, MIB, MINUTE_MS } from "../../platform/base/units.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  appendTest,
  createTestLog,
  readAll,
  testBatch,
  testTopicConfig,
  valuesOf,
} from "../../testing/fixtures/log_fixture.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import type { PartitionLog } from "../partition_log.ts";
import { estimateDeletions } from "./deletion_estimate.ts";
import { isWorthTrimming } from "./trim_rules.ts";

const VALUE = "v".repeat(10 * KIB);

/** One segment with 100 records in batches of two. Record N is 100 − N minutes old. */
function withLog(
  freeBytes: number,
  test: (log: PartitionLog, sim: SimHost) => Promise<void>,
): Promise<void> {
  const sim = simHost(1, { disk: { syncDelayMs: 2 } });
  return sim.run(async () => {
    const { dirs, log } = await createTestLog(
      sim.host,
      testTopicConfig({ "write.caching": "true" }),
    );
    const nowMs = sim.host.clock.wallMs();
    for (let offset = 0; offset < 100; offset += 2) {
      appendTest(log, [VALUE, VALUE], {
        nowMs,
        timestampMs: nowMs - (100 - offset) * MINUTE_MS,
        producerId: offset,
        producerEpoch: 0,
        baseSequence: 0,
      });
    }
    sim.disk.capacityBytes = sim.disk.usedBytes + freeBytes;
    if (freeBytes < Infinity) log.freeSpace!.noteFull();
    await test(log, sim);
    dirs.abandon();
  });
}

const PURGES = [
  ["of all records frees the active segment", Infinity, 100, 100, 100],
  ["of all records needs no free byte", 0, 100, 100, 100],
  [
    "of a small segment's part copies nothing while there is space",
    Infinity,
    90,
    0,
    100,
  ],
  ["keeps the batch in which it ends", MIB, 91, 90, 91],
  ["frees nothing if the copy does not fit", 100 * KIB, 50, 0, 98],
] as const;

for (const [name, freeBytes, offset, baseOffset, nextOffset] of PURGES) {
  Deno.test(`a purge ${name}, as its estimate says`, () =>
    withLog(freeBytes, async (log, { host, disk }) => {
      const { sizeBytes } = log;
      const [estimate] = estimateDeletions([
        log.trimmer.plan({ beforeOffset: offset }, host.clock.wallMs()),
      ]);
      log.deleteRecordsBefore(offset);
      await sleep(host.clock, 2 * MINUTE_MS);
      deepEqual([log.logStartOffset, log.segments.first.baseOffset], [
        offset,
        baseOffset,
      ]);
      equal(
        readAll(log).filter((each) => each.offset >= offset).length,
        100 - offset,
      );
      equal(estimate.freedBytes, sizeBytes - log.sizeBytes);
      ok(disk.usedBytes < log.sizeBytes + 100 * KIB);
      equal(estimate.nextOffset, nextOffset);
      log.deleteRecordsBefore(nextOffset);
      await sleep(host.clock, 2 * MINUTE_MS);
      equal(estimate.nextFreedBytes, sizeBytes - log.sizeBytes);
    }));
}

Deno.test("a follower with a stale high watermark still names the purge that frees space", () =>
  withLog(100 * KIB, (log, { host }) => {
    log.copyHighWatermark({ highWatermark: 60 });
    const plan = log.trimmer.plan({ beforeOffset: 50 }, host.clock.wallMs());
    equal(estimateDeletions([plan])[0].nextOffset, 98);
    return Promise.resolve();
  }));

const RETENTIONS = [
  ["by time", MIB, { "retention.ms": 21 * MINUTE_MS }, 80],
  ["by size", MIB, { "retention.bytes": 90 * KIB }, 90],
  ["only up to the high watermark", MIB, { "retention.ms": 1 }, 96],
  ["only on a nearly full disk", Infinity, { "retention.bytes": 90 * KIB }, 0],
  ["not in a compacted topic", MIB, {
    "retention.ms": 1,
    "cleanup.policy": "compact",
  }, 0],
] as const;

for (const [name, freeBytes, settings, offset] of RETENTIONS) {
  Deno.test(`retention applies inside a segment: ${name}`, () =>
    withLog(freeBytes, async (log, { host }) => {
      log.copyHighWatermark({ highWatermark: 96 });
      log.updateConfig(testTopicConfig(settings));
      await sleep(host.clock, MINUTE_MS);
      deepEqual([log.logStartOffset, log.segments.first.baseOffset], [
        offset,
        offset,
      ]);
      equal(readAll(log).length, 100 - offset);
    }));
}

for (
  const [kind, options] of [
    ["an open transaction", {
      timestampMs: 5,
      producerId: 1,
      producerEpoch: 0,
      baseSequence: 0,
      isTransactional: true,
    }],
    ["a record without a timestamp", { timestampMs: -1 }],
  ] as const
) {
  Deno.test(`retention inside a segment keeps ${kind}`, () =>
    withLog(MIB, async (log, { host }) => {
      const nowMs = host.clock.wallMs();
      const batch = testBatch(["kept"], {
        ...options,
        baseOffset: 100,
        partitionLeaderEpoch: 0,
      });
      log.appendFollowing(batch, { leaderEpoch: 0, nowMs });
      appendTest(log, ["new"], { nowMs, timestampMs: nowMs });
      log.updateConfig(testTopicConfig({ "retention.ms": MINUTE_MS }));
      await log.trimmer.trim(nowMs);
      deepEqual(valuesOf(readAll(log).slice(-2)), ["kept", "new"]);
    }));
}

Deno.test("a copy that runs out of space leaves the directory online, and is retried", () =>
  withLog(MIB, async (log, { host, disk }) => {
    disk.failNthCall(
      1,
      "noSpace",
      ({ action, path }) => action === "write" && path.endsWith(".cleaned"),
    );
    log.deleteRecordsBefore(90);
    await sleep(host.clock, 10_000);
    deepEqual(
      [disk.isFaultSpent, log.isOnline, log.segments.first.baseOffset],
      [true, true, 0],
    );
    await sleep(host.clock, MINUTE_MS);
    equal(log.segments.first.baseOffset, 90);
  }));

for (const moment of ["during", "after"]) {
  Deno.test(`a truncation ${moment} a trim keeps the producers of the deleted records`, () =>
    withLog(MIB, async (log, { host, disk }) => {
      log.deleteRecordsBefore(90);
      const trimmed = log.trimmer.trim(null);
      await sleep(host.clock, moment === "during" ? 3 : 500);
      log.truncateTo(94);
      equal(await trimmed > 0, moment === "after");
      deepEqual(readAll(log).map(({ offset }) => offset), [90, 91, 92, 93]);
      equal(log.producers.count, 47);
      ok(!disk.paths().some((path) => path.endsWith(".cleaned")));
    }));
}

Deno.test("with enough space, only a small rest of a large segment is copied", () => {
  const isWorth = (
    deletedMib: number,
    keptMib: number,
    segmentMib = 1024,
  ): boolean =>
    isWorthTrimming({
      deletedBytes: deletedMib * MIB,
      keptBytes: keptMib * MIB,
      segmentBytes: segmentMib * MIB,
      isNearlyFull: false,
      copyMaxBytes: Infinity,
    });
  deepEqual([
    isWorth(800, 50),
    isWorth(800, 51),
    isWorth(49, 1),
    isWorth(49, 1, 50),
  ], [
    true,
    false,
    true,
    false,
  ]);
});
