// Compiles expressions to closures and checks their types. An expression that fails for
// a row gives NULL, and the failure is counted.

import { ROUNDED_ADVICE } from "../../values/rounded.ts";
import { SqlError } from "../sql_error.ts";
import { callFunction } from "../functions/call.ts";
import { expressionText } from "../text/format.ts";
import type { Expression, ExpressionOf } from "../text/syntax.ts";
import { castTo, checkedCast } from "../../values/cast.ts";
import {
  BOOLEAN,
  DATE_TEXT,
  isTimeText,
  ROUNDED,
  type SqlType,
  STRING,
  typeText,
  type Value,
} from "../../values/sql_type.ts";
import { calculate, negate } from "./arithmetic.ts";
import { sameValue } from "../../values/same_value.ts";
import {
  compare,
  comparesAsTimes,
  type Comparison,
  type Side,
} from "./comparisons.ts";
import { likeTest } from "./like.ts";
import { inType, leadingType } from "./lists.ts";
import {
  type Compiled,
  constant,
  type Evaluate,
  resolveType,
  type Scope,
  type Typed,
  typed,
} from "./scope.ts";
import { needsBoundedInput } from "./bounded_only.ts";
import { compileStandard } from "./standard.ts";

/** @throws {SqlError} If names or types do not fit. */
export function compile(expression: Expression, scope: Scope): Compiled {
  const standard = scope.isStandard
    ? compileStandard(expression, scope, compile)
    : null;
  if (standard !== null) return standard;
  const side = (of: Expression): Side => ({
    compiled: compile(of, scope),
    expression: of,
  });
  switch (expression.kind) {
    case "literal":
      return constant(expression.type, expression.value);
    case "null":
      return constant(null, null);
    case "name": {
      const parameter = scope.parameters?.get(expression.name);
      if (parameter !== undefined) return parameter;
      throw new SqlError(
        `there is no column ${expression.name}`,
        expression.at,
      );
    }
    case "column": {
      const { index, type } = expression;
      return { type, f: (row) => row[index], isConstant: false };
    }
    case "field":
      return fieldOf(expression, compileTyped(expression.of, scope));
    case "fields":
      throw new SqlError(
        "->* stands only in the list after SELECT",
        expression.at,
      );
    case "item":
      return itemOf(expression, scope);
    case "call":
      return callFunction(expression, scope, compile);
    case "not": {
      const { f } = condition(expression.of, scope);
      return { type: BOOLEAN, f: (row) => f(row) !== true, isConstant: false };
    }
    case "negative":
      return negate(side(expression.of), scope.faults);
    case "binary":
      return binary(expression, scope, side);
    case "between": {
      const { of, low, high, at } = expression;
      const from = compare(">=", side(of), side(low), at).f;
      const to = compare("<=", side(of), side(high), at).f;
      const f: Evaluate = (row) => from(row) === true && to(row) === true;
      return { type: BOOLEAN, f, isConstant: false };
    }
    case "like":
      return like(expression, scope);
    case "in":
      return isTimeText(compile(expression.of, scope).type)
        ? compileStandard(expression, scope, compile)!
        : membership(expression, scope);
    case "isNull": {
      const { f } = compile(expression.of, scope);
      return { type: BOOLEAN, f: (row) => f(row) === null, isConstant: false };
    }
    case "cast":
      return cast(expression, scope);
    case "case":
      return choice(expression, scope);
    case "array":
    case "map":
    case "struct":
      return constructed(expression, scope);
    case "analytic":
    case "subquery":
      throw needsBoundedInput(expressionText(expression), expression.at);
    case "lambda":
      throw new SqlError(
        `${
          expressionText(expression)
        } is a function and stands only in one's brackets`,
        expression.at,
      );
  }
}

export function compileTyped(expression: Expression, scope: Scope): Typed {
  return typed(compile(expression, scope), expression);
}

/** An expression that is true or false. */
export function condition(expression: Expression, scope: Scope): Typed {
  if (scope.isStandard && expression.kind === "null") {
    return constant(BOOLEAN, null) as Typed;
  }
  const compiled = compileTyped(expression, scope);
  if (compiled.type.kind !== "BOOLEAN") {
    throw new SqlError(
      `${expressionText(expression)} is ${
        typeText(compiled.type)
      }, where a condition was expected`,
      expression.at,
    );
  }
  return compiled;
}

function binary(
  expression: ExpressionOf<"binary">,
  scope: Scope,
  side: (of: Expression) => Side,
): Compiled {
  const { operator, left, right, at } = expression;
  if (operator === "AND" || operator === "OR") {
    const a = condition(left, scope).f;
    const b = condition(right, scope).f;
    const f: Evaluate = operator === "AND"
      ? (row) => a(row) === true && b(row) === true
      : (row) => a(row) === true || b(row) === true;
    return { type: BOOLEAN, f, isConstant: false };
  }
  switch (operator) {
    case "+":
    case "-":
    case "*":
    case "/":
    case "%":
      return calculate(
        operator,
        side(left),
        side(right),
        at,
        scope.faults,
        scope.parameters !== undefined,
      );
    default:
      return compare(operator as Comparison, side(left), side(right), at);
  }
}

