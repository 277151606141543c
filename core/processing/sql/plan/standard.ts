// The expressions whose standard SQL meaning differs from ksqlDB's: three-valued logic,
// checked arithmetic, widening in CASE, and intervals.

import { roundedValue, unrounded } from "../../values/rounded.ts";
import { SqlError } from "../sql_error.ts";
import { expressionText } from "../text/format.ts";
import type { Expression, ExpressionOf } from "../text/syntax.ts";
import { timeKey } from "../../values/iso_time.ts";
import { castTo, commonType } from "../../values/cast.ts";
import { textOf } from "../../values/java_text.ts";
import {
  BIGINT,
  BOOLEAN,
  DOUBLE,
  inheritRounded,
  INT,
  isNumber,
  isScalar,
  isTime,
  isTimeText,
  preciseDigits,
  ROUNDED,
  sameType,
  type SqlType,
  STRING,
  TIME_TEXT,
  TIMESTAMP,
  typeText,
  type Value,
} from "../../values/sql_type.ts";
import { type Arithmetic, calculate, DOUBLES } from "./arithmetic.ts";
import {
  compare,
  comparesAsTimes,
  type Comparison,
  preciseTextOf,
  type Side,
} from "./comparisons.ts";
import { likeTest } from "./like.ts";
import { type Compiled, constant, type Evaluate, type Scope } from "./scope.ts";

type Compile = (expression: Expression, scope: Scope) => Compiled;

/** Wraps an expression in a CAST. */
export function castExpression(of: Expression, type: SqlType): Expression {
  const { at } = of;
  return { kind: "cast", of, to: { kind: "simple", type, at }, at };
}

/** The type that holds values of both; DATE widens to TIMESTAMP. */
export function unifiedType(a: SqlType, b: SqlType): SqlType | null {
  const kinds = [a.kind, b.kind].sort().join();
  if (kinds === "STRING,TIMESTAMP" && [a, b].includes(TIME_TEXT)) {
    return TIME_TEXT;
  }
  return kinds === "DATE,TIMESTAMP" ? TIMESTAMP : commonType(a, b);
}

/** @returns `null` for expressions that mean the same in both dialects. */
export function compileStandard(
  expression: Expression,
  scope: Scope,
  compile: Compile,
): Compiled | null {
  const compiler = new StandardCompiler(scope, compile);
  switch (expression.kind) {
    case "not": {
      const f = compiler.condition(expression.of);
      return test((row) => {
        const value = f(row);
        return value === null ? null : !value;
      });
    }
    case "negative":
      return compiler.negative(expression.of, expression.at);
    case "binary":
      return compiler.binary(expression);
    case "between": {
      const { at } = expression;
      const of = compiler.side(expression.of);
      return connective(
        false,
        compiler.compare(">=", of, compiler.side(expression.low), at).f,
        compiler.compare("<=", of, compiler.side(expression.high), at).f,
      );
    }
    case "like":
      return compiler.like(expression);
    case "in":
      return compiler.membership(expression);
    case "case":
      return compiler.choice(expression);
    case "call":
      if (expression.name !== "INTERVAL") return compiler.byTime(expression);
      throw new SqlError(
        "an INTERVAL can only be added to or subtracted from a date or time; " +
          "DATE_DIFF gives the distance between two",
        expression.at,
      );
    default:
      return null;
  }
}

function test(f: Evaluate): Compiled {
  return { type: BOOLEAN, f, isConstant: false };
}

/** AND if `decisive` is false, OR if it is true. */
function connective(decisive: boolean, a: Evaluate, b: Evaluate): Compiled {
  return test((row) => {
    const left = a(row);
    if (left === decisive) return decisive;
    const right = b(row);
    return right === decisive ? decisive : left === null ? null : right;
  });
}

const INTEGER_OPERATIONS: Record<Arithmetic, (a: bigint, b: bigint) => bigint> =
  {
    "+": (a, b) => a + b,
    "-": (a, b) => a - b,
    "*": (a, b) => a * b,
    "/": (a, b) => a / b,
    "%": (a, b) => a % b,
  };

const isInteger = ({ kind }: SqlType) => kind === "INT" || kind === "BIGINT";

function isInterval(of: Expression): of is ExpressionOf<"call"> {
  return of.kind === "call" && of.name === "INTERVAL";
}

function typeOfSide({ compiled }: Side): SqlType | null {
  return compiled.type;
}

