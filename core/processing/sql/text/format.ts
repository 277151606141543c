// Formats expressions as text, for errors, plans, and columns that are shown by their
// expression.

import { RESERVED } from "./reserved.ts";
import { textOf } from "../../values/java_text.ts";
import { nameText, typeText } from "../../values/sql_type.ts";
import type { Expression, TypeName } from "./syntax.ts";

/** The shortest spelling of a name that parses to the same name. */
export function shortName(name: string): string {
  return /^[A-Z_][A-Z0-9_]*$/.test(name) && !RESERVED.has(name)
    ? name
    : nameText(name);
}

/** A text as a literal. */
export function literalText(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

/** An expression as SQL text; nested expressions are put in parentheses. */
export function expressionText(expression: Expression): string {
  const text = expressionText;
  const inner = (of: Expression) =>
    of.kind === "binary" || of.kind === "not" ? `(${text(of)})` : text(of);
  const list = (items: readonly Expression[]) => items.map(text).join(", ");
  switch (expression.kind) {
    case "literal": {
      const { type, value } = expression;
      if (type.kind === "STRING") return literalText(value as string);
      return type.kind === "BOOLEAN"
        ? String(value).toUpperCase()
        : expression.preciseText ?? textOf(type)(value);
    }
    case "null":
      return "NULL";
    case "name":
      return expression.source === null
        ? shortName(expression.name)
        : `${shortName(expression.source)}.${shortName(expression.name)}`;
    case "column":
      return expression.name;
    case "field":
      return `${inner(expression.of)}->${shortName(expression.name)}`;
    case "fields":
      return `${inner(expression.of)}->*`;
    case "item":
      return `${inner(expression.of)}[${text(expression.index)}]`;
    case "call":
      return expression.name === "COUNT" && expression.args.length === 0
        ? "COUNT(*)"
        : `${expression.name}(${list(expression.args)})`;
    case "analytic": {
      const { call, isDistinct, over } = expression;
      return (isDistinct
        ? `${call.name}(DISTINCT ${list(call.args)})`
        : text(call)) + (over === null ? "" : " OVER (…)");
    }
    case "subquery":
      return "(SELECT …)";
    case "not":
      return `NOT ${inner(expression.of)}`;
    case "negative":
      return `-${inner(expression.of)}`;
    case "binary": {
      const operator = expression.isConcat
        ? "||"
        : expression.operator === "DISTINCT"
        ? "IS DISTINCT FROM"
        : expression.operator;
      return `${inner(expression.left)} ${operator} ${inner(expression.right)}`;
    }
    case "between":
      return `${inner(expression.of)} BETWEEN ${inner(expression.low)} AND ${
        inner(expression.high)
      }`;
    case "like": {
      const escape = expression.escape === null
        ? ""
        : ` ESCAPE ${literalText(expression.escape)}`;
      return `${inner(expression.of)} LIKE ${
        inner(expression.pattern)
      }${escape}`;
    }
    case "in":
      return `${inner(expression.of)} IN (${list(expression.list)})`;
    case "isNull":
      return `${inner(expression.of)} IS NULL`;
    case "cast":
      return `${expression.isTry ? "TRY_" : ""}CAST(${text(expression.of)} AS ${
        typeNameText(expression.to)
      })`;
    case "case": {
      const whens = expression.whens.map(({ when, then }) =>
        `WHEN ${text(when)} THEN ${text(then)} `
      );
      const otherwise = expression.otherwise === null
        ? ""
        : `ELSE ${text(expression.otherwise)} `;
      return `CASE ${whens.join("")}${otherwise}END`;
    }
    case "array":
      return `ARRAY[${list(expression.items)}]`;
    case "map": {
      const entries = expression.entries.map(([key, value]) =>
        `${text(key)}:=${text(value)}`
      );
      return `MAP(${entries.join(", ")})`;
    }
    case "struct": {
      const fields = expression.fields.map(([name, value]) =>
        `${shortName(name)}:=${text(value)}`
      );
      return `STRUCT(${fields.join(", ")})`;
    }
    case "lambda":
      return `(${expression.names.map(shortName).join(", ")}) => ${
        text(expression.body)
      }`;
  }
}

function typeNameText(type: TypeName): string {
  switch (type.kind) {
    case "simple":
      return typeText(type.type);
    case "alias":
      return shortName(type.name);
    case "array":
      return `ARRAY<${typeNameText(type.item)}>`;
    case "map":
      return `MAP<${typeNameText(type.key)}, ${typeNameText(type.value)}>`;
    case "struct": {
      const fields = type.fields.map((field) =>
        `${shortName(field.name)} ${typeNameText(field.type)}`
      );
      return `STRUCT<${fields.join(", ")}>`;
    }
  }
}