function fieldOf(
  { of, name, at }: ExpressionOf<"field">,
  { type, f }: Typed,
): Compiled {
  if (type.kind !== "STRUCT") {
    throw new SqlError(
      `${expressionText(of)} is ${
        typeText(type)
      }, no STRUCT, and has no ${name}`,
      at,
    );
  }
  const index = type.fields.findIndex((field) => field.name === name);
  if (index < 0) {
    const names = type.fields.map((field) => field.name).join(", ");
    throw new SqlError(
      `${expressionText(of)} has no field ${name}, only ${names}`,
      at,
    );
  }
  const read: Evaluate = (row) => {
    const struct = f(row);
    return struct === null ? null : (struct as readonly Value[])[index];
  };
  return { type: type.fields[index].type, f: read, isConstant: false };
}

/** `array[1]`, `array[-1]`, `map['key']` */
function itemOf(
  { of, index, at }: ExpressionOf<"item">,
  scope: Scope,
): Compiled {
  const { type, f } = compileTyped(of, scope);
  const key = compileTyped(index, scope);
  if (type.kind === "MAP") {
    const own = castTo(key.type, type.key);
    if (own === null || key.type.kind !== type.key.kind) {
      throw new SqlError(
        `${expressionText(of)} has keys of ${typeText(type.key)}, not ${
          typeText(key.type)
        }`,
        at,
      );
    }
    const read: Evaluate = (row) => {
      const map = f(row) as ReadonlyMap<Value, Value> | null;
      return map === null ? null : map.get(key.f(row)) ?? null;
    };
    return { type: type.value, f: read, isConstant: false };
  }
  if (type.kind !== "ARRAY") {
    throw new SqlError(
      `${expressionText(of)} is ${typeText(type)}, which has no items`,
      at,
    );
  }
  if (key.type.kind !== "INT" && key.type.kind !== "BIGINT") {
    throw new SqlError(
      `an ARRAY's items are counted from 1; ${expressionText(index)} is ${
        typeText(key.type)
      }`,
      at,
    );
  }
  const read: Evaluate = (row) => {
    const array = f(row) as readonly Value[] | null;
    const place = key.f(row);
    if (array === null || place === null) return null;
    const number = Number(place);
    return array[number < 0 ? array.length + number : number - 1] ?? null;
  };
  return { type: type.item, f: read, isConstant: false };
}

function like(expression: ExpressionOf<"like">, scope: Scope): Compiled {
  const of = compileTyped(expression.of, scope);
  const pattern = compileTyped(expression.pattern, scope);
  for (
    const [side, { type }] of [[expression.of, of], [
      expression.pattern,
      pattern,
    ]] as const
  ) {
    if (type.kind !== "STRING") {
      throw new SqlError(
        `LIKE compares texts; ${expressionText(side)} is ${typeText(type)}`,
        side.at,
      );
    }
  }
  const test = likeTest(expression.escape);
  const f: Evaluate = (row) => {
    const text = of.f(row);
    const against = pattern.f(row);
    return text !== null && against !== null &&
      test(text as string, against as string);
  };
  return { type: BOOLEAN, f, isConstant: false };
}

function membership(
  { of, list }: ExpressionOf<"in">,
  scope: Scope,
): Compiled {
  const compileHere = (item: Expression) => compile(item, scope);
  const type = leadingType([of, ...list], compileHere);
  if (type === null) return constant(BOOLEAN, false);
  const value = inType(of, type, compileHere).f;
  const items = list.filter(({ kind }) => kind !== "null").map((item) =>
    inType(item, type, compileHere)
  );
  const left = { compiled: compileHere(of), expression: of };
  if (
    left.compiled.type === DATE_TEXT &&
    items.some((item) => comparesAsTimes("=", left.compiled, item))
  ) {
    const tests = items.map((compiled) =>
      compare("=", left, { ...left, compiled }, of.at).f
    );
    const f: Evaluate = (row) => tests.some((test) => test(row) === true);
    return { type: BOOLEAN, f, isConstant: false };
  }
  const isSimple = !["ARRAY", "MAP", "STRUCT", "BYTES"].includes(type.kind);
  if (isSimple && items.every(({ isConstant }) => isConstant)) {
    const values = new Set(items.map(({ f }) => f([])));
    const f: Evaluate = (row) => {
      const own = value(row);
      return own !== null && values.has(own);
    };
    return { type: BOOLEAN, f, isConstant: false };
  }
  const f: Evaluate = (row) => {
    const own = value(row);
    return own !== null && items.some((item) => sameValue(own, item.f(row)));
  };
  return { type: BOOLEAN, f, isConstant: false };
}

