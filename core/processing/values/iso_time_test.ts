// Dates and timestamps as text, far from 1970.

import { deepStrictEqual, strictEqual } from "node:assert";
import { dateText, parseTimestamp, timestampText } from "./iso_time.ts";

Deno.test("a date beyond the range of a JavaScript Date is printed", () => {
  deepStrictEqual(
    [2 ** 31 - 1, -(2 ** 31)].map(dateText),
    ["5881580-07-11", "-5877641-06-23"],
  );
});

Deno.test("a printed timestamp parses to the same value, also before the year 0", () => {
  strictEqual(dateText(-719_529), "-0001-12-31");
  for (let days = -2_000_000; days < 4_000_000; days += 997) {
    const timestampMs = days * 86_400_000 + 1234;
    strictEqual(parseTimestamp(timestampText(timestampMs)), timestampMs);
  }
});
