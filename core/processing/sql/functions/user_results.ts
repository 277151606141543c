// Checks the results of user-defined functions against their signatures. The engine relies on
// each value having its type's representation.

import { type SqlType, typeText, type Value } from "../../values/sql_type.ts";

const DAY_MS = 86_400_000;

/** The value in the type's representation; `undefined` if that would change it. */
function represented(value: unknown, type: SqlType): Value | undefined {
  const integer = typeof value === "bigint"
    ? value
    : Number.isSafeInteger(value)
    ? BigInt(value as number)
    : undefined;
  const within = (bits: number) =>
    integer !== undefined && BigInt.asIntN(bits, integer) === integer;
  switch (type.kind) {
    case "BOOLEAN":
      return typeof value === "boolean" ? value : undefined;
    case "STRING":
      return typeof value === "string" ? value : undefined;
    case "BYTES":
      return value instanceof Uint8Array ? value : undefined;
    case "DOUBLE":
      if (typeof value === "number") return value;
      return within(54) ? Number(integer) : undefined;
    case "BIGINT":
      return within(64) ? integer : undefined;
    case "DECIMAL":
      return typeof value === "bigint" ? value : undefined;
    case "INT":
    case "TIME":
      return within(32) ? Number(integer) : undefined;
    case "DATE":
    case "TIMESTAMP": {
      if (!(value instanceof Date)) {
        return within(type.kind === "DATE" ? 27 : 53)
          ? Number(integer)
          : undefined;
      }
      const count = Math.floor(+value / (type.kind === "DATE" ? DAY_MS : 1));
      return Number.isNaN(count) ? undefined : count;
    }
    case "ARRAY":
      return Array.isArray(value)
        ? Array.from(value, (item) => checkedResult(item, type.item))
        : undefined;
    case "MAP":
      return value instanceof Map
        ? new Map([...value].map(([key, item]) => [
          checkedResult(key, type.key),
          checkedResult(item, type.value),
        ]))
        : undefined;
    case "STRUCT":
      return Array.isArray(value) && value.length === type.fields.length
        ? type.fields.map((field, at) => checkedResult(value[at], field.type))
        : undefined;
  }
}

/**
 * Converts a result where that loses nothing, such as `5` for a BIGINT. `undefined` is NULL.
 *
 * @throws {Error} If the result does not have the type.
 */
export function checkedResult(value: unknown, type: SqlType): Value {
  if (value === null || value === undefined) return null;
  if (value instanceof Promise) {
    // An unhandled rejection would end the process.
    value.catch(() => {});
    throw new Error("the function returned a Promise; it must be synchronous");
  }
  const result = represented(value, type);
  if (result !== undefined) return result;
  const found = typeof value === "object"
    ? "an object"
    : `the ${typeof value} ${String(value).slice(0, 40)}`;
  throw new Error(
    `the function returned ${found} where its signature has ${typeText(type)}`,
  );
}
