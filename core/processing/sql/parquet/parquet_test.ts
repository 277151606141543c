// Parquet in memory: what a scan reads, and layouts that kq's own writer does not produce.

import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { parquetWriteBuffer } from "hyparquet-writer";
import { concatBytes } from "../../../platform/base/bytes.ts";
import {
  BIGINT,
  BOOLEAN,
  BYTES,
  DOUBLE,
  type Field,
  INT,
  preciseTimestamp,
  type Row,
  type SqlType,
  STRING,
  TIMESTAMP,
  typeText,
  UINT64,
} from "../../values/sql_type.ts";
import type { Scan } from "../batch/table.ts";
import { assemblersOf } from "./assembly.ts";
import { scalarOf } from "./scalars.ts";
import { openParquet } from "./parquet_table.ts";
import { ParquetEncoder } from "./parquet_writer.ts";

function encoded(columns: readonly Field[], rows: readonly Row[]): Uint8Array {
  const encoder = new ParquetEncoder(columns, false);
  return concatBytes([
    ...rows.flatMap((row) => encoder.add(row)?.slice() ?? []),
    encoder.finish(),
  ]);
}

async function scanned(bytes: Uint8Array, scan?: Scan) {
  let readBytes = 0;
  const read = (position: number, sizeBytes: number) => {
    readBytes += sizeBytes;
    return Promise.resolve(bytes.subarray(position, position + sizeBytes));
  };
  const { columns, batches } = await openParquet([{
    name: "x",
    sizeBytes: bytes.length,
    read,
  }], () => new Map());
  const all = await Array.fromAsync(batches(scan));
  return {
    columns,
    rows: all.flatMap(({ rows }) => rows),
    offset: all[0]?.offset,
    readBytes,
  };
}

Deno.test("every type is read back as it was written", async () => {
  const struct: SqlType = {
    kind: "STRUCT",
    fields: [{ name: "id", type: INT }, {
      name: "ID",
      type: { kind: "ARRAY", item: STRING },
    }],
  };
  const cases: [SqlType, ...Row][] = [
    [BOOLEAN, true, false],
    [BIGINT, -(2n ** 63n), 1n],
    [UINT64, 2n ** 64n - 1n, -1n],
    [{ kind: "DECIMAL", precision: 18, scale: 2 }, 10n ** 18n - 1n, -5n],
    [DOUBLE, NaN, 0.1],
    [STRING, "\ufeffé", ""],
    [BYTES, Uint8Array.of(255), Uint8Array.of()],
    [{ kind: "DATE" }, -1, 20_000],
    [{ kind: "TIME" }, 0, 86_399_999],
    [TIMESTAMP, -1, 1e12],
    [
      preciseTimestamp(6, true),
      "9999-12-31T23:59:59.999999",
      "1970-01-01T00:00:00.000",
    ],
    [
      preciseTimestamp(9, false),
      "1969-12-31T23:59:59.999999999",
      "2024-05-01T00:00:00.000100",
    ],
    [{ kind: "ARRAY", item: struct }, [[1, ["a", null]], null, [null, []]], []],
    [
      { kind: "MAP", key: STRING, value: struct },
      new Map([["k", null], ["__proto__", [1, null]]]),
      new Map(),
    ],
  ];
  const columns = cases.map(([type], index) => ({ name: `C${index}`, type }));
  const rows = [1, 3, 2].map((place) =>
    cases.map((each) => each[place] as Row[0] ?? null)
  );
  const result = await scanned(encoded(columns, rows));
  deepEqual([result.columns, result.rows], [columns, rows]);
});

Deno.test("a scan reads only the columns and row groups that it needs", async () => {
  const rows = Array.from({ length: 110_000 }, (_, n) => [n, Math.sqrt(n)]);
  const bytes = encoded(
    [{ name: "N", type: INT }, { name: "X", type: DOUBLE }],
    rows,
  );
  const result = await scanned(bytes, {
    columns: new Set([0]),
    mayMatch: (rangeOf) => Number(rangeOf(0)![1]) >= 100_000,
  });
  deepEqual([result.offset, result.rows.length, result.rows[0]], [
    100_000,
    10_000,
    [100_000, null],
  ]);
  ok(
    result.readBytes < bytes.length / 5,
    `${result.readBytes} of ${bytes.length}`,
  );
  await rejects(
    scanned(bytes.slice().fill(0xff, 4, 40)),
    /x cannot be read as Parquet/,
  );
});