/** Converts a compiled operand to a type that holds all of its values. */
function widen(side: Side, to: SqlType): Side {
  const { type, f, isConstant } = side.compiled;
  if (type !== null && sameType(type, to)) return side;
  const cast = castTo(type ?? to, to)!;
  const compiled = isConstant
    ? constant(to, cast(f([])))
    : { type: to, f: ((row) => cast(f(row))) as Evaluate, isConstant };
  return { ...side, compiled };
}

class StandardCompiler {
  constructor(readonly scope: Scope, readonly compile: Compile) {}

  side(expression: Expression): Side {
    return { compiled: this.compile(expression, this.scope), expression };
  }

  /** GREATEST, LEAST and NULLIF on ISO times as text; `null` for other calls. */
  byTime({ name, args, at }: ExpressionOf<"call">): Compiled | null {
    const isNullIf = name === "NULLIF" && args.length === 2;
    if (!isNullIf && name !== "GREATEST" && name !== "LEAST") return null;
    const sides = args.map((arg) => this.side(arg));
    const types = sides.map(typeOfSide);
    if (
      !types.includes(TIME_TEXT) ||
      types.some((type) => type !== null && type.kind !== "STRING")
    ) return null;
    const reads = sides.map(({ compiled }) => compiled.f);
    const isEqual = isNullIf && this.compare("=", sides[0], sides[1], at).f;
    const f: Evaluate = (row) => {
      if (isEqual) return isEqual(row) === true ? null : reads[0](row);
      const texts = reads.flatMap((read) => read(row) as string | null ?? []);
      const isBetter = (a: string, b: string) =>
        name === "LEAST" ? a < b : a > b;
      return texts.reduce<string | null>(
        (best, text) =>
          best === null || isBetter(timeKey(text), timeKey(best)) ? text : best,
        null,
      );
    };
    return { type: TIME_TEXT, f, isConstant: false };
  }

