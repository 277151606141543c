import { equal, ok, throws } from "node:assert/strict";
import * as fc from "fast-check";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { parseCondition } from "./record_condition.ts";
import { RecordFields } from "../formats/record_fields.ts";
import { UsageError } from "../usage_error.ts";

const NOW_MS = Date.UTC(2026, 4, 1, 12);
const ORDER =
  '{"order":{"id":7,"sum":12.5,"big":9007199254740993,"zip":"01067","paid":true,"note":null},"tags":["a",2],"a.b":"größer"}';

function holds(text: string, value: string | null = ORDER): boolean | null {
  return parseCondition(text, NOW_MS)(
    new RecordFields({
      topic: "t",
      partition: 2,
      offset: 40,
      timestampMs: NOW_MS - 60_000,
      timestampType: "CreateTime",
      leaderEpoch: 0,
      key: encodeUtf8("42"),
      value: value === null ? null : encodeUtf8(value),
      headers: ["web", '{"v":3}'].map((text) => ({
        key: "x-via",
        value: encodeUtf8(text),
      })),
    }),
  );
}

Deno.test("conditions select the matching records", () => {
  for (
    const [yes, no] of [
      ["value.order.id == 7", "value.order.id == 8"],
      ["value.order.id=7.0", 'value.order.id == "7"'],
      ["value.order.sum >= 12.5", "value.order.sum > 12.5"],
      [
        "value.order.big == 9007199254740993",
        "value.order.big == 9007199254740992",
      ],
      ["value.order.zip == 01067", "value.order.zip == 1067"],
      ["value.order.paid == true", "value.order.paid == false"],
      ["value.order.note == null", "value.order.gone == null"],
      ["value.order.gone != 1", "value.order.gone <= 1"],
      ["value.order", "value.constructor"],
      ["value.tags[1] == 2", "value.tags[2]"],
      ["value.tags contains a", "value.tags contains b"],
      ['value["a.b"] contains öß', "value.a.b"],
      ["key == '42'", "key == null"],
      ["key == 42", "key == 42.0"],
      ["key != 4.2e1", "key != 42"],
      ["key != 042", "key == 42.000000000000000001"],
      ["key < 100", "key < '100'"],
      ["header.x-via == web", "header.x-via != web"],
      ["headers.x-via.v == 3", "header.other"],
      ["partition == 2 && offset <= 40", "partition == 2 and offset < 40"],
      ["timestamp > -2m", "timestamp > 2026-05-01T11:59:00Z"],
      [
        "key == 42 or key == 1 and key == 2",
        "(key == 42 or key == 1) and key == 2",
      ],
      ["NOT key == 1", "!(key == 42)"],
    ]
  ) {
    equal(holds(yes), true, yes);
    equal(holds(no), false, no);
  }
});

Deno.test("conditions distinguish null, empty and non-JSON values", () => {
  ok(
    holds("value == null", null) && !holds("value == null", "") &&
      !holds("value == null", "null"),
  );
  ok(
    holds("value == ''", "") && !holds("value == ''", null) &&
      !holds("value == 0", ""),
  );
  for (const value of [null, "", "text", '{"a":1']) {
    ok(!holds("value.a == 1", value));
  }
  ok(holds("value.a == 12.5", '{"a":"12.50"}'));
  ok(holds("value.a == 1", '\0\0\0\0\x07{"a":1}'));
});

Deno.test("contains finds what --grep finds", () => {
  for (
    const name of ["Müller", "MÜLLER", "Mu\u0308ller", String.raw`M\u00fcller`]
  ) {
    const value = `{"who":{"name":"${name}","id":4711},"all":["${name}"]}`;
    for (const text of ["Müller", "mu\u0308ller"]) {
      for (
        const field of ["value", "value.who", "value.who.name", "value.all"]
      ) {
        ok(holds(`${field} contains ${text}`, value), `${field}: ${value}`);
        ok(!holds(`${field} contains Möller`, value));
      }
    }
    ok(holds("value.who.id contains 71", value));
    ok(!holds("value.all contains ller", value));
    equal(holds("value.who.name == Mu\u0308ller", value), name !== "MÜLLER");
  }
  ok(
    holds(
      "value.a contains x",
      `{"a":${"[".repeat(1e5)}"x"${"]".repeat(1e5)}}`,
    ),
  );
});

Deno.test("a number with a comma is an error, and text with one is not", () => {
  for (
    const text of ["value.sum >= 100,5", "value.sum == 1,000", "key < 1.000,5"]
  ) {
    throws(() => holds(text), /is not a number: write it as 1234\.5, or quote/);
  }
  ok(holds("value.a == '100,5' and value.a contains 0,5", '{"a":"100,5"}'));
  ok(holds("value == 1,5", "1,5"));
});

Deno.test("a syntax error in a condition is reported with its position", async () => {
  throws(() => holds("value.id =="), /at column 12, got the end/);
  throws(() => holds("valeu.id == 1"), /no field "valeu".*value/);
  throws(() => holds("key == a b"), /and, or at column 10, got "b"/);
  throws(() => holds("header == 1"), /header\.NAME/);
  throws(() => holds("(".repeat(2000)), UsageError);
  const word = fc.constantFrom(
    ...'key value timestamp header . [ ] ( ) " \\ == < 7 a not or'.split(" "),
    " ",
  );
  await fc.assert(
    fc.property(fc.array(word), (words) => {
      try {
        return typeof holds(words.join("")) === "boolean";
      } catch (error) {
        return error instanceof UsageError;
      }
    }),
    { numRuns: 1000 },
  );
});
