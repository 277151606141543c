// Values that Avro's types cannot hold unchanged.

import { equal, throws } from "node:assert/strict";
import { parseExactJson } from "../exact_json.ts";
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