  /** Compiles an operand that must have the given type or be NULL. */
  #operand(of: Expression, wanted: SqlType, usage: string): Evaluate {
    const { type, f } = this.compile(of, this.scope);
    if (type === null || type.kind === wanted.kind) return f;
    throw new SqlError(
      `${expressionText(of)} is ${typeText(type)}, but ${usage}`,
      of.at,
    );
  }

  condition(of: Expression): Evaluate {
    return this.#operand(of, BOOLEAN, "a condition is expected");
  }

  /** Counts a failed operation, whose result is NULL. */
  #failure(expression: Expression): (reason: string) => null {
    const { faults } = this.scope;
    return (reason) => {
      faults.count++;
      faults.last = `${expressionText(expression)}: ${reason}`;
      return null;
    };
  }

  /** A quoted number or boolean takes the type of the other operand. */
  #adapted(side: Side, other: Side): Side {
    const { expression } = side;
    const type = unrounded(typeOfSide(other));
    if (
      expression.kind !== "literal" || expression.type.kind !== "STRING" ||
      type === null || !isNumber(type) && type.kind !== "BOOLEAN"
    ) return side;
    const text = expression.value as string;
    const value = type.kind === "BOOLEAN" && !/^(true|false)$/i.test(text)
      ? null
      : castTo(STRING, type)!(text);
    // A date compared with ROWTIME may look like a number.
    const isYear = /^\d{4}$/.test(text) &&
      /ROWTIME|WINDOW/.test(expressionText(other.expression));
    return value === null || isYear
      ? side
      : { expression, compiled: constant(type, value) };
  }

  compare(operator: Comparison, a: Side, b: Side, at: number): Compiled {
    const [left, right] = [this.#adapted(a, b), this.#adapted(b, a)].map((
      side,
      index,
    ) => this.#parsedTime(side, index === 0 ? b : a));
    return compare(operator, left, right, at, null);
  }

  /** Text compared with a time is cast, so that invalid text is counted. */
  #parsedTime(side: Side, other: Side): Side {
    const type = typeOfSide(other);
    const needsCast = typeOfSide(side)?.kind === "STRING" &&
      preciseDigits(typeOfSide(side)) === null && !side.compiled.isConstant &&
      type !== null && isTime(type);
    const isPrecise = isTimeText(typeOfSide(side)) &&
      preciseTextOf(other.expression) !== undefined;
    if (!needsCast || isPrecise) return side;
    return this.side(
      castExpression(side.expression, type.kind === "DATE" ? TIMESTAMP : type),
    );
  }

  binary(expression: ExpressionOf<"binary">): Compiled {
    const { operator, left, right, at } = expression;
    switch (operator) {
      case "AND":
      case "OR":
        return connective(
          operator === "OR",
          this.condition(left),
          this.condition(right),
        );
      case "+":
      case "-":
      case "*":
      case "/":
      case "%":
        return this.#arithmetic(operator, expression);
      default:
        return this.compare(operator, this.side(left), this.side(right), at);
    }
  }

  negative(of: Expression, at: number): Compiled | null {
    const { type } = this.compile(of, this.scope);
    if (type !== null && !isInteger(type)) return null;
    const left: Expression = { kind: "literal", type: INT, value: 0, at };
    return this.binary({ kind: "binary", operator: "-", left, right: of, at });
  }

  #arithmetic(
    operator: Arithmetic,
    expression: ExpressionOf<"binary">,
  ): Compiled {
    const { left, right, at } = expression;
    if (operator === "+" && isInterval(left)) {
      return this.#shift(right, left, 1);
    }
    if (isInterval(right) && (operator === "+" || operator === "-")) {
      return this.#shift(left, right, operator === "+" ? 1 : -1);
    }
    const [a, b] = [this.side(left), this.side(right)];
    if (expression.isConcat) return concatenation(a, b);
    const first = typeOfSide(a) ?? typeOfSide(b) ?? BIGINT;
    const second = typeOfSide(b) ?? first;
    if (first.kind === "DATE" && (operator === "+" || operator === "-")) {
      const sign = operator === "+" ? 1 : -1;
      const shifted = (x: Value, y: Value) => Number(x) + sign * Number(y);
      if (isInteger(second)) return strict(first, a, this.#exact(b), shifted);
      if (second.kind === "DATE" && sign < 0) {
        return strict(BIGINT, a, b, (x, y) => BigInt(shifted(x, y)));
      }
    }
    if (
      (first.kind === "STRING") !== (second.kind === "STRING") ||
      first.kind === "STRING" && operator !== "+"
    ) {
      const { expression: text } = first.kind === "STRING" ? a : b;
      throw new SqlError(
        `cannot calculate with ${
          expressionText(text)
        }, which is STRING; CAST it to a number, DATE or TIMESTAMP`,
        at,
      );
    }
    if (isTime(first) && isTime(second)) {
      throw new SqlError(
        "use DATE_DIFF('second', start, end) for the distance between two times",
        at,
      );
    }
    const fail = this.#failure(expression);
    const { faults } = this.scope;
    const divideByZero = (): null => {
      faults.zeroDivisionCount = (faults.zeroDivisionCount ?? 0) + 1;
      return fail("division by zero");
    };
    const divides = operator === "/" || operator === "%";
    const type = inheritRounded(BIGINT, [first, second]);
    const keepsFraction = operator === "/" && type === ROUNDED;
    if (isInteger(first) && isInteger(second) && !keepsFraction) {
      const operation = INTEGER_OPERATIONS[operator];
      return strict(type, widen(a, BIGINT), widen(b, BIGINT), (x, y) => {
        if (divides && y === 0n) return divideByZero();
        if (typeof x === "bigint" && typeof y === "bigint") {
          const result = operation(x, y);
          if (BigInt.asIntN(64, result) === result) return result;
        }
        return type === ROUNDED
          ? roundedValue(DOUBLES[operator](Number(x), Number(y)))
          : fail("BIGINT overflow; cast to DECIMAL(38, 0) or DOUBLE");
      });
    }
    const isDouble = isNumber(first) && isNumber(second) &&
      (operator === "/" || first.kind === "DOUBLE" || second.kind === "DOUBLE");
    const x = isDouble ? widen(a, DOUBLE) : widen(this.#exact(a), first);
    const y = isDouble ? widen(b, DOUBLE) : widen(this.#exact(b), second);
    if (isDouble && divides) {
      return strict(DOUBLE, x, y, (x, y) => {
        if (y === 0) return divideByZero();
        const [dividend, divisor] = [x as number, y as number];
        return operator === "/" ? dividend / divisor : dividend % divisor;
      });
    }
    return calculate(operator, x, y, at, this.scope.faults, false);
  }

  /** Beside a DECIMAL or a DATE, a `ROUNDED` value must fit in a BIGINT. */
  #exact(side: Side): Side {
    if (typeOfSide(side) !== ROUNDED) return side;
    return this.side(castExpression(side.expression, BIGINT));
  }

  #shift(time: Expression, interval: ExpressionOf<"call">, sign: 1 | -1) {
    const { args, at } = interval;
    let shifted = time;
    for (let index = 0; index < args.length; index += 2) {
      const of = args[index];
      const count: Expression = sign > 0 ? of : { kind: "negative", of, at };
      const shiftArgs = [args[index + 1], count, shifted];
      shifted = { kind: "call", name: "DATE_ADD", args: shiftArgs, at };
    }
    return this.compile(shifted, this.scope);
  }

  like({ of, pattern, escape }: ExpressionOf<"like">): Compiled {
    const text = this.#operand(of, STRING, "LIKE compares strings");
    const against = this.#operand(pattern, STRING, "LIKE compares strings");
    const matches = likeTest(escape);
    return test((row) => {
      const [a, b] = [text(row), against(row)];
      return a === null || b === null
        ? null
        : matches(a as string, b as string);
    });
  }

  membership({ of, list, at }: ExpressionOf<"in">): Compiled {
    const value = this.side(of);
    const own = typeOfSide(value);
    const items = list.map((item) => {
      const side = this.side(item);
      // As in ksqlDB, a literal in the list of a string is its text.
      return own?.kind === "STRING" && item.kind === "literal"
        ? { ...side, compiled: constant(STRING, textOf(item.type)(item.value)) }
        : side;
    });
    const isLookup = own !== null && isScalar(own) && own.kind !== "BYTES" &&
      !isTimeText(own) &&
      !items.some(({ compiled }) =>
        comparesAsTimes("=", value.compiled, compiled)
      ) &&
      items.every(({ compiled: { type, isConstant } }) =>
        isConstant &&
        (type === null || sameType(commonType(own, type) ?? type, own))
      );
    if (isLookup) {
      const values = new Set(
        items.map((item) => widen(item, own).compiled.f([])),
      );
      const otherwise = values.has(null) ? null : false;
      const { f } = value.compiled;
      return test((row) => {
        const found = f(row);
        return found === null ? null : values.has(found) || otherwise;
      });
    }
    const tests = items.map((item) => this.compare("=", value, item, at).f);
    return test((row) => {
      let result: Value = false;
      for (const equals of tests) {
        const outcome = equals(row);
        if (outcome === true) return true;
        if (outcome === null) result = null;
      }
      return result;
    });
  }

  choice({ whens, otherwise, at }: ExpressionOf<"case">): Compiled {
    const branches = [
      ...whens.map(({ then }) => then),
      otherwise ?? { kind: "null" as const, at },
    ].map((branch) => this.side(branch));
    const type = unifyAll(branches.map(typeOfSide), "the branches of CASE", at);
    const results = branches.map((branch) =>
      widen(branch, type ?? STRING).compiled.f
    );
    const tests = whens.map(({ when }) => this.condition(when));
    const f: Evaluate = (row) => {
      let index = 0;
      while (index < tests.length && tests[index](row) !== true) index++;
      return results[index](row);
    };
    return { type, f, isConstant: false };
  }
}

