// Boundary tests: sizes, timestamps, versions and counts on both sides of each limit.

import { deepStrictEqual, ok, strictEqual, throws } from "node:assert/strict";
import { writeInt32 } from "../base/big_endian.ts";
import { concatBytes } from "../base/bytes.ts";
import { compress } from "../compress/codecs.ts";
import { downConvert } from "./convert.ts";
import { encodeMessageSet, readMessages } from "./message_set.ts";
import {
  BATCH_HEADER_BYTES,
  BatchBuilder,
  decodeBatch,
  encodeBatch,
  readBatchHeader,
  RECORD_COUNT_POSITION,
  sealBatch,
} from "./record_batch.ts";
import { batchAt, batchesIn } from "./record_stream.ts";
import { RejectedRecordsError } from "./validate_checks.ts";
import { validateProduced } from "./validate.ts";
import type { ValidateOptions } from "./validate_options.ts";

const usual: ValidateOptions = {
  baseOffset: 0,
  leaderEpoch: 0,
  nowMs: 20_000,
  timestampType: "CreateTime",
  compressionType: "producer",
  maxMessageBytes: 1_000_000,
};
const EMPTY = { timestampMs: 1, key: null, value: null };
const records = [10_000, 10_001, 10_002].map((timestampMs) => ({
  timestampMs,
  key: null,
  value: new Uint8Array(500),
}));

type Limit = [
  name: string,
  make: () => Uint8Array,
  fits: Partial<ValidateOptions>,
  passes: Partial<ValidateOptions>,
  errorName: string,
];

const sizeOf = (compressionType: "uncompressed" | "gzip", set: Uint8Array) =>
  validateProduced(set, { ...usual, compressionType, produceVersion: 2 })!
    .length;
const one = encodeMessageSet({ magic: 1, records: [records[0]] });
const packed = encodeBatch({ records, compression: "gzip" });
const inflatedBytes = sizeOf("uncompressed", packed.slice());

const limits: Limit[] = [
  [
    "max.message.bytes",
    () => encodeBatch({ records }),
    { maxMessageBytes: encodeBatch({ records }).length },
    { maxMessageBytes: encodeBatch({ records }).length - 1 },
    "MESSAGE_TOO_LARGE",
  ],
  [
    "max.message.bytes of a batch that grows",
    () => packed.slice(),
    { compressionType: "uncompressed", maxMessageBytes: inflatedBytes },
    { compressionType: "uncompressed", maxMessageBytes: inflatedBytes - 1 },
    "MESSAGE_TOO_LARGE",
  ],
  [
    "max.message.bytes of an old message, though it would shrink",
    () => one.slice(),
    { compressionType: "gzip", produceVersion: 2, maxMessageBytes: one.length },
    {
      compressionType: "gzip",
      produceVersion: 2,
      maxMessageBytes: one.length - 1,
    },
    "MESSAGE_TOO_LARGE",
  ],
  [
    "message.timestamp.before.max.ms",
    () => encodeBatch({ records }),
    { timestampBeforeMaxMs: 10_000 },
    { timestampBeforeMaxMs: 9_999 },
    "INVALID_TIMESTAMP",
  ],
  [
    "message.timestamp.after.max.ms",
    () => encodeBatch({ records }),
    { nowMs: 5_000, timestampAfterMaxMs: 5_002 },
    { nowMs: 5_000, timestampAfterMaxMs: 5_001 },
    "INVALID_TIMESTAMP",
  ],
  [
    "the first version with zstd",
    () => encodeBatch({ records, compression: "zstd" }),
    { produceVersion: 7 },
    { produceVersion: 6 },
    "UNSUPPORTED_COMPRESSION_TYPE",
  ],
];

Deno.test("a producer may go up to each limit, and no further", () => {
  ok(one.length > sizeOf("gzip", one.slice()));
  for (const [name, make, fits, passes, errorName] of limits) {
    ok(validateProduced(make(), { ...usual, ...fits }), name);
    throws(
      () => validateProduced(make(), { ...usual, ...passes }),
      { errorName },
      name,
    );
  }
});

Deno.test("the first producer's first batch has an id, an epoch and a sequence of 0", () => {
  const first = { producerId: 0, producerEpoch: 0, baseSequence: 0 };
  const batch = encodeBatch({ records, ...first, isTransactional: true });
  strictEqual(readBatchHeader(validateProduced(batch, usual)!).producerId, 0);
  throws(
    () =>
      validateProduced(
        encodeBatch({ records, ...first, baseSequence: -1 }),
        usual,
      ),
    { errorName: "INVALID_RECORD" },
  );
});

Deno.test("a response lists at most ten thousand rejected records", () => {
  const many = Array.from({ length: 10_001 }, () => EMPTY);
  throws(
    () =>
      validateProduced(encodeBatch({ records: many }), {
        ...usual,
        requireKeys: true,
      }),
    (error) =>
      error instanceof RejectedRecordsError &&
      error.message.includes("10001 record errors") &&
      error.recordErrors.length === 10_000,
  );
});

