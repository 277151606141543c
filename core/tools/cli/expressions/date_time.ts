// Parses calendar dates and times as written by people, programs and `date`.
//
//   2026-12-17   2026-12-17T11:00   2026-12-17 11:00:00.250 +01:00     ISO 8601
//   20261217     202612171100       20261217T110000Z                   without separators
//   Thu, 17 Dec 2026 11:00:00 +0000                                    date -R
//   Thu Dec 17 11:00:00 UTC 2026                                       date
//
// A time without a zone is UTC. An invalid date or time is rejected, never rounded to a
// valid one.

import {
  isoDateParts,
  momentOf,
  type TimeReading,
} from "../../../platform/base/iso_date.ts";

export type { TimeReading };

const ZONE = String.raw`(?: ?(Z|UTC|GMT|[+-]\d{2}(?::?\d{2})?))?`;
const DAY = "(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun)";
const MONTHS = "Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec";
const CLOCK = String.raw`(\d{1,2}):(\d{2})(?::(\d{2}))?`;

/** The forms besides ISO 8601, each with the names of its groups, in order. */
const FORMS: readonly [pattern: RegExp, groups: string][] = [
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
  const iso = isoDateParts(text);
  if (iso?.day !== undefined) return momentOf(iso);
  for (const [pattern, names] of FORMS) {
    const match = pattern.exec(text);
    if (match === null) continue;
    const found = names.split(" ").map((name, index) =>
      [name, match[index + 1]] as const
    );
    const { month, hour = "0", half, ...rest } = Object.fromEntries(found);
    return momentOf({
      ...rest,
      month: String(monthOf(month)),
      hour: String(hourOf(Number(hour), half)),
    });
  }
  return null;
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
