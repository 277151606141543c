// Functions of numbers.

import { fitBigint, fitInt, overflowText } from "../../values/integers.ts";
import { roundedValue } from "../../values/rounded.ts";
import { castTo } from "../../values/cast.ts";
import { powerOfTen, readDecimal } from "../../values/decimal.ts";
import { doubleText } from "../../values/java_text.ts";
import {
  BIGINT,
  type DecimalType,
  DOUBLE,
  INT,
  ROUNDED,
  type SqlType,
} from "../../values/sql_type.ts";
import type { FunctionRow } from "./table.ts";

const EARTH_KM = 6371;
const EARTH_MILES = 3959;

function ofDouble(
  name: string,
  does: string,
  f: (x: number) => number,
): FunctionRow {
  return { signature: `${name}(DOUBLE) DOUBLE`, does, f };
}

function overflow(type: SqlType): never {
  throw new RangeError(`the result ${overflowText(type)}`);
}

const asInt = (value: bigint): number => fitInt(Number(value)) ?? overflow(INT);
const asBigint = (value: bigint): bigint =>
  fitBigint(value) ?? overflow(BIGINT);

/** A rounding mode. */
type Cut = (unscaled: bigint, divisor: bigint) => bigint;

const floorOf: Cut = (unscaled, divisor) => {
  const quotient = unscaled / divisor;
  return unscaled % divisor < 0n ? quotient - 1n : quotient;
};
/** Halves round up, for negative numbers too. */
const nearest: Cut = (unscaled, divisor) =>
  floorOf(unscaled * 2n + divisor, divisor * 2n);
const truncated: Cut = (unscaled, divisor) => unscaled / divisor;

/** Keeps this many digits after the decimal point; the scale is unchanged. */
function cutDecimal(cut: Cut, unscaled: bigint, scale: number, digits: number) {
  if (digits >= scale) return unscaled;
  const divisor = powerOfTen(scale - digits);
  return cut(unscaled, divisor) * divisor;
}

function cutDouble(cut: Cut, value: number, digits: number): number {
  if (!Number.isFinite(value)) return value;
  const { unscaled, scale } = readDecimal(doubleText(value))!;
  const result = cutDecimal(cut, unscaled, scale, digits);
  return Number(`${result}e${-scale}`);
}

function cutting(name: string, does: string, cut: Cut): FunctionRow[] {
  const toBigint = castTo(DOUBLE, BIGINT)!;
  return [
    { signature: `${name}(INT) INT`, does, f: (x) => x },
    { signature: `${name}(BIGINT) BIGINT`, f: (x) => x },
    {
      signature: `${name}(DOUBLE) BIGINT`,
      f: (x: number) => toBigint(cutDouble(cut, x, 0)) ?? overflow(BIGINT),
    },
    {
      signature: `${name}(DECIMAL) DECIMAL`,
      gives: ([type]) => {
        const { precision, scale } = type as DecimalType;
        const whole = Math.max(1, precision - scale);
        return { kind: "DECIMAL", precision: whole, scale: 0 };
      },
      make: ([type]) => {
        const divisor = powerOfTen((type as DecimalType).scale);
        return (x: bigint) => cut(x, divisor);
      },
    },
    {
      signature: `${name}(DOUBLE, INT) DOUBLE`,
      f: (x: number, digits: number) => cutDouble(cut, x, digits),
    },
    {
      signature: `${name}(INT, INT) INT`,
      f: (x: number, digits: number) =>
        asInt(cutDecimal(cut, BigInt(x), 0, digits)),
    },
    {
      signature: `${name}(BIGINT, INT) BIGINT`,
      f: (x: bigint, digits: number) => asBigint(cutDecimal(cut, x, 0, digits)),
    },
    {
      signature: `${name}(DECIMAL, INT) DECIMAL`,
      make: ([type]) => (x: bigint, digits: number) =>
        cutDecimal(cut, x, (type as DecimalType).scale, digits),
    },
  ];
}

/** As `cutting`, for bounded queries: a DOUBLE becomes `ROUNDED`, and 9.5 may round to 10. */
function standardCutting(name: string, cut: Cut): FunctionRow[] {
  return cutting(name, "", cut).map(({ does: _does, ...row }) => {
    if (row.signature === `${name}(DOUBLE) BIGINT`) {
      return {
        ...row,
        gives: () => ROUNDED,
        f: (x: number) => roundedValue(cutDouble(cut, x, 0)),
      };
    }
    return row.signature === `${name}(DECIMAL) DECIMAL`
      ? { ...row, gives: ([type]) => ({ ...type as DecimalType, scale: 0 }) }
      : row;
  });
}

