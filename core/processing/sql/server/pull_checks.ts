// The restrictions that a server places on pull queries. `kq sql` itself has no such
// limits.

import type { Catalog } from "../engine/catalog.ts";
import type { QueryPlan } from "../plan/query_plan.ts";
import { isOn } from "../plan/settings.ts";
import { SqlError } from "../sql_error.ts";
import type { Expression, Query } from "../text/syntax.ts";
import { columnsRead, partsOf } from "../text/walk.ts";

interface Check {
  readonly what: string;
  readonly isThere: (query: Query, plan: QueryPlan) => boolean;
}

const OFFSETS = new Set(["ROWPARTITION", "ROWOFFSET"]);

const CHECKS: readonly Check[] = [
  {
    what: "GROUP BY and aggregates",
    isThere: (_query, { group }) => group !== null,
  },
  {
    what: "PARTITION BY",
    isThere: (_query, { partitionBy }) => partitionBy !== null,
  },
  {
    what: "ROWPARTITION and ROWOFFSET",
    isThere: (_query, { columns, where, relation }) => {
      const read = columnsRead([
        ...columns.map(({ expression }) => expression),
        ...where === null ? [] : [where],
      ]);
      return [...read].some((index) =>
        OFFSETS.has(relation.columns[index]?.name)
      );
    },
  },
];

function needsPush(what: string, { from }: Query): SqlError {
  return new SqlError(
    `${what} need EMIT CHANGES: without it, a server reads one source as it is`,
    from.at,
  );
}

/** The checks that come before planning, whose errors would be misleading otherwise. */
export function checkPullClauses(query: Query): void {
  if (query.joins.length > 0) throw needsPush("JOIN clauses", query);
  if (query.window !== null) throw needsPush("WINDOW clauses", query);
  if (query.groupBy !== null) throw needsPush("GROUP BY and aggregates", query);
}

/** @throws {SqlError} Names the feature that requires EMIT CHANGES. */
export function checkPull(
  query: Query,
  plan: QueryPlan,
  catalog: Catalog,
): void {
  const found = CHECKS.find(({ isThere }) => isThere(query, plan));
  if (found !== undefined) throw needsPush(found.what, query);
  const off = [
    ...plan.limit === null ? [] : ["limit.clause"],
    ...plan.source.what === "STREAM" ? ["stream"] : [],
  ]
    .map((part) => `ksql.query.pull.${part}.enabled`).find((name) =>
      !isOn(catalog.settingTexts, name)
    );
  if (off !== undefined) {
    throw new SqlError(
      `${off} is false; SET it, or add EMIT CHANGES`,
      query.at,
    );
  }
  const { name, what, isQueried, isReadOnly } = plan.source;
  if (what === "TABLE" && !isQueried && !isReadOnly) {
    throw new SqlError(
      `${name} has no store that could be asked; CREATE SOURCE TABLE, or ` +
        `CREATE TABLE … AS SELECT * FROM ${name}, makes one`,
      query.from.at,
    );
  }
  if (what === "TABLE") checkScan(plan, catalog.settingTexts);
}

const isOff = (settings: ReadonlyMap<string, string>, what: string) =>
  settings.get(`ksql.query.pull.${what}.scan.enabled`) === "false";

/** If scans are disabled, each alternative in the WHERE must specify the whole key. */
function checkScan(
  { where, source, relation }: QueryPlan,
  settings: ReadonlyMap<string, string>,
): void {
  if (!isOff(settings, "table")) return;
  const ways = where === null
    ? [[]]
    : partsOf(where, "OR").map((way) => partsOf(way, "AND"));
  const names = (part: Expression, operators: readonly string[]) => {
    const of = part.kind === "binary" && operators.includes(part.operator)
      ? [part.left, part.right]
      : part.kind === "in" && operators.includes("=")
      ? [part.of]
      : [];
    return of.flatMap((side) => side.kind === "column" ? [side.index] : []);
  };
  const isLookup = ways.every((way) =>
    source.keys.every((_key, index) =>
      way.some((part) => names(part, ["="]).includes(index))
    )
  );
  const ranges = ways.flat().filter((part) =>
    names(part, ["<", "<=", ">", ">="]).includes(0)
  );
  const isRange = !isOff(settings, "range") && ways.length === 1 &&
    ranges.length === 1 && source.keys.length === 1 &&
    source.window === null && relation.columns[0].type.kind === "STRING";
  if (isLookup || isRange) return;
  throw new SqlError(
    `scans of tables are off: WHERE has to say ${
      source.keys.map(({ name }) => `${name} = …`).join(" AND ")
    }`,
    where?.at ?? 0,
  );
}

/** @throws {SqlError} For features that only `kq sql` supports. */
export function checkServed(
  { orderBy, from, joins, at }: Query,
  isExtended: boolean,
): void {
  if (orderBy !== null && !isExtended) {
    throw new SqlError(
      "a server has no ORDER BY, but with SET 'kq.sql.extensions'='true' and without EMIT",
      at,
    );
  }
  const local = [from, ...joins.map(({ source }) => source)].find((
    { isFile, query, asOf },
  ) => isFile || query !== null || asOf !== null);
  if (local !== undefined) {
    throw new SqlError(
      "files, subqueries and AS OF are for kq sql without a server",
      local.at,
    );
  }
}
