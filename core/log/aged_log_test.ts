// No step on the event loop grows with a log's age. Each test counts operations at one size
// and at ten times that size.

import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import { type Host, sleep } from "../platform/host/host.ts";
import {
  appendTest,
  createTestLog,
  openTestLogs,
  testTopicConfig,
} from "../testing/fixtures/log_fixture.ts";
import { queuedHost } from "../testing/fixtures/queued_disk_fixture.ts";
import { testSteps } from "../testing/fixtures/step_meter.ts";
import {
  cleanNow,
  CompactionModel,
} from "../testing/sweeps/compaction_model.ts";
import { lookForDirt } from "./compaction/cleaner_schedule.ts";
import type { LogDirs } from "./directories/log_dirs.ts";
import { LeaderEpochs } from "./leader_epochs.ts";
import type { PartitionLog } from "./partition_log.ts";
import { expireProducers } from "./producers/producer_expiry.ts";
import { crc32c } from "../platform/base/crc32c.ts";
import { readWhole } from "../platform/host/replace_file.ts";

const CONFIG = testTopicConfig();

/** A log of closed segments, of which a restart has read nothing yet. */
async function withSegments(
  host: Host,
  count: number,
): Promise<{ dirs: LogDirs; log: PartitionLog }> {
  const first = await createTestLog(host, CONFIG);
  const model = new CompactionModel(host);
  for (let index = 0; index < count; index++) {
    model.append(first.log, [{ key: `${index % 7}`, value: "v" }]);
    first.log.roll();
  }
  await first.dirs.close();
  await sleep(host.clock, 100);
  const dirs = await openTestLogs(host);
  return { dirs, log: dirs.log("t", 0)! };
}

async function withProducers(host: Host, count: number): Promise<PartitionLog> {
  const { log } = await createTestLog(host, CONFIG);
  for (let producerId = 0; producerId < count; producerId++) {
    appendTest(log, ["v"], { producerId, producerEpoch: 0, baseSequence: 0 });
  }
  return log;
}

function readCommitted(log: PartitionLog, offset: number): number {
  const options = {
    maxBytes: 1,
    minOneBatch: true,
    upToOffset: offset + 1,
    withAborted: true,
  };
  return log.read(offset, options).abortedTransactions!.length;
}

testSteps("compaction, with segments", 40, async (meter, count) => {
  const { log } = await withSegments(meter.host, count);
  return await meter.longestStep(async () =>
    strictEqual((await cleanNow(meter.host, log))?.recordsAfter, 7)
  );
});

testSteps("the cleaner's scan, with segments", 40, async (meter, count) => {
  const { log } = await withSegments(meter.host, count);
  log.updateConfig(
    testTopicConfig({
      "cleanup.policy": "compact",
      "min.compaction.lag.ms": 1,
      "max.compaction.lag.ms": 2,
    }),
  );
  return await meter.longestStep(async () => {
    const { due } = await lookForDirt([log], {
      clock: meter.host.clock,
      isWanted: () => true,
      onCorrupt: () => {},
    });
    strictEqual(due.length, 1);
  });
});

for (const setting of ["retention.ms", "retention.bytes"]) {
  testSteps(`${setting}, with segments`, 20, async (meter, count) => {
    const { dirs, log } = await withSegments(meter.host, count);
    log.updateConfig(testTopicConfig({ [setting]: 0 }));
    const longest = await meter.longestStep(() =>
      dirs.retention.check("plain")
    );
    const names = meter.host.disk.list(log.place.path);
    strictEqual(
      names.filter((name) => /\.(log|snapshot)$/.test(name)).length,
      2,
    );
    return longest;
  });
}

testSteps("a search by time, with segments", 20, async (meter, count) => {
  const { log } = await withSegments(meter.host, count);
  return await meter.longestStep(async () => {
    await log.lookups.prefetchSearch(null);
    ok(log.lookups.offsetOfMaxTimestamp() !== null);
  });
});

testSteps(
  "a fetch, a flush and the size, with segments",
  10,
  async (meter, count) => {
    const { log } = await withSegments(meter.host, count);
    const use = (): Promise<void> => {
      appendTest(log, ["v"]);
      strictEqual(readCommitted(log, 0), 0);
      ok(log.sizeBytes > 0);
      return log.flush();
    };
    await use();
    meter.watch(log.segments.all(), "transactions");
    meter.watch(log.segments.all(), "sizeBytes");
    return await meter.longestStep(use);
  },
);

testSteps(
  "a fetch and a truncation, with aborted transactions",
  50,
  async (meter, count) => {
    const { log } = await createTestLog(meter.host, CONFIG);
    const model = new CompactionModel(meter.host);
    for (let index = 0; index < count; index++) {
      model.append(log, [{ key: "k", value: "v" }], {
        producerId: 1,
        isTransactional: true,
      });
      model.end(log, 1, "abort");
    }
    meter.watch(log.segments.active.transactions.entries, "lastOffset");
    return await meter.longestStep(() => {
      strictEqual(readCommitted(log, log.logEndOffset - 2), 1);
      log.truncateTo(log.logEndOffset - 2);
      const { crc, file } = log.segments.active.transactions;
      strictEqual(crc, crc32c(readWhole(meter.host.disk, file.path)!));
    });
  },
);

testSteps("look-ups, with leader epochs", 100, (meter, count) => {
  const epochs = new LeaderEpochs();
  for (let epoch = 0; epoch < count; epoch++) epochs.assign(epoch, 2 * epoch);
  meter.watch(epochs.entries, "epoch");
  meter.watch(epochs.entries, "startOffset");
  return meter.longestStep(() => {
    strictEqual(epochs.epochOf(3), 1);
    strictEqual(epochs.endOf(count - 2, Infinity).endOffset, 2 * count - 2);
    epochs.truncateEnd(2 * count);
    epochs.truncateStart(0);
  });
});

testSteps(
  "a roll, a truncation and expiry, with producer ids",
  5000,
  async (meter, count) => {
    const log = await withProducers(meter.host, count);
    const { producers } = log;
    const expire = producers.expire.bind(producers);
    producers.expire = (...args) => {
      const countBefore = producers.count;
      const nextId = expire(...args);
      meter.add((countBefore - producers.count) / 200);
      return nextId;
    };
    return await meter.longestStep(async () => {
      log.roll();
      appendTest(log, ["v"], {
        producerId: count,
        producerEpoch: 0,
        baseSequence: 0,
      });
      await log.flush();
      log.truncateTo(count);
      strictEqual(producers.count, count);
      await log.flush();
      await expireProducers(meter.host.clock, [log], 1);
      strictEqual(producers.count, 0);
    });
  },
);

testSteps(
  "a listing and a stat, with queued calls",
  30,
  async (meter, count) => {
    const { host: { disk }, writer } = await queuedHost(meter.host, "/data");
    for (let index = 0; index < count; index++) {
      disk.makeDirectory(`/data/${index}`);
      disk.open(`/data/${index}/file`, "create").close();
      meter.watch([writer.nameChanges.newest!], "call");
    }
    return await meter.longestStep(() => {
      ok(writer.nameChanges.count > count);
      deepStrictEqual(disk.list("/data/5"), ["file"]);
      strictEqual(disk.stat("/data/missing"), null);
    });
  },
);
