import { deepEqual, equal, match, throws } from "node:assert/strict";
import {
  type OffsetExpression,
  parseOffset,
  resolveOffset,
} from "./offset_expression.ts";
import {
  formatMoment,
  parseDuration,
  parseTime,
  readTime,
} from "./time_expression.ts";
import { parseTopicSpec } from "./topic_spec.ts";
import { UsageError } from "../usage_error.ts";

const NOW = Date.UTC(2024, 4, 1, 12);

Deno.test("parseOffset() parses every form", () => {
  const time = (timestampMs: number): OffsetExpression => ({
    kind: "time",
    timestampMs,
  });
  const cases: [text: string, expected: OffsetExpression][] = [
    ["earliest", { kind: "earliest" }],
    ["beginning", { kind: "earliest" }],
    ["Start", { kind: "earliest" }],
    ["oldest", { kind: "earliest" }],
    ["latest", { kind: "latest" }],
    ["end", { kind: "latest" }],
    ["newest", { kind: "latest" }],
    ["stored", { kind: "stored" }],
    ["0", { kind: "offset", offset: 0 }],
    ["42", { kind: "offset", offset: 42 }],
    ["-5", { kind: "beforeEnd", count: 5 }],
    ["+5", { kind: "afterStart", count: 5 }],
    ["@1700000000000", time(1_700_000_000_000)],
    ["@1700000000", time(1_700_000_000_000)],
    ["@2024-04-30", time(Date.UTC(2024, 3, 30))],
    ["@2024-04-30T10:30", time(Date.UTC(2024, 3, 30, 10, 30))],
    ["@2024-04-30 10:30:05", time(Date.UTC(2024, 3, 30, 10, 30, 5))],
    ["@2024-04-30T10:30:05.250Z", time(Date.UTC(2024, 3, 30, 10, 30, 5, 250))],
    ["@2024-04-30T10:30:00+02:00", time(Date.UTC(2024, 3, 30, 8, 30))],
    ["@2024-04-30T10:30:00-0530", time(Date.UTC(2024, 3, 30, 16))],
    ["@-10m", time(NOW - 600_000)],
    ["@-1h30m", time(NOW - 5_400_000)],
    ["@-7d", time(NOW - 7 * 86_400_000)],
    ["@PT1H", time(NOW - 3_600_000)],
    ["@-P1DT1S", time(NOW - 86_401_000)],
  ];
  for (const [text, expected] of cases) {
    deepEqual(parseOffset(text, NOW), expected, text);
  }
});

Deno.test("parseOffset() rejects invalid expressions", () => {
  const cases = [
    "",
    "x",
    "1.5",
    "--5",
    "@",
    "@yesterday",
    "@2024-13-01",
    "@2024-02-30T25:00",
    "99999999999999999",
    "toString",
    "@P",
    "@PT",
    "@1x",
  ];
  for (const text of cases) {
    throws(() => parseOffset(text, NOW), UsageError, text);
  }
});

Deno.test("parseTime() treats short numbers as seconds", () => {
  equal(parseTime("0", NOW), 0);
  equal(parseTime("99999999999", NOW), 99_999_999_999_000);
  equal(parseTime("100000000000", NOW), 100_000_000_000);
  equal(parseDuration("1.5h"), 5_400_000);
  equal(parseDuration("90"), null);
});

Deno.test("readTime() parses dates as programs write them", () => {
  const moment = "2026-12-17T11:00:00Z";
  const cases: [text: string, moment: string][] = [
    ["20261217110000", moment],
    ["202612171100", moment],
    ["20261217110000250", "2026-12-17T11:00:00.250Z"],
    ["20261217T110000Z", moment],
    ["20261217T1200+0100", moment],
    ["20261217", "2026-12-17T00:00:00Z"],
    ["2026-12-17 11:00:00 UTC", moment],
    ["2026-12-17 12:00:00 +0100", moment],
    ["2026-12-17T11:00:00,250999999+00:00", "2026-12-17T11:00:00.250Z"],
    ["2026-12-17T24:00", "2026-12-18T00:00:00Z"],
    ["2024-02-29", "2024-02-29T00:00:00Z"],
    [" 2026-12-17T11:00\r\n", moment],
    ["Thu, 17 Dec 2026 11:00:00 +0000", moment],
    ["Thu, 17 Dec 2026 11:00:00 GMT", moment],
    ["Thu Dec 17 11:00:00 UTC 2026", moment],
    ["Sat Dec  5 01:02:03 PM UTC 2026", "2026-12-05T13:02:03Z"],
    ["Sat Dec  5 12:02:03 AM UTC 2026", "2026-12-05T00:02:03Z"],
    ["1714521600", "2024-05-01T00:00:00Z"],
    ["1714521600000", "2024-05-01T00:00:00Z"],
    ["1714521600.123456789", "2024-05-01T00:00:00.123Z"],
  ];
  for (const [text, expected] of cases) {
    const reading = readTime(text, NOW);
    equal("reason" in reading ? reading.reason : "", "", text);
    equal(formatMoment(parseTime(text, NOW)!), expected, text);
  }
});