/**
 * The common type of several values; `null` if all are the NULL literal.
 *
 * @throws {SqlError} If there is none.
 */
export function unifyAll(
  types: readonly (SqlType | null)[],
  what: string,
  at: number,
): SqlType | null {
  return types.reduce((a, b) => {
    if (a === null || b === null) return a ?? b;
    const common = unifiedType(a, b);
    if (common !== null) return common;
    throw new SqlError(
      `${what} have incompatible types ${typeText(a)} and ${
        typeText(b)
      }; use CAST`,
      at,
    );
  }, null);
}

/** An operation that gives NULL if either operand is NULL. */
function strict(
  type: SqlType,
  { compiled: { f: a } }: Side,
  { compiled: { f: b } }: Side,
  operation: (a: Value, b: Value) => Value,
): Compiled {
  const f: Evaluate = (row) => {
    const left = a(row);
    if (left === null) return null;
    const right = b(row);
    return right === null ? null : operation(left, right);
  };
  return { type, f, isConstant: false };
}

function concatenation(a: Side, b: Side): Compiled {
  const [left, right] = [a, b].map((side) => {
    const type = typeOfSide(side) ?? STRING;
    if (isScalar(type) && type.kind !== "BYTES") return textOf(type);
    throw new SqlError(
      `|| joins strings, but ${expressionText(side.expression)} is ${
        typeText(type)
      }; use CONCAT or ARRAY_CONCAT`,
      side.expression.at,
    );
  });
  return strict(STRING, a, b, (x, y) => left(x) + right(y));
}
