// The JSON serde. `JSON.parse` rounds long numbers, and `JSON.stringify` writes NaN as null and
// a Map as {}. Here integers stay exact, a rounded fraction is reported, and a value that would
// be lost fails its record.

import { decodeUtf8, encodeUtf8 } from "../../platform/base/bytes.ts";
import { parseExactJson } from "../schemas/exact_json.ts";
import { settled } from "./operators/settled.ts";
import type { Serde } from "./serde.ts";
import { warnOnce } from "../../platform/host/node/warn_once.ts";
import { shortened } from "../schemas/errors.ts";

/** A double holds every number with at most 15 digits and an exponent below 100. */
const LONG_RUN = 16;
/** The lookarounds skip UUIDs and quoted ids, which would take the slow path for nothing. */
const LARGE_EXPONENT = /\d[eE][+-]?\d{3,}(?![\w"-])/;
const LONG_NUMBERS = /(?<![\w".])\d(?:[\d.]*[eE][+-]?\d+|[\d.]{15,})/g;
const INTEGER = /^-?\d+$/;
const READ_BACK_TOPIC = /-(changelog|repartition)$/;
const BIGINT_MARK = "\0bigint";
const MARKED_BIGINTS = /\{"\\u0000bigint":"(-?\d+)"\}/g;

/**
 * Any value that JSON can hold. An integer that a `number` would change is read as a `bigint`.
 *
 * @param options `round`: read every number as the nearest `number`, as `JSON.parse` does.
 */
export function json<T>(options: { readonly round?: boolean } = {}): Serde<T> {
  return {
    encode: (value, topic) => encodeUtf8(jsonText(value, topic)),
    decode(bytes) {
      const text = decodeUtf8(bytes);
      return options.round ||
          !hasLongRun(bytes) && !LARGE_EXPONENT.test(text) ||
          (text.match(LONG_NUMBERS) ?? []).every(survives)
        ? JSON.parse(text)
        : parseExactJson(text, exactNumber);
    },
  };
}

/** Whether there are `LONG_RUN` digits and points in a row. It skips most bytes, unlike a RegExp. */
function hasLongRun(bytes: Uint8Array): boolean {
  for (let end = LONG_RUN - 1; end < bytes.length;) {
    let at = end;
    // From "." to "9".
    while (bytes[at] >= 0x2e && bytes[at] <= 0x39) {
      if (end - --at === LONG_RUN) return true;
    }
    end = at + LONG_RUN;
  }
  return false;
}

function significantDigits(text: string): string {
  return text.replace(/e.*|\D/gi, "").replace(/^0+|0+$/g, "");
}

/** Other programs may print a double with more digits than it needs, as in 0.10000000000000001. */
function survives(text: string): boolean {
  const value = Number(text);
  if (String(value) === text) return true;
  if (INTEGER.test(text)) return Number.isSafeInteger(value);
  const digits = significantDigits(text);
  return digits === significantDigits(String(value)) ||
    digits ===
      significantDigits(value.toPrecision(Math.min(digits.length, 100)));
}

function exactNumber(text: string): number | bigint {
  if (survives(text)) return Number(text);
  if (INTEGER.test(text)) return BigInt(text);
  warnOnce(
    `serdes.json() reads the number ${shortened(text)} as ${Number(text)}: ` +
      "to keep all digits, send it as a string; to accept rounding, use serdes.json({ round: true })",
    "rounded number",
  );
  return Number(text);
}

function jsonText(value: unknown, topic: string): string {
  let text: string | undefined;
  try {
    text = JSON.stringify(value);
  } catch {
    // Any cause other than a bigint throws again.
    text = JSON.stringify(
      value,
      (_name, part) =>
        typeof part === "bigint" ? { [BIGINT_MARK]: String(part) } : part,
    )
      .replace(MARKED_BIGINTS, "$1");
  }
  if (text === undefined) {
    throw new TypeError(
      `expected a value that JSON can hold, got ${typeof value}`,
    );
  }
  if (!isPlain(value)) checkPart("", value, topic);
  return text;
}

/** The quick check for the usual value: only plain objects, arrays and finite numbers. */
function isPlain(value: unknown): boolean {
  if (typeof value === "number") return Number.isFinite(value);
  if (typeof value !== "object" || value === null) {
    return typeof value !== "function";
  }
  if (Array.isArray(value)) return value.every(isPlain);
  if (value.constructor !== Object || "toJSON" in value) return false;
  for (const key in value) {
    if (!isPlain((value as Record<string, unknown>)[key])) return false;
  }
  return true;
}

/** Rejects what JSON writes as null or {}, although it is something else. */
function checkPart(name: string, given: unknown, topic: string): void {
  if (given instanceof Date && READ_BACK_TOPIC.test(topic)) {
    warnOnce(
      `serdes.json() writes a Date to ${topic}, and the application reads it back as a string: ` +
        "store date.getTime() or date.toISOString() instead",
    );
  }
  const { toJSON } = (typeof given === "object" && given || {}) as {
    toJSON?: unknown;
  };
  const part = typeof toJSON === "function" ? toJSON.call(given, name) : given;
  if (typeof part === "number" && !Number.isFinite(part)) {
    throw new TypeError(
      `${
        name === "" ? "the value" : `the field "${name}"`
      } is ${part}, which JSON would store as null: ` +
        "check for missing fields and division by zero",
    );
  }
  if (typeof part !== "object" || part === null) return;
  if ((part instanceof Map || part instanceof Set) && part.size > 0) {
    throw new TypeError(
      "a Map or Set would lose its entries in JSON: use an object or an array",
    );
  }
  for (const key of Object.keys(settled(part))) {
    checkPart(key, part[key], topic);
  }
}
