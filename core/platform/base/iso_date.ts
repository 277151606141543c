// The one parser of ISO 8601 dates and times. Its callers decide which parts they require.
//
//   2026   2026-12-17   2026-12-17T11   2026-12-17 11:00:00.250 +01:00
//
// An invalid date, time or zone is rejected, never rounded to a valid one.

/** The texts of a date and a time. The missing parts are the least. */
export interface DateParts {
  readonly year?: string;
  readonly month?: string;
  readonly day?: string;
  readonly hour?: string;
  readonly minute?: string;
  readonly second?: string;
  /** The decimal places of the second. */
  readonly fraction?: string;
  /** UTC if it is missing. */
  readonly zone?: string;
}

/** A timestamp in milliseconds since 1970 UTC, or the reason why the text is invalid. */
export type TimeReading =
  | { readonly timestampMs: number }
  | { readonly reason: string };

const CLOCK = String
  .raw`(\d{1,2})(?::(\d{1,2})(?::(\d{1,2})(?:[.,](\d{1,9}))?)?)?`;
/** After a date, `-02` would be a day. */
const ZONE = String.raw`Z|UTC|GMT|(?<=:.*)[+-]\d{2}|[+-]\d{2}:?\d{2}`;
const DATE_TIME = new RegExp(
  String
    .raw`^([+-]?\d{4,6})(?:-(\d{1,2})(?:-(\d{1,2})(?:[T ]${CLOCK})?)?)? ?(${ZONE})?$`,
  "i",
);
const TIME = new RegExp(`^${CLOCK}$`);

/** `null` if the text does not have the form of a date. */
export function isoDateParts(text: string): DateParts | null {
  const match = DATE_TIME.exec(text);
  if (match === null) return null;
  const {
    1: year,
    2: month,
    3: day,
    4: hour,
    5: minute,
    6: second,
    7: fraction,
    8: zone,
  } = match;
  return { year, month, day, hour, minute, second, fraction, zone };
}

/** A time of day with at least its minutes; `null` for any other text, and for `24:00`. */
export function isoTimeParts(text: string): DateParts | null {
  const [, hour, minute, second, fraction] = TIME.exec(text) ?? [];
  return minute === undefined || Number(hour) > 23
    ? null
    : { hour, minute, second, fraction };
}

/** The moment, without the digits beyond milliseconds. A time of day is one of 1970-01-01. */
export function momentOf(parts: DateParts): TimeReading {
  const year = Number(parts.year ?? 1970),
    month = Number(parts.month ?? 1),
    day = Number(parts.day ?? 1);
  const hour = Number(parts.hour ?? 0),
    minute = Number(parts.minute ?? 0),
    second = Number(parts.second ?? 0);
  const dayMs = utcMs(year, month, day);
  if (dayMs === null) {
    return { reason: `there is no ${year}-${two(month)}-${two(day)}` };
  }
  const { fraction = "0", zone = "Z" } = parts;
  // ISO 8601 has 24:00 for the end of a day.
  const isClock = minute < 60 && second < 60 &&
    (hour < 24 || hour === 24 && minute + second + Number(fraction) === 0);
  if (!isClock) {
    return { reason: `there is no ${two(hour)}:${two(minute)}:${two(second)}` };
  }
  const zoneMs = offsetMs(zone);
  if (zoneMs === null) return { reason: `there is no time zone ${zone}` };
  const clockMs = ((hour * 60 + minute) * 60 + second) * 1000 +
    Number(fraction.slice(0, 3).padEnd(3, "0"));
  return { timestampMs: dayMs + clockMs - zoneMs };
}

/** As `momentOf`; `null` if there are no parts, or they are invalid. */
export function timestampOf(parts: DateParts | null): number | null {
  const reading = parts && momentOf(parts);
  return reading !== null && "timestampMs" in reading
    ? reading.timestampMs
    : null;
}

/** The start of a day; `null` if the date is invalid. */
export function utcMs(year: number, month: number, day: number): number | null {
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  return date.getUTCMonth() === month - 1 && date.getUTCDate() === day
    ? date.getTime()
    : null;
}

/** A zone's offset from UTC; no zone is more than 14 hours off. */
function offsetMs(zone: string): number | null {
  if (zone[0] !== "+" && zone[0] !== "-") return 0;
  const minute = zone.length > 3 ? Number(zone.slice(-2)) : 0;
  const minutes = Number(zone.slice(1, 3)) * 60 + minute;
  if (minutes > 14 * 60 || minute > 59) return null;
  return (zone[0] === "-" ? -minutes : minutes) * 60_000;
}

function two(value: number): string {
  return String(value).padStart(2, "0");
}
