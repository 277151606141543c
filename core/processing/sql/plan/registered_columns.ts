// Derives the columns that a statement omits from the topic's schema.

import { isSchemaFormat, schemaOptions } from "../formats/registry.ts";
import type { SchemaStore } from "../../schemas/store.ts";
import { SqlError } from "../sql_error.ts";
import { type Field, typeText } from "../../values/sql_type.ts";
import type { CheckedProperties } from "./properties.ts";
import type { Settings } from "./settings.ts";
import { formatNamed, sideSchemas } from "./side_formats.ts";
import type { SideFormat } from "./source.ts";
import { inUpperCase } from "../../values/merge_types.ts";

interface RegisteredOptions {
  readonly properties: CheckedProperties;
  readonly topic: string;
  readonly schemas: SchemaStore;
  readonly settings: Settings;
  readonly at: number;
}

/** The declared columns, or those of the schema if none are declared. */
export function registeredColumns(
  side: "KEY" | "VALUE",
  declared: readonly Field[],
  { properties, topic, schemas, settings, at }: RegisteredOptions,
): readonly Field[] {
  const given = properties.text(`${side}_FORMAT`) ??
    properties.text("FORMAT") ??
    (side === "KEY" ? settings.keyFormat : settings.valueFormat);
  const format = given === null ? null : formatNamed(given, at);
  const id = properties.number(`${side}_SCHEMA_ID`);
  if (format === null || !isSchemaFormat(format) || !format.isFramed) {
    if (id === null) return declared;
    throw new SqlError(
      `${side}_SCHEMA_ID is for formats with a schema, not ${
        format?.name ?? "KAFKA"
      }`,
      at,
    );
  }
  if (declared.length > 0) {
    if (id === null) return declared;
    throw new SqlError(
      `${side}_SCHEMA_ID gives the columns; leave out ${declared[0].name}`,
      at,
    );
  }
  const own = sideSchemas(properties, format, {
    side,
    inherited: null,
    topic,
    schemas,
    at,
  });
  const schema = id === null ? schemas.latest(own.subject) : schemas.byId(id);
  if (schema === null) {
    if (side === "KEY" && id === null) return [];
    throw new SqlError(
      id === null
        ? `the registry has no schema ${own.subject}; declare the columns`
        : `the registry has no schema ${id}`,
      at,
    );
  }
  if (schema.kind !== format.language.kind) {
    throw new SqlError(
      `schema ${schema.id} is ${schema.kind}, which ${format.name} does not read`,
      at,
    );
  }
  const isUnwrapped = format.wraps !== "always" &&
    (side === "KEY" || isFalse(properties));
  const options = {
    ...schemaOptions(format, {
      isBare: isUnwrapped,
      delimiter: ",",
      schemas: own,
    }),
  };
  let columns: Field[];
  try {
    columns = format.language.columnsOf(schema, options);
  } catch (error) {
    throw new SqlError(
      `schema ${schema.id}: ${(error as Error).message}; declare the columns`,
      at,
    );
  }
  const isSingle = columns.length === 1 && columns[0].name === "ROWVAL";
  const named = isSingle
    ? [{ ...columns[0], name: side === "KEY" ? "ROWKEY" : "ROWVAL" }]
    : columns;
  return id === null ? inUpperCase(named) : named;
}

/** @throws {SqlError} If columns do not fit the schema that a statement names. */
export function checkRegistered(
  columns: readonly Field[],
  side: SideFormat,
  at: number,
): void {
  const { format, schemas, isBare } = side;
  if (!isSchemaFormat(format) || !schemas || schemas.writeId === null) return;
  const schema = schemas.store.byId(schemas.writeId);
  if (schema === null) {
    throw new SqlError(`the registry has no schema ${schemas.writeId}`, at);
  }
  const wanted = format.language.columnsOf(schema, schemaOptions(format, side));
  const wrong = columns.find(({ name, type }, index) =>
    index >= wanted.length || !isBare && name !== wanted[index].name ||
    typeText(type) !== typeText(wanted[index].type)
  );
  if (wrong === undefined) return;
  throw new SqlError(
    `${wrong.name} ${typeText(wrong.type)} does not fit schema ${schema.id}: (${
      wanted.map(({ name, type }) => `${name} ${typeText(type)}`).join(", ")
    })`,
    at,
  );
}

function isFalse(properties: CheckedProperties): boolean {
  return properties.has("WRAP_SINGLE_VALUE") &&
    String(properties.text("WRAP_SINGLE_VALUE")) === "false";
}
