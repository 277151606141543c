import { deepStrictEqual, match, throws } from "node:assert/strict";
import {
  decodeHex,
  decodeUtf8,
  encodeHex,
  encodeUtf8,
} from "../../platform/base/bytes.ts";
import type { Serde } from "./serde.ts";
import { serdes } from "./serdes.ts";
import { streamsBuilder, testDriver } from "./mod.ts";
import { warningsOf } from "../../testing/fixtures/process_warnings.ts";

function check<T>(serde: Serde<T>, value: T, hex: string): void {
  deepStrictEqual(encodeHex(serde.encode(value, "t")), hex);
  deepStrictEqual(serde.decode(decodeHex(hex), "t"), value);
}

Deno.test("serdes write what Apache Kafka's own do", () => {
  check(serdes.string, "aä", "61c3a4");
  check(serdes.int32, -2, "fffffffe");
  check(serdes.long, 2 ** 40 + 1, "0000010000000001");
  check(serdes.long, -1, "ffffffffffffffff");
  check(serdes.bigint, -(2n ** 63n), "8000000000000000");
  check(serdes.bigint, 5n, "0000000000000005");
  check(serdes.double, 1.5, "3ff8000000000000");
  check(serdes.bytes, Uint8Array.of(1), "01");
  check(serdes.json<{ a: number }>(), { a: 1 }, "7b2261223a317d");
  check(
    serdes.timeWindowed(serdes.string, 10),
    { key: "a", startMs: 20, endMs: 30 },
    "610000000000000014",
  );
  check(
    serdes.sessionWindowed(serdes.string),
    { key: "a", startMs: 20, endMs: 25 },
    "6100000000000000190000000000000014",
  );
});

Deno.test("serdes reject values that they would change", () => {
  throws(() => serdes.int32.encode(2 ** 31, "t"), /whole number of 32 bits/);
  throws(() => serdes.long.encode(0.5, "t"), /serdes\.bigint takes more/);
  throws(
    () => serdes.long.decode(decodeHex("7fffffffffffffff"), "t"),
    /beyond 2\^53/,
  );
  throws(() => serdes.bigint.encode(2n ** 63n, "t"), /64 bits/);
  throws(() => serdes.json().encode(undefined, "t"), /JSON can hold/);
  for (const value of [new Set([1]), { a: [new Map([[1, 2]])] }]) {
    throws(() => serdes.json().encode(value, "t"), /would lose its entries/);
  }
  throws(() => serdes.int32.decode(decodeHex("00"), "t"), /expected 4 bytes/);
  throws(() => serdes.string.decode(decodeHex("ff"), "t"), TypeError);
});

Deno.test("the JSON serde keeps integers exact, and warns once of rounded fractions", () => {
  const json = serdes.json();
  const read = (text: string): unknown => json.decode(encodeUtf8(text), "t");
  for (
    const text of [
      '{"id":1234567890123456789,"a":[0.30000000000000004,null]}',
      "-9007199254740993",
      '"1.23456789012345678901"',
      "1e+300",
    ]
  ) {
    deepStrictEqual(decodeUtf8(json.encode(read(text), "t")), text);
  }
  deepStrictEqual(
    read(
      "[9007199254740993, 0.10000000000000001, 19.990000000000000000, 0.0, 1E2]",
    ),
    [9007199254740993n, 0.1, 19.99, 0, 100],
  );
  const warnings = warningsOf(() => {
    for (const text of ["99999999999999.99", "[1e400]", "1e-400"]) {
      deepStrictEqual(read(text), JSON.parse(text));
    }
  });
  deepStrictEqual(warnings.length, 1);
  match(warnings[0], /99999999999999.99 as 99999999999999.98/);
  deepStrictEqual(
    serdes.json({ round: true }).decode(encodeUtf8("9007199254740993"), "t"),
    2 ** 53,
  );
  throws(() => json.encode({ a: [{ total: NaN }] }, "t"), /"total" is NaN/);
  throws(() => json.encode(1 / 0, "t"), /the value is Infinity/);
});

Deno.test("a stored Date, a deleted aggregate and arithmetic on a bigint are explained", () => {
  const builder = streamsBuilder({
    key: serdes.string,
    value: serdes.json<number>(),
  });
  builder.stream("in").groupByKey().aggregate<unknown>({
    from: () => null,
    add: (_last, ns) => ns === 0 ? undefined : new Date(ns / 1e6),
    store: "latest",
    value: serdes.json(),
  }).toStream().to("out");
  const driver = testDriver(builder.build());
  const text = { key: serdes.string, value: serdes.string };
  const send = (ns: string): string =>
    warningsOf(() => driver.input("in", text).send("k", ns)).join();
  match(send("1000000"), /Date to test-latest-changelog/);
  match(send("0"), /returned undefined, which deletes/);
  deepStrictEqual(driver.output("out", text).read().map(({ value }) => value), [
    '"1970-01-01T00:00:00.001Z"',
    null,
  ]);
  throws(() => send("1700000000123456789"), /round: true/);
});
