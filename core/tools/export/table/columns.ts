// The columns of an export's table. They only grow: a column keeps its name and its type.

import {
  BIGINT,
  BOOLEAN,
  BYTES,
  type DecimalType,
  type Field,
  INT,
  isNumber,
  preciseDigits,
  type SimpleName,
  type SqlType,
  STRING,
  TIMESTAMP,
  type TimeText,
} from "../../../processing/values/sql_type.ts";

/** `JSON` is a text column that holds any value as it was written. */
export type ColumnType =
  | { readonly kind: SimpleName; readonly time?: TimeText }
  | { readonly kind: "JSON" }
  | DecimalType
  | { readonly kind: "ARRAY"; readonly item: ColumnType }
  | { readonly kind: "MAP"; readonly value: ColumnType }
  | { readonly kind: "STRUCT"; readonly fields: readonly Column[] };

export interface Column {
  /** The field's name, unless that is taken. */
  readonly name: string;
  /** `null` for the column of values that are no objects, such as text. */
  readonly field: string | null;
  readonly type: ColumnType;
}

export interface Table {
  readonly key: "STRING" | "BYTES";
  readonly columns: readonly Column[];
}

export const JSON_TEXT: ColumnType = { kind: "JSON" };
export const SCALARS = {
  BIGINT: { kind: "BIGINT" },
  BOOLEAN: { kind: "BOOLEAN" },
  BYTES: { kind: "BYTES" },
  DOUBLE: { kind: "DOUBLE" },
  STRING: { kind: "STRING" },
} as const;
/** Primitive columns, also inside others. A record with a further field does not fit. */
export const COLUMN_COUNT_MAX = 1000;
/** Readers turn wider decimals into doubles. */
const PRECISION_MAX = 38;

export const HEADERS: SqlType = {
  kind: "ARRAY",
  item: {
    kind: "STRUCT",
    fields: [{ name: "key", type: STRING }, { name: "value", type: BYTES }],
  },
};

/** The columns before those of the value's fields. */
export function recordColumns(key: Table["key"]): Field[] {
  return [
    { name: "_topic", type: STRING },
    { name: "_partition", type: INT },
    { name: "_offset", type: BIGINT },
    { name: "_timestamp", type: TIMESTAMP },
    { name: "_key", type: { kind: key } },
    { name: "_headers", type: HEADERS },
    { name: "_tombstone", type: BOOLEAN },
    { name: "_raw", type: BYTES },
  ];
}

export function sqlTypeOf(type: ColumnType): SqlType {
  switch (type.kind) {
    case "JSON":
      return STRING;
    case "ARRAY":
      return { kind: "ARRAY", item: sqlTypeOf(type.item) };
    case "MAP":
      return { kind: "MAP", key: STRING, value: sqlTypeOf(type.value) };
    case "STRUCT":
      return { kind: "STRUCT", fields: sqlFieldsOf(type.fields) };
    default:
      return type;
  }
}

export function sqlFieldsOf(columns: readonly Column[]): Field[] {
  return columns.map(({ name, type }) => ({ name, type: sqlTypeOf(type) }));
}

/** The column for a type that a schema declares. An `int` may become a `long` in the next version. */
export function declaredType(type: SqlType): ColumnType {
  switch (type.kind) {
    case "INT":
      return SCALARS.BIGINT;
    case "STRING":
      return preciseDigits(type) === null ? SCALARS.STRING : type;
    case "DECIMAL":
      return type.scale > PRECISION_MAX
        ? JSON_TEXT
        : { ...type, precision: Math.min(type.precision, PRECISION_MAX) };
    case "ARRAY":
      return { kind: "ARRAY", item: declaredType(type.item) };
    case "MAP":
      return { kind: "MAP", value: declaredType(type.value) };
    case "STRUCT":
      return type.fields.length === 0 ? JSON_TEXT : {
        kind: "STRUCT",
        fields: type.fields.map(({ name, type }) => ({
          name,
          field: name,
          type: declaredType(type),
        })),
      };
    default:
      return type;
  }
}

