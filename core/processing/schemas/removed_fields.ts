// Finds the fields whose values are lost when records are resolved to a newer version of their schema.

import {
  fieldsOf,
  namesMatch,
  parseAvroTypes,
  shortNameOf,
} from "./avro/avro_types.ts";
import { allMessages, parseProtoFile } from "./protobuf/proto_files.ts";
import type { RegisteredSchema } from "./store.ts";

/**
 * The fields of `older` that no field of `newer` reads, as `Type.field`. Avro matches fields by
 * name and alias, and Protobuf by number. JSON needs no resolution, and loses none.
 */
export function removedFields(
  older: RegisteredSchema,
  newer: RegisteredSchema,
): string[] {
  if (older.kind !== newer.kind || older.kind === "JSON") return [];
  return (older.kind === "AVRO" ? removedAvroFields : removedProtoFields)(
    older,
    newer,
  );
}

function removedAvroFields(
  older: RegisteredSchema,
  newer: RegisteredSchema,
): string[] {
  const readers = parseAvroTypes(newer, {}).records;
  return parseAvroTypes(older, {}).records.flatMap((writer) => {
    const reader = readers.find(({ name }) => name === writer.name) ??
      readers.find((each) => namesMatch(each, writer));
    if (reader === undefined) return [];
    const read = new Set(
      fieldsOf(reader).flatMap(({ name, aliases }) => [name, ...aliases]),
    );
    return fieldsOf(writer).filter(({ name }) => !read.has(name))
      .map(({ name }) => `${shortNameOf(writer)}.${name}`);
  });
}

function removedProtoFields(
  older: RegisteredSchema,
  newer: RegisteredSchema,
): string[] {
  const [writers, readers] = [older, newer].map((source) =>
    allMessages(parseProtoFile(source, {}).declarations)
  );
  return writers.flatMap((writer) => {
    const reader = readers.find(({ fullName }) => fullName === writer.fullName);
    if (reader === undefined) return [];
    return writer.fieldsArray.filter(({ id }) =>
      reader.fieldsById[id] === undefined
    )
      .map(({ name }) => `${writer.name}.${name}`);
  });
}