Deno.test("readTime() rejects nonexistent and ambiguous dates", () => {
  const cases: [text: string, reason: RegExp][] = [
    ["2026-02-30", /no 2026-02-30/],
    ["2026-02-30T00:00:00", /no 2026-02-30/],
    ["20260230000000", /no 2026-02-30/],
    ["2023-02-29", /no 2023-02-29/],
    ["2026-12-17T25:00", /no 25:00:00/],
    ["2026-12-17T24:01", /no 24:01:00/],
    ["2026-12-17T23:59:60Z", /no 23:59:60/],
    ["2026-12-17T11:00+25:00", /no time zone \+25:00/],
    ["Sat Dec  5 13:02:03 PM UTC 2026", /no 37:02:03/],
    ["2026", /may be a date/],
    ["202612", /may be a date/],
    ["261217", /may be a date/],
    ["17122026", /may be a date/],
    ["2026351", /may be a date/],
    ["2026121711", /may be a date/],
    ["2612171100", /may be a date/],
    ["261217110000", /may be a date/],
    ["17145216000000", /14 digits/],
    ["1714521600000000", /16 digits/],
    ["1714521600000000000", /19 digits/],
    ...[
      "2026-W51",
      "2026-W51-4",
      "2026-351",
      "2026/12/17",
      "12/17/2026",
      "17.12.2026",
      "2026-12",
      "1,714,521,600",
      "11:00",
      "Thu Dec 17 11:00:00 CET 2026",
      "+1d",
      "-1M",
      "P1M",
      "P1DT",
      "@1714521600",
      "now",
      "",
    ].map((text): [string, RegExp] => [text, /is not a valid time/]),
  ];
  for (const [text, reason] of cases) {
    const reading = readTime(text, NOW);
    match("reason" in reading ? reading.reason : "taken", reason, text);
    equal(parseTime(text, NOW), null);
  }
});

Deno.test("parseOffset() explains the time formats, and never requests a time before 1970", () => {
  throws(() => parseOffset("@2026121711", NOW), {
    name: "UsageError",
    message: 'expected a time, got "@2026121711": this may be a date as well ' +
      "as a number of seconds; write 2026-12-17T11:00:00Z, seconds " +
      "(10 digits) or milliseconds (13 digits) since 1970, or a time before " +
      "now as -1h30m",
  });
  // -1 and -2 are the end and the beginning, in a search by timestamps.
  for (const text of ["@1969-12-31T23:59:59.999Z", "@-9999w"]) {
    deepEqual(parseOffset(text, NOW), { kind: "time", timestampMs: 0 });
  }
});

Deno.test("resolveOffset() stays within the partition, except for an absolute offset", async () => {
  const lookup = {
    earliest: () => Promise.resolve(10),
    latest: () => Promise.resolve(20),
    atTime: (ms: number) => Promise.resolve(ms < 100 ? 15 : null),
    stored: () => Promise.resolve(null),
  };
  const cases: [expression: OffsetExpression, offset: number][] = [
    [{ kind: "earliest" }, 10],
    [{ kind: "latest" }, 20],
    [{ kind: "offset", offset: 3 }, 3],
    [{ kind: "beforeEnd", count: 4 }, 16],
    [{ kind: "beforeEnd", count: 40 }, 10],
    [{ kind: "afterStart", count: 4 }, 14],
    [{ kind: "afterStart", count: 40 }, 20],
    [{ kind: "time", timestampMs: 50 }, 15],
    [{ kind: "time", timestampMs: 500 }, 20],
    [{ kind: "stored" }, 10],
  ];
  for (const [expression, offset] of cases) {
    equal(await resolveOffset(expression, lookup), offset);
  }
});

Deno.test("parseTopicSpec() parses partitions after a colon", () => {
  const cases: [text: string, topic: string, partitions: number[] | null][] = [
    ["orders", "orders", null],
    ["orders:0", "orders", [0]],
    ["orders:2,0,2", "orders", [0, 2]],
    ["a.b_c-d:0-3,7", "a.b_c-d", [0, 1, 2, 3, 7]],
  ];
  for (const [text, topic, partitions] of cases) {
    deepEqual(parseTopicSpec(text), { topic, partitions });
  }
});

Deno.test("parseTopicSpec() rejects invalid names and partitions", () => {
  const cases = [
    "",
    ".",
    "..",
    "a/b",
    "ä",
    "a".repeat(250),
    "orders:",
    "orders:x",
    "orders:3-1",
    "orders:-1",
    "orders:0-9999999",
  ];
  for (const text of cases) throws(() => parseTopicSpec(text), UsageError);
});
