// Rejects the clauses that need bounded input in persistent, push and pull queries.

import { SqlError } from "../sql_error.ts";
import type { Query } from "../text/syntax.ts";

export function needsBoundedInput(what: string, at: number): SqlError {
  return new SqlError(
    `${what} is only supported in a SELECT over input that ends ` +
      "(files, or topics with kq sql --until-end)",
    at,
  );
}

/** @throws {SqlError} If the query uses a clause that streaming queries cannot evaluate. */
export function rejectBoundedOnly(query: Query): void {
  const { from, joins } = query;
  const sources = [from, ...joins.map(({ source }) => source)];
  const clause = [
    query.with.length > 0 && "WITH",
    (query.isDistinct || query.distinctOn.length > 0) && "SELECT DISTINCT",
    query.items.some((item) => item.kind === "all" && item.excluded) &&
    "EXCLUDE",
    sources.some(({ rows }) => rows?.kind === "unnest") && "a function in FROM",
    from.rows?.kind === "set" && from.rows.operator,
    from.rows?.kind === "values" && "a query without FROM",
    joins.some(({ using }) => using.length > 0) && "JOIN … USING",
    sources.some((source) => source.columnNames.length > 0) &&
    "a column list after an alias",
    (query.qualify !== null || query.windows.size > 0) && "a window function",
    query.orderBy?.some(({ nullsFirst }) => nullsFirst) && "NULLS FIRST",
    query.offset > 0 && "OFFSET",
  ].find((name) => typeof name === "string");
  if (clause !== undefined) throw needsBoundedInput(clause, query.at);
}
