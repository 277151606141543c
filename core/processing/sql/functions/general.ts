// Functions of any type, most of them about NULL.

import { sameValue } from "../../values/same_value.ts";
import type { Value } from "../../values/sql_type.ts";
import type { FunctionRow } from "./table.ts";

export const generalFunctions: readonly FunctionRow[] = [
  {
    signature: "COALESCE(T, T...) T",
    does: "The first value that is not NULL",
    takesNull: true,
    f: (...values: Value[]) => values.find((value) => value !== null) ?? null,
  },
  {
    signature: "IFNULL(T, T) T",
    does: "The first argument, or the second if the first is NULL",
    takesNull: true,
    f: (value: Value, otherwise: Value) => value ?? otherwise,
  },
  {
    signature: "NULLIF(T, T) T",
    does: "The first argument, or NULL if both are equal",
    takesNull: true,
    f: (value: Value, other: Value) =>
      value !== null && sameValue(value, other) ? null : value,
  },
  {
    signature: "AS_VALUE(T) T",
    does: "Copies a key column into the record value",
    takesNull: true,
    f: (value: Value) => value,
  },
];
