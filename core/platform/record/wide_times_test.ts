// Nanosecond timestamps need all 64 bits: rebuilt batches keep full precision.

import { deepStrictEqual, ok, strictEqual, throws } from "node:assert/strict";
import type { Int64 } from "../base/int64.ts";
import { downConvert } from "./convert.ts";
import { timeOf, withTime } from "./record.ts";
import {
  BatchBuilder,
  batchWideTimes,
  decodeBatch,
  encodeBatch,
} from "./record_batch.ts";
import {
  encodeMessageSet,
  readMessages,
  recordsOfMessage,
} from "./message_set.ts";
import { validateProduced } from "./validate.ts";
import type { ValidateOptions } from "./validate_options.ts";

const NANOS = 1_797_609_476_123_456_789n;
const CASES: readonly (readonly Int64[])[] = [
  [NANOS, NANOS + 2n],
  [5, NANOS],
  [NANOS, 5, -1],
  [2n ** 63n - 1n, 0],
];
const usual: ValidateOptions = {
  baseOffset: 0,
  leaderEpoch: 0,
  nowMs: 20_000,
  timestampType: "CreateTime",
  compressionType: "producer",
  maxMessageBytes: 1_000_000,
};

const recordsOf = (times: readonly Int64[]) =>
  times.map((time) => ({ ...withTime(time), key: null, value: null }));

const highest = (times: readonly Int64[]) =>
  times.reduce((one, other) => one > other ? one : other);

for (const times of CASES) {
  const records = recordsOf(times);
  const checkBatch = (batch: Uint8Array) => {
    deepStrictEqual(decodeBatch(batch).map(timeOf), times);
    strictEqual(batchWideTimes(batch).maxTimestampMs, highest(times));
  };

  Deno.test(`the timestamps ${times} are preserved in a rebuilt batch`, () => {
    const sent = encodeBatch({ records });
    checkBatch(sent);
    for (const compressionType of ["producer", "gzip"] as const) {
      const options = { ...usual, compressionType };
      const kept = validateProduced(sent.slice(), options);
      ok(kept);
      checkBatch(kept);
    }
    // Deltas are rebased if the base is not the first record's timestamp.
    const shifted = encodeBatch({ records: recordsOf([7, ...times]) });
    const options = { ...usual, compressionType: "gzip" as const };
    const made = validateProduced(shifted, options);
    ok(made);
    deepStrictEqual(decodeBatch(made).map(timeOf), [7, ...times]);
    const builder = new BatchBuilder({ maxBytes: 1000 });
    for (const record of records) ok(builder.tryAppend(record));
    checkBatch(builder.build());
  });

  Deno.test(`the timestamps ${times} are preserved by format conversion`, () => {
    for (const compression of ["none", "gzip"] as const) {
      const batch = encodeBatch({ records, compression });
      const old = readMessages(downConvert(batch, 1));
      const found = old.flatMap((message) => recordsOfMessage(message));
      deepStrictEqual(found.map(timeOf), times);
      const set = encodeMessageSet({ magic: 1, records, compression });
      const made = validateProduced(set, { ...usual, produceVersion: 2 });
      ok(made);
      checkBatch(made);
    }
  });
}

Deno.test("an append time too large for a number becomes the records' timestamp", () => {
  const records = recordsOf([1, 2]);
  const batch = encodeBatch({ records, logAppendTimeMs: NANOS });
  deepStrictEqual(decodeBatch(batch).map(timeOf), [NANOS, NANOS]);
  const [message] = readMessages(downConvert(batch, 1));
  strictEqual(timeOf(message), NANOS);
});

Deno.test("producer ids that a number cannot represent exactly are rejected", () => {
  const records = recordsOf([5]);
  const sentBy = (producerId: number) =>
    encodeBatch({ records, producerId, producerEpoch: 0, baseSequence: 0 });
  ok(validateProduced(sentBy(2 ** 53 - 1), usual));
  throws(
    () => validateProduced(sentBy(2 ** 53), usual),
    /has a producer id above 9007199254740991, which no broker gives out/,
  );
});
