// INSERT INTO … VALUES: one row as a record of its topic.

import { SqlError } from "../sql_error.ts";
import { inType } from "../plan/lists.ts";
import { compile } from "../plan/compile.ts";
import type { Scope } from "../plan/scope.ts";
import type { Source } from "../plan/source.ts";
import { expressionText } from "../text/format.ts";
import type { StatementOf } from "../text/syntax.ts";
import { BIGINT, type Field, type Value } from "../../values/sql_type.ts";
import { recordWriter, type ResultRecord } from "./record_writer.ts";

const ROWTIME: Field = { name: "ROWTIME", type: BIGINT };

/**
 * @param sink The target; not a `SOURCE`.
 * @param nowMs The time of a row that has no ROWTIME.
 * @throws {SqlError} If names or values do not fit.
 */
export function insertValues(
  { into, columns, values, at }: StatementOf<"insertValues">,
  sink: Source,
  scope: Scope,
  nowMs: number,
): ResultRecord {
  const own = [...sink.keys, ...sink.values];
  const known = [...own, ROWTIME];
  const names = columns ?? own.map(({ name }) => name);
  if (names.length !== values.length) {
    throw new SqlError(
      `${into} gets ${values.length} values for ${names.length} columns`,
      at,
    );
  }
  const row = new Map<string, Value>();
  for (const [index, name] of names.entries()) {
    const column = known.find((field) => field.name === name);
    if (column === undefined) {
      throw new SqlError(`${into} has no column ${name}`, at);
    }
    if (row.has(name)) throw new SqlError(`${name} is given twice`, at);
    const expression = values[index];
    const { f, isConstant } = inType(
      expression,
      column.type,
      (inner) => compile(inner, scope),
    );
    const value = f([]);
    if (value === null && isConstant && expression.kind === "literal") {
      throw new SqlError(
        `${name}: ${expressionText(expression)} does not fit`,
        expression.at,
      );
    }
    row.set(name, value);
  }
  const valueOf = ({ name }: Field) => row.get(name) ?? null;
  if (sink.what === "TABLE" && sink.keys.some((key) => valueOf(key) === null)) {
    throw new SqlError(
      `a row of ${into} needs its key, ${sink.keys[0].name}`,
      at,
    );
  }
  return recordWriter(sink)({
    keys: sink.keys.map(valueOf),
    values: sink.values.map(valueOf),
    timestampMs: Number(row.get("ROWTIME") ?? nowMs),
    headers: [],
    window: null,
  });
}
