// DECIMAL: a bigint without its scale. A result is either exact or absent.

import { type DecimalType, DOUBLE, type SqlType } from "./sql_type.ts";

const TEXT = /^([+-]?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d{1,4}))?$/;

export interface Decimal {
  readonly unscaled: bigint;
  readonly scale: number;
}

export function powerOfTen(exponent: number): bigint {
  return 10n ** BigInt(exponent);
}

/** All of a number's digits, with as many after the point as it has. */
export function readDecimal(text: string): Decimal | null {
  const match = TEXT.exec(text);
  if (match === null) return null;
  const [, sign, whole, fraction = "", exponent = "0"] = match;
  if (whole === "" && fraction === "") return null;
  const digits = BigInt(whole + fraction);
  const scale = fraction.length - Number(exponent);
  const unscaled = sign === "-" ? -digits : digits;
  return scale >= 0
    ? { unscaled, scale }
    : { unscaled: unscaled * powerOfTen(-scale), scale: 0 };
}

/** To another scale; halves are rounded away from zero. */
export function rescale(unscaled: bigint, from: number, to: number): bigint {
  if (to >= from) return unscaled * powerOfTen(to - from);
  const divisor = powerOfTen(from - to);
  const half = unscaled < 0n ? -divisor / 2n : divisor / 2n;
  return (unscaled + half) / divisor;
}

/** The value in a column of this type; `null` if it has too many digits. */
export function fitDecimal(
  { unscaled, scale }: Decimal,
  type: DecimalType,
): bigint | null {
  const value = rescale(unscaled, scale, type.scale);
  const size = value < 0n ? -value : value;
  return size < powerOfTen(type.precision) ? value : null;
}

/** `-12.50`, every digit of the scale, never an exponent. */
export function decimalText(unscaled: bigint, scale: number): string {
  if (scale === 0) return String(unscaled);
  const digits = String(unscaled < 0n ? -unscaled : unscaled)
    .padStart(scale + 1, "0");
  const sign = unscaled < 0n ? "-" : "";
  const point = digits.length - scale;
  return `${sign}${digits.slice(0, point)}.${digits.slice(point)}`;
}

/** The DECIMAL that holds every value of a number's type; `null` for DOUBLE. */
export function decimalOf(type: SqlType): DecimalType | null {
  switch (type.kind) {
    case "INT":
      return { kind: "DECIMAL", precision: 10, scale: 0 };
    case "BIGINT":
      return { kind: "DECIMAL", precision: 19, scale: 0 };
    case "DECIMAL":
      return type;
    default:
      return null;
  }
}

/** The DECIMAL that holds every value of both. */
export function widerDecimal(a: DecimalType, b: DecimalType): DecimalType {
  const scale = Math.max(a.scale, b.scale);
  const whole = Math.max(a.precision - a.scale, b.precision - b.scale);
  return { kind: "DECIMAL", precision: whole + scale, scale };
}

type Operator = "+" | "-" | "*" | "/" | "%";

/** The result type of a calculation. */
function resultType(
  operator: Operator,
  a: DecimalType,
  b: DecimalType,
): DecimalType {
  const wholeA = a.precision - a.scale;
  const wholeB = b.precision - b.scale;
  const scaleMax = Math.max(a.scale, b.scale);
  const of = (precision: number, scale: number): DecimalType => ({
    kind: "DECIMAL",
    precision,
    scale,
  });
  switch (operator) {
    case "+":
    case "-":
      return of(Math.max(wholeA, wholeB) + scaleMax + 1, scaleMax);
    case "*":
      return of(a.precision + b.precision + 1, a.scale + b.scale);
    case "/": {
      const scale = Math.max(6, a.scale + b.precision + 1);
      return of(wholeA + b.scale + scale, scale);
    }
    case "%":
      return of(Math.min(wholeA, wholeB) + scaleMax, scaleMax);
  }
}

/** The operation for two types; it returns `null` if there is no exact result. */
export function calculation(
  operator: Operator,
  a: DecimalType,
  b: DecimalType,
): (left: bigint, right: bigint) => bigint | null {
  const { scale } = resultType(operator, a, b);
  if (operator === "*") return (left, right) => left * right;
  if (operator === "/") {
    // Both sides at one scale, then as many digits as the result has.
    const up = powerOfTen(scale + b.scale);
    const down = powerOfTen(a.scale);
    return (left, right) => {
      const divisor = right * down;
      if (divisor === 0n) return null;
      const dividend = left * up;
      return dividend % divisor === 0n ? dividend / divisor : null;
    };
  }
  const upA = powerOfTen(scale - a.scale);
  const upB = powerOfTen(scale - b.scale);
  if (operator === "+") return (left, right) => left * upA + right * upB;
  if (operator === "-") return (left, right) => left * upA - right * upB;
  return (left, right) => {
    const divisor = right * upB;
    return divisor === 0n ? null : (left * upA) % divisor;
  };
}

/** The nearest DOUBLE. */
export function decimalToDouble(unscaled: bigint, scale: number): number {
  return scale === 0 ? Number(unscaled) : Number(decimalText(unscaled, scale));
}

/** The result type when either operand may be a DOUBLE. */
export function numberResult(
  operator: Operator,
  a: SqlType,
  b: SqlType,
): SqlType {
  const left = decimalOf(a);
  const right = decimalOf(b);
  return left === null || right === null
    ? DOUBLE
    : resultType(operator, left, right);
}