Deno.test("lists continue across pages and batches, and uint64 and float16 keep their values", async () => {
  const lists = Array.from({ length: 3000 }, (_, n) => Array(n % 4).fill(n));
  const { rows } = await scanned(
    new Uint8Array(parquetWriteBuffer({
      pageSize: 100,
      schema: [
        { name: "root", num_children: 3 },
        {
          name: "l",
          repetition_type: "OPTIONAL",
          converted_type: "LIST",
          num_children: 1,
        },
        { name: "list", repetition_type: "REPEATED", num_children: 1 },
        { name: "element", repetition_type: "REQUIRED", type: "INT32" },
        {
          name: "u",
          repetition_type: "REQUIRED",
          type: "INT64",
          converted_type: "UINT_64",
        },
        {
          name: "h",
          repetition_type: "REQUIRED",
          type: "FIXED_LEN_BYTE_ARRAY",
          type_length: 2,
          logical_type: { type: "FLOAT16" },
        },
      ],
      columnData: [{ name: "l", data: lists }, {
        name: "u",
        data: lists.map(() => 2n ** 63n),
      }, { name: "h", data: lists.map(() => 1.5) }],
    })),
  );
  deepEqual(rows, lists.map((list) => [list, 2n ** 63n, 1.5]));
});

Deno.test("legacy list layouts have the item types that the format prescribes", () => {
  const node = (name: string, more: object, ...children: object[]) => ({
    element: { name, repetition_type: "REPEATED", ...more },
    children,
  });
  const int = node("i", { type: "INT32" });
  const field = node("i", { type: "INT32", repetition_type: "REQUIRED" });
  const list = (entry: object) =>
    node("l", { converted_type: "LIST", repetition_type: "OPTIONAL" }, entry);
  const root = node(
    "root",
    {},
    int,
    list(int),
    list(node("array", {}, field)),
    list(node("l_tuple", {}, field)),
    list(node("bag", {}, field)),
    list(node("array", { converted_type: "LIST" }, int)),
  );
  equal(
    assemblersOf(root as never, scalarOf).map(({ type }) => typeText(type))
      .join(" ")
      .replaceAll("INTEGER", "I"),
    "ARRAY<I> ARRAY<I> ARRAY<STRUCT<`i` I>> ARRAY<STRUCT<`i` I>> ARRAY<I> ARRAY<ARRAY<I>>",
  );
});

Deno.test("pages that are large enough to be freed early keep their values", async () => {
  const texts = Array.from({ length: 150_000 }, (_, n) => `text ${n * 7919}`);
  const numbers = texts.map((_, n) => BigInt(n) * 1_000_003n);
  for (const codec of ["SNAPPY", "UNCOMPRESSED"] as const) {
    const buffer = parquetWriteBuffer({
      columnData: [
        { name: "s", data: texts, encoding: "PLAIN" },
        { name: "n", data: numbers, encoding: "PLAIN" },
      ],
      codec,
      rowGroupSize: 140_000,
      pageSize: 2 ** 24,
    });
    const { rows } = await scanned(new Uint8Array(buffer));
    equal(rows.length, texts.length);
    ok(
      rows.every(([s, n], index) => s === texts[index] && n === numbers[index]),
    );
  }
});

Deno.test("an INTERVAL becomes an ISO 8601 duration", async () => {
  const data = [[0, 1, 0], [14, 3, 3_600_005]].map((counts) =>
    new Uint8Array(Uint32Array.from(counts).buffer)
  );
  const { rows } = await scanned(
    new Uint8Array(parquetWriteBuffer({
      schema: [{ name: "root", num_children: 1 }, {
        name: "i",
        repetition_type: "REQUIRED",
        type: "FIXED_LEN_BYTE_ARRAY",
        type_length: 12,
        converted_type: "INTERVAL",
      }],
      columnData: [{ name: "i", data }],
    })),
  );
  deepEqual(rows, [["P0M1DT0S"], ["P14M3DT3600.005S"]]);
});

Deno.test("a logical type that does not fit its physical type is named", () => {
  throws(
    () =>
      scalarOf({ name: "id", type: "INT32", logical_type: { type: "UUID" } }),
    /column id stores UUID as INT32/,
  );
});
