// After a clean shutdown a producer may retry each of its last five batches, though the
// snapshot has only one of them.

import { deepStrictEqual, strictEqual, throws } from "node:assert/strict";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  appendTest,
  openTestLogs,
  testTopicConfig,
  TOPIC_ID,
} from "../../testing/fixtures/log_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import type { PartitionLog } from "../partition_log.ts";

const IDENTITY = { topic: "t", partition: 0, topicId: TOPIC_ID };

/** Appends a batch of two records; returns whether it was a duplicate, and its first offset. */
function send(
  log: PartitionLog,
  producerId: number,
  number: number,
  producerEpoch = 0,
): [isDuplicate: boolean, baseOffset: number] {
  const { isDuplicate, baseOffset } = appendTest(log, ["a", "b"], {
    producerId,
    producerEpoch,
    baseSequence: 2 * number,
  });
  return [isDuplicate, baseOffset];
}

function isOutOfOrder(error: unknown): boolean {
  return error instanceof KafkaError &&
    error.errorName === "OUT_OF_ORDER_SEQUENCE_NUMBER";
}

for (
  const [where, segmentBytes] of [
    ["one segment", 1_000_000],
    ["many segments", 300],
  ] as const
) {
  Deno.test(`each of a producer's last five batches is recognized after a shutdown, in ${where}`, async () => {
    const config = testTopicConfig({ "segment.bytes": segmentBytes });
    const sim = simHost(790);
    await sim.run(async () => {
      const before = await openTestLogs(sim.host, { topicConfig: config });
      const first = before.createLog({ ...IDENTITY, config });
      send(first, 1, 0, 0);
      const offsets = new Map<number, number>();
      for (let number = 0; number < 8; number++) {
        offsets.set(number, send(first, 1, number, 1)[1]);
        // Other producers write in between, one of them far more than the first scan
        // covers.
        for (let i = 0; i < (number === 4 ? 600 : 1); i++) {
          send(first, 2, i + (number > 4 ? 599 : 0) + number);
        }
      }
      const endOffset = first.logEndOffset;
      strictEqual(await before.close(), true);

      const after = await openTestLogs(sim.host, { topicConfig: config });
      const log = after.log("t", 0)!;
      for (const number of [3, 4, 5, 6, 7]) {
        deepStrictEqual(
          send(log, 1, number, 1),
          [true, offsets.get(number)],
          `batch ${number}`,
        );
      }
      for (const number of [0, 2, 9]) {
        throws(() => send(log, 1, number, 1), isOutOfOrder, `batch ${number}`);
      }
      strictEqual(log.logEndOffset, endOffset);
      deepStrictEqual(send(log, 1, 8, 1), [false, endOffset]);
      strictEqual(await after.close(), true);
    });
  });
}

Deno.test("a batch that was never in the log is out of order after a shutdown too", async () => {
  const config = testTopicConfig();
  const sim = simHost(791);
  await sim.run(async () => {
    const before = await openTestLogs(sim.host);
    const first = before.createLog({ ...IDENTITY, config });
    // A producer whose broker was lost continues with its next sequence number.
    send(first, 1, 50);
    send(first, 1, 51);
    strictEqual(await before.close(), true);
    const after = await openTestLogs(sim.host);
    const log = after.log("t", 0)!;
    throws(() => send(log, 1, 49), isOutOfOrder);
    deepStrictEqual(send(log, 1, 50), [true, 0]);
    strictEqual(await after.close(), true);
  });
});
