// EXPLAIN of a bounded query: its operators, and the steps that run them.

import { expressionText } from "../text/format.ts";
import type { Expression } from "../text/syntax.ts";
import { columnsRead } from "../text/walk.ts";
import type { BoundedQuery } from "./bounded_query.ts";
import { expressionsOf, inputsOf, type Plan } from "./plan.ts";
import { SqlProgram, type Step } from "./sql_program.ts";

const list = (expressions: readonly Expression[], separator = ", ") =>
  expressions.map(expressionText).join(separator);

function title(plan: Plan): string {
  switch (plan.kind) {
    case "scan":
      return `scan ${plan.table.source.name}`;
    case "values":
      return `${plan.rows.length} constant rows`;
    case "shared":
      return "common table expression";
    case "filter":
      return `filter ${list(plan.conditions, " AND ")}`;
    case "compute":
    case "explode":
      return `${plan.kind} ${list(expressionsOf(plan))}`;
    case "group":
      return `group by (${list(plan.keys)}) ${
        list(plan.calls.map(({ column }) => column))
      }`;
    case "window":
      return `window ${list(plan.calls.map(({ column }) => column))}`;
    case "sort":
      return [
        plan.keys.length > 0 && `sort by ${list(expressionsOf(plan))}`,
        plan.limit !== null && `limit ${plan.limit}`,
        plan.offset > 0 && `offset ${plan.offset}`,
      ].filter(Boolean).join(", ");
    case "join":
      return `${plan.type.toLowerCase()} join on ${
        list(plan.conditions, " AND ") || "TRUE"
      }`;
    case "set":
      return `${plan.operator.toLowerCase()}${plan.isAll ? " all" : ""}`;
  }
}

function stepText(step: Step): string {
  if (typeof step === "string") return `SQLite: ${step}`;
  const { table, groups, top } = step;
  const into = `load (${list(table.columns)}) into ${table.name}`;
  if (groups) {
    return `aggregate in a hash table into ${groups.table.name}; for further groups, ${into}`;
  }
  return top ? `drop rows beyond the limit, and ${into}` : into;
}

export function explainBounded(query: BoundedQuery) {
  const { planner, relation: { plan } } = query;
  const kinds = new Set<Plan["kind"]>();
  const tree = (node: Plan): string[] => {
    kinds.add(node.kind);
    const children = [
      ...node.kind === "shared" ? [node.shared.plan] : inputsOf(node),
      ...[...columnsRead(expressionsOf(node))].flatMap((id) =>
        planner.subqueries.get(id)?.plan ?? []
      ),
    ];
    return [title(node), ...children.flatMap(tree).map((line) => `  ${line}`)];
  };
  const logical = tree(plan);
  if (query.isStreaming) {
    return {
      logical,
      physical: ["decode, filter and print one record at a time"],
      keeps: ["nothing"],
    };
  }
  const program = new SqlProgram(planner, {
    defineFunction() {},
    defineAggregate() {},
  }, () => {});
  program.store(plan, query.resultIds);
  return {
    logical,
    physical: program.steps.map(stepText),
    keeps: [
      ...kinds.has("group") ? ["in memory: a row for each group"] : [],
      "in temporary files: whatever exceeds the memory budget",
    ],
  };
}
