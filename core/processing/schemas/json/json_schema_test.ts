// JSON Schemas: keywords, and the forms of `$ref`.

import { deepEqual, equal, throws } from "node:assert/strict";
import { parseSchema } from "../parse_schema.ts";

const PLAIN = { style: "plain", isFramed: true } as const;

function parse(json: object, files: Record<string, object> = {}) {
  const references = new Map(
    Object.entries(files).map(([name, file]) => [name, JSON.stringify(file)]),
  );
  return parseSchema({ kind: "JSON", text: JSON.stringify(json), references }, {
    isStrict: true,
  });
}

Deno.test("multipleOf is decimal", () => {
  const cases = [
    [0.01, [19.99, 0.07, -1.1, 0, 3, 1e21, 123456789012.34], [
      0.001,
      19.995,
      1e-30,
    ]],
    [20, [40, 1e3], [30, 0.2]],
  ] as const;
  for (const [multipleOf, valid, invalid] of cases) {
    const encode = parse({ multipleOf }).encoder(PLAIN);
    for (const value of valid) encode(value);
    for (const value of invalid) {
      throws(() => encode(value), {
        message: `must be a multiple of ${multipleOf}`,
      });
    }
  }
});

Deno.test("keywords of other dialects are allowed", () => {
  const encode = parse({
    id: "order",
    properties: { a: { nullable: true }, nullable: { const: { nullable: 1 } } },
    additionalProperties: false,
  }).encoder(PLAIN);
  encode({ a: 1, nullable: { nullable: 1 } });
  throws(() => encode({ nullable: {} }), /field nullable/);
});

Deno.test("validation and compatibility follow every form of $ref", () => {
  const $id = "https://example.com/root.json";
  const uses = ($ref: string) => ({ properties: { p: { $ref } } });
  const forms: ((type: string) => ReturnType<typeof parse>)[] = [
    (type) => parse({ ...uses("#a"), definitions: { x: { $id: "#a", type } } }),
    (type) => parse({ ...uses("#a"), $defs: { x: { $anchor: "a", type } } }),
    (type) => parse({ ...uses("#/$defs/a%20b"), $defs: { "a b": { type } } }),
    (type) =>
      parse({ $id, ...uses("a.json"), $defs: { x: { $id: "a.json", type } } }),
    (type) =>
      parse({ $id, ...uses(`${$id}#/$defs/x`), $defs: { x: { type } } }),
    (type) => parse({ $id, ...uses("a.json") }, { "a.json": { type } }),
    (type) =>
      parse({ $id, ...uses("a.json#/$defs/x") }, {
        "a.json": { $defs: { x: { type } } },
      }),
    (type) =>
      parse({ $id, ...uses("https://example.com/a.json") }, {
        "a.json": { type },
      }),
    (type) => parse(uses("urn:x:a"), { other: { $id: "urn:x:a", type } }),
  ];
  for (const form of forms) {
    const integer = form("integer");
    integer.encoder(PLAIN)({ p: 1 });
    throws(() => integer.encoder(PLAIN)({ p: "x" }), /field p/, `${form}`);
    deepEqual(form("number").incompatibilities(integer), [], `${form}`);
    equal(form("string").incompatibilities(integer)[0]?.path, "p", `${form}`);
  }
});

Deno.test("compatibility finds constraints beside and behind a $ref, and implied ones", () => {
  const $schema = "https://json-schema.org/draft/2020-12/schema";
  const $ref = "#/$defs/x";
  const $defs = { x: { type: "number" } };
  const oneOf = [{ type: "string" }, { type: "null" }];
  const cases: [wide: object, narrow: object][] = [
    [{ $ref }, { $ref, minimum: 2 }],
    [{ $ref, minimum: 1 }, { $ref, minimum: 2 }],
    [{ type: "number" }, { $ref, minimum: 2 }],
    [{ contains: { $ref } }, {
      contains: { $ref },
      $defs: { x: { type: "integer" } },
    }],
    [{ allOf: [{ oneOf }] }, { allOf: [{ oneOf: oneOf.slice(1) }] }],
  ];
  const accepts = (reader: object, writer: object) =>
    parse({ $schema, $defs, ...reader }).incompatibilities(
      parse({ $schema, $defs, ...writer }),
    ).length === 0;
  for (const [wide, narrow] of cases) {
    deepEqual(
      [
        accepts(wide, wide),
        accepts(narrow, narrow),
        accepts(wide, narrow),
        accepts(narrow, wide),
      ],
      [true, true, true, false],
      JSON.stringify(narrow),
    );
  }
  equal(accepts({ contains: {} }, { contains: {}, minContains: 0 }), false);
});

const STRING = { type: "string" }, NULL = { type: "null" };
const INTEGER = { type: "integer" }, NUMBER = { type: "number" };

function codesOf(reader: object, writer: object): string[] {
  return parse(reader).incompatibilities(parse(writer)).map(({ code }) => code);
}

function event(kind: string, more: object = {}): object {
  return {
    type: "object",
    properties: { kind: { const: kind }, ...more },
    required: ["kind"],
    additionalProperties: false,
  };
}

Deno.test("compatibility rejects a oneOf in which old values match two alternatives", () => {
  const natural = { ...INTEGER, minimum: 0 },
    short = { ...STRING, maxLength: 3 };
  const cases: [writer: object, reader: object, value: unknown][] = [
    [{ oneOf: [INTEGER, NULL] }, { oneOf: [INTEGER, NULL, NUMBER] }, 1],
    [STRING, { oneOf: [STRING, short] }, "a"],
    [{ oneOf: [NUMBER, natural] }, { oneOf: [NUMBER, INTEGER] }, -1],
    [event("a"), { oneOf: [event("a"), { type: "object" }] }, { kind: "a" }],
    [{ anyOf: [INTEGER, NUMBER] }, { oneOf: [INTEGER, NUMBER] }, 1],
    [
      { oneOf: [{ ...INTEGER, maximum: -1 }, natural] },
      { oneOf: [INTEGER, { ...NUMBER, minimum: 5 }] },
      5,
    ],
  ];
  for (const [writer, reader, value] of cases) {
    parse(writer).encoder(PLAIN)(value);
    throws(() => parse(reader).encoder(PLAIN)(value), /SchemaMismatchError/);
    equal(codesOf(reader, writer).length, 1, JSON.stringify(reader));
    deepEqual(codesOf(reader, reader), []);
  }
});

Deno.test("compatibility accepts changes of a oneOf that are not known to add an overlap", () => {
  const open = (name: string, more: object = {}): object => ({
    type: "object",
    properties: { [name]: { ...STRING, ...more } },
    required: [name],
  });
  const date = { ...STRING, format: "date" };
  const kinds = Array.from({ length: 300 }, (_, index) => `k${index}`);
  const cases: [writer: object, reader: object][] = [
    [STRING, { oneOf: [NULL, STRING] }],
    [{ oneOf: [INTEGER, NUMBER] }, { oneOf: [NUMBER, NULL, INTEGER] }],
    [{ oneOf: [open("a")] }, { oneOf: [open("a"), open("b")] }],
    [event("a"), { oneOf: [event("a"), open("b", { default: "" })] }],
    [date, { oneOf: [date, { ...STRING, format: "email" }] }],
    [
      { oneOf: kinds.map((kind) => event(kind)) },
      { oneOf: [...kinds, "new"].map((kind) => event(kind, { note: STRING })) },
    ],
  ];
  for (const [writer, reader] of cases) {
    deepEqual(codesOf(reader, writer), [], JSON.stringify(reader));
  }
});
