// Values that Avro's types cannot hold unchanged.

import { equal, throws } from "node:assert/strict";
import { exactJsonText, parseExactJson } from "../exact_json.ts";
import { parseSchema } from "../parse_schema.ts";

function roundTrip(
  type: unknown,
  json: string,
  style: "plain" | "sql" = "plain",
): string {
  const schema = parseSchema({
    kind: "AVRO",
    text: JSON.stringify(type),
    references: new Map(),
  });
  const options = { style, isFramed: true };
  return schema.decoder(options)(schema.encoder(options)(parseExactJson(json)));
}

Deno.test("a bare number goes to the first branch that keeps its digits", () => {
  const cases = [
    [["float", "double"], "0.1", "float"],
    [["float", "double"], "0.1234567890123", "double"],
    [["float", "long"], "16777217", "long"],
    [["double", "long"], "7", "double"],
    [["double", "long"], "9007199254740993", "long"],
  ] as const;
  for (const [union, json, branch] of cases) {
    equal(roundTrip(union, json), `{"${branch}":${json}}`);
  }
});

Deno.test("floating-point numbers do not overflow, and zero keeps its sign", () => {
  throws(() => roundTrip("float", "1e39"), /range of float/);
  throws(() => roundTrip("double", "1e999"), /range of double/);
  for (const type of ["float", "double"]) {
    equal(roundTrip(type, "-0"), "-0.0");
    for (const json of ['"Infinity"', "-0.0", "0"]) {
      equal(roundTrip(type, json), json);
    }
  }
});

Deno.test("an unpaired surrogate is never written as invalid UTF-8", () => {
  throws(() => roundTrip("string", '"\\ud800"'), /unpaired/);
  throws(
    () => roundTrip({ type: "map", values: "int" }, '{"\\ud800":1}'),
    /unpaired/,
  );
  equal(roundTrip("string", '"\\ud800"', "sql"), '"\ufffd"');
});

Deno.test("values around the size of the encoder's buffer are whole", () => {
  const type = { type: "array", items: ["string", "long"] };
  for (let size = 16_360; size < 16_390; size++) {
    const json = `[{"string":"${
      "x".repeat(size)
    }"},{"long":-9223372036854775807},{"long":1}]`;
    equal(roundTrip(type, json), json);
  }
});

Deno.test("a number keeps its text wherever it stands in the JSON", () => {
  for (
    const number of [
      "9007199254740993",
      "-1.50",
      "10.0",
      "1e3",
      "-12.5E-1",
      "0.0000001",
      "0.12345678901234567891",
    ]
  ) {
    for (const form of ["N", " N", "[N]", "[1,\n\tN]", '{"a": N}']) {
      const json = form.replace("N", number);
      equal(exactJsonText(parseExactJson(json)), json.replaceAll(/\s/g, ""));
    }
  }
});
