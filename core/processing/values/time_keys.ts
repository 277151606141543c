// Makes values that hold ISO times as text equal if their times are.

import { timeKey } from "./iso_time.ts";
import { hasType, type SqlType, TIME_TEXT, type Value } from "./sql_type.ts";

/** Whether equal values of a type may be spelled differently. */
export function hasTimeText(type: SqlType | null): boolean {
  return type !== null && hasType(type, (inner) => inner === TIME_TEXT);
}

/** A value of the same type, with the `timeKey` of each time. */
export function withTimeKeys(type: SqlType, value: Value): Value {
  if (value === null) return null;
  switch (type.kind) {
    case "ARRAY":
      return (value as Value[]).map((item) => withTimeKeys(type.item, item));
    case "STRUCT":
      return type.fields.map((field, index) =>
        withTimeKeys(field.type, (value as Value[])[index])
      );
    case "MAP":
      return new Map(
        [...value as Map<Value, Value>].map((
          [key, item],
        ) => [key, withTimeKeys(type.value, item)]),
      );
    default:
      return type === TIME_TEXT ? timeKey(value as string) : value;
  }
}
