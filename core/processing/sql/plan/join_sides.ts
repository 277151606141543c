// ON: which values of the two sides of a join must be equal.

import { SqlError } from "../sql_error.ts";
import { expressionText } from "../text/format.ts";
import type { Expression, Join } from "../text/syntax.ts";
import {
  childrenOf,
  columnsRead,
  partsOf,
  withChildren,
} from "../text/walk.ts";
import { commonType } from "../../values/cast.ts";
import { DATE_TEXT, type SqlType, typeText } from "../../values/sql_type.ts";
import { needsTimeKeys } from "./comparisons.ts";
import { compileTyped } from "./compile.ts";
import type { PlanContext } from "./context.ts";
import { type Relation, resolveNames } from "./relation.ts";

interface Sides {
  readonly left: Expression;
  readonly right: Expression;
  readonly keyType: SqlType;
  readonly hasTimeKeys: boolean;
}

/** In a bounded query, ON may have several equalities: they become one equality of two STRUCTs. */
export function joinSides(
  join: Join,
  relation: Relation,
  both: Relation,
  context: PlanContext,
  mayEnd: boolean,
): Sides {
  const { at } = join;
  const all = (mayEnd ? partsOf(join.on, "AND") : [join.on]).map((on) =>
    sidesOf({ ...join, on }, relation, both, context)
  );
  if (all.length === 1) return all[0];
  const whole = (side: "left" | "right"): Expression => ({
    kind: "case",
    // NULL equals nothing.
    whens: all.map((sides) => ({
      when: { kind: "isNull", of: sides[side], at },
      then: { kind: "null", at },
    })),
    otherwise: {
      kind: "struct",
      fields: all.map((
        { [side]: of, keyType: type },
        index,
      ) => [`K${index}`, {
        kind: "cast",
        of,
        to: { kind: "simple", type, at },
        at,
      }]),
      at,
    },
    at,
  });
  const left = whole("left");
  return {
    left,
    right: whole("right"),
    keyType: compileTyped(left, context.scope).type,
    hasTimeKeys: false,
  };
}

/** The equality of ON, with each operand assigned to its side. */
function sidesOf(
  { on, at }: Join,
  relation: Relation,
  both: Relation,
  { scope, isPersistent }: PlanContext,
): Sides {
  if (on.kind !== "binary" || on.operator !== "=") {
    throw new SqlError(
      `ON takes one equality, such as a.id = b.id, not ${expressionText(on)}`,
      on.at,
    );
  }
  const width = relation.columns.length;
  const sides = [on.left, on.right].map((side) => resolveNames(side, both));
  const isLeft = sides.map((side) => {
    const read = [...columnsRead([side])];
    const isOfLeft = read.some((index) => index < width);
    if (isOfLeft === read.some((index) => index >= width)) {
      throw new SqlError(
        `${expressionText(side)} has to be of one side of the join`,
        side.at,
      );
    }
    return isOfLeft;
  });
  if (isLeft[0] === isLeft[1]) {
    throw new SqlError("ON compares a value of each side", at);
  }
  const [left, right] = isLeft[0] ? sides : sides.toReversed();
  const leftType = compileTyped(left, scope).type;
  const rightType = compileTyped(right, scope).type;
  const keyType = commonType(leftType, rightType);
  if (
    keyType === null || isPersistent && leftType.kind !== rightType.kind ||
    keyType.kind !== leftType.kind &&
      keyType.kind !== rightType.kind
  ) {
    throw new SqlError(
      `${expressionText(left)} is ${typeText(leftType)} and ${
        expressionText(right)
      } is ${typeText(rightType)}; CAST makes them alike`,
      at,
    );
  }
  // The stored state of a persistent query has dates as they were written.
  const hasTimeKeys = needsTimeKeys(leftType, rightType) &&
    !(isPersistent && [leftType, rightType].includes(DATE_TEXT));
  return { left, right: moved(right, -width), keyType, hasTimeKeys };
}

/** The same expression over rows that have other columns before its own. */
export function moved(expression: Expression, by: number): Expression {
  return expression.kind === "column"
    ? { ...expression, index: expression.index + by }
    : withChildren(
      expression,
      childrenOf(expression).map((child) => moved(child, by)),
    );
}
