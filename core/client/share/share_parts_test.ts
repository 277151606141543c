import { deepEqual, equal, match, throws } from "node:assert/strict";
import { encodeBatch } from "../../platform/record/record_batch.ts";
import { AcknowledgementBatch } from "./acknowledgements.ts";
import { decodeAcquired } from "./acquired_records.ts";
import { planFetches } from "./fetch_plan.ts";
import { readShareSettings } from "./share_settings.ts";

const PLACE = { topic: "t", topicId: "id", partition: 0 };

function batchAt(...offsets: number[]): Uint8Array {
  return encodeBatch({
    baseOffset: offsets[0],
    records: offsets.map((offset) => ({
      offset,
      timestampMs: 0,
      key: null,
      value: new Uint8Array(3),
    })),
  });
}

Deno.test("only acquired offsets are delivered, and those without a record are gaps", () => {
  const { records, gaps, unread } = decodeAcquired(
    PLACE,
    batchAt(0, 1, 3, 4, 5),
    [
      { firstOffset: 5, lastOffset: 6, deliveryCount: 1 },
      { firstOffset: 1, lastOffset: 3, deliveryCount: 2 },
    ],
    true,
  );
  deepEqual(
    records.map(({ offset, deliveryCount }) => [offset, deliveryCount]),
    [[1, 2], [3, 2], [5, 1]],
  );
  // Offset 6 is beyond the bytes, so it may have a record.
  deepEqual([gaps, unread], [[2], [6]]);
});

Deno.test("the records of a corrupt batch are not mistaken for gaps", () => {
  const bytes = Uint8Array.of(...batchAt(0), ...batchAt(1, 2));
  bytes[bytes.length - 2] ^= 1;
  const { records, gaps, unread, error } = decodeAcquired(PLACE, bytes, [{
    firstOffset: 0,
    lastOffset: 2,
    deliveryCount: 1,
  }], true);
  deepEqual([records.length, gaps, unread], [1, [], [1, 2]]);
  match(
    error!.message,
    /^Cannot read t-0 at offset 1, so its records were released/,
  );
});

Deno.test("acknowledgements are sorted and merged, and fail by lock time after a split", async () => {
  const batch = new AcknowledgementBatch(PLACE, false);
  for (const [offset, code] of [[10, 1], [9, 1], [11, 2], [13, 2]]) {
    batch.add(offset, code, offset < 11 ? 100 : 200);
  }
  deepEqual(batch.runs().map((run) => Object.values(run).flat()), [[9, 10, 1], [
    11,
    11,
    2,
  ], [13, 13, 2]]);
  const [expired, valid] = batch.split();
  const error = new Error("expired");
  deepEqual(expired.split(), []);
  expired.settle(error);
  valid.settle(null);
  deepEqual(
    await Promise.all([
      batch.outcomeOf(100),
      batch.outcomeOf(200),
      batch.outcome,
    ]),
    [error, null, error],
  );
});

Deno.test("a record limit holds for all leaders together", () => {
  const idle = {
    isReady: true,
    requestedCount: 0,
    hadRecords: false,
    lastFetchMs: 950,
  };
  const plan = (maxRecords: number, ...leaders: Partial<typeof idle>[]) =>
    planFetches(leaders.map((each, id) => ({ ...idle, ...each, id })), {
      isRecordLimit: true,
      maxRecords,
      maxWaitMs: 500,
      nowMs: 1000,
    })
      .map((
        { leader, maxRecords, maxWaitMs },
      ) => [leader.id, maxRecords, maxWaitMs]);
  deepEqual(plan(6, {}, {}, {}), [[0, 2, 500], [1, 2, 500], [2, 2, 500]]);
  deepEqual(plan(1, {}, { lastFetchMs: 0 }, {}), [[1, 1, 100]]);
  deepEqual(plan(1, {}, { isReady: false, requestedCount: 1 }), []);
  deepEqual(plan(6, {}, { hadRecords: true }, {}), [[1, 6, 0]]);
  deepEqual(plan(5, { lastFetchMs: 0 }, { hadRecords: true }, {}), [[0, 3, 0], [
    1,
    2,
    0,
  ]]);
});

Deno.test("settings of consumer groups are rejected, with what applies instead", () => {
  const config = { "bootstrap.servers": "b:9092", "group.id": "g" };
  equal(readShareSettings(config).isExplicit, false);
  throws(
    () => readShareSettings({ ...config, "auto.offset.reset": "earliest" }),
    /set share.auto.offset.reset on the group/,
  );
  throws(
    () => readShareSettings({ ...config, "group.id": undefined }),
    /group.id/,
  );
});
