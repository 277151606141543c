// Equality of values, whatever they hold.

import { bytesEqual } from "../../platform/base/bytes.ts";
import type { Value } from "./sql_type.ts";

/** Whether two values of one type are deeply equal. */
export function sameValue(a: Value, b: Value): boolean {
  if (a === b) return true;
  if (a === null || b === null || typeof a !== "object") return false;
  if (a instanceof Uint8Array) {
    return b instanceof Uint8Array && bytesEqual(a, b);
  }
  if (Array.isArray(a)) {
    return Array.isArray(b) && a.length === b.length &&
      a.every((item, index) => sameValue(item, b[index]));
  }
  const left = a as ReadonlyMap<Value, Value>;
  const right = b as ReadonlyMap<Value, Value>;
  if (left.size !== right.size) return false;
  for (const [key, value] of left) {
    if (!right.has(key) || !sameValue(value, right.get(key)!)) return false;
  }
  return true;
}
