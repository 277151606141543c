// Parses the durations and timestamps that users type.

import { readDateTime, type TimeReading } from "./date_time.ts";

const UNIT_MS: { readonly [unit: string]: number } = {
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
};

/**
 * Parses `1h30m`, `500ms`, `7d` or ISO 8601's `PT1H30M`, `P7D`.
 *
 * ```ts
 * import { strictEqual } from "node:assert/strict";
 * import { parseDuration } from "./time_expression.ts";
 *
 * strictEqual(parseDuration("1h30m"), 5_400_000);
 * strictEqual(parseDuration("PT1H"), 3_600_000);
 * strictEqual(parseDuration("soon"), null);
 * ```
 *
 * @returns Milliseconds; `null` for anything else.
 */
export function parseDuration(text: string): number | null {
  const iso =
    /^P(?:(\d+)W)?(?:(\d+)D)?(?:T(?=\d)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/i
      .exec(text);
  if (iso !== null) {
    const units = ["w", "d", "h", "m", "s"];
    if (iso.slice(1).every((part) => part === undefined)) return null;
    return Math.round(units.reduce(
      (sum, unit, index) => sum + Number(iso[index + 1] ?? 0) * UNIT_MS[unit],
      0,
    ));
  }
  if (!/^(\d+(\.\d+)?(ms|[smhdw]))+$/.test(text)) return null;
  let sum = 0;
  for (const [, count, unit] of text.matchAll(/(\d+(?:\.\d+)?)(ms|[smhdw])/g)) {
    sum += Number(count) * UNIT_MS[unit];
  }
  return Math.round(sum);
}

/**
 * Smaller numbers are seconds since 1970. The limit is in the year 5138 as seconds, and
 * in 1973 as milliseconds.
 */
const SECONDS_LIMIT = 1e11;

/** From here on (the year 2286), a number is not a plausible record timestamp in milliseconds. */
const MILLISECONDS_LIMIT = 1e13;

/** Formats a timestamp for messages. */
export function formatMoment(timestampMs: number): string {
  const time = new Date(timestampMs);
  return Number.isNaN(time.getTime())
    ? `${timestampMs} ms after 1970`
    : time.toISOString().replace(".000Z", "Z");
}

/** How to write a time, for messages. */
export const TIME_FORMS =
  "write 2026-12-17T11:00:00Z, seconds (10 digits) or milliseconds " +
  "(13 digits) since 1970, or a time before now as -1h30m";

/**
 * Parses a point in time: milliseconds or seconds since 1970, a date or date and time
 * (`date_time.ts`; UTC unless it has a zone), or a duration before now, with or without a
 * minus.
 *
 * @returns Milliseconds since 1970; `null` for anything else.
 */
export function parseTime(text: string, nowMs: number): number | null {
  const reading = readTime(text, nowMs);
  return "reason" in reading ? null : reading.timestampMs;
}

/** Like `parseTime`, but also reports why a text is invalid. */
export function readTime(text: string, nowMs: number): TimeReading {
  const durationMs = /^\s*\d+\s*$/.test(text)
    ? null
    : parseDuration(text.trim().replace(/^-/, ""));
  return durationMs === null
    ? readMoment(text, nowMs)
    : { timestampMs: nowMs - durationMs };
}

/** Like `readTime`, without durations. */
export function readMoment(text: string, nowMs: number): TimeReading {
  const trimmed = text.trim();
  if (/^\d+$/.test(trimmed)) return readDigits(trimmed, nowMs);
  // Seconds with a fraction, as programs print the clock.
  const clock = /^(\d{10})\.(\d{1,9})$/.exec(trimmed);
  if (clock !== null) {
    const ms = clock[2].padEnd(3, "0").slice(0, 3);
    return { timestampMs: Number(clock[1] + ms) };
  }
  return readDateTime(trimmed) ?? { reason: "this is not a valid time" };
}

// Plain digits may also be a date without separators: `date +%Y%m%d%H%M%S`. Ambiguous
// input is rejected, because the two readings are years apart.
function readDigits(digits: string, nowMs: number): TimeReading {
  const date = readDateTime(digits);
  if (date !== null) return date;
  const count = Number(digits);
  const timestampMs = count < SECONDS_LIMIT ? count * 1000 : count;
  if (timestampMs >= MILLISECONDS_LIMIT && digits.length > 13) {
    return { reason: `${digits.length} digits are neither a date nor a time` };
  }
  return mayBeDate(digits, timestampMs > nowMs)
    ? { reason: "this may be a date as well as a number of seconds" }
    : { timestampMs };
}

/** Whether digits look like a partial date, or like a date with a two-digit year. */
function mayBeDate(digits: string, isFuture: boolean): boolean {
  const size = digits.length;
  if (size === 6 || size === 8) return true;
  if (size >= 4 && size <= 9) return /^(19|20)/.test(digits);
  // 2026121711 and 2612171100 are also valid as seconds, but in future years.
  if (size === 10 && isFuture) {
    return isDate(`${digits}00`) || isDate(`20${digits}`);
  }
  return size === 12 && isDate(`20${digits}`);
}

function isDate(digits: string): boolean {
  const date = readDateTime(digits);
  return date !== null && "timestampMs" in date;
}
