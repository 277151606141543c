// Resolves aggregate calls in a bounded query: the standard aggregates first, then ksqlDB's
// and the user's.

import type { AggregateTable } from "../functions/aggregates/all.ts";
import { coerceArguments } from "../functions/coerce.ts";
import { matchSignature, typeOf } from "../functions/resolve.ts";
import { parseSignature } from "../functions/signature.ts";
import {
  type Accumulator,
  AGGREGATE_ALIASES,
  roundedSum,
  standardAggregates,
} from "../functions/standard/aggregates.ts";
import { nameOf } from "../functions/table.ts";
import { compile } from "../plan/compile.ts";
import { Grouping } from "../plan/grouping.ts";
import type { Scope } from "../plan/scope.ts";
import { castExpression } from "../plan/standard.ts";
import { SqlError } from "../sql_error.ts";
import type { Expression, ExpressionOf } from "../text/syntax.ts";
import {
  isScalar,
  ROUNDED,
  sameType,
  type SqlType,
  STRING,
  TIME_TEXT,
  typeText,
  type Value,
} from "../../values/sql_type.ts";
import { timeKey } from "../../values/iso_time.ts";

export interface Aggregate {
  readonly name: string;
  readonly type: SqlType;
  /** True if the size of its state does not depend on the number of rows. */
  readonly isSmall: boolean;
  start(): Accumulator;
}

interface ResolvedAggregate {
  readonly aggregate: Aggregate;
  readonly args: readonly Expression[];
}

/** The functions that exist only with OVER, and their least and greatest numbers of arguments. */
export const WINDOW_FUNCTIONS = new Map<string, readonly [number, number]>([
  ["ROW_NUMBER", [0, 0]],
  ["RANK", [0, 0]],
  ["DENSE_RANK", [0, 0]],
  ["PERCENT_RANK", [0, 0]],
  ["CUME_DIST", [0, 0]],
  ["NTILE", [1, 1]],
  ["LAG", [1, 3]],
  ["LEAD", [1, 3]],
  ["FIRST_VALUE", [1, 1]],
  ["LAST_VALUE", [1, 1]],
  ["NTH_VALUE", [2, 2]],
]);

/** These are COUNT(DISTINCT …), which is exact. */
export const DISTINCT_COUNTS = ["COUNT_DISTINCT", "APPROX_COUNT_DISTINCT"];

const STANDARD = Map.groupBy(standardAggregates, nameOf);
const SMALL_KSQL =
  /^(EARLIEST_BY_OFFSET|LATEST_BY_OFFSET|TOPK|TOPKDISTINCT|SUM_LIST)$/;

/** The names of all aggregate and window functions. */
export function aggregateNames(table: AggregateTable): string[] {
  return [
    ...STANDARD.keys(),
    ...Object.keys(AGGREGATE_ALIASES),
    ...DISTINCT_COUNTS,
    ...WINDOW_FUNCTIONS.keys(),
    ...table.keys(),
  ];
}

/** @throws {SqlError} If the arguments do not fit. */
export function resolveAggregate(
  call: ExpressionOf<"call">,
  scope: Scope,
  table: AggregateTable,
): ResolvedAggregate {
  const name = AGGREGATE_ALIASES[call.name] ?? call.name;
  const last = call.args.at(-1);
  if (
    /^(MIN|MAX)(_BY)?$/.test(name) && last &&
    compile(last, scope).type === TIME_TEXT &&
    call.args.length === (name.endsWith("_BY") ? 2 : 1)
  ) {
    return byTime(
      name.slice(0, 3),
      call.args,
      compile(call.args[0], scope).type ?? STRING,
    );
  }
  if (/^SUM(_LIST)?$/.test(name) && call.args.length === 1) {
    const { type } = compile(last!, scope);
    const item = name === "SUM" ? type : type?.kind === "ARRAY" && type.item;
    const start = name === "SUM" ? roundedSum : roundedListSum;
    const aggregate = { name, type: ROUNDED, isSmall: true, start };
    if (item === ROUNDED) return { aggregate, args: call.args };
  }
  const rows = STANDARD.get(name);
  if (rows === undefined) return ksqlAggregate(call, scope, table);
  const typesOf = (args: readonly Expression[]) =>
    args.map((arg) => compile(arg, scope).type);
  const given = typesOf(call.args);
  const best = (types: readonly (SqlType | null)[]) =>
    rows.flatMap((row) => {
      const signature = parseSignature(row.signature);
      const match = matchSignature(signature, types);
      return match === null ? [] : [{ row, signature, ...match }];
    }).sort((a, b) => a.cost - b.cost).at(0);
  const args = best(given) === undefined &&
      coerceArguments(name, call.args, rows, given) || call.args;
  const types = typesOf(args);
  const found = best(types);
  const orders = /^(MIN|MAX|QUANTILE_DISC)/.test(name)
    ? types.at(name.endsWith("_BY") ? -1 : 0)
    : null;
  if (found === undefined || orders && !isScalar(orders)) {
    const texts = given.map((type) => type === null ? "NULL" : typeText(type));
    const forms = found === undefined
      ? rows.map(({ signature }) => signature).join("; ")
      : "values that can be ordered";
    throw new SqlError(
      `${call.name} does not take (${texts.join(", ")}), but: ${forms}`,
      call.at,
    );
  }
  const { row, signature, parameters, bindings } = found;
  const wanted = parameters.map((pattern, index) =>
    typeOf(pattern, bindings) ?? types[index] ?? STRING
  );
  const type = row.gives?.(wanted) ?? typeOf(signature.result, bindings) ??
    STRING;
  return {
    aggregate: {
      name,
      type,
      isSmall: row.isSmall === true,
      start: () => row.start(wanted),
    },
    args: args.map((arg, index) =>
      types[index] !== null && sameType(types[index], wanted[index])
        ? arg
        : castExpression(arg, wanted[index])
    ),
  };
}

function roundedListSum(): Accumulator {
  const sum = roundedSum();
  return {
    add: ([items]) => (items as Value[] | null)?.forEach((x) => sum.add([x])),
    result: () => sum.result() ?? 0n,
  };
}

/** MIN or MAX by the time in the last argument's text. */
function byTime(
  extreme: string,
  args: readonly Expression[],
  type: SqlType,
): ResolvedAggregate {
  const name = `${extreme}_BY`;
  const [row] = STANDARD.get(name)!;
  const start = (): Accumulator => {
    const best = row.start([type, STRING]);
    return {
      add(values) {
        const text = values.at(-1) as string | null;
        best.add([values[0], text && timeKey(text)]);
      },
      result: () => best.result(),
    };
  };
  return { aggregate: { name, type, isSmall: true, start }, args };
}

function ksqlAggregate(
  call: ExpressionOf<"call">,
  scope: Scope,
  table: AggregateTable,
): ResolvedAggregate {
  const grouping = new Grouping([], [], {
    scope,
    table,
    window: null,
    isTable: false,
    limitOf: () => Infinity,
  });
  grouping.rewrite(call);
  const [{ aggregator, type, args }] = grouping.aggregates;
  const start = (): Accumulator => {
    let state = aggregator.start();
    return {
      add: (values) => void (state = aggregator.add(state, [...values])),
      result: () => aggregator.result(state),
    };
  };
  const { name } = call;
  return {
    aggregate: { name, type, isSmall: SMALL_KSQL.test(name), start },
    args,
  };
}
