import { deepEqual, equal } from "node:assert/strict";
import { concatBytes, encodeUtf8 } from "../../platform/base/bytes.ts";
import {
  sessionKey,
  timePrefix,
  windowKey,
} from "../../processing/streams/stores/window_keys.ts";
import { Footprint, identityOf } from "./footprint.ts";

const MS = 1_800_000_000_000;

function record(key: string | Uint8Array, value: string, timestampMs = MS) {
  const bytes = typeof key === "string" ? encodeUtf8(key) : key;
  return { topic: "buys", key: bytes, value: encodeUtf8(value), timestampMs };
}

Deno.test("only a single equality names a customer", () => {
  const of = (...where: string[]) =>
    identityOf({ key: undefined, where, grep: [] });
  deepEqual(of("value.customer == 42"), {
    text: "42",
    isKey: false,
    field: "value.customer",
  });
  deepEqual(of('key=="a b"'), { text: "a b", isKey: true });
  for (
    const text of [
      "key != 1",
      "value.n >= 1",
      "key == null",
      "key == a or key == b",
      "offset == 1",
    ]
  ) {
    equal(of(text), null, text);
  }
  equal(of("key == a", "value.n == 1"), null);
});

Deno.test("a key is found inside every wrapper, and a longer key is not", () => {
  const footprint = new Footprint({ text: "ada", isKey: true });
  const wrapped = (text: string): Uint8Array[] => {
    const key = encodeUtf8(text), time = timePrefix(MS);
    const size = Uint8Array.of(0, 0, 0, key.length);
    return [
      key,
      encodeUtf8(`{"WHO":"${text}","DAY":1}`),
      concatBytes([key, time]),
      windowKey(key, MS, 3),
      sessionKey(key, MS, MS + 1),
      concatBytes([time, Uint8Array.of(1), key]),
      concatBytes([Uint8Array.of(0), time, key, size]),
      concatBytes([size, key, time]),
      concatBytes([Uint8Array.of(0, 0, 0, 1, 55), key]),
    ];
  };
  for (const text of ["ada", "ada-1234567", "adam"]) {
    for (const key of wrapped(text)) {
      equal(footprint.hasKeyOf(record(key, "")), text === "ada", `${key}`);
    }
  }
});

Deno.test("a copy under another key is found, but no record of another customer", () => {
  for (const [text, json] of [["ada", '"ada"'], ["42", "42"]]) {
    const footprint = new Footprint({ text, isKey: true });
    footprint.add(record(text, `{"who":${json},"home":"12 Elm Street"}`));
    const row = `[${json},"12 Elm Street"]`;
    equal(footprint.hasCopy(record("parcel", row), false), true);
    equal(footprint.hasCopy(record("parcel", row), true), false);
    equal(
      footprint.hasCopy(record("parcel", row, MS + 1), false),
      text === "ada",
    );
    equal(
      footprint.hasCopy(record("parcel", '[7,"3 Oak Lane",42]'), false),
      false,
    );
  }
});

Deno.test("in one millisecond, the order with the customer's number is no copy, and her payment is", () => {
  const footprint = new Footprint({
    text: "42",
    isKey: false,
    field: "value.who",
  });
  const int = (number: number) => Uint8Array.of(0, 0, 0, number);
  footprint.add(record(int(42), '{"id":7,"who":42,"home":"12 Elm Street"}'));
  footprint.add(record("7", '{"id":7,"who":42}'));
  footprint.addOther(record(int(9), '{"id":42,"who":9,"home":"3 Oak Lane"}'));
  equal(footprint.hasCopy(record(int(7), "[7,42]"), false), true);
  const other = record(int(42), '[42,9,"3 Oak Lane"]');
  equal(footprint.hasCopy(other, false), false);
  equal(footprint.isDisputed(other), true);
});
