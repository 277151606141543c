// Compiles a function call: resolves the function, infers the types of lambdas, and
// builds one closure. A function that throws returns NULL, and the failure is counted.

import {
  deeplyUnrounded,
  hasRounded,
  ROUNDED_ADVICE,
  roundedValue,
  unrounded,
} from "../../values/rounded.ts";
import { likelyFunction } from "../likely_name.ts";
import { SqlError } from "../sql_error.ts";
import { expressionText } from "../text/format.ts";
import type { Expression, ExpressionOf } from "../text/syntax.ts";
import { castTo } from "../../values/cast.ts";
import { timestampText } from "../../values/iso_time.ts";
import {
  inheritRounded,
  isTime,
  preciseDigits,
  ROUNDED,
  sameType,
  type SqlType,
  TIMESTAMP,
  typeText,
  type Value,
} from "../../values/sql_type.ts";
import type { Compiled, Evaluate, Scope, Typed } from "../plan/scope.ts";
import {
  type Argument,
  type Match,
  matchSignature,
  typeOf,
  UNIT,
} from "./resolve.ts";
import { parseSignature, type Pattern, type Signature } from "./signature.ts";
import type { Body, FunctionRow, Lambda } from "./table.ts";
import { castExpression } from "../plan/standard.ts";
import { coerceArguments } from "./coerce.ts";

const UNITS = new Set(
  "MILLISECONDS SECONDS MINUTES HOURS DAYS WEEKS MONTHS YEARS".split(" "),
);
/** These add whole milliseconds to their last argument. */
const SHIFTS = new Set(["DATE_ADD", "TIMESTAMPADD", "TIMESTAMPSUB"]);
type Compile = (expression: Expression, scope: Scope) => Compiled;

interface Found extends Match {
  readonly row: FunctionRow;
  readonly signature: Signature;
}

export function callFunction(
  call: ExpressionOf<"call">,
  scope: Scope,
  compile: Compile,
): Compiled {
  const { name, at } = call;
  const rows = scope.functions.get(name);
  if (rows === undefined) {
    throw new SqlError(
      `there is no function ${name}${
        likelyFunction(name, [
          ...scope.functions.keys(),
          ...scope.otherFunctions ?? [],
        ])
      }`,
      at,
    );
  }
  const args = withUnit(call, rows);
  let compiled = args.map((arg) =>
    arg.kind === "lambda" ? null : compile(arg, scope)
  );
  const precise = scope.isStandard && SHIFTS.has(name)
    ? splitPrecise(compiled.at(-1))
    : null;
  if (precise !== null) compiled[compiled.length - 1] = precise.ms;
  const typesNow = () =>
    compiled.map((arg, index): Argument =>
      arg === null
        ? { lambda: (args[index] as ExpressionOf<"lambda">).names.length }
        : arg.type
    );
  let types = typesNow();
  let found = bestOf(rows, types);
  if (
    found === null &&
    (scope.isStandard ||
      compiled.some((arg) => preciseDigits(arg?.type ?? null)))
  ) {
    const coerced = coerceArguments(name, args, rows, types);
    if (coerced !== null) {
      compiled = coerced.map((arg, index) =>
        arg === args[index] ? compiled[index] : compile(arg, scope)
      );
      types = typesNow();
      found = bestOf(rows, types);
    }
  }
  // A rounded DOUBLE fits wherever a DOUBLE does.
  if (
    found === null && compiled.some((arg) => arg?.type && hasRounded(arg.type))
  ) {
    const doubles = args.map((arg, index) => {
      const type = compiled[index]?.type;
      return type && hasRounded(type)
        ? castExpression(arg, deeplyUnrounded(type))
        : arg;
    });
    return callFunction({ ...call, args: doubles }, scope, compile);
  }
  if (found === null) {
    const withTimes = timesRead(args, compiled);
    if (withTimes === null) throw misfit(call, rows, types);
    compiled = withTimes;
    types = typesNow();
    found = bestOf(rows, types);
    if (found === null) throw misfit(call, rows, types);
  }
  const { row, signature, parameters, bindings } = found;
  const values = args.map((arg, index): Evaluate => {
    const pattern = parameters[index];
    if (arg.kind === "lambda") {
      const lambda = lambdaOf(arg, pattern, bindings, scope, compile);
      return () => lambda as unknown as Value;
    }
    return widened(compiled[index]!, typeOf(pattern, bindings));
  });
  const plainTypes = types.map((type, index) =>
    type !== null && !("lambda" in type)
      ? typeOf(parameters[index], bindings) ?? type
      : { kind: "STRING" } as const
  );
  const result = row.gives?.(plainTypes) ?? typeOf(signature.result, bindings);
  if (result === null) {
    throw new SqlError(
      `${name} cannot tell its type from NULL; CAST(NULL AS …) gives it one`,
      at,
    );
  }
  let body = row.f ?? row.make!(plainTypes, result, scope.world);
  if (
    types.some((type, index) => type === ROUNDED && isBigint(parameters[index]))
  ) {
    body = withDoubleOverload(body, found, bestOf(rows, types.map(unrounded)));
  }
  const f = guarded(call, body, values, row.takesNull === true, scope);
  return precise?.restore(f) ??
    { type: inheritRounded(result, types), f, isConstant: false };
}

