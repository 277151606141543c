// Aggregates that calculate: COUNT, SUM, AVG, MIN, MAX and statistics.

import { fitBigint, fitInt, overflowText } from "../../../values/integers.ts";
import { castTo } from "../../../values/cast.ts";
import { powerOfTen } from "../../../values/decimal.ts";
import {
  BIGINT,
  DOUBLE,
  type SqlType,
  typeText,
  type Value,
} from "../../../values/sql_type.ts";
import type { AggregateFunction, Aggregator, State } from "../aggregate.ts";

// deno-lint-ignore no-explicit-any -- the signature says which values come
type Any = any;

const NUMBERS = ["INT", "BIGINT", "DOUBLE", "DECIMAL"];

/** One row for each numeric type; the first has the function's description. */
function forNumbers(
  signature: string,
  does: string,
  make: AggregateFunction["make"],
): AggregateFunction[] {
  return NUMBERS.map((kind, index) => ({
    signature: signature.replaceAll("N", kind),
    ...index === 0 ? { does } : {},
    make,
  }));
}

/** Adds numbers of one type. A sum that overflows throws, because its state cannot go on. */
function adding(type: SqlType): (a: Any, b: Any) => Value {
  const overflow = (): never => {
    throw new RangeError(`a sum ${overflowText(type)}`);
  };
  switch (type.kind) {
    case "INT":
      return (a, b) => fitInt(a + b) ?? overflow();
    case "BIGINT":
      return (a, b) => fitBigint(a + b) ?? overflow();
    case "DECIMAL": {
      const end = powerOfTen(type.precision);
      return (a, b) => {
        const total = a + b;
        if (total < end && total > -end) return total;
        throw new RangeError(
          `a sum is beyond ${
            typeText(type)
          }; SUM(CAST(… AS DECIMAL(38, ${type.scale}))) has room`,
        );
      };
    }
    default:
      return (a, b) => a + b;
  }
}

function zero(type: SqlType): Value {
  return type.kind === "INT" || type.kind === "DOUBLE" ? 0 : 0n;
}

const counter = (counts: (args: readonly Value[]) => boolean): Aggregator => ({
  stateType: BIGINT,
  start: () => 0n,
  add: (state, args) => counts(args) ? state as bigint + 1n : state,
  undo: (state, args) => counts(args) ? state as bigint - 1n : state,
  merge: (a, b) => a as bigint + (b as bigint),
  result: (state) => state,
});

function sum(
  type: SqlType,
  valuesOf: (args: readonly Value[]) => readonly Value[],
): Aggregator {
  const plus = adding(type);
  const all = (state: State, args: readonly Value[], f: (x: Value) => Value) =>
    valuesOf(args).reduce(
      (total, value) => value === null ? total : plus(total, f(value)),
      state,
    );
  return {
    stateType: type,
    start: () => zero(type),
    add: (state, args) => all(state, args, (value) => value),
    undo: (state, args) => all(state, args, (value: Any) => -value),
    merge: plus,
    result: (state) => state,
  };
}

/** Sums of numbers with their count, as a STRUCT. */
function sums(
  names: readonly string[],
  of: (args: readonly number[]) => readonly number[],
  result: (count: number, sums: readonly number[]) => number,
): Aggregator {
  const step = (sign: 1 | -1) => (state: State, args: readonly Value[]) => {
    if (args.includes(null)) return state;
    const now = state as readonly number[];
    const added = [1, ...of(args as readonly number[])];
    return now.map((value, index) => value + sign * added[index]);
  };
  return {
    stateType: {
      kind: "STRUCT",
      fields: ["COUNT", ...names].map((name) => ({ name, type: DOUBLE })),
    },
    start: () => [0, ...names.map(() => 0)],
    add: step(1),
    undo: step(-1),
    merge: (a, b) =>
      (a as readonly number[]).map((value, index) =>
        value + (b as readonly number[])[index]
      ),
    result(state) {
      const [count, ...totals] = state as readonly number[];
      return result(count, totals);
    },
  };
}

/**
 * The variance of a sample, updated value by value (Youngs and Cramer, 1971), which
 * loses no digits to the difference of two large sums.
 */
