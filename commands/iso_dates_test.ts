// Every reader of ISO 8601 gives the same moment for a text, or rejects it.

import { deepEqual } from "node:assert/strict";
import { deliveryTimeOf } from "../core/coordinators/share/delivery_time.ts";
import { encodeUtf8 } from "../core/platform/base/bytes.ts";
import { parseTime } from "../core/processing/schemas/avro/logical_types.ts";
import { parseTimestamp } from "../core/processing/values/iso_time.ts";
import { parseTime as parseFlag } from "../core/tools/cli/expressions/time_expression.ts";

const READERS: readonly ((text: string) => number | null)[] = [
  parseTimestamp,
  (text) => parseFlag(text, 0),
  (text) =>
    deliveryTimeOf([{ key: "at", value: encodeUtf8(text) }], "at") || null,
  (text) => {
    try {
      return Number(parseTime(text, { form: "timestamp", digits: 3 }));
    } catch {
      return null;
    }
  },
];

Deno.test("SQL, flags, delivery times and Avro agree on ISO 8601", () => {
  const cases: [text: string, utc: string | null][] = [
    ["2024-05-01T09:30:05Z", "2024-05-01T09:30:05Z"],
    ["2024-05-01 09:30:05,25+02", "2024-05-01T07:30:05.250Z"],
    ["2024-05-01t09:30-0230", "2024-05-01T12:00:00Z"],
    ["2024-05-01T24:00:00z", "2024-05-02T00:00:00Z"],
    ["2024-05-01T09:30:05+99:99", null],
    ["2024-05-01T09:30:05+02:60", null],
    ["2024-02-30T09:30:05Z", null],
    ["2024-05-01T24:00:01Z", null],
  ];
  for (const [text, utc] of cases) {
    const expected = utc === null ? null : Date.parse(utc);
    deepEqual(
      READERS.map((read) => read(text)),
      READERS.map(() => expected),
      text,
    );
  }
});