/** ROUND and TRUNC in bounded queries, where halves round away from zero. */
export const standardRounding: readonly FunctionRow[] = [
  ...standardCutting("ROUND", (unscaled, divisor) => {
    const half = unscaled < 0n ? -divisor : divisor;
    return (unscaled * 2n + half) / (divisor * 2n);
  }),
  ...standardCutting("TRUNC", truncated),
];

/** Functions whose result has the type of their argument. */
function keeping(
  name: string,
  does: string,
  f: {
    readonly whole: (x: bigint) => bigint;
    readonly double: (x: number) => number;
    readonly decimal: (x: bigint, one: bigint) => bigint;
  },
): FunctionRow[] {
  return [
    {
      signature: `${name}(INT) INT`,
      does,
      f: (x: number) => asInt(f.whole(BigInt(x))),
    },
    {
      signature: `${name}(BIGINT) BIGINT`,
      f: (x: bigint) => asBigint(f.whole(x)),
    },
    { signature: `${name}(DOUBLE) DOUBLE`, f: f.double },
    {
      signature: `${name}(DECIMAL) DECIMAL`,
      make: ([type]) => {
        const one = powerOfTen((type as DecimalType).scale);
        return (x: bigint) => f.decimal(x, one);
      },
    },
  ];
}

const absolute = (x: bigint) => x < 0n ? -x : x;
const same = (x: bigint) => x;

/** Picks the value that `isBetter` than the others; NULLs are ignored. */
function best(
  name: string,
  does: string,
  isBetter: (order: number) => boolean,
): FunctionRow[] {
  // deno-lint-ignore no-explicit-any -- values of one comparable type
  const f = (...values: any[]) => {
    let winner = null;
    for (const value of values) {
      if (value === null) continue;
      if (
        winner === null ||
        isBetter(value < winner ? -1 : value > winner ? 1 : 0)
      ) {
        winner = value;
      }
    }
    return winner;
  };
  // BYTES compare as their hex does.
  const byBytes = (...values: (Uint8Array | null)[]) => {
    const present = values.filter((value) => value !== null);
    return present.reduce<Uint8Array | null>((winner, value) => {
      if (winner === null) return value;
      const order = value.toHex() < winner.toHex() ? -1 : 1;
      return isBetter(order) ? value : winner;
    }, null);
  };
  const kinds = "INT BIGINT DECIMAL STRING DATE TIME TIMESTAMP".split(" ");
  return [
    ...kinds.map((kind, index): FunctionRow => ({
      signature: `${name}(${kind}!, ${kind}!...) ${kind}`,
      ...index === 0 ? { does } : {},
      takesNull: true,
      isFor: hasValue,
      f,
    })),
    {
      signature: `${name}(BYTES!, BYTES!...) BYTES`,
      takesNull: true,
      isFor: hasValue,
      f: byBytes,
    },
    // INT with BIGINT could resolve to either of two types, but DOUBLE accepts all.
    {
      signature: `${name}(DOUBLE, DOUBLE...) DOUBLE`,
      takesNull: true,
      isFor: (types: readonly (SqlType | null)[]) =>
        types.some((type) =>
          type?.kind === "DOUBLE" ||
          type?.kind === "DECIMAL" && types.includes(ROUNDED)
        ),
      f,
    },
  ];
}

/** Arguments that are all NULL have no type. */
function hasValue(types: readonly (SqlType | null)[]): boolean {
  return types.some((type) => type !== null);
}

function distance(radius: number) {
  return (lat1: number, lon1: number, lat2: number, lon2: number): number => {
    if (Math.abs(lat1) > 90 || Math.abs(lat2) > 90) {
      throw new Error("a latitude is between -90 and 90");
    }
    if (Math.abs(lon1) > 180 || Math.abs(lon2) > 180) {
      throw new Error("a longitude is between -180 and 180");
    }
    const radians = Math.PI / 180;
    const x = Math.sin((lat2 - lat1) * radians / 2) ** 2;
    const y = Math.sin((lon2 - lon1) * radians / 2) ** 2;
    const a = x +
      y * Math.cos(lat1 * radians) * Math.cos(lat2 * radians);
    return radius * 2 * Math.asin(Math.sqrt(a));
  };
}

