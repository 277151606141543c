// A seeded simulation of the cleaner on disks of any fill, with crashes. It finishes whenever
// half of the reserve is free, unless the log has larger segments. Otherwise it finishes or
// says why not, and resumes by itself when there is space.

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { decodeUtf8 } from "../../platform/base/bytes.ts";
import { DAY_MS, GIB, KIB, MINUTE_MS } from "../../platform/base/units.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  appendTest,
  createTestLog,
  openTestLogs,
  testTopicConfig,
} from "../../testing/fixtures/log_fixture.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import { SimRandom } from "../../testing/sim/random.ts";
import {
  allRecords,
  cleanNow,
  CompactionModel,
  readCommitted,
} from "../../testing/sweeps/compaction_model.ts";
import { caseCount } from "../../testing/thoroughness.ts";
import type { LogSlice } from "../log_slice.ts";
import type { PartitionLog } from "../partition_log.ts";

const RESERVE_BYTES = 256 * KIB;

/** Appends about five times the reserve. */
function fill(
  log: PartitionLog,
  model: CompactionModel,
  random: SimRandom,
): void {
  const keyCount = random.pick([20, 500, 5000]);
  for (let count = 0; count < 250; count++) {
    const records = Array.from({ length: 4 }, () => ({
      key: `${random.below(keyCount)}`,
      value: random.chance(0.1) ? null : "v".repeat(random.below(3000)),
    }));
    const producerId = random.below(4);
    model.append(log, records, { producerId, isTransactional: producerId > 1 });
    if (producerId > 1 && random.chance(0.3)) {
      model.end(log, producerId, random.pick(["commit", "abort"]));
    }
  }
  for (const producerId of model.openProducers) {
    model.end(log, producerId, "commit");
  }
  log.roll();
}

/** The offset of each key's last committed record. */
function latestOffsets(log: PartitionLog): number[] {
  const byKey = new Map(
    readCommitted(log).map(({ key, offset }) => [decodeUtf8(key!), offset]),
  );
  return [...byKey.values()].sort((a, b) => a - b);
}

async function simulate(seed: number): Promise<void> {
  const sim = simHost(seed, { disk: { syncDelayMs: 2 } });
  const random = new SimRandom(seed);
  const hasLargeSegments = seed % 3 === 0;
  const topicConfig = testTopicConfig({
    "cleanup.policy": "compact",
    ...hasLargeSegments && { "segment.bytes": random.pick([400, 4000]) * KIB },
    "min.cleanable.dirty.ratio": 0,
    "file.delete.delay.ms": DAY_MS,
  });
  const broker = {
    "log.cleaner.enable": "true",
    "log.cleaner.dedupe.buffer.size": `${random.pick([8, 1000]) * KIB}`,
    "log.dirs.min.free.bytes": `${RESERVE_BYTES}`,
  };
  const expected = await sim.run(async () => {
    sim.disk.capacityBytes = 20 * RESERVE_BYTES;
    const { dirs, log } = await createTestLog(sim.host, topicConfig);
    fill(log, new CompactionModel(sim.host), random);
    const offsets = latestOffsets(log);
    await dirs.close();
    return offsets;
  });
  const freeBytes = Math.floor(
    RESERVE_BYTES * random.pick([0, 0.1, 0.5, 1, 1, 2, 8]) *
      random.between(0.5, 1),
  );
  const capacityBytes = sim.disk.usedBytes + freeBytes;
  const start = async () => {
    sim.disk.capacityBytes = 20 * RESERVE_BYTES;
    const dirs = await openTestLogs(sim.host, { topicConfig, broker });
    sim.disk.capacityBytes = capacityBytes;
    const log = dirs.log("t", 0)!;
    deepEqual([log.integrity.gaps, log.integrity.doubt], [[], undefined]);
    deepEqual(latestOffsets(log), expected);
    return { dirs, log };
  };
  for (let crashes = random.below(3); crashes > 0; crashes--) {
    await sim.run(async () => {
      await start();
      // The cleaner's first scan comes after a second.
      await sleep(sim.host.clock, 1000 + random.below(600));
    });
    sim.crash(random.pick(["kill", "power"]));
    sim.restart();
  }
  await sim.run(async () => {
    const { dirs, log } = await start();
    await sleep(sim.host.clock, MINUTE_MS);
    if (log.cleanedOffset !== log.logEndOffset) {
      const { uncleanableReason } = dirs.cleaner.state(log);
      ok(
        freeBytes < RESERVE_BYTES / 2 || hasLargeSegments,
        `${freeBytes} bytes: ${uncleanableReason}`,
      );
      match(uncleanableReason ?? "", /free some space/);
      deepEqual(latestOffsets(log), expected);
      sim.disk.capacityBytes += RESERVE_BYTES * (hasLargeSegments ? 8 : 0.5);
      await sleep(sim.host.clock, MINUTE_MS);
    }
    equal(dirs.cleaner.state(log).uncleanableReason, null);
    deepEqual(readCommitted(log).map(({ offset }) => offset), expected);
    await dirs.close();
  });
}

Deno.test("disks of any fill never stop the cleaner for good", async () => {
  for (let seed = 1; seed <= caseCount(8, 200); seed++) {
    await simulate(seed).catch((cause) => {
      throw new Error(`Seed ${seed} failed`, { cause });
    });
  }
});

