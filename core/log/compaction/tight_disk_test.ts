// A seeded simulation of the cleaner on disks of any fill, with crashes. It finishes whenever
// half of the reserve is free, whatever the segment size. With less, it finishes or says why
// not, and resumes by itself when there is space.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { decodeUtf8 } from "../../platform/base/bytes.ts";
import { DAY_MS, KIB, MINUTE_MS } from "../../platform/base/units.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  appendTest,
  createTestLog,
  openTestLogs,
  testTopicConfig,
} from "../../testing/fixtures/log_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import { SimRandom } from "../../testing/sim/random.ts";
import {
  CompactionModel,
  readCommitted,
} from "../../testing/sweeps/compaction_model.ts";
import { caseCount } from "../../testing/thoroughness.ts";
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
  const topicConfig = testTopicConfig({
    "cleanup.policy": "compact",
    "segment.bytes": random.pick([50, 400, 4000]) * KIB,
    "min.cleanable.dirty.ratio": 0,
    "file.delete.delay.ms": DAY_MS,
  });
  const broker = {
    "log.cleaner.enable": "true",
    "log.cleaner.dedupe.buffer.size": `${random.pick([8, 1000]) * KIB}`,
    "log.dirs.min.free.bytes": `${RESERVE_BYTES}`,
  };
  const expected = await sim.run(async () => {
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
    sim.disk.capacityBytes = Infinity;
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
        freeBytes < RESERVE_BYTES / 2,
        `${freeBytes} bytes: ${uncleanableReason}`,
      );
      match(uncleanableReason ?? "", /free some space/);
      sim.disk.capacityBytes += RESERVE_BYTES / 2;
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

Deno.test("purged segments and deleted logs stop waiting for their delay when the disk gets tight", async () => {
  for (const isWholeLog of [false, true]) {
    const sim = simHost(1);
    await sim.run(async () => {
      const { dirs, log } = await createTestLog(sim.host, testTopicConfig());
      appendTest(log, ["v".repeat(500 * KIB)]);
      log.roll();
      log.highWatermark = 1;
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
