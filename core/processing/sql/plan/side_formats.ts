// The formats of a topic's keys and values, from `WITH` or the defaults.

import { SqlError } from "../sql_error.ts";
import type { Format, SideSchemas } from "../formats/format.ts";
import type { SchemaStore } from "../../schemas/store.ts";
import { isSchemaFormat, type SchemaFormat } from "../formats/registry.ts";
import { findFormat, formats } from "../formats/table.ts";
import { type Field, hasType, typeText } from "../../values/sql_type.ts";
import type { CheckedProperties } from "./properties.ts";
import type { SideFormat } from "./source.ts";

type Side = "KEY" | "VALUE";

export function formatNamed(name: string, at: number): Format {
  const format = findFormat(name);
  if (format !== undefined) return format;
  const names = formats.map((known) => known.name).join(", ");
  throw new SqlError(`there is no format ${name}, only ${names}`, at);
}

interface SideOptions {
  readonly side: Side;
  readonly columns: readonly Field[];
  /** The format to use if `WITH` specifies none. */
  readonly inherited: SideFormat | null;
  /** `ksql.persistence.wrap.single.values` */
  readonly wrapsByDefault: boolean;
  readonly topic: string;
  readonly schemas: SchemaStore;
  readonly at: number;
}

/** @throws {SqlError} If the format cannot hold the columns. */
export function sideFormat(
  properties: CheckedProperties,
  options: SideOptions,
): SideFormat {
  const { side, columns, inherited, wrapsByDefault, at } = options;
  const given = properties.text(`${side}_FORMAT`) ?? properties.text("FORMAT");
  const format = given === null ? inherited?.format : formatNamed(given, at);
  if (format === undefined) {
    throw new SqlError(
      `the format of the values is missing: WITH (${side}_FORMAT='JSON')`,
      at,
    );
  }
  const delimiter = properties.text(`${side}_DELIMITER`);
  if (delimiter !== null && format.name !== "DELIMITED") {
    throw new SqlError(
      `${side}_DELIMITER is for DELIMITED, not ${format.name}`,
      at,
    );
  }
  const isKey = side === "KEY";
  if (
    !isKey && format.name !== "AVRO" &&
    properties.has("VALUE_AVRO_SCHEMA_FULL_NAME")
  ) {
    throw new SqlError(
      `VALUE_AVRO_SCHEMA_FULL_NAME is for AVRO, not ${format.name}`,
      at,
    );
  }
  const hasMap = columns.find(({ type }) =>
    isKey && hasType(type, ({ kind }) => kind === "MAP")
  );
  if (hasMap !== undefined) {
    throw new SqlError(
      `${hasMap.name} is ${
        typeText(hasMap.type)
      }; a MAP has no fixed order of bytes and cannot be in a key`,
      at,
    );
  }
  const reason = (isKey ? format.forKeys : format.forValues)
    ? format.whyNot(columns, isKey)
    : `${format.name} is not for ${isKey ? "keys" : "values"}`;
  if (reason !== null) throw new SqlError(reason, at);
  return {
    format,
    isBare: isKey
      ? columns.length === 1 && format.wraps !== "always"
      : isBareValue(properties, { format, columns, wrapsByDefault, at }),
    delimiter: delimiter ??
      (inherited?.format === format ? inherited.delimiter : ","),
    ...isSchemaFormat(format)
      ? { schemas: sideSchemas(properties, format, options) }
      : {},
  };
}

const NULLABLE = ["OPTIONAL", "WRAPPER"] as const;

/** The schema options in `WITH`. */
export function sideSchemas(
  properties: CheckedProperties,
  format: SchemaFormat,
  { side, inherited, topic, schemas, at }: Pick<
    SideOptions,
    "side" | "inherited" | "topic" | "schemas" | "at"
  >,
): SideSchemas {
  const given = properties.text(`${side}_PROTOBUF_NULLABLE_REPRESENTATION`);
  const nullable = NULLABLE.find((name) => name === given?.toUpperCase());
  if (given !== null && nullable === undefined) {
    throw new SqlError(
      `${side}_PROTOBUF_NULLABLE_REPRESENTATION takes OPTIONAL or WRAPPER`,
      at,
    );
  }
  const avroName = properties.text("VALUE_AVRO_SCHEMA_FULL_NAME");
  const isSame = inherited?.format === format;
  return {
    store: schemas,
    subject: `${topic}-${side.toLowerCase()}`,
    fullName: properties.text(`${side}_SCHEMA_FULL_NAME`) ??
      (side === "VALUE" ? avroName : null),
    writeId: properties.number(`${side}_SCHEMA_ID`),
    nullable: nullable ?? (isSame ? inherited?.schemas?.nullable : undefined) ??
      "NONE",
  };
}

function isBareValue(
  properties: CheckedProperties,
  { format, columns, wrapsByDefault, at }: {
    readonly format: Format;
    readonly columns: readonly Field[];
    readonly wrapsByDefault: boolean;
    readonly at: number;
  },
): boolean {
  const isSingle = columns.length === 1;
  if (!properties.has("WRAP_SINGLE_VALUE")) {
    return isSingle && format.wraps === "either" && !wrapsByDefault;
  }
  const wraps = properties.text("WRAP_SINGLE_VALUE") as unknown as boolean;
  if (!isSingle) {
    throw new SqlError(
      `WRAP_SINGLE_VALUE is for a single value column; there are ${columns.length}`,
      at,
    );
  }
  if (format.wraps === (wraps ? "never" : "always")) {
    throw new SqlError(
      `${format.name} ${wraps ? "never wraps" : "always wraps"} a single value`,
      at,
    );
  }
  return !wraps;
}
