import { deepStrictEqual } from "node:assert/strict";
import * as fc from "fast-check";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { BATCH_HEADER_BYTES } from "../../../platform/record/batch_header.ts";
import {
  decodeBatch,
  type DecodeBatchOptions,
  encodeBatch,
} from "../../../platform/record/record_batch.ts";
import { RecordInPlace } from "../../../platform/record/record_in_place.ts";
import { serdes } from "../serdes.ts";
import { keyOf, plainRecord, sizeOf, valueOf } from "./input_fields.ts";

const field = fc.option(
  fc.oneof(
    fc.string({ maxLength: 70, size: "max" }),
    fc.string({ unit: "grapheme" }),
  ).map(encodeUtf8),
);
const batches = fc.record({
  records: fc.array(
    fc.record({
      timestampMs: fc.integer({ min: 0, max: 2e12 }),
      key: field,
      value: field,
      headers: fc.array(fc.record({ key: fc.string(), value: field }), {
        maxLength: 2,
      }),
    }),
    { minLength: 1 },
  ),
  logAppendTimeMs: fc.option(fc.constant(1e12), { nil: undefined }),
}).map(encodeBatch);

function seen(batch: Uint8Array, options: DecodeBatchOptions): unknown {
  try {
    return decodeBatch(batch, 0, { ...options, checkCrc: false }).map((
      record,
    ) => [
      plainRecord(record),
      sizeOf(record),
      keyOf(record, serdes.string, "t"),
      valueOf(record, serdes.string, "t"),
      valueOf(record, serdes.bytes, "t"),
    ]);
  } catch (error) {
    return String(error);
  }
}

Deno.test("records left in their batch read like other records, even corrupt ones", async () => {
  await fc.assert(
    fc.property(batches, fc.nat(), fc.nat(255), (batch, at, byte) => {
      const { read } = RecordInPlace;
      deepStrictEqual(seen(batch, { read }), seen(batch, {}));
      batch[BATCH_HEADER_BYTES + at % (batch.length - BATCH_HEADER_BYTES)] =
        byte;
      deepStrictEqual(seen(batch, { read }), seen(batch, {}));
    }),
    { numRuns: 500 },
  );
});
