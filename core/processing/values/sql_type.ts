// The types of columns and expressions, and how their values are held:
//
//   BOOLEAN            boolean       DATE        days since 1970
//   INT, DOUBLE        number        TIME        milliseconds of the day
//   BIGINT             bigint        TIMESTAMP   milliseconds since 1970
//   DECIMAL            bigint, without its scale
//   STRING             string        ARRAY       array
//   BYTES              Uint8Array    MAP         Map
//   NULL               null          STRUCT      array, by the order of its fields

export type SimpleName =
  | "BOOLEAN"
  | "INT"
  | "BIGINT"
  | "DOUBLE"
  | "STRING"
  | "BYTES"
  | "DATE"
  | "TIME"
  | "TIMESTAMP";

export interface Field {
  readonly name: string;
  readonly type: SqlType;
}

export type DecimalType = {
  readonly kind: "DECIMAL";
  readonly precision: number;
  readonly scale: number;
};

export type SqlType =
  | { readonly kind: SimpleName }
  | DecimalType
  | { readonly kind: "ARRAY"; readonly item: SqlType }
  | { readonly kind: "MAP"; readonly key: SqlType; readonly value: SqlType }
  | { readonly kind: "STRUCT"; readonly fields: readonly Field[] };

export type Value =
  | null
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | readonly Value[]
  | ReadonlyMap<Value, Value>;

export type Row = Value[];

export const BOOLEAN: SqlType = { kind: "BOOLEAN" };
export const INT: SqlType = { kind: "INT" };
export const BIGINT: SqlType = { kind: "BIGINT" };
export const DOUBLE: SqlType = { kind: "DOUBLE" };
export const STRING: SqlType = { kind: "STRING" };
export const BYTES: SqlType = { kind: "BYTES" };
export const TIMESTAMP: SqlType = { kind: "TIMESTAMP" };

/** Whether both are the same, down to precision, scale and names of fields. */
export function sameType(a: SqlType, b: SqlType): boolean {
  return a === b || typeText(a) === typeText(b);
}

const NUMBERS: ReadonlySet<string> = new Set([
  "INT",
  "BIGINT",
  "DECIMAL",
  "DOUBLE",
]);

export function isNumber({ kind }: SqlType): boolean {
  return NUMBERS.has(kind);
}

export function isTime({ kind }: SqlType): boolean {
  return kind === "DATE" || kind === "TIME" || kind === "TIMESTAMP";
}

/** Whether it holds no other values. */
export function isScalar({ kind }: SqlType): boolean {
  return kind !== "ARRAY" && kind !== "MAP" && kind !== "STRUCT";
}

/** Whether a type, or one inside it, satisfies the predicate. */
export function hasType(
  type: SqlType,
  test: (type: SqlType) => boolean,
): boolean {
  if (test(type)) return true;
  switch (type.kind) {
    case "ARRAY":
      return hasType(type.item, test);
    case "MAP":
      return hasType(type.key, test) || hasType(type.value, test);
    case "STRUCT":
      return type.fields.some((field) => hasType(field.type, test));
    default:
      return false;
  }
}

/** As one would write it in a statement. */
export function typeText(type: SqlType): string {
  switch (type.kind) {
    case "INT":
      return "INTEGER";
    case "DECIMAL":
      return `DECIMAL(${type.precision}, ${type.scale})`;
    case "ARRAY":
      return `ARRAY<${typeText(type.item)}>`;
    case "MAP":
      return `MAP<${typeText(type.key)}, ${typeText(type.value)}>`;
    case "STRUCT": {
      const fields = type.fields.map((field) =>
        `${nameText(field.name)} ${typeText(field.type)}`
      );
      return `STRUCT<${fields.join(", ")}>`;
    }
    default:
      return type.kind;
  }
}

/** A name as a statement may hold it, quoted so that it stays a name. */
export function nameText(name: string): string {
  return `\`${name.replaceAll("`", "``")}\``;
}
