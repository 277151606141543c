import { equal, throws } from "node:assert/strict";
import { SqlSession } from "../../testing/fixtures/sql_session.ts";
import { doubleText } from "./java_text.ts";
import { typeText } from "./sql_type.ts";

Deno.test("expressions have the types and results of SQL", () => {
  const session = new SqlSession();
  const results: readonly (readonly [string, string, string])[] = [
    ["1 + 2", "INTEGER", "3"],
    ["2147483647 + 1", "INTEGER", "null"],
    ["7 / 2", "INTEGER", "3"],
    ["-7 % 3", "INTEGER", "-1"],
    ["9223372036854775807 + 1", "BIGINT", "null"],
    ["-9223372036854775808", "BIGINT", "-9223372036854775808"],
    ["1.5 + 2.25", "DECIMAL(4, 2)", "3.75"],
    ["1.5 * 2.25", "DECIMAL(6, 3)", "3.375"],
    ["1.0 / 8", "DECIMAL(13, 12)", "0.125000000000"],
    ["1.0 / 3", "DECIMAL(13, 12)", "null"],
    ["5 % 1.5", "DECIMAL(2, 1)", "0.5"],
    ["0.05", "DECIMAL(3, 2)", "0.05"],
    ["1 + 1e0", "DOUBLE", "2.0"],
    ["1 / 0", "INTEGER", "null"],
    ["1e0 / 0", "DOUBLE", "Infinity"],
    ["'a' + 'b' || 'c'", "STRING", "abc"],
    ["NOT 1 = 2 AND TRUE", "BOOLEAN", "true"],
    ["1 + 2 * 3 = 7 OR FALSE", "BOOLEAN", "true"],
    ["2 BETWEEN 1 AND 3 AND 5 NOT IN (1, 2)", "BOOLEAN", "true"],
    ["'3' IN ('1', 3)", "BOOLEAN", "true"],
    ["CAST(NULL AS INT) = 1", "BOOLEAN", "false"],
    ["NOT (CAST(NULL AS INT) = 1)", "BOOLEAN", "true"],
    ["CAST(NULL AS INT) IS NOT DISTINCT FROM NULL", "BOOLEAN", "true"],
    ["CASE 2 WHEN 1 THEN 'a' WHEN 2 THEN 'b' END", "STRING", "b"],
    ["ARRAY['a', 'b'][-1]", "STRING", "b"],
    ["ARRAY[1, 2][3]", "INTEGER", "null"],
    ["ARRAY[1, '2.5']", "ARRAY<DECIMAL(11, 1)>", "[1.0, 2.5]"],
    ["MAP('k' := 5)['k']", "INTEGER", "5"],
    [
      "STRUCT(A := 1, `b` := 'x')",
      "STRUCT<`A` INTEGER, `b` STRING>",
      "Struct{A=1,b=x}",
    ],
    ["CAST(' yes ' AS BOOLEAN)", "BOOLEAN", "true"],
    ["CAST(2.5 AS DECIMAL(3, 0))", "DECIMAL(3, 0)", "3"],
    ["CAST(99.5 AS DECIMAL(2, 0))", "DECIMAL(2, 0)", "null"],
    ["CAST(-1.9e0 AS INT)", "INTEGER", "-1"],
    ["CAST(1e30 AS INT)", "INTEGER", "null"],
    ["CAST(4294967297 AS INT)", "INTEGER", "null"],
    ["CAST(1e10 AS STRING)", "STRING", "1.0E10"],
    [
      "CAST(CAST('2024-05-01T10:11:12.5' AS TIMESTAMP) AS TIME)",
      "TIME",
      "10:11:12.500",
    ],
    ["CAST('2024-02-30' AS DATE)", "DATE", "null"],
    [
      "CAST('2024-05' AS TIMESTAMP) < '2024-05-01T00:00+0100'",
      "BOOLEAN",
      "false",
    ],
    ["'100%' LIKE '%!%' ESCAPE '!'", "BOOLEAN", "true"],
    ["'a.c' LIKE 'a_c' AND 'abc' NOT LIKE 'a.c'", "BOOLEAN", "true"],
    ["'aXbXc' LIKE '%X%X%'", "BOOLEAN", "true"],
  ];
  for (const [expression, type, value] of results) {
    equal(typeText(session.compile(expression).type!), type, expression);
    equal(session.evaluate(expression), value, expression);
  }
});

Deno.test("invalid expressions are rejected with the reason", () => {
  const session = new SqlSession();
  const rejections: readonly (readonly [string, RegExp])[] = [
    ["1 + TRUE", /calculate 1 \(INTEGER\) \+ TRUE \(BOOLEAN\)/],
    ["1 = 'x'", /compare 1 \(INTEGER\) = 'x'/],
    ["1 = NULL", /1 IS NULL/],
    ["ARRAY[]", /CAST\(NULL AS STRING\)/],
    ["ARRAY[1, 'x']", /'x' is no INTEGER/],
    [
      "CASE WHEN TRUE THEN 1 ELSE 'x' END",
      /one type; these are INTEGER and STRING/,
    ],
    ["CASE WHEN 1 THEN 1 END", /1 is INTEGER, where a condition/],
    ["CAST(TRUE AS INT)", /TRUE is BOOLEAN, which cannot become INTEGER/],
    ["LENGHT('x')", /there is no function LENGHT/],
    ["LEN(1)", /LEN does not take \(INTEGER\), but: LEN\(STRING\) INT/],
    ["GREATEST(1, 9999999999)", /GREATEST does not take \(INTEGER, BIGINT\)/],
    ["STRUCT(A := 1, A := 2)", /two fields A/],
    ["(STRUCT(A := 1))->B", /no field B, only A/],
    ["9223372036854775808", /beyond what a BIGINT holds/],
  ];
  for (const [expression, message] of rejections) {
    throws(() => session.evaluate(expression), { message }, expression);
  }
});

Deno.test("doubleText() writes numbers as Java does", () => {
  const texts: readonly (readonly [number, string])[] = [
    [0, "0.0"],
    [-0, "-0.0"],
    [1, "1.0"],
    [0.001, "0.001"],
    [0.0001, "1.0E-4"],
    [9999999, "9999999.0"],
    [12345678.5, "1.23456785E7"],
    [5e-324, "4.9E-324"],
    [NaN, "NaN"],
  ];
  for (const [value, text] of texts) equal(doubleText(value), text);
});