Deno.test("an explicit segment.bytes of a compacted log applies unless the disk is tight", async () => {
  for (
    const [settings, isTight, segmentCount] of [
      [{}, false, 4],
      [{ "segment.bytes": 400 * KIB }, false, 1],
      [{ "segment.bytes": GIB }, false, 1],
      [{ "segment.bytes": GIB }, true, 4],
    ] as const
  ) {
    const sim = simHost(1);
    sim.disk.capacityBytes = 20 * RESERVE_BYTES;
    await sim.run(async () => {
      const { dirs, log } = await createTestLog(
        sim.host,
        testTopicConfig({ "cleanup.policy": "compact", ...settings }),
      );
      if (isTight) log.freeSpace!.noteFull();
      const model = new CompactionModel(sim.host);
      for (const key of "abcd") {
        model.append(log, [{ key, value: "v".repeat(50 * KIB) }]);
      }
      equal(log.segments.all().length, segmentCount);
      await dirs.close();
    });
  }
});

/** A log whose first segment is far larger than the free space, and has a record `gone`. */
async function withLargeSegment(
  test: (
    world: { sim: SimHost; log: PartitionLog; model: CompactionModel },
  ) => Promise<void>,
): Promise<void> {
  const sim = simHost(1);
  await sim.run(async () => {
    const { dirs, log } = await createTestLog(
      sim.host,
      testTopicConfig({
        "cleanup.policy": "compact",
        "delete.retention.ms": 0,
        "write.caching": "true",
      }),
    );
    const model = new CompactionModel(sim.host);
    model.append(log, [{ key: "gone", value: "old" }]);
    for (let key = 0; key < 50; key++) {
      model.append(log, [{ key: `${key}`, value: "v".repeat(10 * KIB) }]);
    }
    log.roll();
    sim.disk.capacityBytes = sim.disk.usedBytes + 200 * KIB;
    await test({ sim, log, model });
    await dirs.close();
  });
}

Deno.test("a large segment without changes needs no space, and stays as it is", () =>
  withLargeSegment(async ({ sim, log }) => {
    const { first } = log.segments;
    const result = await cleanNow(sim.host, log);
    deepEqual([result?.isDone, result?.writtenBytes], [true, 0]);
    deepEqual(log.segments.all(), [first, log.segments.active]);
  }));

Deno.test("a large segment is rewritten if its retained records fit, and is not truncated under a reader", () =>
  withLargeSegment(async ({ sim, log, model }) => {
    for (let key = 5; key < 50; key++) {
      model.append(log, [{ key: `${key}`, value: "new" }]);
    }
    log.roll();
    const slice = log.read(0, {
      maxBytes: log.sizeBytes,
      minOneBatch: true,
      upToOffset: log.logEndOffset,
    }).source as LogSlice;
    const result = await cleanNow(sim.host, log);
    deepEqual([result?.recordsBefore, result?.recordsAfter], [96, 51]);
    equal(allRecords(log).length, 51);
    ok(slice.sizeBytes > 500 * KIB && !slice.isTruncated);
  }));

Deno.test("segments after one that does not fit are compacted, but keep their tombstones", () =>
  withLargeSegment(async ({ sim, log, model }) => {
    model.append(log, [{ key: "gone", value: null }]);
    for (const value of ["1", "2", "3"]) {
      model.append(log, [{ key: "k", value }]);
    }
    log.roll();
    const offsetsOf = (name: string): number[] =>
      allRecords(log).filter(({ key }) => decodeUtf8(key!) === name)
        .map(({ offset }) => offset);
    let neededBytes = 0;
    for (let count = 0; count < 3; count++) {
      await rejects(cleanNow(sim.host, log), ({ message }: Error) => {
        neededBytes = Number(/needs (\d+) free bytes/.exec(message)?.[1]);
        return neededBytes > 500 * KIB;
      });
      deepEqual([offsetsOf("gone"), offsetsOf("k")], [[0, 51], [54]]);
      await sleep(sim.host.clock, 1000);
    }
    sim.disk.capacityBytes = sim.disk.usedBytes + neededBytes;
    ok((await cleanNow(sim.host, log))?.isDone);
    deepEqual(offsetsOf("gone"), [51], "its delete horizon starts only now");
  }));

Deno.test("purged segments and deleted logs stop waiting for their delay when the disk gets tight", async () => {
  for (const isWholeLog of [false, true]) {
    const sim = simHost(1);
    await sim.run(async () => {
      const { dirs, log } = await createTestLog(sim.host, testTopicConfig());
      appendTest(log, ["v".repeat(500 * KIB)]);
      log.roll();
      log.advanceHighWatermark(1);
      if (isWholeLog) dirs.deleteLog("t", 0);
      else log.deleteRecordsBefore(1);
      await sleep(sim.host.clock, 5000);
      ok(sim.disk.usedBytes > 500 * KIB);
      sim.disk.capacityBytes = sim.disk.usedBytes;
      await sleep(sim.host.clock, 1500);
      ok(sim.disk.usedBytes < 100 * KIB);
      await dirs.close();
    });
  }
});
