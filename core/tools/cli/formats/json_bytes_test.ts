import { deepEqual, throws } from "node:assert/strict";
import * as fc from "fast-check";
import { decodeUtf8, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { JsonObjectParser, JsonString } from "./json_bytes.ts";

const NAMES = ["a", "bc", "def", "defghijk"];

/** The common form of both parsers' results. */
function plain(value: unknown): unknown {
  if (value instanceof JsonString) return decodeUtf8(value.bytes());
  if (typeof value === "string") return value.toWellFormed();
  if (typeof value === "bigint") return Number(value);
  if (Array.isArray(value)) return Array.from(value, plain);
  if (!(value instanceof Object)) return value;
  return new Map(
    [...value instanceof Map ? value : Object.entries(value)].map((
      [name, item],
    ) => [plain(name), plain(item)]),
  );
}

function assertParsesAsRuntime(
  parser: JsonObjectParser,
  bytes: Uint8Array,
): void {
  let expected: Record<string, unknown>;
  try {
    expected = JSON.parse(decodeUtf8(bytes));
  } catch {
    return throws(() => parser.parse(bytes), SyntaxError);
  }
  deepEqual(
    plain(parser.parse(bytes)),
    NAMES.map((name) => plain(expected[name])),
  );
  deepEqual(
    parser.unknownName === null,
    Object.keys(expected).every((name) => NAMES.includes(name)),
  );
}

Deno.test("JsonObjectParser accepts and returns what JSON.parse does", async () => {
  const parser = new JsonObjectParser(NAMES);
  const values = fc.oneof(
    fc.json({ maxDepth: 2 }),
    fc.bigInt(-(2n ** 64n), 2n ** 64n).map(String),
    fc.integer().map(String),
    fc.string({
      unit: fc.constantFrom(
        "\\ud83d",
        "\\uDE00",
        "\\u0000",
        "\\n",
        "\\/",
        "\\\\",
        "é",
        "😀",
        "u",
      ),
    }).map((text) => `"${text}"`),
  );
  const objects = fc.array(
    fc.tuple(
      fc.constantFrom(
        '"a"',
        ' "bc"\t',
        '"\\u0061"',
        '"b"',
        '"bc"',
        '"def"',
        '"defghijk"',
        '"defghijx"',
      ),
      values,
    ),
    { maxLength: 3 },
  )
    .map((fields) => `{${fields.map((field) => field.join(":"))}}`);
  const typos = fc.array(
    fc.constantFrom(0, 0xff, ...encodeUtf8('"\\,:{}[]-+0.e \t')),
    { maxLength: 1 },
  );
  await fc.assert(
    fc.property(
      objects,
      fc.nat(),
      fc.nat(1),
      typos,
      (text, at, removedCount, typo) => {
        const whole = [...encodeUtf8(text)];
        const bytes = Uint8Array.from(
          whole.toSpliced(at % (whole.length + 1), removedCount, ...typo),
        );
        assertParsesAsRuntime(parser, bytes);
      },
    ),
    { seed: 1, numRuns: 3000 },
  );
});

Deno.test("JsonObjectParser reads every byte at every position of a word", () => {
  const parser = new JsonObjectParser(NAMES);
  for (const before of ["", "x", "é", "# ]", "\\", "x\\", '\\"\\', "xyz\\"]) {
    for (const after of ['"}', '#]\\n"}', "}"]) {
      for (let byte = 0; byte < 256; byte++) {
        assertParsesAsRuntime(
          parser,
          Uint8Array.of(
            ...encodeUtf8(`{"a":"${before}`),
            byte,
            ...encodeUtf8(after),
          ),
        );
      }
    }
  }
});

Deno.test("JsonObjectParser does not read past the end of a truncated line", () => {
  const whole = encodeUtf8(
    '{"a":null,"bc":[12,{"x":true}],"defghijk":"é\\n\\u00e9"} ',
  );
  // The first line decides the size of the buffer, and leaves its bytes there.
  for (let first = 0; first <= whole.length; first++) {
    for (let second = 0; second <= whole.length; second++) {
      const parser = new JsonObjectParser(NAMES);
      assertParsesAsRuntime(parser, whole.subarray(0, first));
      assertParsesAsRuntime(parser, whole.subarray(0, second));
    }
  }
});