function cast(expression: ExpressionOf<"cast">, scope: Scope): Compiled {
  const to = resolveType(expression.to, scope.types);
  const { type, f, isConstant } = compile(expression.of, scope);
  if (type === null) return { type: to, f: () => null, isConstant: true };
  const { faults } = scope;
  const fail = (value: Value): void => {
    faults.count++;
    faults.last = `${expressionText(expression)} failed for ${
      typeof value === "string" ? JSON.stringify(value) : String(value)
    }${type === ROUNDED ? `; ${ROUNDED_ADVICE}` : ""}`;
  };
  const convert = (scope.isStandard ? checkedCast : castTo)(
    type,
    to,
    expression.isTry ? undefined : fail,
  );
  if (convert === null) {
    throw new SqlError(
      `${expressionText(expression.of)} is ${
        typeText(type)
      }, which cannot become ${typeText(to)}`,
      expression.at,
    );
  }
  if (isConstant && scope.isStandard) {
    const value = convert(f([]));
    if (value !== null) return constant(to, value);
  }
  if (expression.isTry) {
    return { type: to, f: (row) => convert(f(row)), isConstant: false };
  }
  const convertNoting: Evaluate = (row) => {
    const value = f(row);
    const converted = convert(value);
    if (converted === null && value !== null) fail(value);
    return converted;
  };
  return { type: to, f: convertNoting, isConstant: false };
}

function choice(expression: ExpressionOf<"case">, scope: Scope): Compiled {
  const { whens, otherwise, at } = expression;
  const results = whens.map(({ then }) => compile(then, scope));
  const last = otherwise === null
    ? constant(null, null)
    : compile(otherwise, scope);
  const types = [...results, last].flatMap(({ type }) =>
    type === null ? [] : [type]
  );
  if (types.length === 0) {
    throw new SqlError(
      "each branch of the CASE is NULL, so it has no type",
      at,
    );
  }
  const other = types.find((type) => typeText(type) !== typeText(types[0]));
  if (other !== undefined) {
    throw new SqlError(
      `the branches of a CASE need one type; these are ${
        typeText(types[0])
      } and ${typeText(other)}`,
      at,
    );
  }
  const tests = whens.map(({ when }) => condition(when, scope).f);
  const f: Evaluate = (row) => {
    for (let index = 0; index < tests.length; index++) {
      if (tests[index](row) === true) return results[index].f(row);
    }
    return last.f(row);
  };
  return { type: types[0], f, isConstant: false };
}

/** `ARRAY[…]`, `MAP(…)`, `STRUCT(…)` */
function constructed(
  expression: ExpressionOf<"array" | "map" | "struct">,
  scope: Scope,
): Compiled {
  const compileHere = (item: Expression) => compile(item, scope);
  if (expression.kind === "struct") {
    const fields = expression.fields.map(([name, value]) => {
      const { type, f } = compileTyped(value, scope);
      return { name, type, f };
    });
    const twice = fields.find(({ name }, index) =>
      fields.findIndex((field) => field.name === name) < index
    );
    if (twice !== undefined) {
      throw new SqlError(
        `the STRUCT has two fields ${twice.name}`,
        expression.at,
      );
    }
    const type: SqlType = {
      kind: "STRUCT",
      fields: fields.map(({ name, type }) => ({ name, type })),
    };
    return {
      type,
      f: (row) => fields.map(({ f }) => f(row)),
      isConstant: false,
    };
  }
  const lead = (items: readonly Expression[], what: string): SqlType => {
    const type = leadingType(items, compileHere);
    if (type !== null) return type;
    throw new SqlError(
      `${what} needs an item that is not NULL, to have a type; ` +
        "CAST(NULL AS STRING) is one",
      expression.at,
    );
  };
  if (expression.kind === "array") {
    const item = lead(expression.items, "an ARRAY");
    const items = expression.items.map((each) =>
      inType(each, item, compileHere).f
    );
    return {
      type: { kind: "ARRAY", item },
      f: (row) => items.map((each) => each(row)),
      isConstant: false,
    };
  }
  const key = lead(expression.entries.map(([key]) => key), "a MAP's keys");
  const value = lead(expression.entries.map(([, item]) => item), "a MAP");
  const entries = expression.entries.map(([name, item]) => {
    const keyed = key.kind === "STRING" ? STRING : key;
    return [
      inType(name, keyed, compileHere).f,
      inType(item, value, compileHere).f,
    ] as const;
  });
  return {
    type: { kind: "MAP", key, value },
    f: (row) => new Map(entries.map(([name, item]) => [name(row), item(row)])),
    isConstant: false,
  };
}
