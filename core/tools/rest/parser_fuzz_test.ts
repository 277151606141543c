// Fuzzes the REST server's parsers: each returns the right value, or fails with a status of 4xx.
// For a long run: KQ_FUZZ_ROUNDS=200000 scripts/test THIS_FILE

import * as fc from "fast-check";
import { deepEqual, equal } from "node:assert/strict";
import { decodeUtf8, encodeUtf8 } from "../../platform/base/bytes.ts";
import { fieldAt, JsonCursor } from "./json_cursor.ts";
import { parsePosition, positionText } from "./position.ts";
import { bodyOptions } from "./produce_body.ts";
import { parseProxyRequest, proxyFormatOf } from "./proxy_request.ts";
import { readOptions } from "./read_start.ts";
import { RestError } from "./rest_error.ts";
import { findRoute } from "./routes.ts";

const RUNS = { numRuns: Number(Deno.env.get("KQ_FUZZ_ROUNDS") ?? 1000) };
const PIECES = [
  ...'"\\{}[],:.-+eE0019 \n\t\0%&=@/é',
  "\\u",
  "null",
  "true",
  "__proto__",
  "%ff",
  "%7f",
];

/** The text with a few characters removed or inserted. */
function mutated(texts: fc.Arbitrary<string>): fc.Arbitrary<string> {
  const edit = fc.tuple(fc.nat(), fc.nat(2), fc.constantFrom("", ...PIECES));
  return fc.tuple(texts, fc.array(edit, { maxLength: 3 })).map((
    [text, edits],
  ) =>
    edits.reduce((text, [place, length, piece]) => {
      const at = place % (text.length + 1);
      return text.slice(0, at) + piece + text.slice(at + length);
    }, text).toWellFormed()
  );
}

/** `undefined` if the input is rejected. */
function attempt<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch (error) {
    if (error instanceof RestError && error.status < 500) return undefined;
    throw error;
  }
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

const documents = fc.tuple(fc.jsonValue({ stringUnit: "binary" }), fc.nat(2))
  .map(([value, indent]) => JSON.stringify(value, null, indent));

Deno.test("the cursor accepts exactly what JSON.parse does, and keeps the value", () => {
  fc.assert(
    fc.property(mutated(documents), (text) => {
      const compact = attempt(() => {
        const cursor = new JsonCursor(encodeUtf8(text)), json = cursor.json();
        cursor.end();
        return decodeUtf8(json);
      });
      deepEqual(
        compact === undefined ? undefined : JSON.parse(compact),
        parsed(text),
      );
      attempt(() => fieldAt(encodeUtf8(text), "0.a"));
    }),
    RUNS,
  );
  equal(
    attempt(() => new JsonCursor(encodeUtf8("[".repeat(1e6))).skip()),
    undefined,
  );
});

Deno.test("a produce request that is accepted has the records that JSON.parse finds", () => {
  const requests = fc.array(documents, { minLength: 1, maxLength: 3 }).map((
    values,
  ) =>
    `{"value_schema_id":1,"records":[${
      values.map((value) =>
        `{"partition":0,"key":"YQ==","value":${value},"headers":[{"name":"h","value":null}]}`
      )
    }]}`
  );
  fc.assert(
    fc.property(mutated(requests), (text) => {
      attempt(() => parseProxyRequest(encodeUtf8(text), "binary"));
      const request = attempt(() =>
        parseProxyRequest(encodeUtf8(text), "json")
      );
      if (request === undefined) return;
      deepEqual(
        request.records.map(({ value }) =>
          value && JSON.parse(decodeUtf8(value))
        ),
        JSON.parse(text).records.map(({ value = null }) => value),
      );
    }),
    RUNS,
  );
  fc.assert(
    fc.property(fc.uint8Array(), (bytes) => {
      attempt(() => parseProxyRequest(bytes, "json"));
    }),
    RUNS,
  );
});

Deno.test("paths, queries, positions and content types are parsed or rejected", () => {
  const position = "0:17,1:4@AAAAAAAAAAAAAAAAAAAAAB";
  const samples = fc.constantFrom(
    "/topics/a%2Eb/partitions/0/offsets",
    "/topics/t/records",
    "key_field=a.b&headers=x-a,x-b&encode=none",
    `offsets=${position}&from=2026-03-01T12:00+01:00&timeout=5s&limit=3&partitions=0,1&group=g`,
    "from=15m&timeout=0&decode=none",
    position,
    "application/vnd.kafka.json.v2+json; charset=utf-8",
  );
  fc.assert(
    fc.property(mutated(samples), (text) => {
      attempt(() => findRoute("GET", text));
      attempt(() => bodyOptions(text));
      attempt(() => proxyFormatOf(text));
      const options = attempt(() => readOptions(text, null, 1e12));
      if (options) {
        equal(
          Number.isSafeInteger(options.from) && options.timeoutMs >= 0,
          true,
        );
      }
      const found = attempt(() => parsePosition("offsets", text));
      if (found) {
        deepEqual(
          parsePosition("offsets", positionText(found)),
          found,
        );
      }
    }),
    RUNS,
  );
});
