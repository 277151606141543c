// Large schemas of ordinary shapes work, and shapes with quadratic costs are rejected.

import { deepEqual, equal, throws } from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import libraries from "./libraries.cjs";
import { parseSchema } from "./parse_schema.ts";
import type { Schema, SchemaKind, ValidatorOptions } from "./schema.ts";

const list = <T>(length: number, each: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => each(index));
const lines = (count: number, each: (index: number) => string) =>
  list(count, each).join("\n");
const fields = (type: string) =>
  lines(1000, (i) => `${type} f${i} = ${i + 1};`);

function parse(kind: SchemaKind, schema: unknown, isBounded = true): Schema {
  const text = kind === "PROTOBUF"
    ? `syntax = "proto3"; ${schema}`
    : JSON.stringify(schema);
  return parseSchema({ kind, text, references: new Map() }, {
    isStrict: true,
    isBounded,
  });
}

Deno.test("a registry rejects costly shapes", () => {
  const { add } = libraries.protobufjs().Type.prototype;
  const cases: [SchemaKind, unknown, RegExp][] = [
    [
      "PROTOBUF",
      `message M { reserved ${list(3000, (i) => 2000 + i)}; ${
        fields("bool")
      } }`,
      /steps/,
    ],
    [
      "PROTOBUF",
      `enum E { ${lines(3000, (i) => `V${i} = ${i};`)} } message M { ${
        fields("E")
      } }`,
      /steps/,
    ],
    [
      "PROTOBUF",
      `message ${"M".repeat(30_000)} { ${fields("bool")} }`,
      /steps/,
    ],
    ["PROTOBUF", lines(3000, (i) => `option (o${i}).a = 1;`), /steps/],
    ["PROTOBUF", lines(30_001, (i) => `message M${i} {}`), /more than 30000/],
    ["PROTOBUF", '"\\'.repeat(100), /no closing quote/],
    [
      "PROTOBUF",
      "message M { optional bool a = 1; oneof o { bool b = 1; } }",
      /duplicate id 1/,
    ],
    ["JSON", { dependencies: { a: list(2000, (i) => `name${i}`) } }, /steps/],
    ["AVRO", { type: "fixed", size: 1, name: "n".repeat(1001) }, /full name/],
  ];
  for (const [kind, schema, message] of cases) {
    throws(() => parse(kind, schema), message);
  }
  parse("PROTOBUF", cases[0][1], false);
  equal(libraries.protobufjs().Type.prototype.add, add);
});

Deno.test("many messages and alternatives stay within the limits", () => {
  const cases: [SchemaKind, unknown][] = [
    [
      "PROTOBUF",
      `package a.b; ${lines(2000, (i) => `message M${i} { b.M${i} f = 1; }`)}`,
    ],
    ["JSON", { anyOf: list(700, (i) => ({ const: i })) }],
  ];
  for (const each of cases) {
    deepEqual(parse(...each).incompatibilities(parse(...each)), []);
  }
});

Deno.test("nested Avro defaults are checked once, and must not contain themselves", () => {
  const record = (level: number, ...types: unknown[]) => ({
    type: "record",
    name: `R${level}`,
    fields: types.map((type, i) => ({ name: `f${i}`, type, default: {} })),
  });
  parse(
    "AVRO",
    list(30, (i) => i).reduce(
      (inner, i) => record(i + 1, inner, `R${i}`),
      record(0),
    ),
  );
  throws(() => parse("AVRO", record(0, "R0")), /too deeply nested/);
});

Deno.test("validation does not expand a value", () => {
  const options = {} as ValidatorOptions;
  const items = { type: "enum", name: "E", symbols: ["s".repeat(100_000)] };
  const symbols = Uint8Array.of(0x80, 0x80, 1, ...new Uint8Array(8193));
  parse("AVRO", { type: "array", items }).validator(options)(symbols);
  const objects = encodeUtf8(`[${"{},".repeat(500_000)}0]`);
  throws(
    () => parse("JSON", {}).validator(options)(objects),
    /1000000 JSON values/,
  );
});
