// CREATE OR REPLACE: what may change while records, offsets and state stay valid.

import { columnsNeeded, type QueryPlan } from "../plan/query_plan.ts";
import { isOn } from "../plan/settings.ts";
import { type Source, TOPIC_TRAITS } from "../plan/source.ts";
import { SqlError } from "../sql_error.ts";
import { expressionText } from "../text/format.ts";
import type { StatementOf } from "../text/syntax.ts";
import { type Field, sameType } from "../../values/sql_type.ts";
import type { Catalog, PersistentQuery } from "./catalog.ts";

export function checkReplaced(
  { name, orReplace, what, at }: StatementOf<"create" | "createAs">,
  source: Source,
  catalog: Catalog,
): void {
  const before = catalog.sources.get(name);
  if (before === undefined) return;
  if (!orReplace) {
    throw new SqlError(
      `there is a ${before.what.toLowerCase()} ${name} already; ` +
        `DROP ${before.what} ${name} removes it`,
      at,
    );
  }
  const misfit = (reason: string) =>
    new SqlError(`${name} cannot be replaced: ${reason}`, at);
  if (!isOn(catalog.settingTexts, "ksql.create.or.replace.enabled")) {
    throw misfit("ksql.create.or.replace.enabled is false");
  }
  if (before.isReadOnly) throw misfit("it is a SOURCE");
  if (before.what !== what) {
    throw misfit(`it is a ${before.what.toLowerCase()}`);
  }
  for (const [trait, show] of Object.entries(TOPIC_TRAITS)) {
    if (show(before) !== show(source)) {
      throw misfit(`${trait} stays ${show(before)}`);
    }
  }
  const [old, now] = [columnsOf(before), columnsOf(source)];
  const changed = old.find((column, index) =>
    now[index] === undefined || now[index].name !== column.name ||
    !sameType(now[index].type, column.type)
  );
  if (changed !== undefined || before.keys.length !== source.keys.length) {
    throw misfit(
      `columns can only be added at the end, and ${
        changed?.name ?? "the key"
      } has changed`,
    );
  }
}

function columnsOf(source: Source): readonly Field[] {
  return [...source.keys, ...source.values];
}

/** The properties of a query that must not change. */
const PLAN_TRAITS: Readonly<Record<string, (plan: QueryPlan) => unknown>> = {
  "its source": ({ source }) => source.name,
  "PARTITION BY": ({ partitionBy }) => partitionBy?.map(expressionText),
  "GROUP BY": ({ group }) => group?.by.map(expressionText),
  "the aggregates": ({ group }) => group?.aggregates.map(({ name }) => name),
  "the columns that its groups read": (plan) =>
    plan.group &&
    [...columnsNeeded(plan)].map((index) => plan.relation.columns[index].name)
      .sort(),
};

/** @throws {SqlError} If a query cannot continue with the state of the one that it replaces. */
export function checkReplacedQuery(
  { id, plan: before }: PersistentQuery,
  plan: QueryPlan,
  at: number,
): void {
  const misfit = (reason: string) =>
    new SqlError(
      `${id} cannot be replaced: ${reason}; DROP and CREATE start it from ` +
        "scratch",
      at,
    );
  if (
    [before, plan].some(({ joins, group }) => joins.length > 0 || group?.window)
  ) {
    throw misfit("that is not for joins and windows");
  }
  for (const [trait, show] of Object.entries(PLAN_TRAITS)) {
    if (String(show(before)) !== String(show(plan))) {
      throw misfit(`${trait} would change`);
    }
  }
}
