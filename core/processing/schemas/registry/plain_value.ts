// Prepares an application's value for the encoders. They read only an object's own properties,
// so they would write a Map, a Set or a promise as an empty object.

import { SchemaMismatchError, within } from "../errors.ts";
import { isJsonMap, type JsonMap } from "../exact_json.ts";
import { VALUE_DEPTH_MAX } from "../limits.ts";
import { mismatch } from "../scalars.ts";
import type { SchemaKind } from "../schema.ts";

/** Only stops cycles. The encoders have their own limits, and do not count union labels. */
const DEPTH_MAX = 5 * VALUE_DEPTH_MAX;

/**
 * Converts each Set to an array, and each Map to an object. Avro keeps a Map, because in a union
 * it selects the map branch.
 *
 * @throws {SchemaMismatchError} If the contents of an object would be lost.
 */
export function plainValue(
  value: unknown,
  kind: SchemaKind,
  depth = 0,
): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (depth > DEPTH_MAX) {
    throw new SchemaMismatchError("the value is circular or too deeply nested");
  }
  const member = (item: unknown, step: string | number): unknown => {
    try {
      return plainValue(item, kind, depth + 1);
    } catch (error) {
      throw within(error, step);
    }
  };
  // Unlike `instanceof`, the tag also works for objects of another realm, as in Jest.
  const tag = Object.prototype.toString.call(value).slice(8, -1);
  if (tag === "Array" || tag === "Set") {
    return Array.from(value as Iterable<unknown>, member);
  }
  if (tag === "Map") {
    const map = new Map<string, unknown>();
    for (const [key, item] of value as Map<unknown, unknown>) {
      if (typeof key === "object") {
        throw mismatch("a string or a number as a map key", key);
      }
      map.set(String(key), member(item, String(key)));
    }
    return kind === "AVRO" ? map : Object.fromEntries(map);
  }
  if (!isJsonMap(value)) return value;
  const names = Object.keys(value);
  if (names.length === 0) {
    const { toJSON } = value;
    if (typeof toJSON === "function") {
      return plainValue(toJSON.call(value), kind, depth + 1);
    }
    if (tag !== "Object" || inheritsGetter(value)) {
      throw new SchemaMismatchError(
        `expected a plain object, got an instance of ${
          value.constructor?.name || tag
        }`,
      );
    }
  }
  let copy: Record<string, unknown> | undefined;
  for (const name of names) {
    const item = member(value[name], name);
    if (item !== value[name]) (copy ??= { ...value })[name] = item;
  }
  return copy ?? value;
}

function inheritsGetter(object: JsonMap): boolean {
  const prototype = Object.getPrototypeOf(object);
  // The last prototype is Object's, which has the getter `__proto__`.
  if (prototype === null || Object.getPrototypeOf(prototype) === null) {
    return false;
  }
  return Object.values(Object.getOwnPropertyDescriptors(prototype))
    .some(({ get }) => get !== undefined) || inheritsGetter(prototype);
}
