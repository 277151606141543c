// Checks the arguments and frames of window functions.

import { compile } from "../plan/compile.ts";
import { castExpression, unifyAll } from "../plan/standard.ts";
import { SqlError } from "../sql_error.ts";
import { expressionText } from "../text/format.ts";
import type {
  Expression,
  ExpressionOf,
  FrameBound,
  WindowSpec,
} from "../text/syntax.ts";
import {
  BIGINT,
  DOUBLE,
  isTime,
  STRING,
  TIMESTAMP,
} from "../../values/sql_type.ts";
import { WINDOW_FUNCTIONS } from "./aggregates.ts";
import type { Frame, FrameEnd, Sort } from "./plan.ts";
import type { Planner } from "./planner.ts";

const DAY_MS = 86_400_000;

/** The arguments and result type of a function that exists only with OVER. */
export function resolveWindowFunction(
  planner: Planner,
  { name, args, at }: ExpressionOf<"call">,
) {
  const [least, most] = WINDOW_FUNCTIONS.get(name)!;
  if (args.length < least || args.length > most) {
    const count = least === most ? least : `${least} to ${most}`;
    throw new SqlError(`${name} takes ${count} arguments`, at);
  }
  if (most === 0 || name === "NTILE") {
    return {
      type: /PERCENT|CUME/.test(name) ? DOUBLE : BIGINT,
      args: args.map((arg) => planner.cast(arg, BIGINT)),
    };
  }
  const values = args.filter((_, index) => index !== 1);
  const types = values.map((value) => planner.typeOf(value));
  const type = unifyAll(types, `the arguments of ${name}`, at) ?? STRING;
  return {
    type,
    args: args.map((arg, index) =>
      planner.cast(arg, index === 1 ? BIGINT : type)
    ),
  };
}

/** Evaluates the offsets of a frame. */
export function resolveFrame(
  planner: Planner,
  { unit, start, end }: NonNullable<WindowSpec["frame"]>,
  orderBy: readonly Sort[],
  at: number,
): Frame {
  const frameEnd = ({ side, offset }: FrameBound): FrameEnd => {
    if (offset === null) return { side, offset };
    const isInterval = offset.kind === "call" && offset.name === "INTERVAL";
    let key = orderBy.length === 1 ? planner.typeOf(orderBy[0].of) : null;
    if (unit === "RANGE" && isInterval && key?.kind === "STRING") {
      Object.assign(orderBy[0], {
        of: castExpression(orderBy[0].of, key = TIMESTAMP),
      });
    }
    const isValid = unit !== "RANGE" ? !isInterval : key !== null &&
      (isInterval
        ? isTime(key) && !/MONTH|QUARTER|YEAR/.test(expressionText(offset))
        : ["INT", "BIGINT", "DOUBLE"].includes(key.kind));
    if (!isValid) {
      throw new SqlError(
        "ROWS takes a number; RANGE takes one ORDER BY key, either an integer or " +
          "DOUBLE with a number, or a time with an INTERVAL of at most weeks",
        at,
      );
    }
    const left: Expression = {
      kind: "literal",
      type: TIMESTAMP,
      value: 0,
      at,
    };
    const size = compile(
      isInterval
        ? { kind: "binary", operator: "+", left, right: offset, at }
        : castExpression(offset, DOUBLE),
      planner.scope,
    ).f([]) as number;
    return {
      side,
      offset: isInterval && key!.kind === "DATE" ? size / DAY_MS : size,
    };
  };
  return { unit, start: frameEnd(start), end: frameEnd(end) };
}