function variance(
  type: SqlType,
  result: (variance: number) => number,
): Aggregator {
  const toNumber = castTo(type, DOUBLE)!;
  return {
    stateType: {
      kind: "STRUCT",
      fields: ["COUNT", "SUM", "M2"].map((name) => ({ name, type: DOUBLE })),
    },
    start: () => [0, 0, 0],
    add(state, [value]) {
      if (value === null) return state;
      const [before, total, m2] = state as readonly number[];
      const x = toNumber(value) as number;
      const [count, sum] = [before + 1, total + x];
      const added = count === 1
        ? 0
        : (count * x - sum) ** 2 / (count * (count - 1));
      return [count, sum, m2 + added];
    },
    undo(state, [value]) {
      if (value === null) return state;
      const [count, sum, m2] = state as readonly number[];
      const x = toNumber(value) as number;
      const removed = count <= 1
        ? m2
        : (count * x - sum) ** 2 / (count * (count - 1));
      return [count - 1, sum - x, m2 - removed];
    },
    merge(first, second) {
      const [n, sumA, a] = first as readonly number[];
      const [m, sumB, b] = second as readonly number[];
      if (n === 0) return second;
      if (m === 0) return first;
      const between = (sumA * m / n - sumB) ** 2 * n / (m * (n + m));
      return [n + m, sumA + sumB, a + b + between];
    },
    result(state) {
      const [count, , m2] = state as readonly number[];
      return result(count < 2 ? 0 : m2 / (count - 1));
    },
  };
}

function extreme(isBetter: (a: Any, b: Any) => boolean) {
  return ([type]: readonly SqlType[]): Aggregator => {
    const better = (a: Value, b: Value) =>
      a === null ? b : b === null || !isBetter(b, a) ? a : b;
    return {
      stateType: type,
      start: () => null,
      add: (state, [value]) => better(state, value),
      undo: null,
      merge: better,
      result: (state) => state,
    };
  };
}

const COMPARABLE = "INT BIGINT DOUBLE DECIMAL STRING BYTES DATE TIME TIMESTAMP"
  .split(" ");

function correlation(count: number, totals: readonly number[]): number {
  const [x, y, xx, yy, xy] = totals;
  return (count * xy - x * y) /
    Math.sqrt((count * xx - x * x) * (count * yy - y * y));
}

export const numberAggregates: readonly AggregateFunction[] = [
  {
    signature: "COUNT() BIGINT",
    does: "Number of rows, or of those with a value",
    make: () => counter(() => true),
  },
  {
    signature: "COUNT(T) BIGINT",
    make: () => counter(([value]) => value !== null),
  },
  ...forNumbers(
    "SUM(N) N",
    "The sum, in the type of the values",
    ([type]) => sum(type, (args) => args),
  ),
  ...forNumbers(
    "SUM_LIST(ARRAY<N>) N",
    "The sum of all items of the arrays",
    (_types, result) =>
      sum(result, ([items]) => items as readonly Value[] ?? []),
  ),
  {
    signature: "AVG(DOUBLE) DOUBLE",
    does: "The mean",
    make: () =>
      sums(
        ["SUM"],
        (args) => args,
        (count, [total]) => count === 0 ? 0 : total / count,
      ),
  },
  ...COMPARABLE.map((kind, index): AggregateFunction => ({
    signature: `MIN(${kind}) ${kind}`,
    ...index === 0 ? { does: "The least value" } : {},
    make: extreme((a, b) => a < b),
  })),
  ...COMPARABLE.map((kind, index): AggregateFunction => ({
    signature: `MAX(${kind}) ${kind}`,
    ...index === 0 ? { does: "The greatest value" } : {},
    make: extreme((a, b) => a > b),
  })),
  ...NUMBERS.map((kind, index): AggregateFunction => ({
    signature: `STDDEV_SAMPLE(${kind}) DOUBLE`,
    ...index === 0 ? { does: "The standard deviation of a sample" } : {},
    make: ([type]) => variance(type, Math.sqrt),
  })),
  ...NUMBERS.map((kind, index): AggregateFunction => ({
    signature: `STDDEV_SAMP(${kind}) DOUBLE`,
    ...index === 0
      ? { does: "The variance of a sample, in spite of its name" }
      : {},
    make: ([type]) => variance(type, (value) => value),
  })),
  {
    signature: "CORRELATION(DOUBLE, DOUBLE) DOUBLE",
    does: "The Pearson correlation coefficient, from -1 to 1",
    make: () =>
      sums(
        ["X", "Y", "XX", "YY", "XY"],
        ([x, y]) => [x, y, x * x, y * y, x * y],
        correlation,
      ),
  },
];