function isBigint(pattern: Pattern): boolean {
  return pattern.kind === "type" && pattern.type.kind === "BIGINT";
}

/** Passes a `ROUNDED` value that does not fit a BIGINT parameter to the same function of DOUBLE. */
function withDoubleOverload(body: Body, own: Found, other: Found | null): Body {
  const shape = ({ row }: Found) =>
    row.signature.replaceAll(/BIGINT!?/g, "DOUBLE");
  const overload = other && shape(other) === shape(own) && other.row.f;
  const wantsBigint = own.parameters.map(isBigint);
  return (...args: Value[]) => {
    const unfit = args.find((arg, index) =>
      wantsBigint[index] && typeof arg === "number"
    );
    if (unfit === undefined) return body(...args);
    if (!overload) {
      throw new RangeError(`${unfit} is not a BIGINT; ${ROUNDED_ADVICE}`);
    }
    const result = overload(
      ...args.map((arg, index) =>
        arg !== null && wantsBigint[index] && !isBigint(other.parameters[index])
          ? Number(arg)
          : arg
      ),
    );
    return typeof result === "number" && isBigint(own.signature.result)
      ? roundedValue(result)
      : result;
  };
}

/** Passes a precise timestamp's milliseconds to a function, and appends its other digits to the result. */
function splitPrecise(arg: Compiled | null | undefined): {
  readonly ms: Compiled;
  restore(f: Evaluate): Compiled;
} | null {
  if (!arg || preciseDigits(arg.type) === null) return null;
  const toMs = castTo(arg.type!, TIMESTAMP)!;
  /** That of the row being evaluated. */
  let text: Value = null;
  return {
    ms: { ...arg, type: TIMESTAMP, f: (row) => toMs(text = arg.f(row)) },
    restore: (f) => ({
      type: arg.type,
      isConstant: false,
      f(row) {
        const ms = f(row) as number | null;
        if (ms === null) return null;
        return timestampText(ms) +
          (/\.\d{3}(\d+)/.exec(text as string)?.[1] ?? "");
      },
    }),
  };
}

/** `DAYS` in TIMESTAMPADD(DAYS, …) is a keyword, not a column. */
function withUnit(
  { args }: ExpressionOf<"call">,
  rows: readonly FunctionRow[],
): readonly Expression[] {
  const [first, ...rest] = args;
  if (first?.kind !== "name" || !rows[0].signature.includes("(UNIT")) {
    return args;
  }
  const unit = first.name.endsWith("S") ? first.name : `${first.name}S`;
  if (first.source !== null || !UNITS.has(unit)) return args;
  return [{ kind: "literal", type: UNIT, value: unit, at: first.at }, ...rest];
}

/** Dates in quotes beside columns of a time type; `null` if there are none. */
function timesRead(
  args: readonly Expression[],
  compiled: readonly (Compiled | null)[],
): (Compiled | null)[] | null {
  const time = compiled.find((arg) => arg?.type && isTime(arg.type))?.type;
  if (!time) return null;
  let hasAny = false;
  const read = compiled.map((arg, index) => {
    const own = args[index];
    if (own.kind !== "literal" || own.type.kind !== "STRING") return arg;
    const value = castTo(own.type, time)!(own.value);
    if (value === null) return arg;
    hasAny = true;
    return { type: time, f: () => value, isConstant: true };
  });
  return hasAny ? read : null;
}

