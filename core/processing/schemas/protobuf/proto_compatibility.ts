// Whether one .proto file can read the messages that another one writes.
//
// Source: Protocol Buffers Language Guide, "Updating a Message Type". The codes are Confluent's.

import type { Field, MapField, Type } from "protobufjs";
import { problem, under } from "../comparisons.ts";
import type { Incompatibility } from "../schema.ts";
import { allMessages, type ProtoFile } from "./proto_files.ts";
import { entryTypeOf, isMessage, nameOf } from "./proto_json.ts";

/** Scalars in one group have the same encoding. */
const GROUPS = [
  /^(u?int\d+|bool)$/,
  /^sint/,
  /^(string|bytes)$/,
  /fixed32$/,
  /fixed64$/,
  /^float$/,
  /^double$/,
];

export function protoIncompatibilities(
  reader: ProtoFile,
  writer: ProtoFile,
): Incompatibility[] {
  if (reader.packageName !== writer.packageName) {
    return problem(
      "PACKAGE_CHANGED",
      `package "${writer.packageName}" cannot be read as "${reader.packageName}"`,
    );
  }
  const messages = new Map(
    allMessages(reader.declarations).map((type) => [type.fullName, type]),
  );
  const pairs = new Map(
    allMessages(writer.declarations).map((
      type,
    ) => [type, messages.get(type.fullName)]),
  );
  const found: Incompatibility[] = [];
  // The loop also visits the imported messages that it adds.
  for (const [written, read] of pairs) {
    found.push(...under(
      nameOf(written),
      read
        ? compareMessages(read, written)
        : problem("MESSAGE_REMOVED", "the reader does not have this message"),
    ));
    for (const { id, resolvedType } of written.fieldsArray) {
      const other = read?.fieldsById[id]?.resolvedType ?? null;
      if (
        isMessage(resolvedType) && isMessage(other) &&
        other.fullName === resolvedType.fullName && !pairs.has(resolvedType)
      ) pairs.set(resolvedType, other);
    }
  }
  return found;
}

function compareMessages(reader: Type, writer: Type): Incompatibility[] {
  return [
    ...writer.fieldsArray.flatMap((field) =>
      under(field.name, compareFields(reader.fieldsById[field.id], field))
    ),
    ...reader.fieldsArray.filter(({ required, id }) =>
      required && !writer.fieldsById[id]?.required
    )
      .flatMap(({ name }) =>
        under(
          name,
          problem(
            "REQUIRED_FIELD_ADDED",
            "only the reader requires this field",
          ),
        )
      ),
    ...reader.oneofsArray.flatMap(({ name, fieldsArray }) => {
      const sources = fieldsArray.flatMap(({ id }) =>
        writer.fieldsById[id] ?? []
      );
      return new Set(sources.map((field) => field.partOf ?? field)).size > 1
        ? under(
          name,
          problem(
            "MULTIPLE_FIELDS_MOVED_TO_ONEOF",
            "the writer can set several fields of this oneof",
          ),
        )
        : [];
    }),
  ];
}

function compareFields(
  reader: Field | undefined,
  writer: Field,
): Incompatibility[] {
  if (reader === undefined) {
    if (writer.required) {
      return problem(
        "REQUIRED_FIELD_REMOVED",
        "the reader does not have this required field",
      );
    }
    return writer.partOf && !writer.options?.proto3_optional
      ? problem(
        "ONEOF_FIELD_REMOVED",
        "the reader does not have this field of a oneof",
      )
      : [];
  }
  const description = `${typeText(writer)} cannot be read as ${
    typeText(reader)
  }`;
  if (encodingOf(reader) !== encodingOf(writer)) {
    const messageCount = [reader, writer].filter((field) =>
      isMessage(field.resolvedType)
    ).length;
    return problem(
      [
        "FIELD_SCALAR_KIND_CHANGED",
        "FIELD_KIND_CHANGED",
        "FIELD_NAMED_TYPE_CHANGED",
      ][messageCount],
      description,
    );
  }
  const isNumeric = !isMessage(reader.resolvedType) &&
    !GROUPS[2].test(reader.type);
  return isNumeric && reader.repeated !== writer.repeated
    ? problem("FIELD_NUMERIC_LABEL_CHANGED", description)
    : [];
}

/**
 * Why `reader` would misread a message generated from SQL columns; `null` if each field keeps its
 * number and encoding. Field names are compared in any case, and message names are ignored.
 */
export function fieldConflict(reader: Type, writer: Type): string | null {
  for (const field of writer.fieldsArray) {
    const { name, id } = field;
    const known = reader.fieldsArray.find((each) =>
      each.name.toUpperCase() === name.toUpperCase()
    );
    const owner = reader.fieldsById[id];
    if (known !== owner) {
      return known === undefined
        ? `${name} would take number ${id} of field ${owner.name}`
        : `field ${known.name} would change from number ${known.id} to ${id}`;
    }
    if (reader.isReservedId(id)) {
      return `${name} would take the reserved number ${id}`;
    }
    const conflict = known === undefined ? null : typeConflict(known, field);
    if (conflict !== null) return conflict;
  }
  return null;
}

function typeConflict(reader: Field, writer: Field): string | null {
  const changed = `field ${reader.name} would change from ${
    typeText(reader)
  } to ${typeText(writer)}`;
  // SQL writes a map as repeated entries with string keys.
  const written = reader.map ? entryTypeOf(writer)?.fields.value : writer;
  if (
    written === undefined || written.repeated !== reader.repeated ||
    reader.map && (reader as unknown as MapField).keyType !== "string"
  ) return changed;
  if (isMessage(reader.resolvedType) && isMessage(written.resolvedType)) {
    return fieldConflict(reader.resolvedType, written.resolvedType);
  }
  return valueEncodingOf(reader) === valueEncodingOf(written) ? null : changed;
}

function groupOf(name: string): number {
  return GROUPS.findIndex((group) => group.test(name));
}

function valueEncodingOf({ resolvedType, type }: Field): string | number {
  return isMessage(resolvedType)
    ? resolvedType.fullName
    : groupOf(resolvedType ? "int32" : type);
}

function encodingOf(field: Field): string {
  const value = valueEncodingOf(field);
  return field.map
    ? `${groupOf((field as unknown as MapField).keyType)}:${value}`
    : `${value}`;
}

function typeText(field: Field): string {
  if (field.map) {
    return `map<${(field as unknown as MapField).keyType}, ${field.type}>`;
  }
  return field.repeated ? `repeated ${field.type}` : field.type;
}
