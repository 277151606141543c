// Any records come back from a table byte for byte, and the columns of those that fit have their values.

import { deepEqual, equal, ok } from "node:assert/strict";
import * as fc from "fast-check";
import { decodeUtf8, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { toInt64 } from "../../../platform/base/int64.ts";
import type { ByteSource } from "../../../processing/sql/parquet/leaf.ts";
import {
  readFooter,
  readRows,
} from "../../../processing/sql/parquet/parquet_file.ts";
import type { Row, Value } from "../../../processing/values/sql_type.ts";
import type { PrintedRecord } from "../../cli/formats/printed_record.ts";
import { PagePool } from "../../sinks/page_pool.ts";
import { exportedParquet } from "../exported_parquet.ts";
import { KeptRecord, KeptRecords } from "../kept_records.ts";
import { type ColumnType, mergedTable, type Table } from "./columns.ts";
import { exactDouble, exactUnscaled } from "./exact_numbers.ts";
import { Fit } from "./json_columns.ts";
import { TableRows } from "./table_rows.ts";
import { TableSample } from "./table_sample.ts";

const pool = new PagePool();
const PLAIN = { key: null, value: null };
const blank = fc.constantFrom("", "", "", " ", "\n\t ");
const names = fc.constantFrom(
  ...["a", "A", "b", "\\u0061", "", "_raw", "é", "a.b", "__proto__"],
);
const numbers = fc.oneof(
  fc.integer().map(String),
  fc.double({ noNaN: true, noDefaultInfinity: true }).map(String),
  fc.bigInt(-(2n ** 65n), 2n ** 65n).map(String),
  fc.stringMatching(/^-?(0|[1-9]\d{0,8})\.\d{1,9}$/),
  fc.constantFrom("-0", "1.0", "1E2", "1e999", "0.0000001", "01", "1.", "-"),
);
const strings = fc.oneof(
  fc.string({ unit: "binary" }).map((text) => JSON.stringify(text)),
  fc.string().map((text) => JSON.stringify(text)),
  fc.constantFrom('"\\u00e9\\/"', '"\\ud800"', '"\ufeff"', '"\t"', '"\\x"'),
);
const words = fc.constantFrom("null", "true", "false", "nul", "[]", "{}");
const { object } = fc.letrec<Record<"value" | "object" | "array", string>>((
  tie,
) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    numbers,
    strings,
    words,
    tie("object"),
    tie("array"),
  ),
  object: fc.array(fc.tuple(blank, names, blank, tie("value"), blank), {
    maxLength: 3,
  }).map((fields) =>
    `{${
      fields.map(([a, name, b, value, c]) => `${a}"${name}":${b}${value}${c}`)
    }}`
  ),
  array: fc.tuple(fc.array(tie("value"), { maxLength: 3 }), blank)
    .map(([items, blank]) => `[${items.join(`,${blank}`)}]`),
}));
const bytes = fc.option(
  fc.oneof(fc.uint8Array(), fc.string({ unit: "grapheme" }).map(encodeUtf8)),
);
const records = fc.array(
  fc.record({
    time: fc.oneof(fc.bigInt(-1n, 2n ** 42n), fc.bigInt(0n, 2n ** 63n - 1n)),
    key: bytes,
    value: fc.oneof({ arbitrary: bytes, weight: 1 }, {
      arbitrary: fc.tuple(
        blank,
        object,
        fc.constantFrom("", "", "", "\n", "\0", "}"),
      )
        .map((parts) => encodeUtf8(parts.join(""))),
      weight: 5,
    }),
    headers: fc.array(fc.record({ key: fc.string(), value: bytes }), {
      maxLength: 2,
    }),
  }, { noNullPrototype: true }),
  { minLength: 1, maxLength: 12 },
);

/** What a cell says, and what JSON says, without the nulls and empty containers that need no column. */
function cellJson(type: ColumnType, cell: Value): unknown {
  if (cell === null) return null;
  if (type.kind === "JSON") return JSON.parse(cell as string);
  if (type.kind === "ARRAY") {
    return (cell as Row).map((item) => cellJson(type.item, item));
  }
  if (type.kind !== "STRUCT") {
    return type.kind === "BIGINT" ? Number(cell) : cell;
  }
  return Object.fromEntries(
    type.fields.map(({ field, type }, at) => [
      field,
      cellJson(type, (cell as Row)[at]),
    ]),
  );
}

