// DATE, TIME and TIMESTAMP as ISO 8601 text and back, all in UTC.

import {
  isoDateParts,
  isoTimeParts,
  timestampOf,
} from "../../platform/base/iso_date.ts";

const DAY_MS = 86_400_000;
/** The calendar repeats every 400 years, also beyond the range of a `Date`. */
const CYCLE_DAYS = 146_097;

export function pad(value: number, width: number): string {
  if (value < 0) return `-${pad(-value, width)}`;
  return String(value).padStart(width, "0");
}

/** Consecutive values are mostly of one day. */
let lastDate = { days: 0, text: "1970-01-01" };

/** `2024-05-01` for days since 1970. */
export function dateText(days: number): string {
  if (days === lastDate.days) return lastDate.text;
  const date = new Date(days % CYCLE_DAYS * DAY_MS);
  const year = date.getUTCFullYear() + 400 * Math.trunc(days / CYCLE_DAYS);
  const text = `${pad(year, 4)}-${pad(date.getUTCMonth() + 1, 2)}-${
    pad(date.getUTCDate(), 2)
  }`;
  lastDate = { days, text };
  return text;
}

/** `09:30`, `09:30:05`, `09:30:05.007`: only as many parts as needed. */
export function timeText(ofDayMs: number): string {
  const hours = pad(Math.floor(ofDayMs / 3_600_000), 2);
  const minutes = pad(Math.floor(ofDayMs / 60_000) % 60, 2);
  const seconds = Math.floor(ofDayMs / 1000) % 60;
  const millis = ofDayMs % 1000;
  const rest = millis > 0
    ? `:${pad(seconds, 2)}.${pad(millis, 3)}`
    : seconds > 0
    ? `:${pad(seconds, 2)}`
    : "";
  return `${hours}:${minutes}${rest}`;
}

/** `2024-05-01T09:30:05.007` */
export function timestampText(timestampMs: number): string {
  const days = Math.floor(timestampMs / DAY_MS);
  const ofDayMs = timestampMs - days * DAY_MS;
  const time = `${pad(Math.floor(ofDayMs / 3_600_000), 2)}:${
    pad(Math.floor(ofDayMs / 60_000) % 60, 2)
  }:${pad(Math.floor(ofDayMs / 1000) % 60, 2)}.${pad(ofDayMs % 1000, 3)}`;
  return `${dateText(days)}T${time}`;
}

/** A timestamp with 3, 6 or 9 decimal places, the fewest that hold it. Such texts sort by time. */
export function preciseText(count: bigint, digits: number): string {
  const perMs = digits === 9 ? 1_000_000n : digits === 6 ? 1000n : 1n;
  const rest = (count % perMs + perMs) % perMs;
  const text = timestampText(Number((count - rest) / perMs));
  return rest === 0n
    ? text
    : text + String(rest).padStart(digits - 3, "0").replace(/000$/, "");
}

/** The nanoseconds since 1970 of a text that `parseTimestamp` accepts. */
export function parseNanos(text: string): bigint | null {
  const parts = isoDateParts(text.trim()), ms = timestampOf(parts);
  if (ms === null) return null;
  return BigInt(ms) * 1_000_000n +
    BigInt((parts!.fraction ?? "").slice(3).padEnd(6, "0"));
}

/** Whether a text is a date without a time of day. */
export function looksLikeDate(text: string): boolean {
  return /^\d{4}-\d\d-\d\d$/.test(text);
}

/** Whether a text begins with a date and a time of day. */
export function looksLikeTimestamp(text: string): boolean {
  return /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d/.test(text);
}

/** A text that sorts a time with any offset among other times. Other texts stay as they are. */
export function timeKey(text: string): string {
  if (/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{3})?Z?$/.test(text)) {
    return text.length > 20 ? text.slice(0, 23) : `${text.slice(0, 19)}.000`;
  }
  const nanos = /^\d{4}-\d\d-\d\d/.test(text) ? parseNanos(text) : null;
  return nanos === null ? text : preciseText(nanos, 9);
}

/**
 * A point in time, its smaller parts optional: `2024`, `2024-05-01T09`,
 * `2024-05-01T09:30:05.007+0200`.
 *
 * @returns `null` if the text is not a timestamp.
 */
export function parseTimestamp(text: string): number | null {
  return timestampOf(isoDateParts(text.trim()));
}

export function parseDate(text: string): number | null {
  const timestampMs = parseTimestamp(text);
  return timestampMs === null ? null : Math.floor(timestampMs / DAY_MS);
}

export function parseTime(text: string): number | null {
  return timestampOf(isoTimeParts(text.trim()));
}
