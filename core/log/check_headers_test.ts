import { equal, throws } from "node:assert/strict";
import {
  appendTest,
  createTestLog,
  openTestLogs,
  testTopicConfig,
} from "../testing/fixtures/log_fixture.ts";
import { type SimHost, simHost } from "../testing/sim/host.ts";
import { isCorruption } from "./corrupt_file_error.ts";
import type { PartitionLog } from "./partition_log.ts";

const READ = { maxBytes: 1_000_000, minOneBatch: true, upToOffset: 6 };

/** Reopens a log whose closed segment has six batches of one record each, by default all indexed. */
function onLog(
  name: string,
  test: (log: PartitionLog, sim: SimHost) => void,
  valueBytes = 5000,
): void {
  Deno.test(name, () => {
    const sim = simHost(1);
    return sim.run(async () => {
      const { dirs, log } = await createTestLog(sim.host, testTopicConfig());
      for (let i = 0; i < 6; i++) appendTest(log, ["v".repeat(valueBytes)]);
      log.roll();
      await dirs.close();
      const reopened = await openTestLogs(sim.host);
      test(reopened.log("t", 0)!, sim);
      await reopened.close();
    });
  });
}

const FIELD_POSITIONS = { "base offset": 6, "length": 9, "magic": 16 };

for (const [field, at] of Object.entries(FIELD_POSITIONS)) {
  onLog(`a reader can seek past a batch with a wrong ${field}`, (log, sim) => {
    const { first } = log.segments;
    const batchBytes = first.sizeBytes / 6;
    sim.disk.flipBit(first.log.path, 2 * batchBytes + at, 6);
    equal(log.read(0, READ).source.sizeBytes, 2 * batchBytes);
    throws(() => log.read(2, READ), isCorruption);
    equal(log.read(3, READ).source.sizeBytes, 3 * batchBytes);
  });
}

for (const index of [1, 2, 3, 4, 5]) {
  onLog(
    `a read notices each unprotected bit of small batch ${index}`,
    (log, sim) => {
      const { first } = log.segments;
      const position = index * first.sizeBytes / 6;
      for (let bit = 0; bit < 17 * 8; bit++) {
        const at = bit >> 3;
        const isEpoch = at >= 12 && at < 16;
        sim.disk.flipBit(first.log.path, position + at, bit % 8);
        equal(
          log.read(0, READ).source.sizeBytes,
          isEpoch ? first.sizeBytes : position,
          `bit ${bit}`,
        );
        equal(log.integrity.suspicion?.startOffset, index, `bit ${bit}`);
        log.integrity.suspicionChecked();
        sim.disk.flipBit(first.log.path, position + at, bit % 8);
      }
    },
    10,
  );
}

onLog("a batch before the first known leader epoch is not suspect", (log) => {
  // Apache Kafka does not rebuild a deleted checkpoint.
  log.leaderEpochs.truncateStart(4);
  log.read(0, READ);
  equal(log.integrity.suspicion, undefined);
});

onLog("records that replace a truncated batch are not corrupt", (log) => {
  log.integrity.corruptionFound(4);
  log.truncateTo(5);
  equal(log.integrity.corruptOffset, 4);
  log.truncateTo(4);
  appendTest(log, ["v"]);
  equal(log.integrity.corruptOffset, undefined);

  log.integrity.corruptionFound(0);
  log.truncateFullyTo(0);
  appendTest(log, ["v"]);
  equal(log.integrity.corruptOffset, undefined);
});
