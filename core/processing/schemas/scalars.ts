// Converts single JSON or JavaScript values to what the Avro and Protobuf encoders take.

import { decodeBase64 } from "../../platform/base/bytes.ts";
import { type Decimal, readDecimal, rescale } from "../values/decimal.ts";
import { doubleText } from "../values/java_text.ts";
import { SchemaMismatchError, shortened } from "./errors.ts";
import { ExactNumber, isJsonMap, type JsonMap } from "./exact_json.ts";
import type { JsonStyle } from "./schema.ts";

/** The exponent is bounded, because `1e999999999` would take minutes to expand. */
const NUMBER = /^-?\d{1,1000}(\.\d{1,1000})?([eE][+-]?\d{1,3})?$/;
const NOT_FINITE = ["NaN", "Infinity", "-Infinity"];

export function mismatch(expected: string, got: unknown): SchemaMismatchError {
  return new SchemaMismatchError(`expected ${expected}, got ${describe(got)}`);
}

function describe(value: unknown): string {
  if (Array.isArray(value)) return "an array";
  if (value instanceof Uint8Array) return "bytes";
  if (isJsonMap(value)) return "an object";
  return typeof value === "string"
    ? JSON.stringify(shortened(value, 40))
    : shortened(scalarText(value), 40);
}

function scalarText(value: unknown): string {
  return value instanceof ExactNumber ? value.text : String(value);
}

export function isNumber(value: unknown): boolean {
  return typeof value === "number" || typeof value === "bigint" ||
    value instanceof ExactNumber;
}

/** Accepts a number, or its digits in a string. */
export function toDecimal(value: unknown, expected = "a decimal"): Decimal {
  const text = isNumber(value) || typeof value === "string"
    ? scalarText(value)
    : "";
  if (!NUMBER.test(text)) throw mismatch(expected, value);
  return readDecimal(text)!;
}

export interface IntegerType {
  readonly name: string;
  readonly bits: 32 | 64;
  readonly isSigned: boolean;
}

export function toInteger(
  value: unknown,
  { name, bits, isSigned }: IntegerType,
  style: JsonStyle,
): bigint {
  let integer: bigint;
  if (Number.isSafeInteger(value)) integer = BigInt(value as number);
  else {
    const { unscaled, scale } = toDecimal(value, name);
    integer = rescale(unscaled, scale, 0);
    if (style !== "sql" && rescale(integer, 0, scale) !== unscaled) {
      throw mismatch(name, value);
    }
  }
  const fitted = isSigned
    ? BigInt.asIntN(bits, integer)
    : BigInt.asUintN(bits, integer);
  // SQL has no unsigned type: a negative BIGINT stands for the upper half of a uint64.
  const isUpperHalf = style === "sql" && !isSigned && bits === 64 &&
    BigInt.asIntN(bits, integer) === integer;
  if (fitted === integer || isUpperHalf) return fitted;
  throw new SchemaMismatchError(
    `${shortened(String(integer), 40)} is out of range for ${name}`,
  );
}

export function toDouble(value: unknown, style: JsonStyle): number {
  if (typeof value === "number") return value;
  const isAccepted = isNumber(value) || style === "sql" ||
    NOT_FINITE.includes(value as string);
  if (!isAccepted) throw mismatch("a number", value);
  const double = Number(scalarText(value));
  if (value instanceof ExactNumber && !Number.isFinite(double)) {
    throw mismatch("a number in the range of double", value);
  }
  return double;
}

/** A 32-bit float may lose digits, but a finite number must not become infinite. */
export function toFloat(value: unknown, style: JsonStyle): number {
  const double = toDouble(value, style);
  if (Number.isFinite(double) && !Number.isFinite(Math.fround(double))) {
    throw mismatch("a number in the range of float", value);
  }
  return double;
}

export function toBoolean(value: unknown, style: JsonStyle): boolean {
  if (typeof value === "boolean") return value;
  if (style === "sql") return value === "true";
  throw mismatch("true or false", value);
}

export function toText(value: unknown, style: JsonStyle): string {
  if (typeof value === "string") return value;
  if (style === "sql" && (isNumber(value) || typeof value === "boolean")) {
    return scalarText(value);
  }
  throw mismatch("a string", value);
}

/** Accepts bytes, or base64 in either alphabet. */
export function toBytes(value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value;
  if (typeof value === "string" && /^[\w+/-]*={0,2}$/.test(value)) {
    try {
      return decodeBase64(value.replaceAll("-", "+").replaceAll("_", "/"));
    } catch {
      // Reported below.
    }
  }
  throw mismatch("bytes in base64", value);
}

/** Looks up the members of an object. SQL matches names in any case, and treats NULL as absent. */
export function memberLookup(
  object: JsonMap,
  style: JsonStyle,
): (name: string) => unknown {
  const own = (name: string) =>
    Object.hasOwn(object, name) ? object[name] : undefined;
  if (style !== "sql") return own;
  let byUpperCase: Map<string, unknown> | undefined;
  return (name) => {
    if (Object.hasOwn(object, name)) return object[name] ?? undefined;
    byUpperCase ??= new Map(
      Object.entries(object).reverse().map((
        [key, value],
      ) => [key.toUpperCase(), value]),
    );
    return byUpperCase.get(name.toUpperCase()) ?? undefined;
  };
}

/** The JSON of a double. JSON has no NaN or infinity, so those are strings. */
export function doubleJson(value: number, style: JsonStyle): string {
  if (Object.is(value, -0)) return "-0.0";
  const text = style === "sql" ? doubleText(value) : String(value);
  return Number.isFinite(value) ? text : `"${text}"`;
}

/** The JSON of a 32-bit float: `0.1`, where a double would print `0.10000000149011612`. */
export function floatJson(value: number, style: JsonStyle): string {
  if (style === "sql" || value === 0 || !Number.isFinite(value)) {
    return doubleJson(value, style);
  }
  for (let digits = 6; digits < 9; digits++) {
    const rounded = Number(value.toPrecision(digits));
    if (Math.fround(rounded) === value) return String(rounded);
  }
  return String(Number(value.toPrecision(9)));
}

/** The bytes of a decimal: enough for 2,400 digits, and small enough to convert quickly. */
const DECIMAL_BYTES_MAX = 1000;

/** Reads an integer in big-endian two's complement. */
export function fromTwosComplement(bytes: Uint8Array): bigint {
  if (bytes.length > DECIMAL_BYTES_MAX) {
    throw new SchemaMismatchError(
      `a decimal has more than ${DECIMAL_BYTES_MAX} bytes`,
    );
  }
  let value = bytes.length > 0 && bytes[0] > 0x7f ? -1n : 0n;
  for (const byte of bytes) value = (value << 8n) | BigInt(byte);
  return value;
}

/** The shortest big-endian two's complement of an integer. */
export function toTwosComplement(value: bigint): Uint8Array {
  const bytes: number[] = [];
  let rest = value;
  do {
    bytes.unshift(Number(rest & 0xffn));
    rest >>= 8n;
  } while (
    !(rest === 0n && bytes[0] < 0x80 || rest === -1n && bytes[0] > 0x7f)
  );
  return Uint8Array.from(bytes);
}
