// The printers and the search work on bytes. Their results must be those of decoding each
// record and using the string functions.

import { deepEqual, equal } from "node:assert/strict";
import * as fc from "fast-check";
import { decodeUtf8Lossy, encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { isFormula } from "../../core/platform/base/csv.ts";
import { toInt64 } from "../../core/platform/base/int64.ts";
import { timeOf, withTime } from "../../core/platform/record/record.ts";
import {
  decodeBatch,
  encodeBatch,
} from "../../core/platform/record/record_batch.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { jsonText } from "../../core/tools/cli/formats/json_text.ts";
import type { PrintedRecord } from "../../core/tools/cli/formats/printed_record.ts";
import { recordToJson } from "../../core/tools/cli/formats/record_json.ts";
import { csvLine } from "../../core/tools/cli/formats/rows.ts";
import { TextSearch } from "../../core/tools/cli/formats/text_search.ts";
import { Output } from "../../core/tools/cli/output.ts";
import { ChunkCursor, IN_PLACE } from "./_chunk_cursor.ts";
import {
  recordPrinter,
  withDecodeHint,
} from "../../core/tools/sinks/record_printer.ts";

const texts = fc.string({
  unit: fc.constantFrom(
    ...'aAkKiI ,"\\\n\r\t\0\x1f\x7féÉ\u212a\u0130\u0307Σ\ufeff\ufffd\u2028😀',
  ),
  maxLength: 40,
});
const contents = fc.oneof(
  fc.constant(null),
  texts.map(encodeUtf8),
  fc.string().map(encodeUtf8),
  fc.uint8Array({ maxLength: 40 }),
);
const times = fc.oneof(
  fc.bigInt(-1n, 2n ** 63n - 1n),
  fc.bigInt(-1n, 2n ** 42n),
  fc.constantFrom(-1n, 10n ** 9n, 10n ** 15n),
);
const batches = fc.record({
  partition: fc.nat(2),
  leaderEpoch: fc.integer({ min: -1, max: 1 }),
  baseOffset: fc.oneof(fc.nat(), fc.nat(2 ** 52)),
  compression: fc.constantFrom("none", "lz4"),
  records: fc.array(
    fc.tuple(
      times,
      contents,
      contents,
      fc.array(fc.record({ key: texts, value: contents }), { maxLength: 3 }),
    )
      .map(([time, key, value, headers]) => ({
        ...withTime(toInt64(time)),
        key,
        value,
        headers,
      })),
    { minLength: 1 },
  ),
}).map(({ partition, leaderEpoch, ...content }) => {
  const place = {
    topic: "t",
    partition,
    leaderEpoch,
    timestampType: "CreateTime",
  } as const;
  return {
    cursor: new ChunkCursor({
      ...place,
      records: decodeBatch(encodeBatch(content), 0, {
        read: IN_PLACE.readRecord,
      }),
    }),
    records: content.records.map((record, index): PrintedRecord => ({
      ...record,
      ...place,
      offset: content.baseOffset + index,
      timestampType: record.timestampMs < 0 ? "NoTimestampType" : "CreateTime",
    })),
  };
});

const FORMAT = "%t %p %o %e %d %K %k{hex} %v{json} %h{%k=%v{base64};}\\n";
const COLUMNS = ["topic", "partition", "offset", "timestamp", "key", "value"];
const EXPECTED = {
  ndjson: (record: PrintedRecord) => jsonText(recordToJson(record)),
  csv: (record: PrintedRecord) =>
    csvOf(record, (text) => isFormula(text) ? `'${text}` : text),
  "raw-csv": (record: PrintedRecord) => csvOf(record, String),
  text: (record: PrintedRecord) =>
    [
      record.topic,
      record.partition,
      record.offset,
      record.leaderEpoch,
      timeOf(record),
      record.key?.length ?? -1,
      record.key?.toHex(),
      jsonText(recordToJson(record).value),
      record.headers.map(({ key, value }) =>
        `${key}=${value?.toBase64() ?? ""};`
      ).join(""),
    ].join(" "),
};

function csvOf(record: PrintedRecord, guard: (text: string) => string): string {
  const { topic, partition, offset, key, value } = recordToJson(record);
  const timestamp = record.timestampMs < 0
    ? null
    : new Date(record.timestampMs).toJSON();
  return csvLine(
    { topic, partition, offset, timestamp, key, value },
    COLUMNS.map((field) => ({ field })),
    guard,
  );
}

for (const output of ["ndjson", "csv", "raw-csv", "text"] as const) {
  Deno.test(`-o ${output} prints any record as the string functions would`, () =>
    fc.assert(
      fc.property(fc.array(batches, { maxLength: 3 }), async (all) => {
        const process = new FakeProcess(), out = new Output(process);
        const printer = recordPrinter(out, output, FORMAT);
        let expected = output.endsWith("csv") ? `${COLUMNS}\n` : "";
        for (const { cursor, records } of all) {
          for (const [index, record] of records.entries()) {
            await printer.print(cursor.at(index));
            expected += `${EXPECTED[output](record)}\n`;
          }
          await out.send();
        }
        await printer.end();
        await out.flush();
        equal(process.stdout, expected);
      }),
      { seed: 1 },
    ));
}

Deno.test("a search finds what is in the lower case of the decoded text", () =>
  fc.assert(
    fc.property(batches, fc.nat(6), fc.nat(5), ({ records }, from, size) => {
      const textsOf = ({ key, value, headers }: PrintedRecord) =>
        [
          value,
          key,
          ...headers.flatMap(({ key, value }) => [encodeUtf8(key), value]),
        ]
          .filter((bytes) => bytes !== null).map((bytes) =>
            decodeUtf8Lossy(bytes).toLowerCase()
          );
      for (const text of textsOf(records[0])) {
        const wanted = text.slice(from, from + size),
          search = new TextSearch(wanted);
        deepEqual(
          records.map((record) => search.isIn(record)),
          records.map((record) =>
            textsOf(record).some((each) => each.includes(wanted))
          ),
        );
      }
    }),
    { seed: 1, numRuns: 300 },
  ));

Deno.test("the first value with a schema id gets a hint, and other values get none", () => {
  const notes: string[] = [];
  let printedCount = 0;
  const printer = withDecodeHint({
    print: () => void printedCount++,
    end: () => Promise.resolve(),
  }, (line) => notes.push(line));
  const values = [null, [97, 98, 99, 100, 101], [0, 0, 0, 0, 0, 0, 0, 9], [
    0,
    0,
    0,
    0,
    7,
    1,
  ], [0, 0, 0, 0, 8, 1]];
  for (const bytes of values) {
    printer.print({ value: bytes && Uint8Array.from(bytes) } as PrintedRecord);
  }
  equal(printedCount, values.length);
  deepEqual(notes, [
    "note: a value seems to begin with schema id 7; --decode auto prints it as JSON",
  ]);
});
