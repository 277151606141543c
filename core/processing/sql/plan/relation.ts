// The columns of the rows that a query works on, and how its names resolve to them.

import { likelyName } from "../likely_name.ts";
import { SqlError } from "../sql_error.ts";
import { shortName } from "../text/format.ts";
import type { Expression } from "../text/syntax.ts";
import { childrenOf, withChildren } from "../text/walk.ts";
import type { Field } from "../../values/sql_type.ts";
import { PSEUDO, type Source, WINDOW_BOUNDS } from "./source.ts";

interface RelationColumn extends Field {
  /** The source's alias. */
  readonly source: string;
  readonly role: "key" | "value" | "header" | "pseudo";
}

/** A row's columns, by position. */
export interface Relation {
  readonly columns: readonly RelationColumn[];
  /** Aliases, in order; if there is only one, names need no qualifier. */
  readonly sources: readonly string[];
}

/** Keys, values, headers, then the pseudo columns. */
export function relationOf(source: Source, alias: string): Relation {
  const columns = [
    ...source.keys.map((field) => ({ ...field, role: "key" as const })),
    ...source.values.map((field) => ({ ...field, role: "value" as const })),
    ...source.headers.map(({ name, type }) => ({
      name,
      type,
      role: "header" as const,
    })),
    ...[...PSEUDO, ...source.window === null ? [] : WINDOW_BOUNDS].map((
      field,
    ) => ({ ...field, role: "pseudo" as const })),
  ].map((column) => ({ ...column, source: alias }));
  return { columns, sources: [alias] };
}

export function joinedRelation(left: Relation, right: Relation): Relation {
  return {
    columns: [...left.columns, ...right.columns],
    sources: [...left.sources, ...right.sources],
  };
}

/** A column as expressions refer to it. */
export function columnAt(
  { columns, sources }: Relation,
  index: number,
  at: number,
): Extract<Expression, { kind: "column" }> {
  const { source, name, type } = columns[index];
  const shown = sources.length === 1 || source === ""
    ? shortName(name)
    : `${shortName(source)}.${shortName(name)}`;
  return { kind: "column", index, name: shown, type, at };
}

/**
 * Resolves the names in an expression.
 *
 * @throws {SqlError} If a name is unknown or ambiguous.
 */
export function resolveNames(
  expression: Expression,
  relation: Relation,
  parameters: ReadonlySet<string> = new Set(),
): Expression {
  if (expression.kind === "name") {
    const { source, name, at } = expression;
    if (source === null && parameters.has(name)) return expression;
    return columnAt(relation, findColumn(relation, source, name, at), at);
  }
  if (expression.kind === "lambda") {
    const twice = expression.names.find((name, index, names) =>
      names.indexOf(name) < index
    );
    if (twice !== undefined) {
      throw new SqlError(`two parameters are called ${twice}`, expression.at);
    }
    const inner = new Set([...parameters, ...expression.names]);
    const body = resolveNames(expression.body, relation, inner);
    return { ...expression, body };
  }
  // The unit of TIMESTAMPADD(DAYS, …) is a keyword, unless a column has its name.
  if (
    expression.kind === "call" &&
    /^(TIMESTAMP|DATE|TIME)(ADD|SUB)$/.test(expression.name)
  ) {
    const [unit, ...rest] = expression.args;
    if (unit?.kind === "name" && !isColumn(relation, unit)) {
      const others = rest.map((arg) => resolveNames(arg, relation, parameters));
      return { ...expression, args: [unit, ...others] };
    }
  }
  return withChildren(
    expression,
    childrenOf(expression).map((child) =>
      resolveNames(child, relation, parameters)
    ),
  );
}

function isColumn(
  { columns }: Relation,
  { source, name }: Extract<Expression, { kind: "name" }>,
): boolean {
  return columns.some((column) =>
    column.name === name && (source === null || column.source === source)
  );
}

function findColumn(
  relation: Relation,
  source: string | null,
  name: string,
  at: number,
): number {
  const { columns, sources } = relation;
  const found = columns.flatMap((column, index) =>
    column.name === name && (source === null || column.source === source)
      ? [index]
      : []
  );
  if (found.length === 1) return found[0];
  if (found.length > 1) {
    const choices = found.map((index) => `${columns[index].source}.${name}`);
    throw new SqlError(
      `${name} could be ${choices.join(" or ")}; say which`,
      at,
    );
  }
  if (source !== null && !sources.includes(source)) {
    throw new SqlError(
      `there is no source ${source}, only ${sources.join(", ")}`,
      at,
    );
  }
  const near = likelyName(name, columns.map((column) => column.name));
  throw new SqlError(
    `there is no column ${source === null ? "" : `${source}.`}${name}${near}`,
    at,
  );
}
