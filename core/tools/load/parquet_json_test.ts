// The rows of a Parquet file as JSON.

import { deepEqual } from "node:assert/strict";
import { parquetWriteBuffer } from "hyparquet-writer";
import { decodeUtf8 } from "../../platform/base/bytes.ts";
import { openParquet } from "../../processing/sql/parquet/parquet_table.ts";
import { printedScalarOf } from "../../processing/sql/parquet/scalars.ts";
import { doubleText } from "../../processing/values/java_text.ts";
import { parquetJson } from "./parquet_json.ts";

type File = Parameters<typeof parquetWriteBuffer>[0];

async function jsonOf(...files: File[]): Promise<string[]> {
  const { columns, convertedBatches } = await openParquet(
    files.map((file) => {
      const bytes = new Uint8Array(parquetWriteBuffer(file));
      return {
        name: "x",
        sizeBytes: bytes.length,
        read: (at, size) => Promise.resolve(bytes.subarray(at, at + size)),
      };
    }),
    () => new Map([["day", "7"]]),
    printedScalarOf,
  );
  const lines: string[] = [];
  for await (const rows of convertedBatches(parquetJson(columns))) {
    lines.push(...rows.map(decodeUtf8));
  }
  return lines;
}

Deno.test("each value has its exact text, with a dictionary and without", async () => {
  const texts = ["a", "", null, 'q"', "\\", "\n", "é", "\u0141", "😀"];
  const longs = [0n, -5n, null, 10n ** 15n, 2n ** 53n + 1n, -(2n ** 63n)];
  const doubles = [0, -1.5, null, 0.001, 1e7, 9999999.99, 0.1 + 0.2];
  const rows = Array.from({ length: 3000 }, (_, row) => ({
    text: texts[row % texts.length],
    long: longs[row % longs.length],
    double: row < doubles.length ? doubles[row] : row / 100,
  }));
  for (const encoding of ["PLAIN", "RLE_DICTIONARY"] as const) {
    deepEqual(
      await jsonOf({
        columnData: [
          {
            name: "text",
            type: "STRING",
            encoding,
            data: rows.map(({ text }) => text),
          },
          {
            name: "Id",
            type: "STRING",
            nullable: false,
            encoding,
            data: rows.map(() => "x"),
          },
          { name: "long", type: "INT64", data: rows.map(({ long }) => long) },
          {
            name: "double",
            type: "DOUBLE",
            data: rows.map(({ double }) => double),
          },
          { name: "float", type: "FLOAT", data: rows.map(() => 19.99) },
        ],
      }),
      rows.map(({ text, long, double }) =>
        `{"text":${JSON.stringify(text)},"Id":"x","long":${long},"double":${
          double === null ? null : doubleText(double)
        },"float":19.99,"day":7}`
      ),
    );
  }
});

Deno.test("a part file whose column has only nulls fits the type of the other parts", async () => {
  const nulls: File = {
    columnData: [{ name: "a", data: [null] }],
    schema: [{ name: "root", num_children: 1 }, {
      name: "a",
      type: "INT32",
      repetition_type: "OPTIONAL",
      logical_type: { type: "NULL" },
    }],
  };
  for (const value of ["x", true]) {
    const values = ["null", JSON.stringify(value), "null"];
    deepEqual(
      await jsonOf(
        nulls,
        { columnData: [{ name: "a", data: [value] }] },
        nulls,
      ),
      values.map((text) => `{"a":${text},"day":7}`),
    );
  }
});
