// The columns that the parts of a decoded value go to.

import { type SqlType, typeText } from "../values/sql_type.ts";
import { UnresolvedError } from "./errors.ts";
import type { Column } from "./schema.ts";

const fieldColumns = new WeakMap<Column, Map<string, Column>>();

/** The column of a field. A STRING column takes the whole value as JSON, so its fields are STRING too. */
export function fieldColumn(
  column: Column | undefined,
  name: string,
): Column | undefined {
  if (column?.type.kind !== "STRUCT") {
    return column?.type.kind === "STRING" ? column : undefined;
  }
  let byName = fieldColumns.get(column);
  if (byName === undefined) {
    byName = new Map(
      column.type.fields.map(({ name, type }) => [name, { ...column, type }]),
    );
    fieldColumns.set(column, byName);
  }
  return byName.get(name) ?? byName.get(name.toUpperCase());
}

const itemColumns = new WeakMap<Column, Column>();

/** The column of the items of an array, or of the values of a map. */
export function itemColumn(column: Column | undefined): Column | undefined {
  const type = column?.type;
  const item: SqlType | null = type?.kind === "ARRAY"
    ? type.item
    : type?.kind === "MAP"
    ? type.value
    : null;
  if (column === undefined || item === null) return column;
  if (!itemColumns.has(column)) {
    itemColumns.set(column, { ...column, type: item });
  }
  return itemColumns.get(column);
}

/** @throws {UnresolvedError} If the column is an inferred DOUBLE that would round the integer. */
export function exactInteger(text: string, column: Column | undefined): string {
  if (
    column?.isExact && column.type.kind === "DOUBLE" &&
    BigInt(Number(text)) !== BigInt(text)
  ) throw unresolved(text, column);
  return text;
}

export function unresolved(value: string, { type }: Column): UnresolvedError {
  return new UnresolvedError(
    `${value} cannot be read as ${typeText(type)} without changing it`,
  );
}
