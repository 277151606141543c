import {
  deepEqual,
  doesNotThrow,
  equal,
  rejects,
  throws,
} from "node:assert/strict";
import * as fc from "fast-check";
import { encodeLatin1 } from "../base/bytes.ts";
import { bodyLines } from "./body_text.ts";
import { checkJsonShape, JSON_BODY_LIMITS, jsonBodyText } from "./json_body.ts";

const nested = (depth: number, inner = "") =>
  "[".repeat(depth) + inner + "]".repeat(depth);

function depthOf(value: unknown): number {
  return typeof value === "object" && value !== null
    ? 1 + Math.max(0, ...Object.values(value).map(depthOf))
    : 0;
}

Deno.test("a JSON body is limited in size and in the number of values", async () => {
  const read = (text: string) =>
    jsonBodyText(ReadableStream.from([new TextEncoder().encode(text)]));
  const schema = JSON.stringify({ schema: '"'.repeat(900_000) });
  equal(await read(schema), schema);
  await rejects(
    read(" ".repeat(JSON_BODY_LIMITS.sizeBytes + 1)),
    /more than 2097152 bytes/,
  );
  await rejects(
    read(`[${"{},".repeat(10_000)}{}]`),
    /more than 20000 JSON values/,
  );
});

Deno.test("a body in another encoding is rejected with its line", async () => {
  const body = (...chunks: string[]) =>
    ReadableStream.from(chunks.map((each) => encodeLatin1(each)));
  const lines = (...chunks: string[]) =>
    Array.fromAsync(bodyLines(body(...chunks)));
  const error = { name: "EncodingError", line: 2 };
  await rejects(jsonBodyText(body('{\n"a":"Zoë"}')), error);
  await rejects(lines("{}\n", '{"a":"Zoë"}\n'), error);
  await rejects(lines("{}\n\xc3"), error);
  deepEqual((await lines("Zo\xc3", "\xab\n")).flat(), ["Zoë"]);
});

Deno.test("the nesting limit is exact, whatever the strings contain", async () => {
  const text = fc.string({ unit: fc.constantFrom(...'[]{},"\\a') });
  const values = fc.oneof(fc.jsonValue(), fc.dictionary(text, fc.array(text)));
  await fc.assert(fc.property(values, (value) => {
    const capacity = JSON_BODY_LIMITS.depth - depthOf(value);
    doesNotThrow(() => checkJsonShape(nested(capacity, JSON.stringify(value))));
    throws(
      () => checkJsonShape(nested(capacity + 1, JSON.stringify(value))),
      /levels of nesting/,
    );
  }));
});
