// The values of the type `ROUNDED`: a bigint if it fits in a BIGINT, otherwise a number.

import { DOUBLE, hasType, ROUNDED, type SqlType } from "./sql_type.ts";

/** Ends a message about a value that had to be a true BIGINT. */
export const ROUNDED_ADVICE = "ROUND(x, 0) and TRUNC(x, 0) return a DOUBLE";

export function roundedValue(value: number): bigint | number {
  return Number.isInteger(value) && Math.abs(value) < 2 ** 63
    ? BigInt(value)
    : value;
}

export function hasRounded(type: SqlType): boolean {
  return hasType(type, (inner) => inner === ROUNDED);
}

/** DOUBLE for `ROUNDED`; any other type is unchanged. */
export function unrounded<T>(type: T): T | SqlType {
  return type === ROUNDED ? DOUBLE : type;
}

/** As `unrounded`, also inside arrays, maps and structs. */
export function deeplyUnrounded(type: SqlType): SqlType {
  switch (type.kind) {
    case "ARRAY":
      return { ...type, item: deeplyUnrounded(type.item) };
    case "MAP":
      return {
        ...type,
        key: deeplyUnrounded(type.key),
        value: deeplyUnrounded(type.value),
      };
    case "STRUCT":
      return {
        ...type,
        fields: type.fields.map((field) => ({
          ...field,
          type: deeplyUnrounded(field.type),
        })),
      };
    default:
      return unrounded(type);
  }
}
