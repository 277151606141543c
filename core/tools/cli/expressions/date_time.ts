// Parses calendar dates and times as written by people, programs and `date`.
//
//   2026-12-17   2026-12-17T11:00   2026-12-17 11:00:00.250 +01:00     ISO 8601
//   20261217     202612171100       20261217T110000Z                   without separators
//   Thu, 17 Dec 2026 11:00:00 +0000                                    date -R
//   Thu Dec 17 11:00:00 UTC 2026                                       date
//
// A time without a zone is UTC. An invalid date or time is rejected, never rounded to a
// valid one.

/** A timestamp in milliseconds since 1970 UTC, or the reason why the text is invalid. */
export type TimeReading =
  | { readonly timestampMs: number }
  | { readonly reason: string };

const ZONE = String.raw`(?: ?(Z|UTC|GMT|[+-]\d{2}(?::?\d{2})?))?`;
const DAY = "(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun)";
const MONTHS = "Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec";
const CLOCK = String.raw`(\d{1,2}):(\d{2})(?::(\d{2}))?`;

/** Each pattern with the names of its groups, in order. */
const FORMS: readonly [pattern: RegExp, groups: string][] = [
  [
    new RegExp(
      String
        .raw`^(\d{4})-(\d{2})-(\d{2})(?:[T ](\d{2}):(\d{2})(?::(\d{2})(?:[.,](\d{1,9}))?)?${ZONE})?$`,
      "i",
    ),
    "year month day hour minute second fraction zone",
  ],
  [
    new RegExp(
      String
        .raw`^((?:19|20)\d{2})(\d{2})(\d{2})(?:T?(\d{2})(\d{2})(?:(\d{2})(?:[.,]?(\d{3}))?)?${ZONE})?$`,
      "i",
    ),
    "year month day hour minute second fraction zone",
  ],
  [
    new RegExp(
      String.raw`^(?:${DAY},? )?(\d{1,2}) (${MONTHS}) (\d{4}) ${CLOCK}${ZONE}$`,
      "i",
    ),
    "day month year hour minute second zone",
  ],
  [
    new RegExp(
      String
        .raw`^${DAY} (${MONTHS}) +(\d{1,2}) ${CLOCK}(?: (AM|PM))?${ZONE} (\d{4})$`,
      "i",
    ),
    "month day hour minute second half zone year",
  ],
];

/**
 * Parses a date, or a date and time.
 *
 * ```ts
 * import { deepEqual } from "node:assert/strict";
 * import { readDateTime } from "./date_time.ts";
 *
 * deepEqual(readDateTime("1970-01-02"), { timestampMs: 86_400_000 });
 * deepEqual(readDateTime("2026-02-30"), { reason: "there is no 2026-02-30" });
 * deepEqual(readDateTime("soon"), null);
 * ```
 *
 * @returns `null` if the text has none of these forms.
 */
export function readDateTime(text: string): TimeReading | null {
  for (const [pattern, names] of FORMS) {
    const match = pattern.exec(text);
    if (match === null) continue;
    const found = names.split(" ").map((name, index) =>
      [name, match[index + 1]] as const
    );
    return momentOf(Object.fromEntries(found));
  }
  return null;
}

type Fields = { readonly [name: string]: string | undefined };

function momentOf(fields: Fields): TimeReading {
  const { zone = "Z" } = fields;
  const [year, day, minute, second] = ["year", "day", "minute", "second"]
    .map((name) => Number(fields[name] ?? 0));
  const month = monthOf(fields.month!);
  const hour = hourOf(Number(fields.hour ?? 0), fields.half);
  const ms = Number((fields.fraction ?? "").padEnd(3, "0").slice(0, 3));
  // A day out of range rolls over into another month.
  const date = new Date(Date.UTC(2000, month - 1, day));
  date.setUTCFullYear(year, month - 1, day);
  if (date.getUTCMonth() !== month - 1 || date.getUTCDate() !== day) {
    return { reason: `there is no ${year}-${two(month)}-${two(day)}` };
  }
  // ISO 8601 has 24:00 for the end of a day.
  const isClock = minute < 60 && second < 60 &&
    (hour < 24 || (hour === 24 && minute + second + ms === 0));
  if (!isClock) {
    return { reason: `there is no ${two(hour)}:${two(minute)}:${two(second)}` };
  }
  const zoneMs = offsetOf(zone);
  if (zoneMs === null) return { reason: `there is no time zone ${zone}` };
  const clockMs = ((hour * 60 + minute) * 60 + second) * 1000 + ms;
  return { timestampMs: date.getTime() + clockMs - zoneMs };
}

function monthOf(text: string): number {
  const index = MONTHS.toLowerCase().split("|").indexOf(text.toLowerCase());
  return index === -1 ? Number(text) : index + 1;
}

/** Converts from a 12-hour clock; 13 PM stays out of range. */
function hourOf(hour: number, half: string | undefined): number {
  if (half === undefined) return hour;
  if (hour < 1 || hour > 12) return hour + 24;
  return hour % 12 + (half.toUpperCase() === "PM" ? 12 : 0);
}

/** A zone's offset from UTC in milliseconds; no zone is more than 14 hours off. */
function offsetOf(zone: string): number | null {
  const match = /^([+-])(\d{2}):?(\d{2})?$/.exec(zone);
  if (match === null) return 0;
  const minutes = Number(match[2]) * 60 + Number(match[3] ?? 0);
  if (minutes > 14 * 60 || Number(match[3] ?? 0) > 59) return null;
  return (match[1] === "-" ? -1 : 1) * minutes * 60_000;
}

function two(value: number): string {
  return String(value).padStart(2, "0");
}
