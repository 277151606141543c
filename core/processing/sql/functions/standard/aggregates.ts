// The aggregate functions of bounded queries. An aggregate of no values is NULL, except
// for counts. States are never stored, so they can be any JavaScript value.

import { roundedValue } from "../../../values/rounded.ts";
import { compareCodePoints } from "../../../values/code_points.ts";
import { jsonWriter } from "../../../values/json_text.ts";
import { compareBytes } from "../../../../platform/base/bytes.ts";
import type { DecimalType, SqlType, Value } from "../../../values/sql_type.ts";
import { HostError } from "../../../../platform/host/host.ts";

/** The running state of one aggregate of one group. */
export interface Accumulator {
  add(args: readonly Value[]): void;
  result(): Value;
}

interface StandardAggregate {
  readonly signature: string;
  readonly does?: string;
  readonly gives?: (types: readonly SqlType[]) => SqlType;
  /** True if the size of the state does not depend on the number of rows. */
  readonly isSmall?: boolean;
  start(types: readonly SqlType[]): Accumulator;
}

class Count implements Accumulator {
  #count = 0;
  constructor(readonly counts: (value: Value) => boolean) {}
  add(args: readonly Value[]): void {
    if (this.counts(args[0])) this.#count++;
  }
  result(): Value {
    return BigInt(this.#count);
  }
}

class ExactSum implements Accumulator {
  #total: bigint | null = null;
  constructor(readonly check: (total: bigint) => bigint) {}
  add(args: readonly Value[]): void {
    const value = args[0] as bigint | null;
    if (value !== null) this.#total = (this.#total ?? 0n) + value;
  }
  result(): Value {
    return this.#total === null ? null : this.check(this.#total);
  }
}

/** Neumaier's compensated sum, which SQLite uses too. */
class DoubleSum implements Accumulator {
  #count = 0;
  #total = 0;
  #error = 0;
  constructor(readonly isMean: boolean) {}
  add(args: readonly Value[]): void {
    const value = args[0] as number | null;
    if (value === null) return;
    const total = this.#total + value;
    this.#error += Math.abs(this.#total) > Math.abs(value)
      ? this.#total - total + value
      : value - total + this.#total;
    this.#total = total;
    this.#count++;
  }
  result(): Value {
    if (this.#count === 0) return null;
    const total = this.#total +
      (Number.isFinite(this.#error) ? this.#error : 0);
    return this.isMean ? total / this.#count : total;
  }
}

/** Adds `ROUNDED` values: exactly if they and their sum fit in a BIGINT, otherwise as DOUBLEs. */
export function roundedSum(): Accumulator {
  const doubles = new DoubleSum(false);
  let exact: bigint | null = 0n;
  return {
    add([value]) {
      if (value === null) return;
      doubles.add([Number(value)]);
      exact = exact !== null && typeof value === "bigint"
        ? exact + value
        : null;
    },
    result() {
      const total = doubles.result() as number | null;
      if (total === null) return null;
      return exact !== null && BigInt.asIntN(64, exact) === exact
        ? exact
        : roundedValue(total);
    },
  };
}

/** Orders two scalar values of one type; NaN is the greatest number. */
function compare(a: Value, b: Value): number {
  if (a instanceof Uint8Array) return compareBytes(a, b as Uint8Array);
  if (typeof a === "string") return compareCodePoints(a, b as string);
  if (a! < b!) return -1;
  return a! > b! ? 1 : Number(a !== a) - Number(b !== b);
}

/** Keeps the first argument of the row whose last argument is the best. */
class Best implements Accumulator {
  #value: Value = null;
  #key: Value = null;
  constructor(readonly sign: 1 | -1) {}
  add(args: readonly Value[]): void {
    const key = args[args.length - 1];
    if (key === null || args[0] === null) return;
    if (this.#key !== null && compare(key, this.#key) * this.sign <= 0) return;
    this.#key = key;
    this.#value = args[0];
  }
  result(): Value {
    return this.#value;
  }
}

/** Folds the rows whose first argument is not NULL. */
function fold(step: (state: Value, args: readonly Value[]) => Value) {
  return (): Accumulator => {
    let state: Value = null;
    return {
      add(args) {
        if (args[0] !== null) state = step(state, args);
      },
      result: () => state,
    };
  };
}

/** Welford's online variance and covariance. */
function moments(
  result: (count: number, xx: number, yy: number, xy: number) => Value,
) {
  return (): Accumulator => {
    let [count, meanX, meanY, xx, yy, xy] = [0, 0, 0, 0, 0, 0];
    return {
      add(args) {
        const [x, y = x] = args as readonly (number | null)[];
        if (x === null || y === null) return;
        const [dx, dy] = [x - meanX, y - meanY];
        meanX += dx / ++count;
        meanY += dy / count;
        xx += dx * (x - meanX);
        yy += dy * (y - meanY);
        xy += dx * (y - meanY);
      },
      result: () => count === 0 ? null : result(count, xx, yy, xy),
    };
  };
}

/** Collects the first argument; `result` also gets the second argument of the last row. */
function collect(
  result: (values: Value[], option: Value) => Value,
  keepsNulls = false,
) {
  return (): Accumulator => {
    const values: Value[] = [];
    let option: Value;
    return {
      add(args) {
        if (args[0] !== null || keepsNulls) values.push(args[0]);
        option = args[1];
      },
      result: () => values.length === 0 ? null : result(values, option),
    };
  };
}

function rank(values: Value[], fraction: Value, lastIndex: number): number {
  const share = fraction as number;
  if (!(share >= 0 && share <= 1)) {
    throw new HostError("other", `a quantile is between 0 and 1, not ${share}`);
  }
  values.sort(compare);
  return share * lastIndex;
}

function interpolate(values: Value[], fraction: Value = 0.5): number {
  const at = rank(values, fraction, values.length - 1);
  const [low, high] = [Math.floor(at), Math.ceil(at)].map((index) =>
    values[index] as number
  );
  return low === high ? low : low + (high - low) * (at - Math.floor(at));
}

function mode([type]: readonly SqlType[]): Accumulator {
  const keyOf = jsonWriter(type);
  const counts = new Map<string, number>();
  let [best, bestCount]: [Value, number] = [null, 0];
  return {
    add([value]) {
      if (value === null) return;
      const key = keyOf(value);
      const count = (counts.get(key) ?? 0) + 1;
      counts.set(key, count);
      if (count > bestCount) [best, bestCount] = [value, count];
    },
    result: () => best,
  };
}

function checkBigint(total: bigint): bigint {
  if (BigInt.asIntN(64, total) === total) return total;
  throw new HostError(
    "other",
    "a SUM overflows BIGINT; cast its argument to DECIMAL(38, 0) or DOUBLE",
  );
}

function small(
  signature: string,
  does: string | null,
  start: StandardAggregate["start"],
): StandardAggregate {
  return { signature, ...does === null ? {} : { does }, isSmall: true, start };
}

const sample = (of: (variance: number) => number) =>
  moments((count, xx) => count < 2 ? null : of(xx / (count - 1)));

/** Other names of the aggregates below. */
export const AGGREGATE_ALIASES: Readonly<Record<string, string>> = {
  MEAN: "AVG",
  STDDEV: "STDDEV_SAMP",
  STDDEV_SAMPLE: "STDDEV_SAMP",
  VARIANCE: "VAR_SAMP",
  CORRELATION: "CORR",
  GROUP_CONCAT: "STRING_AGG",
  LISTAGG: "STRING_AGG",
  LIST: "ARRAY_AGG",
  ARG_MAX: "MAX_BY",
  ARG_MIN: "MIN_BY",
  EVERY: "BOOL_AND",
  PERCENTILE_CONT: "QUANTILE_CONT",
  PERCENTILE_DISC: "QUANTILE_DISC",
};

export const standardAggregates: readonly StandardAggregate[] = [
  small(
    "COUNT() BIGINT",
    "The number of rows, or of values that are not NULL",
    () => new Count(() => true),
  ),
  small("COUNT(T) BIGINT", null, () => new Count((value) => value !== null)),
  small(
    "COUNT_IF(BOOLEAN) BIGINT",
    "The number of rows for which the condition is true",
    () => new Count((value) => value === true),
  ),
  small("SUM(BIGINT) BIGINT", "The sum", () => new ExactSum(checkBigint)),
  small("SUM(DOUBLE) DOUBLE", null, () => new DoubleSum(false)),
  {
    ...small("SUM(DECIMAL) DECIMAL", null, () => new ExactSum((sum) => sum)),
    gives: ([type]) => {
      const { precision, scale } = type as DecimalType;
      return { kind: "DECIMAL", precision: precision + 19, scale };
    },
  },
  small("AVG(DOUBLE) DOUBLE", "The mean", () => new DoubleSum(true)),
  small("MIN(T) T", "The least value", () => new Best(-1)),
  small("MAX(T) T", "The greatest value", () => new Best(1)),
  small(
    "MIN_BY(T, U) T",
    "The first argument of the row with the least second argument",
    () => new Best(-1),
  ),
  small(
    "MAX_BY(T, U) T",
    "The first argument of the row with the greatest second argument",
    () => new Best(1),
  ),
  ...["ANY_VALUE", "FIRST"].map((name) =>
    small(
      `${name}(T) T`,
      "The first value that is not NULL",
      fold((state, [value]) => state ?? value),
    )
  ),
  small(
    "LAST(T) T",
    "The last value that is not NULL",
    fold((_state, [value]) => value),
  ),
  small(
    "BOOL_AND(BOOLEAN) BOOLEAN",
    "Whether all values are true",
    fold((state, [value]) => state !== false && value),
  ),
  small(
    "BOOL_OR(BOOLEAN) BOOLEAN",
    "Whether any value is true",
    fold((state, [value]) => state === true || value),
  ),
  small("VAR_SAMP(DOUBLE) DOUBLE", "The sample variance", sample((v) => v)),
  small(
    "STDDEV_SAMP(DOUBLE) DOUBLE",
    "The sample standard deviation",
    sample(Math.sqrt),
  ),
  small(
    "VAR_POP(DOUBLE) DOUBLE",
    "The population variance",
    moments((count, xx) => xx / count),
  ),
  small(
    "STDDEV_POP(DOUBLE) DOUBLE",
    "The population standard deviation",
    moments((count, xx) => Math.sqrt(xx / count)),
  ),
  small(
    "CORR(DOUBLE, DOUBLE) DOUBLE",
    "The Pearson correlation coefficient",
    moments((_count, xx, yy, xy) =>
      xx * yy === 0 ? null : xy / Math.sqrt(xx * yy)
    ),
  ),
  {
    signature: "STRING_AGG(STRING, STRING?) STRING",
    does: "The values joined by a separator, by default a comma",
    start: collect((values, separator) => values.join(separator as string)),
  },
  {
    signature: "ARRAY_AGG(T) ARRAY<T>",
    does: "All values, including NULLs",
    start: collect((values) => values, true),
  },
  {
    signature: "MEDIAN(DOUBLE) DOUBLE",
    does: "The median",
    start: collect(interpolate),
  },
  {
    signature: "QUANTILE_CONT(DOUBLE, DOUBLE) DOUBLE",
    does: "The interpolated quantile, for a fraction from 0 to 1",
    start: collect(interpolate),
  },
  {
    signature: "QUANTILE_DISC(T, DOUBLE) T",
    does: "The least value at or above a quantile",
    start: collect((values, fraction) =>
      values[Math.max(0, Math.ceil(rank(values, fraction, values.length)) - 1)]
    ),
  },
  { signature: "MODE(T) T", does: "The most frequent value", start: mode },
  {
    signature: "HISTOGRAM(STRING) MAP<STRING, BIGINT>",
    start: fold((state, [value]) => {
      const counts = state as Map<Value, bigint> ?? new Map();
      return counts.set(value, (counts.get(value) ?? 0n) + 1n);
    }),
  },
];
