// One column type for values that several schemas or files describe differently.

import { commonType } from "./cast.ts";
import { type Field, type SqlType, STRING, TIMESTAMP } from "./sql_type.ts";

export interface MergeRules {
  /** Whether a struct also gets the fields that only the second type has. */
  readonly addsFields: boolean;
  /** The type for two that are not both structs, arrays or maps. */
  readonly others: (a: SqlType, b: SqlType) => SqlType;
}

export function mergeTypes(a: SqlType, b: SqlType, rules: MergeRules): SqlType {
  if (a.kind === "STRUCT" && b.kind === "STRUCT") {
    return { kind: "STRUCT", fields: mergeFields(a.fields, b.fields, rules) };
  }
  if (a.kind === "ARRAY" && b.kind === "ARRAY") {
    return { kind: "ARRAY", item: mergeTypes(a.item, b.item, rules) };
  }
  if (a.kind === "MAP" && b.kind === "MAP") {
    return { ...a, value: mergeTypes(a.value, b.value, rules) };
  }
  return rules.others(a, b);
}

export function mergeFields(
  a: readonly Field[],
  b: readonly Field[],
  rules: MergeRules,
): Field[] {
  const rest = new Map(b.map((field) => [field.name, field]));
  const merged = a.map((field) => {
    const other = rest.get(field.name);
    rest.delete(field.name);
    return other
      ? { ...field, type: mergeTypes(field.type, other.type, rules) }
      : field;
  });
  return rules.addsFields ? [...merged, ...rest.values()] : merged;
}

/** A type for the values of both. If there is no other, it is STRING, which takes any JSON. */
export function widerType(a: SqlType, b: SqlType): SqlType {
  const [x, y] = [a, b].map((type) =>
    type.kind === "DATE" && a.kind !== b.kind ? TIMESTAMP : type
  );
  return commonType(x, y) ?? STRING;
}

/** Puts names in upper case, so that they need no quotes, except those that differ only in case. */
export function inUpperCase(
  fields: readonly Field[],
  isPlain: (name: string) => boolean = () => true,
): Field[] {
  const byName = Map.groupBy(fields, ({ name }) => name.toUpperCase());
  const inner = (type: SqlType): SqlType =>
    type.kind === "STRUCT"
      ? { ...type, fields: inUpperCase(type.fields, isPlain) }
      : type.kind === "ARRAY"
      ? { ...type, item: inner(type.item) }
      : type.kind === "MAP"
      ? { ...type, value: inner(type.value) }
      : type;
  return fields.map(({ name, type }) =>
    renamedField(
      name,
      isPlain(name) && byName.get(name.toUpperCase())!.length === 1
        ? name.toUpperCase()
        : name,
      inner(type),
    )
  );
}

/** A field that SQL names differently from the data. */
export function renamedField(
  spelling: string,
  name: string,
  type: SqlType,
): Field {
  return name === spelling ? { name, type } : { name, spelling, type };
}
