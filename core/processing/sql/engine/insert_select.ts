// INSERT INTO … SELECT: a query that writes to an existing stream.

import { checkEndless } from "../plan/create_sink.ts";
import type { QueryPlan } from "../plan/query_plan.ts";
import type { Source } from "../plan/source.ts";
import { shown, SqlError } from "../sql_error.ts";
import type { Expression, StatementOf } from "../text/syntax.ts";
import { widenTo } from "../../values/cast.ts";
import { fitDecimal, readDecimal } from "../../values/decimal.ts";
import { textOf } from "../../values/java_text.ts";
import {
  type Field,
  isNumber,
  sameType,
  type SqlType,
  typeText,
} from "../../values/sql_type.ts";
import type { Catalog, PersistentQuery } from "./catalog.ts";

export function insertSelect(
  { into, at, properties }: StatementOf<"insertSelect">,
  catalog: Catalog,
  plan: QueryPlan,
): PersistentQuery {
  if (catalog.source(into, at).what === "TABLE") {
    throw new SqlError(`${into} is a table; INSERT … SELECT fills streams`, at);
  }
  const sink = writable(catalog, into, at);
  checkEndless(plan, at);
  if (plan.what === "TABLE") {
    throw new SqlError("the query gives a table, which fills no stream", at);
  }
  const fitted = {
    ...plan,
    keys: inOrderOf(plan.keys, sink.keys, into, at),
    values: inOrderOf(plan.values, sink.values, into, at),
  };
  const other = properties.keys().find((name) => name !== "QUERY_ID");
  if (other !== undefined) {
    throw new SqlError(`INSERT takes QUERY_ID alone, not ${other}`, at);
  }
  const given = properties.get("QUERY_ID");
  const number = catalog.nextQuery++;
  const id = given === undefined
    ? `INSERTQUERY_${number}`
    : String(given).toUpperCase();
  if (
    given !== undefined &&
    !/^(?!(INSERTQUERY|CSAS|CTAS|CST)_|ALL$)\w{1,100}$/.test(id)
  ) {
    throw new SqlError(
      "QUERY_ID takes letters, digits and _, and does not begin like " +
        `generated ids; not ${shown(id)}`,
      at,
    );
  }
  if (catalog.queries.has(id)) {
    throw new SqlError(`there is a query ${id} already`, at);
  }
  const made = { id, plan: fitted, sink, isInsert: true, isPaused: false };
  catalog.queries.set(id, made);
  return made;
}

/** The columns in the sink's order; their types may be narrower. */
function inOrderOf(
  columns: QueryColumns,
  wanted: readonly Field[],
  into: string,
  at: number,
): QueryColumns {
  const show = (fields: readonly Field[]) =>
    fields.map(({ name, type }) => `${name} ${typeText(type)}`).join(", ");
  const isFit = columns.length === wanted.length &&
    columns.every(({ name, type, expression }, index) =>
      name === wanted[index].name &&
      (widenTo(type, wanted[index].type) !== null ||
        isExactIn(expression, wanted[index].type))
    );
  if (!isFit) {
    throw new SqlError(
      `${into} takes (${show(wanted)}), and the query gives (${show(columns)})`,
      at,
    );
  }
  return columns.map((column, index) => {
    const { type } = wanted[index];
    if (sameType(column.type, type)) return column;
    const { expression } = column;
    const to = { kind: "simple", type, at } as const;
    return {
      ...column,
      type,
      expression: { kind: "cast", of: expression, to, at },
    };
  });
}

/** Whether an expression is a numeric literal that a DECIMAL type holds without rounding. */
function isExactIn(expression: Expression, type: SqlType): boolean {
  if (expression.kind === "negative") return isExactIn(expression.of, type);
  if (
    type.kind !== "DECIMAL" || expression.kind !== "literal" ||
    !isNumber(expression.type)
  ) return false;
  const number = readDecimal(textOf(expression.type)(expression.value));
  if (number === null || fitDecimal(number, type) === null) return false;
  const extraDigits = Math.max(number.scale - type.scale, 0);
  return number.unscaled % 10n ** BigInt(extraDigits) === 0n;
}

type QueryColumns = PersistentQuery["plan"]["keys"];

/** A source that statements may write to. */
export function writable(catalog: Catalog, name: string, at: number): Source {
  const source = catalog.source(name, at);
  if (source.isReadOnly) {
    throw new SqlError(`${name} is a SOURCE, which is only read`, at);
  }
  const header = source.headers[0];
  if (header !== undefined) {
    throw new SqlError(
      `${name} shows headers in ${header.name} and is only read`,
      at,
    );
  }
  return source;
}
