import { equal } from "node:assert/strict";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import type { PrintedRecord } from "./printed_record.ts";
import { TextSearch } from "./text_search.ts";

const EMPTY: PrintedRecord = {
  topic: "t",
  partition: 0,
  offset: 0,
  timestampMs: 0,
  timestampType: "CreateTime",
  leaderEpoch: 0,
  key: null,
  value: null,
  headers: [],
};

Deno.test("a search finds text that JSON has escaped, in the key, the value and headers", () => {
  const raw = String.raw;
  const cases: [stored: string, text: string, isFound: boolean][] = [
    [raw`{"name": "J\u00fcrgen"}`, "Jürgen", true],
    [raw`{"name": "J\u00DCRGEN"}`, "jürgen", true],
    [raw`{"name": "J\u00fcrgen"}`, raw`J\u00fcrgen`, true],
    [raw`{"name": "J\u00fcrgen"}`, "Jörgen", false],
    [raw` ["\ud83d\ude00 \u6771\u4eac"]`, "😀 東京", true],
    [raw`"https:\/\/example.com"`, "https://example", true],
    [raw`{"firm": "A\u0026B", "tel": "\u002B49"}`, "a&b", true],
    [raw`{"tel": "\u002B49"}`, "+49", true],
    [raw`{"said": "a \"b\"\nc"}`, 'a "b"\nc', true],
    [raw`["a\tb"]`, "a\tb", true],
    [raw`{"path": "C:\\new"}`, raw`C:\new`, true],
    ["\0\0\0\0\x07" + raw`{"name": "J\u00fcrgen"}`, "Jürgen", true],
    ['"Ju\u0308rgen"', "Jürgen", true],
    ['"Jürgen"', "Ju\u0308rgen", true],
    [raw`"Ju\u0308rgen"`, "Jürgen", true],
    [`"${raw`\u0000`.repeat(999)}${raw`\ud83d\ude00`}"`, "😀", true],
    // An escaped backslash starts no escape, and other text has no escapes.
    [raw`{"name": "J\\u00fcrgen"}`, "Jürgen", false],
    [raw`J\u00fcrgen`, "Jürgen", false],
    [raw`{"cut": "\u00f`, "ü", false],
  ];
  for (const [stored, text, isFound] of cases) {
    const value = encodeUtf8(stored), search = new TextSearch(text);
    for (
      const part of [{ value }, { key: value }, {
        headers: [{ key: "h", value }],
      }]
    ) {
      equal(search.isIn({ ...EMPTY, ...part }), isFound, `${text}: ${stored}`);
    }
  }
});

Deno.test("a search passes millions of consecutive escapes", () => {
  const value = encodeUtf8(`"${String.raw`\u0000`.repeat(1_500_000)}\\u00fc"`);
  equal(new TextSearch("ü").isIn({ ...EMPTY, value }), true);
});
