// The SELECT list, as named columns.

import { SqlError } from "../sql_error.ts";
import type { Expression, SelectItem } from "../text/syntax.ts";
import { columnAt, type Relation, resolveNames } from "./relation.ts";
import { RESERVED_COLUMNS } from "./source.ts";

export interface Item {
  readonly name: string;
  /** Its names are resolved. */
  readonly expression: Expression;
  readonly at: number;
  /** Whether it came with `*`. */
  readonly isOfAll: boolean;
}

interface ProjectionOptions {
  readonly relation: Relation;
  /** What `*` stands for, in order. */
  readonly all: readonly Expression[];
  /** Type of an expression, for `e->*`. */
  readonly fieldsOf: (expression: Expression) => readonly string[];
  /** Persistent results may not use the names of columns that always exist. */
  readonly checksNames: boolean;
}

/** @throws {SqlError} If two columns would have one name. */
export function projection(
  items: readonly SelectItem[],
  options: ProjectionOptions,
): Item[] {
  const { relation, checksNames } = options;
  const taken = new Set(relation.columns.map(({ name }) => name));
  let generated = 0;
  const nextName = (): string => {
    while (taken.has(`KSQL_COL_${generated}`)) generated++;
    return `KSQL_COL_${generated++}`;
  };
  const made: Item[] = [];
  const add = (
    expression: Expression,
    alias: string | null,
    at: number,
    isOfAll = false,
  ) => {
    const name = alias ?? nameFor(expression, relation, made, nextName);
    made.push({ name, expression, at, isOfAll });
  };
  for (const item of items) {
    const { at } = item;
    if (item.kind === "all") {
      for (const expression of options.all) {
        const { source } = sourceOf(expression, relation);
        if (item.source !== null && source !== item.source) continue;
        const isJoin = relation.sources.length > 1;
        const alias = isJoin ? prefixed(expression, relation) : null;
        add(expression, alias, at, true);
      }
      if (item.source !== null && !relation.sources.includes(item.source)) {
        throw new SqlError(`there is no source ${item.source}`, at);
      }
      continue;
    }
    if (item.expression.kind === "fields") {
      const of = resolveNames(item.expression.of, relation);
      for (const name of options.fieldsOf(of)) {
        add({ kind: "field", of, name, at }, name, at);
      }
      continue;
    }
    add(resolveNames(item.expression, relation), item.alias, at);
  }
  const seen = new Set<string>();
  for (const { name, at, isOfAll } of made) {
    if (checksNames && !isOfAll && RESERVED_COLUMNS.has(name)) {
      throw new SqlError(
        `${name} is there without being selected; give the column another name: AS ${name}_1`,
        at,
      );
    }
    if (seen.has(name)) {
      throw new SqlError(
        `two columns are named ${name}; rename one with AS`,
        at,
      );
    }
    seen.add(name);
  }
  return made;
}

function sourceOf(
  expression: Expression,
  { columns }: Relation,
): { readonly source: string | null } {
  return expression.kind === "column"
    ? columns[expression.index]
    : { source: null };
}

/** `L_NAME`, as `*` names the columns of joins. */
function prefixed(
  expression: Expression,
  { columns }: Relation,
): string | null {
  if (expression.kind !== "column") return null;
  const { source, name } = columns[expression.index];
  return source === "" ? name : `${source}_${name}`;
}

function nameFor(
  expression: Expression,
  relation: Relation,
  made: readonly Item[],
  nextName: () => string,
): string {
  const { columns } = relation;
  if (expression.kind === "column") {
    const { name, source } = columns[expression.index];
    const isAmbiguous = columns.filter((column) =>
      column.name === name
    ).length > 1;
    return isAmbiguous ? `${source}_${name}` : name;
  }
  if (expression.kind !== "field") return nextName();
  const isTaken = (name: string) =>
    columns.some((column) => column.name === name) ||
    made.some((item) => item.name === name);
  let name = expression.name;
  for (let count = 1; isTaken(name); count++) {
    name = `${expression.name}_${count}`;
  }
  return name;
}

/** The columns of a source, or of all of a join's, as `*` lists them. */
export function allColumns(
  relation: Relation,
  at: number,
  withPseudo = false,
): Expression[] {
  return relation.columns.flatMap(({ role }, index) =>
    role === "pseudo" && !withPseudo ? [] : [columnAt(relation, index, at)]
  );
}

/** The column that ORDER BY refers to by name or number, if any. */
export function sortedItem<T extends { readonly name: string }>(
  of: Expression,
  items: readonly T[],
): T | undefined {
  if (of.kind === "name" && of.source === null) {
    return items.find(({ name }) => name === of.name);
  }
  if (of.kind !== "literal" || of.type.kind !== "INT") return undefined;
  const item = items[Number(of.value) - 1];
  if (item !== undefined) return item;
  throw new SqlError(
    `BY ${of.value}: the columns count from 1 to ${items.length}`,
    of.at,
  );
}