function scalarsOf(value: unknown, path = ""): string[] {
  return typeof value !== "object"
    ? [`${path}=${JSON.stringify(value)}`]
    : Object.entries(value ?? {}).flatMap(([name, inner]) =>
      scalarsOf(inner, `${path}/${name}`)
    ).sort();
}

Deno.test("records come back from the files of a growing table", async () => {
  const counts = { all: 0, fitting: 0 };
  const property = fc.asyncProperty(
    fc.array(records, { minLength: 1, maxLength: 3 }),
    async (files) => {
      let table: Table | null = null;
      for (const inputs of files) {
        const kept = new KeptRecords(pool);
        const sources = inputs.map((
          { time, ...rest },
          offset,
        ): PrintedRecord => ({
          ...rest,
          topic: "t",
          partition: 3,
          offset,
          timestampMs: Number(time),
          wideTimestampMs: typeof toInt64(time) === "bigint" ? time : undefined,
          timestampType: "CreateTime",
          leaderEpoch: 0,
        }));
        const addresses = sources.map((each) => kept.add(each));
        const record = new KeptRecord(kept), sample = new TableSample();
        for (const at of addresses) sample.add(record.at(at), PLAIN);
        const grown: Table = sample.extend(table, undefined, []);
        deepEqual(mergedTable(table ?? grown, grown), grown);
        const rows = new TableRows(table = grown);
        rows.begin(kept);
        const fits: boolean[] = [];
        for (const [index, at] of addresses.entries()) {
          if (index === 5) await rows.endGroup();
          fits.push(rows.add(record.at(at), PLAIN) === Fit.EXACT);
        }
        await rows.endGroup();
        const file = await rows.finish();
        kept.release();
        const source: ByteSource = {
          name: "file",
          sizeBytes: file.length,
          read: (at, size) => Promise.resolve(file.slice(at, at + size)),
        };
        const loaded = (await Array.fromAsync(exportedParquet(source))).flat();
        const essence = (each: typeof loaded[number]) => [
          each.wideTimestampMs ?? each.timestampMs ?? -1,
          ...[each.key, each.value].map((side) => side && [...side]),
          each.headers.map(({ key, value }) => [key, value && [...value]]),
        ];
        deepEqual(loaded.map(essence), sources.map(essence));

        const footer = await readFooter(source);
        const place = {
          columns: footer.fields,
          constantOf: () => null,
          offset: 0,
        };
        const batches = await Array.fromAsync(readRows(footer, place));
        const whole = grown.columns.findIndex(({ field }) => field === null);
        for (
          const [index, row] of batches.flatMap(({ rows }) => rows).entries()
        ) {
          const { value } = sources[index], cells = row.slice(8);
          equal(row[6], value === null);
          equal(row[7] === null, fits[index]);
          counts.all++;
          if (value === null || !fits[index]) {
            ok(cells.every((cell) => cell === null));
          } else if ((cells[whole] ?? null) === null) {
            counts.fitting++;
            deepEqual(
              scalarsOf(
                cellJson({ kind: "STRUCT", fields: grown.columns }, cells),
              ),
              scalarsOf(JSON.parse(decodeUtf8(value))),
            );
          }
        }
      }
    },
  );
  await fc.assert(property, {
    numRuns: Number(Deno.env.get("KQ_RUNS") ?? 150),
  });
  ok(counts.fitting > counts.all / 8, JSON.stringify(counts));
});

Deno.test("a number fits only if it keeps its digits", () => {
  for (
    const text of [
      "0.1",
      "20.50",
      "1E2",
      "0.10000000000000001",
      "9007199254740992",
      "5e-324",
    ]
  ) {
    equal(exactDouble(text), Number(text));
  }
  for (
    const text of [
      "9007199254740993",
      "0.100000000000000001",
      "1e400",
      "1e-400",
      "+1",
      "0x1",
    ]
  ) {
    equal(exactDouble(text), null, text);
  }
  deepEqual(
    ["1.50", "1.505", "15e-1"].map((text) => exactUnscaled(text, 2)),
    [150n, null, 150n],
  );
});
