import { equal } from "node:assert/strict";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { createStatement, inferSource } from "./infer_columns.ts";

/** The columns inferred from JSON objects. */
function columnsOf(...values: readonly string[]): string {
  const samples = values.map((value) => ({
    key: null,
    value: encodeUtf8(value),
  }));
  const statement = createStatement(inferSource("T", "t", samples));
  return /^CREATE STREAM T \((.*)\) WITH/.exec(statement)![1];
}

Deno.test("columns are those of all samples, in types that hold them all", () => {
  const cases: [columns: string, ...values: string[]][] = [
    ["A BIGINT, B STRING", '{"a":1}', '{"b":"x","a":2}'],
    ["A DOUBLE", '{"a":1}', '{"a":1.5}'],
    ["A STRING", '{"a":1}', '{"a":"x"}'],
    ["A STRING", '{"a":null}'],
    ["A BOOLEAN", '{"a":null}', '{"a":true}'],
    ["A ARRAY<BIGINT>", '{"a":[]}', '{"a":[1,null]}'],
    ["A STRUCT<X BIGINT, Y STRING>", '{"a":{"x":1}}', '{"a":{"y":"z"}}'],
    ["A MAP<STRING, STRING>", '{"a":{}}'],
    ["A STRUCT<X BIGINT>", '{"a":{}}', '{"a":{"x":1}}'],
    // The same field in a different case, unless a record has both.
    ["ID BIGINT", '{"id":1}', '{"ID":2}'],
    ["`id` BIGINT, ID STRING", '{"id":1,"ID":"x"}', '{"id":2}'],
    ["`a b` BIGINT, `SELECT` BIGINT", '{"a b":1,"select":1}'],
    ["ROWTIME_ BIGINT", '{"rowtime":1}'],
    ["VALUE STRING", "no json", '{"a":1}'],
  ];
  for (const [columns, ...values] of cases) {
    equal(columnsOf(...values), columns);
  }
});
