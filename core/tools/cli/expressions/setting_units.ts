// Units in the values of settings: `retention.ms=7d`, `max.message.bytes=5MB`. Commands convert
// them before they send a request, so they work with any Kafka.

import { parseRate } from "./rate_expression.ts";
import { parseDuration } from "./time_expression.ts";

type Units = readonly (readonly [name: string, size: number])[];

const TIME_KEY = /\.ms$/;
const SIZE_KEY =
  /\.bytes(\.per\.second)?$|(buffer|request)\.size$|^batch\.size$|\.memory$|throttled\.rate$/;
const TIME_UNITS: Units = [["d", 86_400_000], ["h", 3_600_000], ["m", 60_000], [
  "s",
  1000,
]];
const SIZE_UNITS: Units = [
  ["TiB", 2 ** 40],
  ["TB", 1e12],
  ["GiB", 2 ** 30],
  ["GB", 1e9],
  ["MiB", 2 ** 20],
  ["MB", 1e6],
  ["KiB", 2 ** 10],
  ["kB", 1e3],
];

/** The plain number for a value with a unit that fits the setting; any other text is unchanged. */
export function withoutUnit(key: string, text: string): string {
  if (!/[a-z]/i.test(text)) return text;
  const value = TIME_KEY.test(key)
    ? parseDuration(text.trim())
    : SIZE_KEY.test(key)
    ? parseRate(text)
    : null;
  return value !== null && value <= Number.MAX_SAFE_INTEGER
    ? String(Math.round(value))
    : text;
}

/** What to write in place of a number whose unit `withoutUnit` does not know; `null` for any other text. */
export function unitAdvice(key: string, text: string): string | null {
  const [, count, unit] = /^(\d+(?:\.\d+)?)\s*([a-z]+)$/i.exec(text) ?? [];
  if (unit === undefined) return null;
  if (TIME_KEY.test(key)) {
    return "write a time in ms, s, m (minutes), h, d or w, such as 7d";
  }
  if (!SIZE_KEY.test(key)) return null;
  const prefix = /^[kmgt]/i.exec(unit)?.[0].toUpperCase();
  return prefix === undefined
    ? "write a size such as 5MB or 1GiB"
    : `write ${count}${prefix}B or ${count}${prefix}iB`;
}

/** The value in the largest unit that is exact, so that it can be typed again. */
export function withUnit(key: string, text: string): string {
  if (!/^[1-9]\d{0,14}$/.test(text)) return text;
  const units = TIME_KEY.test(key)
    ? TIME_UNITS
    : SIZE_KEY.test(key)
    ? SIZE_UNITS
    : [];
  const unit = units.find(([, size]) => Number(text) % size === 0);
  return unit === undefined ? text : `${Number(text) / unit[1]}${unit[0]}`;
}
