// Plans the scan of a topic or file, and names the columns that it offers.

import { isFramed } from "../formats/registry.ts";
import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import { castExpression } from "../plan/standard.ts";
import { shortName } from "../text/format.ts";
import type { Expression, SourceName } from "../text/syntax.ts";
import { STRING, TIMESTAMP } from "../../values/sql_type.ts";
import type { SourceColumn } from "./names.ts";
import type { Plan } from "./plan.ts";
import { currentRows, type TableVersions } from "./plan_time.ts";
import type { Planner } from "./planner.ts";
import { RECORD_COLUMNS, sourceColumns, type Table } from "./table.ts";

/** The rows of a FROM clause, or of one of its sources. */
export interface From {
  /** Its first source, if that is a topic or file. */
  readonly table?: Table;
  readonly plan: Plan;
  readonly columns: readonly SourceColumn[];
  /** The record timestamp in milliseconds; `null` if the rows have none. */
  readonly time: Expression | null;
  /** Set for a declared table. */
  readonly versions: TableVersions | null;
  /** Whether it has a join in ksqlDB's form, whose columns get ksqlDB's names. */
  readonly hasKsqlJoin: boolean;
}

export function planScan(planner: Planner, name: SourceName): From {
  const table = planner.options.table(name);
  const own = sourceColumns(table);
  const fields = [...own, ...RECORD_COLUMNS];
  const ids = fields.map(({ name, type }) =>
    planner.newColumn(shortName(name), type)
  );
  const byName = (name: string) =>
    ids[fields.findLastIndex((field) => field.name === name)];
  const source = name.alias;
  const columns = own.map(({ name, role }, index): SourceColumn => {
    const isBound = name === "WINDOWSTART" || name === "WINDOWEND";
    return {
      name,
      source,
      expression: ids[index],
      role: role !== "pseudo" || isBound && table.source.window !== null
        ? "listed"
        : table.hasMetadata
        ? "hidden"
        : "fallback",
    };
  });
  // `*` lists the window of a key right after the key.
  if (table.source.window !== null) {
    columns.splice(table.source.keys.length, 0, ...columns.splice(-2));
  }
  const time = byName("ROWTIME");
  if (table.hasMetadata) {
    const fallbacks = {
      KEY: table.source.keys.length === 1
        ? ids[0]
        : planner.call(STRING, [byName("raw key")], keyText),
      OFFSET: byName("ROWOFFSET"),
      PARTITION: byName("ROWPARTITION"),
      TIMESTAMP: castExpression(time, TIMESTAMP),
      HEADERS: byName("HEADERS"),
      ROWHEADERS: byName("ROWHEADERS"),
    };
    for (const [name, expression] of Object.entries(fallbacks)) {
      columns.push({ name, source, expression, role: "fallback" });
    }
  }
  const scan: Plan = { kind: "scan", table, columns: ids };
  const keyColumns = ids.slice(0, table.source.keys.length);
  const bounds = table.source.window === null
    ? []
    : ["WINDOWSTART", "WINDOWEND"];
  const versions = table.source.what === "STREAM" ? null : {
    scan,
    key: byName("raw key"),
    keyValues: isFramed(table.source.key) && keyColumns.length > 0
      ? [...keyColumns, ...bounds.map(byName)]
      : null,
    keyColumns,
    isTombstone: byName("is tombstone"),
    sequence: byName("sequence"),
    time,
  };
  return {
    table,
    plan: versions === null ? scan : currentRows(planner, versions),
    columns,
    time: table.hasMetadata ? time : null,
    versions,
    hasKsqlJoin: false,
  };
}

function keyText(key: Uint8Array | null): string | null {
  return key && decodeUtf8(key);
}
