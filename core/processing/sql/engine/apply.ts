// Statements that change the catalog: each is fully validated before anything changes.

import {
  aggregateFunctions,
  type AggregateTable,
} from "../functions/aggregates/all.ts";
import { scalarFunctions } from "../functions/all.ts";
import type { CallContext, FunctionTable } from "../functions/table.ts";
import { createSink } from "../plan/create_sink.ts";
import { createSource } from "../plan/create_source.ts";
import { planQuery } from "../plan/plan_query.ts";
import { type Faults, resolveType, type Scope } from "../plan/scope.ts";
import { changeSetting, isOn } from "../plan/settings.ts";
import { ownColumns, PSEUDO } from "../plan/source.ts";
import { SqlError } from "../sql_error.ts";
import type { Query, Statement, StatementOf } from "../text/syntax.ts";
import type { Catalog, PersistentQuery } from "./catalog.ts";
import { insertSelect } from "./insert_select.ts";
import { checkReplaced, checkReplacedQuery } from "./replace.ts";
import type { Drops } from "../plan/scope.ts";
import type { LookupCounts } from "../../streams/operators/lookup_by_time.ts";

/** The functions that statements may call, and where failures are recorded. */
export interface SqlContext {
  readonly functions: FunctionTable;
  readonly aggregates: AggregateTable;
  readonly world: CallContext;
  readonly faults: Faults;
  readonly misfits: Faults;
  readonly drops: Drops;
  readonly lookups: Map<string, LookupCounts>;
}

/** Has all functions, and no failures recorded yet. */
export function newSqlContext(world: CallContext): SqlContext {
  return {
    functions: scalarFunctions,
    aggregates: aggregateFunctions,
    world,
    faults: { count: 0, last: null },
    misfits: { count: 0, last: null },
    drops: new Map(),
    lookups: new Map(),
  };
}

/** The outcome of a statement. */
export type Effect =
  | { readonly kind: "done"; readonly message: string }
  | { readonly kind: "query"; readonly query: PersistentQuery };

export function scopeOf(
  catalog: Catalog,
  { functions, world, faults, misfits, drops, lookups }: SqlContext,
): Scope {
  return {
    types: catalog.types,
    functions,
    world,
    faults,
    misfits,
    drops,
    lookups,
    isStrict: isOn(catalog.settingTexts, "ksql.fail.on.deserialization.error"),
    row: { current: [] },
  };
}

/** Plans a query against the catalog. */
export function planFor(
  query: Query,
  catalog: Catalog,
  sqlContext: SqlContext,
  isPersistent: boolean,
) {
  return planQuery(query, {
    scope: scopeOf(catalog, sqlContext),
    aggregates: sqlContext.aggregates,
    settings: catalog.settings,
    source: (name, at) => catalog.source(name, at),
    isPersistent,
  });
}

/**
 * Executes a statement that changes the catalog.
 *
 * @returns `null` for other statements.
 * @throws {SqlError} If it fails; nothing is changed in that case.
 */
export function apply(
  statement: Statement,
  catalog: Catalog,
  sqlContext: SqlContext,
): Effect | null {
  const done = (message: string): Effect => ({ kind: "done", message });
  switch (statement.kind) {
    case "create": {
      const { name, what, ifNotExists } = statement;
      if (ifNotExists && catalog.sources.has(name)) {
        return done(`${name} is there already`);
      }
      const source = createSource(
        statement,
        catalog.types,
        catalog.settings,
        catalog.schemas,
      );
      checkReplaced(statement, source, catalog);
      catalog.sources.set(name, source);
      if (statement.isReadOnly && what === "TABLE") catalog.nextQuery++;
      return done(`created ${what.toLowerCase()} ${name}`);
    }
    case "createAs":
      return createAs(statement, catalog, sqlContext);
    case "insertSelect": {
      const plan = planFor(statement.query, catalog, sqlContext, true);
      return { kind: "query", query: insertSelect(statement, catalog, plan) };
    }
    case "drop":
      return done(drop(statement, catalog));
    case "alter":
      return done(alter(statement, catalog));
    case "createType": {
      const { name, at, ifNotExists } = statement;
      if (catalog.types.has(name)) {
        if (ifNotExists) return done(`${name} is there already`);
        throw new SqlError(`there is a type ${name} already`, at);
      }
      catalog.types.set(name, resolveType(statement.type, catalog.types));
      return done(`created type ${name}`);
    }
    case "dropType": {
      const { name, at, ifExists } = statement;
      if (!catalog.types.delete(name) && !ifExists) {
        throw new SqlError(`there is no type ${name}`, at);
      }
      return done(`dropped type ${name}`);
    }
    case "terminate":
      for (const { id } of catalog.queriesNamed(statement)) {
        catalog.queries.delete(id);
      }
      return done(`ended ${statement.id}`);
    case "pause": {
      const { id, isPaused } = statement;
      for (const query of catalog.queriesNamed(statement)) {
        if (query.isPaused !== isPaused) {
          catalog.queries.set(query.id, { ...query, isPaused });
        }
      }
      return done(`${isPaused ? "paused" : "resumed"} ${id}`);
    }
    case "set":
      changeSetting(catalog.settingTexts, statement);
      return done(`${statement.name} is ${statement.value ?? "as it was"}`);
    default:
      return null;
  }
}

