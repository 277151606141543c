// Timestamps beyond 2^53 keep their last digit in the time index and in producer
// snapshots, and lookups tell them apart.

import { deepEqual, strictEqual } from "node:assert/strict";
import { withTime } from "../platform/record/record.ts";
import { encodeBatch } from "../platform/record/record_batch.ts";
import {
  createTestLog,
  testTopicConfig,
} from "../testing/fixtures/log_fixture.ts";
import { simHost } from "../testing/sim/host.ts";
import {
  decodeProducerSnapshot,
  encodeProducerSnapshot,
} from "./producers/producer_snapshot.ts";

const TIMES = [2n ** 53n + 1n, 2n ** 53n + 2n, 2n ** 53n + 3n, 2n ** 63n - 1n];

Deno.test("a log finds records by times that differ in the last digit", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const config = testTopicConfig({
      "index.interval.bytes": 0,
      "message.timestamp.type": "CreateTime",
    });
    const { dirs, log } = await createTestLog(sim.host, config);
    TIMES.forEach((time, baseSequence) => {
      const records = [{ ...withTime(time), key: null, value: null }];
      log.append(
        encodeBatch({ records, producerId: 7, producerEpoch: 0, baseSequence }),
        { leaderEpoch: 0, nowMs: 5, origin: "client" },
      );
    });
    TIMES.forEach((timestampMs, offset) => {
      const found = { offset, timestampMs, leaderEpoch: 0 };
      deepEqual(log.lookups.offsetForTimestamp(timestampMs), found);
    });
    strictEqual(log.lookups.offsetForTimestamp(2n ** 53n)?.offset, 0);
    strictEqual(log.lookups.offsetOfMaxTimestamp()?.timestampMs, TIMES[3]);
    strictEqual(log.activeProducers()[0].lastTimestampMs, TIMES[3]);
    dirs.abandon();
  });
});

Deno.test("a producer snapshot keeps the last digit of its timestamps", () => {
  const entries = TIMES.map((timestampMs, producerId) => ({
    producerId,
    producerEpoch: 0,
    lastSequence: 0,
    lastOffset: 5,
    offsetDelta: 0,
    timestampMs,
    coordinatorEpoch: -1,
    currentTxnFirstOffset: -1,
  }));
  const bytes = encodeProducerSnapshot(entries);
  deepEqual([...decodeProducerSnapshot("a.snapshot", bytes)], entries);
});
