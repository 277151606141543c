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

/** Marks an inferred STRING that holds ISO 8601 times, so that it compares and sorts as times. */
export interface TimeText {
  /**
   * The decimal places of a timestamp that is too precise for TIMESTAMP. Its values are in the
   * form of `preciseText`. `null` for text as it was written, which may hold other values too.
   */
  readonly digits: 6 | 9 | null;
  /** Whether its source declares an instant, and not a local time. */
  readonly isUtc: boolean;
}

export interface Field {
  readonly name: string;
  /** The name in the data, if inference has changed it. Exports keep it inside a value. */
  readonly spelling?: string;
  readonly type: SqlType;
}

export type DecimalType = {
  readonly kind: "DECIMAL";
  readonly precision: number;
  readonly scale: number;
};

export type SqlType =
  | { readonly kind: SimpleName; readonly time?: TimeText }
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

export const UINT64: SqlType = { kind: "DECIMAL", precision: 20, scale: 0 };
export const TIME_TEXT: SqlType = {
  kind: "STRING",
  time: { digits: null, isUtc: false },
};

/**
 * An inferred STRING that holds ISO 8601 dates. It is plain text, except in a comparison with a
 * timestamp, where a date is its midnight. Test for it by identity.
 */
export const DATE_TEXT: SqlType = { kind: "STRING" };

/**
 * The BIGINT that ROUND or TRUNC makes of a DOUBLE in a bounded query. It divides like the DOUBLE,
 * so `ROUND(x * 100) / 100` keeps its fraction. A value that does not fit, such as NaN or 1e30,
 * stays a `number` and behaves as the DOUBLE does. Test for the type by identity.
 */
export const ROUNDED: SqlType = { kind: "BIGINT" };

/** The type of a result: a BIGINT that is computed from a `ROUNDED` value is also `ROUNDED`. */
export function inheritRounded(
  result: SqlType,
  operands: readonly unknown[],
): SqlType {
  return result.kind === "BIGINT" && operands.includes(ROUNDED)
    ? ROUNDED
    : result;
}

export function preciseTimestamp(digits: 6 | 9, isUtc: boolean): SqlType {
  return { kind: "STRING", time: { digits, isUtc } };
}

export function isTimeText(type: SqlType | null): boolean {
  return type?.kind === "STRING" && type.time !== undefined;
}

/** 6 or 9 for a `preciseTimestamp`, else `null`. */
export function preciseDigits(type: SqlType | null): 6 | 9 | null {
  return type?.kind === "STRING" ? type.time?.digits ?? null : null;
}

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
