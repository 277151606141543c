// Converts the text of a JSON number, but only if that does not round it.

import {
  type Decimal,
  powerOfTen,
  readDecimal,
  rescale,
} from "../../../processing/values/decimal.ts";

/** The limits keep the expansion of an exponent cheap. */
const NUMBER = /^-?(0|[1-9]\d{0,399})(\.\d{1,400})?([eE][+-]?\d{1,3})?$/;
const DOUBLE_DIGITS_MAX = 17;

/** @returns The number without its point; `null` if it has more decimal places. */
export function exactUnscaled(text: string, scale: number): bigint | null {
  const decimal = NUMBER.test(text) ? readDecimal(text) : null;
  if (decimal === null) return null;
  const unscaled = rescale(decimal.unscaled, decimal.scale, scale);
  return isEqual(decimal, { unscaled, scale }) ? unscaled : null;
}

/** @returns `null` unless the double prints as the same number, with the text's count of digits. */
export function exactDouble(text: string): number | null {
  const value = NUMBER.test(text) ? Number(text) : NaN;
  if (!Number.isFinite(value)) return null;
  if (String(value) === text) return value;
  const decimal = readDecimal(text)!;
  const digitCount = String(decimal.unscaled).replace(/^-|0+$/g, "").length;
  const prints = [String(value)];
  if (digitCount > 0 && digitCount <= DOUBLE_DIGITS_MAX) {
    prints.push(value.toPrecision(digitCount));
  }
  return prints.some((each) => isEqual(decimal, readDecimal(each)!))
    ? value
    : null;
}

function isEqual(a: Decimal, b: Decimal): boolean {
  const scale = Math.max(a.scale, b.scale);
  return a.unscaled * powerOfTen(scale - a.scale) ===
    b.unscaled * powerOfTen(scale - b.scale);
}
