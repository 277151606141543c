import * as fc from "fast-check";
import { equal, throws } from "node:assert/strict";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { BIGINT, DOUBLE } from "../../values/sql_type.ts";
import { guessedReader, jsonReader, type ReadJson } from "./json_values.ts";

const read = (reader: ReadJson, text: string) =>
  reader(encodeUtf8(text), 0, text.length);

Deno.test("a DOUBLE has exactly the bits that JSON.parse returns", async () => {
  const reader = jsonReader(DOUBLE);
  await fc.assert(
    fc.property(
      fc.stringMatching(/^-?(0|[1-9]\d{0,9})(\.\d{1,9})?$/),
      (text) => equal(read(reader, text), JSON.parse(text)),
    ),
    { numRuns: 2000 },
  );
});

Deno.test("a column inferred as an integer rejects a fraction", () => {
  const reader = guessedReader({ name: "N", type: BIGINT });
  equal(read(reader, "2.0"), 2n);
  throws(() => read(reader, "-2.5"), /declare N as DOUBLE/);
});