export const mathFunctions: readonly FunctionRow[] = [
  ...keeping("ABS", "The absolute value", {
    whole: absolute,
    double: Math.abs,
    decimal: absolute,
  }),
  ...keeping("CEIL", "Rounds up to an integer", {
    whole: same,
    double: Math.ceil,
    decimal: (x, one) => -floorOf(-x, one) * one,
  }),
  ...keeping("FLOOR", "Rounds down to an integer", {
    whole: same,
    double: Math.floor,
    decimal: (x, one) => floorOf(x, one) * one,
  }),
  ...cutting(
    "ROUND",
    "Rounds to an integer, or to n decimal places; halves round up",
    nearest,
  ),
  ...cutting(
    "TRUNC",
    "Truncates to an integer, or to n decimal places",
    truncated,
  ),
  {
    signature: "SIGN(INT) INT",
    does: "-1, 0 or 1",
    f: Math.sign,
  },
  { signature: "SIGN(DOUBLE) INT", f: Math.sign },
  {
    signature: "SIGN(BIGINT) INT",
    f: (x: bigint) => x < 0n ? -1 : x > 0n ? 1 : 0,
  },
  {
    signature: "SIGN(DECIMAL) INT",
    f: (x: bigint) => x < 0n ? -1 : x > 0n ? 1 : 0,
  },
  ofDouble("ACOS", "Arc cosine, in radians", Math.acos),
  ofDouble("ASIN", "Arc sine, in radians", Math.asin),
  ofDouble("ATAN", "Arc tangent, in radians", Math.atan),
  {
    signature: "ATAN2(DOUBLE, DOUBLE) DOUBLE",
    does: "The angle to the point (x, y), given as y, x",
    f: Math.atan2,
  },
  ofDouble("CBRT", "Cube root", Math.cbrt),
  ofDouble("COS", "Cosine of radians", Math.cos),
  ofDouble("COSH", "Hyperbolic cosine", Math.cosh),
  ofDouble("COT", "Cotangent of radians", (x) => 1 / Math.tan(x)),
  ofDouble("DEGREES", "Radians to degrees", (x) => x * 180 / Math.PI),
  ofDouble("EXP", "e to this power", Math.exp),
  ofDouble("LN", "Natural logarithm", Math.log),
  ofDouble(
    "LOG",
    "Natural logarithm; with two arguments, the first is the base",
    Math.log,
  ),
  {
    signature: "LOG(DOUBLE, DOUBLE) DOUBLE",
    f: (base: number, x: number) =>
      base <= 0 || base === 1 ? NaN : Math.log(x) / Math.log(base),
  },
  { signature: "PI() DOUBLE", does: "3.141592653589793", f: () => Math.PI },
  {
    signature: "POWER(DOUBLE, DOUBLE) DOUBLE",
    does: "The first to the power of the second",
    f: (x: number, y: number) => x ** y,
  },
  ofDouble("RADIANS", "Degrees to radians", (x) => x * Math.PI / 180),
  {
    signature: "RANDOM() DOUBLE",
    does: "A random number in [0, 1) for each row",
    make: (_types, _result, { random }) => random,
  },
  ofDouble("SIN", "Sine of radians", Math.sin),
  ofDouble("SINH", "Hyperbolic sine", Math.sinh),
  ofDouble("SQRT", "Square root", Math.sqrt),
  ofDouble("TAN", "Tangent of radians", Math.tan),
  ofDouble("TANH", "Hyperbolic tangent", Math.tanh),
  ...best(
    "GREATEST",
    "The greatest value; ignores NULLs",
    (order) => order > 0,
  ),
  ...best("LEAST", "The least value; ignores NULLs", (order) => order < 0),
  {
    signature: "GEO_DISTANCE(DOUBLE, DOUBLE, DOUBLE, DOUBLE) DOUBLE",
    does:
      "The distance in km between two points, each as latitude and longitude",
    f: distance(EARTH_KM),
  },
  {
    signature: "GEO_DISTANCE(DOUBLE, DOUBLE, DOUBLE, DOUBLE, STRING) DOUBLE",
    takesNull: true,
    f: (...args: readonly (number | string | null)[]) => {
      const [unit, ...places] = args.toReversed();
      if (places.includes(null)) return null;
      const isMiles = /^mi(les?)?$/i.test(String(unit));
      if (!isMiles && unit !== null && !/^km$/i.test(String(unit))) {
        throw new Error(`the unit is 'KM' or 'MILES', not ${unit}`);
      }
      const [lat1, lon1, lat2, lon2] = places.reverse() as number[];
      return distance(isMiles ? EARTH_MILES : EARTH_KM)(lat1, lon1, lat2, lon2);
    },
  },
];
