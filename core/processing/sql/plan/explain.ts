// Prints a plan for people: one step per line, from the source to the result.

import { expressionText } from "../text/format.ts";
import { typeText } from "../../values/sql_type.ts";
import type { WindowClause } from "../text/syntax.ts";
import type { QueryPlan } from "./query_plan.ts";
import type { Source } from "./source.ts";

export function explainPlan(plan: QueryPlan): string[] {
  const { source, joins, where, partitionBy, group, columns } = plan;
  const lines = [`read ${sourceText(source)}`];
  for (const join of joins) {
    lines.push(
      `${join.kind.toLowerCase()} join ${sourceText(join.source)} on ${
        expressionText(join.left)
      } = ${expressionText(join.right)}`,
    );
  }
  if (where !== null) lines.push(`keep rows where ${expressionText(where)}`);
  if (partitionBy !== null) {
    const keys = partitionBy.map(expressionText).join(", ");
    lines.push(
      partitionBy.length === 0 ? "take the key away" : `key by ${keys}`,
    );
  }
  if (group !== null) {
    const by = group.by.map(expressionText).join(", ");
    const names = group.aggregates.map(({ name }) => name).join(", ");
    const window = group.window === null
      ? ""
      : ` in ${windowText(group.window)}`;
    lines.push(
      `group ${
        by === "" ? "all rows" : `by ${by}`
      }${window}, computing ${names}`,
    );
    if (group.having !== null) {
      lines.push(`keep groups where ${expressionText(group.having)}`);
    }
  }
  const results = columns.map(({ name, type, expression }) =>
    `  ${name} ${typeText(type)} = ${expressionText(expression)}`
  );
  return [...lines, `give a ${plan.what.toLowerCase()} of`, ...results];
}

function sourceText({ name, topic, what, key, value }: Source): string {
  return `${what.toLowerCase()} ${name} (topic ${topic}, keys ${key.format.name}, ` +
    `values ${value.format.name})`;
}

function windowText({ kind, sizeMs, advanceMs }: WindowClause): string {
  const step = kind === "HOPPING" ? ` every ${advanceMs} ms` : "";
  return `${kind.toLowerCase()} windows of ${sizeMs} ms${step}`;
}
