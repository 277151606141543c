// Converts ProtoJSON between the versions of a message. Fields and enum values match by number.

import type { Enum, Field, Type } from "protobufjs";
import { isJsonMap, type JsonMap } from "../exact_json.ts";
import { isMessage } from "./proto_json.ts";

/** Well-known types have JSON forms of their own, and only one version. */
function hasFields(type: Type | Enum | null): type is Type {
  return isMessage(type) && !type.fullName.startsWith(".google.protobuf.");
}

function fieldNamed(type: Type, name: string): Field | undefined {
  return type.fieldsArray.find((field) =>
    field.jsonName === name || field.name === name
  );
}

/** Converts a field's value, or each of its items. `at` is `null` for a singular field. */
function mapItems(
  field: Field,
  value: unknown,
  convert: (item: unknown, at: string | number | null) => unknown,
): unknown {
  if (field.repeated && Array.isArray(value)) return value.map(convert);
  if (!field.map || !isJsonMap(value)) return convert(value, null);
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [key, convert(item, key)]),
  );
}

/**
 * Adds to a message, as the reader has decoded it, what only the writer's version can express:
 * its other fields, the names of its other enum values, and integers that the reader would truncate.
 */
export function withWriterFields(
  reader: Type,
  read: unknown,
  writer: Type,
  written: unknown,
): unknown {
  if (!hasFields(reader) || !isJsonMap(read) || !isJsonMap(written)) {
    return read;
  }
  const result = { ...read };
  for (const field of writer.fieldsArray) {
    if (!Object.hasOwn(written, field.jsonName)) continue;
    const value = written[field.jsonName];
    const own = reader.fieldsById[field.id];
    if (own === undefined) {
      if (!Object.hasOwn(result, field.jsonName)) {
        result[field.jsonName] = value;
      }
    } else if (own.repeated === field.repeated && own.map === field.map) {
      result[own.jsonName] = mapItems(
        own,
        read[own.jsonName],
        (item, at) =>
          mergedItem(
            own,
            item,
            field,
            at === null ? value : (value as JsonMap)[at],
          ),
      );
    }
  }
  return result;
}

function mergedItem(
  own: Field,
  read: unknown,
  field: Field,
  written: unknown,
): unknown {
  if (read === undefined) return written;
  if (isMessage(own.resolvedType) && isMessage(field.resolvedType)) {
    return withWriterFields(
      own.resolvedType,
      read,
      field.resolvedType,
      written,
    );
  }
  if (own.resolvedType !== null) {
    return typeof read === "number" ? written : read;
  }
  const areIntegers = [own, field].every(({ type }) =>
    /(int|fixed)(32|64)$/.test(type)
  );
  return areIntegers && String(read) !== String(written) ? written : read;
}

/**
 * Prepares a value for a message type that lacks some of what its other versions have: it leaves
 * out their fields, and replaces their enum values by numbers. A misspelled name stays.
 *
 * @param roots Of the other versions.
 */
export function withOwnFields(
  type: Type | Enum | null,
  value: unknown,
  roots: readonly Type["root"][],
  onOmitted: (field: string) => void,
): unknown {
  if (type === null) return value;
  const versions = (): (Type | Enum)[] =>
    roots.flatMap((root) =>
      root.lookup(type.fullName, type.constructor) as Type | Enum | null ?? []
    );
  if (!isMessage(type)) {
    if (typeof value !== "string" || Object.hasOwn(type.values, value)) {
      return value;
    }
    return (versions() as Enum[]).find(({ values }) =>
      Object.hasOwn(values, value)
    )?.values[value] ?? value;
  }
  if (!hasFields(type) || !isJsonMap(value)) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, member]) => {
      const known = fieldNamed(type, name) ??
        (versions() as Type[]).map((version) => fieldNamed(version, name)).find(
          Boolean,
        );
      if (known === undefined) return [[name, member]];
      const field = type.fieldsById[known.id];
      if (field === undefined) {
        onOmitted(`${type.name}.${name}`);
        return [];
      }
      // The same number under another name is left to the encoder to reject: it may be another field.
      return [[
        name,
        mapItems(
          field,
          member,
          (item) => withOwnFields(field.resolvedType, item, roots, onOmitted),
        ),
      ]];
    }),
  );
}