function createAs(
  statement: StatementOf<"createAs">,
  catalog: Catalog,
  sqlContext: SqlContext,
): Effect {
  const { name, what, query, ifNotExists } = statement;
  if (ifNotExists && catalog.sources.has(name)) {
    return { kind: "done", message: `${name} is there already` };
  }
  const plan = planFor(query, catalog, sqlContext, true);
  const sink = createSink(
    statement,
    plan,
    catalog.settings,
    catalog.schemas,
  );
  checkReplaced(statement, sink, catalog);
  const before = catalog.queries.values().find((old) =>
    old.sink.name === name && !old.isInsert
  );
  if (before !== undefined) checkReplacedQuery(before, plan, statement.at);
  // By keeping the id, a query inherits the offsets and state of the one that it
  // replaces.
  const id = before?.id ??
    `C${what[0]}AS_${name.toUpperCase().replaceAll(/\W/g, "_")}_${catalog
      .nextQuery++}`;
  const made = { id, plan, sink, isInsert: false, isPaused: false };
  catalog.sources.set(name, sink);
  catalog.queries.set(id, made);
  return { kind: "query", query: made };
}

function drop(
  { name, what, ifExists, deleteTopic, at }: StatementOf<"drop">,
  catalog: Catalog,
): string {
  const source = catalog.sources.get(name);
  if (source === undefined) {
    if (ifExists) return `there is no ${name}`;
    throw new SqlError(`there is no ${what.toLowerCase()} ${name}`, at);
  }
  if (source.what !== what) {
    throw new SqlError(
      `${name} is a ${source.what.toLowerCase()}: DROP ${source.what} ${name}`,
      at,
    );
  }
  if (deleteTopic && source.isReadOnly) {
    throw new SqlError(`${name} is a SOURCE, whose topic others write`, at);
  }
  const twin = catalog.sources.values().find((other) =>
    other !== source && other.topic === source.topic
  );
  if (deleteTopic && twin !== undefined) {
    throw new SqlError(
      `${twin.name} has the topic ${source.topic}, too; drop that first`,
      at,
    );
  }
  // The query that created it is terminated with it; other queries block the drop.
  const queries = catalog.queriesOf(name);
  const isOwn = ({ isInsert, sink }: PersistentQuery) =>
    sink.name === name && !isInsert;
  const others = queries.filter((query) => !isOwn(query));
  if (others.length > 0) {
    const ids = others.map(({ id }) => id).join(", ");
    throw new SqlError(`${name} is in use by ${ids}; TERMINATE them first`, at);
  }
  for (const { id } of queries) catalog.queries.delete(id);
  catalog.sources.delete(name);
  return `dropped ${what.toLowerCase()} ${name}`;
}

function alter(
  { name, what, columns, at }: StatementOf<"alter">,
  catalog: Catalog,
): string {
  const source = catalog.source(name, at);
  const misfit = (reason: string) =>
    new SqlError(`${name} cannot be altered: ${reason}`, at);
  if (source.what !== what) {
    throw misfit(`it is a ${source.what.toLowerCase()}`);
  }
  if (source.isReadOnly) throw misfit("it is a SOURCE");
  if (source.isQueried) {
    throw misfit("a query gives its columns; CREATE OR REPLACE changes that");
  }
  const values = [...source.values];
  for (const column of columns) {
    if (column.role !== "value") throw misfit("only values can be added");
    if (
      [...ownColumns(source), ...values, ...PSEUDO].some((own) =>
        own.name === column.name
      )
    ) {
      throw misfit(`there is a column ${column.name} already`);
    }
    const type = resolveType(column.type, catalog.types);
    values.push({ name: column.name, type });
  }
  const reason = source.value.format.whyNot(values, false);
  if (reason !== null) throw misfit(reason);
  const isBare = source.value.isBare && values.length === 1;
  catalog.sources.set(name, {
    ...source,
    values,
    value: { ...source.value, isBare },
  });
  return `altered ${what.toLowerCase()} ${name}`;
}

/** The same functions, with separate counts of skipped records and failed expressions. */
export function withOwnCounts(sqlContext: SqlContext): SqlContext {
  return {
    ...sqlContext,
    faults: { count: 0, last: null },
    misfits: { count: 0, last: null },
    drops: new Map(),
  };
}