/** Adds the fields that are new, at any depth, up to `COLUMN_COUNT_MAX`. */
export function extended(
  known: readonly Column[],
  added: readonly Column[],
  reserved: readonly string[],
): Column[] {
  let leftCount = COLUMN_COUNT_MAX -
    primitiveCount({ kind: "STRUCT", fields: known });
  const extendType = (
    old: ColumnType | null,
    type: ColumnType,
  ): ColumnType | null => {
    if (old !== null && old.kind !== type.kind) return old;
    const same = old as typeof type | null;
    if (type.kind === "STRUCT") {
      const before = same?.kind === "STRUCT" ? same.fields : [];
      const fields = extendFields(before, type.fields, []);
      return fields.length === 0 ? null : { ...type, fields };
    }
    if (type.kind === "ARRAY" || type.kind === "MAP") {
      const inner = extendType(same && innerOf(same), innerOf(type)!);
      return inner &&
        (type.kind === "MAP"
          ? { ...type, value: inner }
          : { ...type, item: inner });
    }
    return old ?? (leftCount-- > 0 ? type : null);
  };
  const extendFields = (
    known: readonly Column[],
    added: readonly Column[],
    reserved: readonly string[],
  ): Column[] => {
    const columns = new Map(known.map((column) => [column.field, column]));
    // Query engines do not tell names apart by their case.
    const taken = new Set(
      [...reserved, ...known.map(({ name }) => name.toLowerCase())],
    );
    for (const { name: wanted, field, type: seen } of added) {
      const old = columns.get(field);
      const type = extendType(old?.type ?? null, seen);
      if (type === null) continue;
      const stem = wanted.toWellFormed().replaceAll("\0", "_") || "_";
      let name = old?.name ?? stem;
      for (let n = 2; !old && taken.has(name.toLowerCase()); n++) {
        name = `${stem}_${n}`;
      }
      taken.add(name.toLowerCase());
      columns.set(field, { name, field, type });
    }
    return [...columns.values()];
  };
  return extendFields(known, added, reserved);
}

/** The columns of both; `null` if they disagree on a name or a type. */
export function mergedTable(a: Table, b: Table): Table | null {
  const columns = a.key === b.key ? mergedFields(a.columns, b.columns) : null;
  return columns && { key: a.key, columns };
}

function mergedFields(
  a: readonly Column[],
  b: readonly Column[],
): Column[] | null {
  const columns = new Map(a.map((column) => [column.field, column]));
  const taken = new Set(a.map(({ name }) => name.toLowerCase()));
  for (const column of b) {
    const old = columns.get(column.field);
    const isNamed = old
      ? old.name === column.name
      : !taken.has(column.name.toLowerCase());
    const type = old ? mergedType(old.type, column.type) : column.type;
    if (!isNamed || type === null) return null;
    columns.set(column.field, { ...column, type });
  }
  return [...columns.values()];
}

function mergedType(a: ColumnType, b: ColumnType): ColumnType | null {
  if (a.kind === "STRUCT" && b.kind === "STRUCT") {
    const fields = mergedFields(a.fields, b.fields);
    return fields && { ...a, fields };
  }
  if (a.kind === b.kind && innerOf(a) !== null) {
    const inner = mergedType(innerOf(a)!, innerOf(b)!);
    return inner &&
      (a.kind === "MAP"
        ? { ...a, value: inner }
        : { kind: "ARRAY", item: inner });
  }
  return scalarName(a) === scalarName(b) ? a : null;
}

/**
 * Whether a column can take the values of a declared type with their meaning, as a BIGINT cannot take
 * a date. Each number must still be exact in its column.
 */
export function accepts(column: ColumnType, type: ColumnType): boolean {
  if (column.kind === "JSON") return true;
  if (column.kind === "STRUCT" && type.kind === "STRUCT") {
    const known = new Map(column.fields.map((each) => [each.field, each.type]));
    return type.fields.every(({ field, type }) =>
      accepts(known.get(field) ?? JSON_TEXT, type)
    );
  }
  if (column.kind === type.kind && innerOf(type) !== null) {
    return accepts(innerOf(column)!, innerOf(type)!);
  }
  return [column, type].every((each) => isNumber(sqlTypeOf(each))) ||
    scalarName(column) === scalarName(type);
}

function scalarName(type: ColumnType): string {
  return type.kind === "DECIMAL"
    ? `DECIMAL ${type.precision} ${type.scale}`
    : "time" in type
    ? `TIMESTAMP ${type.time?.digits} ${type.time?.isUtc}`
    : type.kind;
}

/** The type of an array's items or a map's values. */
export function innerOf(type: ColumnType): ColumnType | null {
  return type.kind === "ARRAY"
    ? type.item
    : type.kind === "MAP"
    ? type.value
    : null;
}

function primitiveCount(type: ColumnType): number {
  if (type.kind === "STRUCT") {
    return type.fields.reduce((sum, { type }) => sum + primitiveCount(type), 0);
  }
  const inner = innerOf(type);
  return inner === null ? 1 : primitiveCount(inner);
}
