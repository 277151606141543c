// The tables of docs/sql.md that come from the code: functions, the formats of types, and
// the options of WITH.
//
//   deno run scripts/sql_tables.ts

import { functionGroups } from "../core/processing/sql/functions/all.ts";
import { aggregateRows } from "../core/processing/sql/functions/aggregates/all.ts";
import { PROPERTIES } from "../core/processing/sql/plan/properties.ts";
import { standardAggregates } from "../core/processing/sql/functions/standard/aggregates.ts";

interface FunctionText {
  readonly signature: string;
  readonly does?: string;
}

/** The table of a function group: each name with its first signature and its description. */
function functionTable(title: string, rows: readonly FunctionText[]): string[] {
  return [
    `### ${title}`,
    "",
    "| function | description |",
    "| --- | --- |",
    ...rows.flatMap(({ signature, does }) =>
      does === undefined ? [] : [`| \`${signature}\` | ${does} |`]
    ),
    "",
  ];
}

export function sqlTables(): string {
  return [
    ...Object.entries(functionGroups).flatMap(([title, rows]) =>
      functionTable(title, rows)
    ),
    ...functionTable("Aggregates", aggregateRows),
    ...functionTable("Aggregates of bounded queries", standardAggregates),
    "### WITH",
    "",
    "| property | description |",
    "| --- | --- |",
    ...Object.entries(PROPERTIES).map(([name, { does }]) =>
      `| \`${name}\` | ${does} |`
    ),
  ].join("\n");
}

if (import.meta.main) console.log(sqlTables());