function bestOf(
  rows: readonly FunctionRow[],
  types: readonly Argument[],
): Found | null {
  let best: Found | null = null;
  for (const row of rows) {
    const signature = parseSignature(row.signature);
    const match = matchSignature(signature, types);
    const plain = types.filter((type) => type === null || !("lambda" in type));
    if (row.isFor?.(plain as (SqlType | null)[]) === false) continue;
    if (match === null || best !== null && best.cost <= match.cost) continue;
    best = { row, signature, ...match };
  }
  return best;
}

function misfit(
  { name, args, at }: ExpressionOf<"call">,
  rows: readonly FunctionRow[],
  types: readonly Argument[],
): SqlError {
  const given = types.map((type, index) =>
    type === null
      ? "NULL"
      : "lambda" in type
      ? expressionText(args[index])
      : typeText(type)
  );
  const forms = rows.map(({ signature }) => signature).join("; ");
  return new SqlError(
    `${name} does not take (${given.join(", ")}), but: ${forms}`,
    at,
  );
}

function widened({ type, f }: Compiled, to: SqlType | null): Evaluate {
  if (type === null || to === null || sameType(type, to)) return f;
  // A decimal beside another of the same call keeps its own digits.
  if (type.kind === "DECIMAL" && to.kind === "DECIMAL") {
    const cast = castTo(type, to)!;
    return (row) => cast(f(row));
  }
  const cast = castTo(type, to)!;
  return (row) => cast(f(row));
}

/** A lambda's parameters are cells that each call fills. */
function lambdaOf(
  { names, body, at }: ExpressionOf<"lambda">,
  pattern: Pattern,
  bindings: Map<string, SqlType>,
  scope: Scope,
  compile: Compile,
): Lambda {
  if (pattern.kind !== "lambda") throw new Error("no place for a lambda");
  const cells: Value[] = names.map(() => null);
  const parameters = new Map<string, Typed>(scope.parameters);
  for (const [index, name] of names.entries()) {
    const type = typeOf(pattern.takes[index], bindings);
    if (type === null) {
      throw new SqlError(`the type of ${name} is not known here`, at);
    }
    parameters.set(name, { type, f: () => cells[index], isConstant: false });
  }
  const inner = compile(body, { ...scope, parameters });
  const { gives } = pattern;
  let f = inner.f;
  if (inner.type !== null) {
    const wanted = typeOf(gives, bindings);
    const isRounded = inner.type === ROUNDED && wanted?.kind === "BIGINT";
    if ((wanted === null || isRounded) && gives.kind === "any") {
      bindings.set(gives.name, inner.type);
    } else if (wanted !== null && !sameType(wanted, inner.type)) {
      const cast = wanted.kind === inner.type.kind ||
          wanted.kind !== "BOOLEAN" && wanted.kind !== "STRING"
        ? castTo(inner.type, wanted)
        : null;
      if (cast === null) {
        throw new SqlError(
          `${expressionText(body)} is ${typeText(inner.type)}, where ${
            typeText(wanted)
          } was expected`,
          body.at,
        );
      }
      f = (row) => cast(inner.f(row));
    }
  }
  return (...values) => {
    for (let index = 0; index < cells.length; index++) {
      cells[index] = values[index];
    }
    return f(scope.row.current);
  };
}

function guarded(
  call: ExpressionOf<"call">,
  body: Body,
  values: readonly Evaluate[],
  takesNull: boolean,
  scope: Scope,
): Evaluate {
  const { faults, row: place } = scope;
  const usesLambda = call.args.some(({ kind }) => kind === "lambda");
  const failed = (error: unknown) => {
    faults.count++;
    faults.last = `${expressionText(call)}: ${(error as Error).message}`;
    return null;
  };
  // Within a lambda an argument may throw; then it is NULL.
  const safeValues = scope.parameters === undefined
    ? values
    : values.map((value): Evaluate => (row) => {
      try {
        return value(row);
      } catch (error) {
        return failed(error);
      }
    });
  return (row) => {
    const args: Value[] = new Array(values.length);
    for (let index = 0; index < values.length; index++) {
      const value = safeValues[index](row);
      if (value === null && !takesNull) return null;
      args[index] = value;
    }
    // Lambdas may read columns beside their parameters.
    if (usesLambda) place.current = row;
    try {
      return body(...args);
    } catch (error) {
      return failed(error);
    }
  };
}
