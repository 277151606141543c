// The reference of SQL's functions and WITH properties, from the tables that define them.

import { aggregateRows } from "../../core/processing/sql/functions/aggregates/all.ts";
import { functionGroups } from "../../core/processing/sql/functions/all.ts";
import { standardAggregates } from "../../core/processing/sql/functions/standard/aggregates.ts";
import { PROPERTIES } from "../../core/processing/sql/plan/properties.ts";
import { code, escapeText, page } from "./markdown.ts";

interface Entry {
  readonly signature: string;
  /** Only the first signature of a function has a description. */
  readonly does?: string;
}

function section(title: string, entries: readonly Entry[]): string[] {
  const lines = entries.flatMap(({ signature, does }) =>
    does === undefined ? [] : [`- ${code(signature)}: ${escapeText(does)}`]
  );
  return [`## ${title}`, lines.join("\n")];
}

/** The text of docs/reference/sql-functions.md. */
export function sqlFunctionsPage(): string {
  return page("SQL functions", [
    "Each function of [kq's SQL](../develop/sql.md) is listed with its first signature. `DESCRIBE FUNCTION name` shows all of them.",
    ...Object.entries(functionGroups).flatMap(([title, entries]) =>
      section(title, entries)
    ),
    ...section("Aggregates", aggregateRows),
    ...section("Aggregates of bounded queries", standardAggregates),
    ...section(
      "WITH properties",
      Object.entries(PROPERTIES).map(([signature, { does }]) => ({
        signature,
        does,
      })),
    ),
  ]);
}
