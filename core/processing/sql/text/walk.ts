// Walks and rewrites expression trees.

import type { Expression } from "./syntax.ts";

/** The direct children. Subqueries and analytic calls have their own scope and count as leaves. */
export function childrenOf(expression: Expression): readonly Expression[] {
  switch (expression.kind) {
    case "literal":
    case "null":
    case "name":
    case "analytic":
    case "subquery":
    case "column":
      return [];
    case "item":
      return [expression.of, expression.index];
    case "call":
      return expression.args;
    case "binary":
      return [expression.left, expression.right];
    case "between":
      return [expression.of, expression.low, expression.high];
    case "like":
      return [expression.of, expression.pattern];
    case "in":
      return [expression.of, ...expression.list];
    case "case": {
      const { whens, otherwise } = expression;
      const all = whens.flatMap(({ when, then }) => [when, then]);
      return otherwise === null ? all : [...all, otherwise];
    }
    case "array":
      return expression.items;
    case "map":
      return expression.entries.flat();
    case "struct":
      return expression.fields.map(([, value]) => value);
    case "lambda":
      return [expression.body];
    default:
      return [expression.of];
  }
}

/** The same expression with new children, in the order of `childrenOf`. */
export function withChildren(
  expression: Expression,
  children: readonly Expression[],
): Expression {
  const [first, second, third] = children;
  switch (expression.kind) {
    case "literal":
    case "null":
    case "name":
    case "analytic":
    case "subquery":
    case "column":
      return expression;
    case "item":
      return { ...expression, of: first, index: second };
    case "call":
      return { ...expression, args: children };
    case "binary":
      return { ...expression, left: first, right: second };
    case "between":
      return { ...expression, of: first, low: second, high: third };
    case "like":
      return { ...expression, of: first, pattern: second };
    case "in":
      return { ...expression, of: first, list: children.slice(1) };
    case "case": {
      const whens = expression.whens.map((_, index) => ({
        when: children[index * 2],
        then: children[index * 2 + 1],
      }));
      const otherwise = expression.otherwise === null
        ? null
        : children[children.length - 1];
      return { ...expression, whens, otherwise };
    }
    case "array":
      return { ...expression, items: children };
    case "map":
      return {
        ...expression,
        entries: expression.entries.map((_, index) =>
          [children[index * 2], children[index * 2 + 1]] as const
        ),
      };
    case "struct":
      return {
        ...expression,
        fields: expression.fields.map(([name], index) =>
          [name, children[index]] as const
        ),
      };
    case "lambda":
      return { ...expression, body: first };
    default:
      return { ...expression, of: first };
  }
}

/** All expressions inside one, itself first. */
export function* everyExpression(expression: Expression): Iterable<Expression> {
  const open = [expression];
  while (open.length > 0) {
    const next = open.pop()!;
    yield next;
    for (const child of childrenOf(next)) open.push(child);
  }
}

/** The row positions that expressions read. */
export function columnsRead(
  expressions: Iterable<Expression>,
): ReadonlySet<number> {
  const indexes = new Set<number>();
  for (const expression of expressions) {
    for (const inner of everyExpression(expression)) {
      if (inner.kind === "column") indexes.add(inner.index);
    }
  }
  return indexes;
}

/** The operands of a chain of ANDs, or of ORs. */
export function partsOf(of: Expression, operator: "AND" | "OR"): Expression[] {
  return of.kind === "binary" && of.operator === operator
    ? [...partsOf(of.left, operator), ...partsOf(of.right, operator)]
    : [of];
}
