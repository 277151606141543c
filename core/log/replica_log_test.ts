// The behavior of a follower's log.

import { deepStrictEqual, strictEqual, throws } from "node:assert/strict";
import {
  appendTest,
  openTestLogs,
  readAll,
  testBatch,
  testTopicConfig,
  TOPIC_ID,
  valuesOf,
} from "../testing/fixtures/log_fixture.ts";
import { type SimHost, simHost } from "../testing/sim/host.ts";
import type { PartitionLog } from "./partition_log.ts";

/** Runs a test with an empty log. */
async function withLog(
  test: (log: PartitionLog, sim: SimHost) => void | Promise<void>,
  overrides: { readonly [key: string]: string | number } = {},
): Promise<void> {
  const sim = simHost(1);
  await sim.run(async () => {
    const config = testTopicConfig(overrides);
    const logs = await openTestLogs(sim.host, { topicConfig: config });
    const identity = { topic: "t", partition: 0, topicId: TOPIC_ID, config };
    await test(logs.createLog(identity), sim);
    await logs.close({ brokerEpoch: 1 });
  });
}

function follow(
  log: PartitionLog,
  batches: readonly [baseOffset: number, epoch: number, ...values: string[]][],
  leaderEpoch: number,
): void {
  const parts = batches.map(([baseOffset, partitionLeaderEpoch, ...values]) =>
    testBatch(values, { baseOffset, partitionLeaderEpoch })
  );
  const bytes = new Uint8Array(
    parts.reduce((sum, { length }) => sum + length, 0),
  );
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  log.appendFollowing(bytes, { leaderEpoch, nowMs: 0 });
}

const epochsOf = ({ leaderEpochs }: PartitionLog) =>
  leaderEpochs.entries.map(({ epoch, startOffset }) => [epoch, startOffset]);

Deno.test("a follower's log keeps the leader's offsets and epochs", () =>
  withLog((log) => {
    follow(log, [[0, 2, "a", "b"], [2, 3, "c"]], 3);
    deepStrictEqual(epochsOf(log), [[2, 0], [3, 2]]);
    // Compaction leaves gaps; offsets never decrease.
    follow(log, [[7, 3, "d"]], 3);
    strictEqual(log.logEndOffset, 8);
    throws(() => follow(log, [[7, 3, "e"]], 3), {
      errorName: "OFFSET_OUT_OF_RANGE",
    });
    deepStrictEqual(valuesOf(readAll(log)), ["a", "b", "c", "d"]);
  }));

Deno.test("a new epoch is written before its first batch, and forgotten if that batch fails", () =>
  withLog((log, { disk }) => {
    follow(log, [[0, 2, "a"]], 3);
    let isEpochWritten = false;
    disk.failNthCall(1, "noSpace", ({ path }) => {
      isEpochWritten ||= path.includes("leader-epoch-checkpoint");
      return isEpochWritten && path.endsWith(".log");
    });
    throws(() => follow(log, [[1, 3, "b"]], 3), {
      errorName: "KAFKA_STORAGE_ERROR",
    });
    deepStrictEqual(epochsOf(log), [[2, 0]]);
    follow(log, [[1, 2, "b"], [2, 4, "c"]], 4);
    deepStrictEqual(epochsOf(log), [[2, 0], [4, 2]]);
  }));

Deno.test("batches of a later epoch than the fetch request's are dropped (KAFKA-18723)", () =>
  withLog((log) => {
    follow(log, [[0, 2, "a"], [1, 3, "b"]], 2);
    deepStrictEqual(valuesOf(readAll(log)), ["a"]);
    strictEqual(log.logEndOffset, 1);
  }));

Deno.test("an empty log begins with the whole batch that holds the leader's log start offset (KAFKA-6975)", () =>
  withLog((log) => {
    log.truncateFullyTo(12);
    strictEqual(log.highWatermark, 12);
    follow(log, [[10, 2, "a", "b", "c", "d"]], 2);
    deepStrictEqual([log.logStartOffset, log.logEndOffset], [10, 14]);
    log.advanceHighWatermark(13);
    log.followStart(12);
    strictEqual(log.logStartOffset, 12);
    // Never past the high watermark, and never backwards.
    log.followStart(14);
    strictEqual(log.logStartOffset, 13);
    log.followStart(11);
    strictEqual(log.logStartOffset, 13);
  }));

Deno.test("a truncation also removes epochs without records (KAFKA-10706)", () =>
  withLog((log) => {
    appendTest(log, ["a", "b"], { leaderEpoch: 6 });
    log.assignLeaderEpoch(7);
    deepStrictEqual(epochsOf(log), [[6, 0], [7, 2]]);
    log.truncateTo(5);
    deepStrictEqual(epochsOf(log), [[6, 0]]);
    deepStrictEqual(valuesOf(readAll(log)), ["a", "b"]);
  }));

Deno.test("a truncation lowers the high watermark and the recovery point", () =>
  withLog(async (log) => {
    appendTest(log, ["a"]);
    appendTest(log, ["b"]);
    appendTest(log, ["c"]);
    await log.flush();
    await log.truncate(1);
    deepStrictEqual(
      [log.logEndOffset, log.highWatermark, log.recoveryPoint],
      [1, 1, 1],
    );
  }));

Deno.test("a cancelled truncation changes nothing", () =>
  withLog(async (log) => {
    appendTest(log, ["a"]);
    appendTest(log, ["b"]);
    await log.flush();
    await log.truncate(1, () => false);
    deepStrictEqual([log.logEndOffset, log.recoveryPoint], [2, 2]);
  }));

Deno.test("settle() waits for unsynced records, unless writes are cached", async () => {
  await withLog(async (log) => {
    strictEqual(log.settle(), null);
    log.append(testBatch(["a"]), {
      leaderEpoch: 0,
      nowMs: 0,
      origin: "client",
    });
    const settled = log.settle();
    strictEqual(log.recoveryPoint, 0);
    await settled;
    strictEqual(log.recoveryPoint, 1);
    strictEqual(log.settle(), null);
  });
  await withLog((log) => {
    appendTest(log, ["a"]);
    strictEqual(log.settle(), null);
  }, { "write.caching": "true" });
});