Deno.test("the error for a corrupt batch locates the corruption", () => {
  const damaged = encodeBatch({ records: [EMPTY, EMPTY] });
  const cases: [count: number, message: RegExp][] = [
    [1, /record 0 of 1 is the last, but 7 bytes follow/],
    [3, /record 2 of 3 is missing/],
  ];
  for (const [recordCount, message] of cases) {
    const batch = encodeBatch({
      records: [],
      lastOffset: recordCount - 1,
    });
    const whole = concatBytes([batch, damaged.subarray(BATCH_HEADER_BYTES)]);
    writeInt32(whole, 8, whole.length - 12);
    writeInt32(whole, RECORD_COUNT_POSITION, recordCount);
    sealBatch(whole);
    throws(() => validateProduced(whole, usual), message);
  }
});

Deno.test("a batch is full at its size limit, and accepts a record that just fits", () => {
  const size = encodeBatch({ records: [EMPTY, EMPTY] }).length;
  const exact = new BatchBuilder({ maxBytes: size });
  ok(exact.tryAppend(EMPTY) && !exact.isFull);
  ok(exact.tryAppend(EMPTY) && exact.isFull);
  const tight = new BatchBuilder({ maxBytes: size - 1 });
  ok(tight.tryAppend(EMPTY) && !tight.tryAppend(EMPTY));
});

Deno.test("the offsets of a batch ascend, within 32 bits of the first", () => {
  const at = (...offsets: number[]) => () =>
    encodeBatch({
      baseOffset: 5,
      records: offsets.map((offset) => ({ ...EMPTY, offset })),
    });
  const last = 5 + 2 ** 31 - 1;
  deepStrictEqual(
    decodeBatch(at(5, last)()).map(({ offset }) => offset),
    [5, last],
  );
  for (const rejected of [at(5, last + 1), at(5, 5), at(6, 5), at(4)]) {
    throws(rejected, /do not ascend/);
  }
});

Deno.test("the smallest messages and batches are read, and nothing smaller", () => {
  const smallest = [
    encodeMessageSet({ magic: 0, records: [EMPTY] }),
    encodeMessageSet({ magic: 1, records: [EMPTY] }),
    encodeBatch({ records: [] }),
  ];
  deepStrictEqual(smallest.map(({ length }) => length), [26, 34, 61]);
  deepStrictEqual(
    [...batchesIn(concatBytes(smallest))].map(({ magic }) => magic),
    [0, 1, 2],
  );
  deepStrictEqual(decodeBatch(smallest[2]), []);
  for (const each of smallest) {
    const smaller = each.slice();
    smaller[11]--;
    throws(() => batchAt(smaller, 0), { errorName: "CORRUPT_MESSAGE" });
  }
  // Reading the size needs twelve bytes.
  strictEqual(batchAt(new Uint8Array(11), 0), null);
  throws(() => batchAt(new Uint8Array(12), 0), {
    errorName: "CORRUPT_MESSAGE",
  });
});

Deno.test("old clients get up to a million records of a batch, and no more than they requested", () => {
  const batch = encodeBatch({ records: [EMPTY] });
  writeInt32(batch, RECORD_COUNT_POSITION, 1_000_000);
  // The maximum count, but this batch has fewer records.
  throws(() => downConvert(batch, 1), { errorName: "INVALID_RECORD" });
  const good = encodeBatch({ records: [EMPTY] });
  const both = concatBytes([good, batch]);
  strictEqual(downConvert(both, 1, { maxBytes: 34 }).length, 34);
  throws(() => downConvert(both, 1, { maxBytes: 35 }));
});

Deno.test("truncated data is identified by its remaining bytes", () => {
  const set = encodeMessageSet({ magic: 1, records: [EMPTY, EMPTY] });
  throws(
    () => readMessages(set.subarray(0, 67)),
    /its size is 34, 33 bytes are left/,
  );
  const batch = encodeBatch({ records });
  const behind = concatBytes([new Uint8Array(3), batch.subarray(0, -1)]);
  throws(
    () => decodeBatch(behind, 3, { checkCrc: false }),
    new RegExp(`${batch.length} bytes, where ${batch.length - 1} are left`),
  );
});

Deno.test("offsets in a magic 1 wrapper start at 0, and lz4 has the framing that old clients read", () => {
  const content = { records: [EMPTY, EMPTY, EMPTY], baseOffset: 70 };
  for (const magic of [0, 1] as const) {
    const [wrapper] = readMessages(
      encodeMessageSet({ magic, ...content, compression: "lz4" }),
    );
    strictEqual(wrapper.offset, 72);
    const inside = encodeMessageSet({
      magic,
      ...content,
      baseOffset: magic === 0 ? 70 : 0,
    });
    deepStrictEqual(
      wrapper.value,
      compress("lz4", inside, { legacyLz4: magic === 0 }),
    );
  }
});
