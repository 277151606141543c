// Converts between SQL columns and Avro schemas.

import {
  type Field,
  preciseTimestamp,
  type SqlType,
  STRING,
  TIMESTAMP,
} from "../../values/sql_type.ts";
import {
  attributesOf,
  type AvroType,
  fieldsOf,
  kindOf,
  shortNameOf,
} from "../avro/avro_types.ts";
import type { AvroSchema } from "../avro/avro.ts";
import { decimalTypeOf, timeTypeOf } from "../avro/logical_types.ts";
import { parseSchema } from "../parse_schema.ts";
import type { SchemaSource } from "../schema.ts";
import { sqlCodec } from "./codecs.ts";
import type { SchemaLanguage } from "./language.ts";

const NAMESPACE = "io.confluent.ksql.avro_schemas";

const parse = (source: SchemaSource) =>
  parseSchema({ ...source, kind: "AVRO" }) as AvroSchema;

export const avro: SchemaLanguage = {
  kind: "AVRO",
  schemaOf(columns, { isBare, fullName }) {
    if (isBare) return JSON.stringify(schemaOfType(columns[0].type, "Value"));
    const dot = fullName?.lastIndexOf(".") ?? -1;
    const name = fullName?.slice(dot + 1) ?? "KsqlDataSourceSchema";
    const namespace = fullName === null
      ? NAMESPACE
      : dot < 0
      ? undefined
      : fullName.slice(0, dot);
    const { fields } = record(columns, name);
    return JSON.stringify({ type: "record", name, namespace, fields });
  },
  columnsOf(schema, { isBare, isExact = false }) {
    const type = sqlTypeOf(parse(schema).type, [], isExact);
    if (type.kind === "STRUCT" && !isBare) return [...type.fields];
    return [{ name: "ROWVAL", type }];
  },
  codecOf: (schema, options, reader) =>
    sqlCodec(parse(schema), options, reader ? parse(reader) : null),
};

function schemaOfType(type: SqlType, path: string): unknown {
  switch (type.kind) {
    case "BOOLEAN":
      return "boolean";
    case "INT":
      return "int";
    case "BIGINT":
      return "long";
    case "DOUBLE":
      return "double";
    case "STRING":
      return "string";
    case "BYTES":
      return "bytes";
    case "DECIMAL": {
      const { precision, scale } = type;
      return { type: "bytes", logicalType: "decimal", precision, scale };
    }
    case "DATE":
      return { type: "int", logicalType: "date" };
    case "TIME":
      return { type: "int", logicalType: "time-millis" };
    case "TIMESTAMP":
      return { type: "long", logicalType: "timestamp-millis" };
    case "ARRAY":
      return { type: "array", items: nullable(type.item, path) };
    case "MAP":
      return { type: "map", values: nullable(type.value, path) };
    case "STRUCT":
      return record(type.fields, path);
  }
}

function nullable(type: SqlType, path: string): unknown {
  return ["null", schemaOfType(type, path)];
}

function record(fields: readonly Field[], name: string) {
  return {
    type: "record",
    name,
    fields: fields.map((field) => ({
      name: field.name,
      type: nullable(field.type, `${name}_${field.name}`),
      default: null,
    })),
  };
}

const SQL_KINDS: Readonly<Record<string, SqlType["kind"]>> = {
  "boolean": "BOOLEAN",
  "int": "INT",
  "long": "BIGINT",
  "float": "DOUBLE",
  "double": "DOUBLE",
  "string": "STRING",
  "enum": "STRING",
  "bytes": "BYTES",
  "fixed": "BYTES",
  // A field of type null is always NULL.
  "null": "STRING",
  "int date": "DATE",
  "int time-millis": "TIME",
  "long timestamp-millis": "TIMESTAMP",
};

/** @param outer The records that enclose this type. */
function sqlTypeOf(
  type: AvroType,
  outer: readonly AvroType[],
  isExact: boolean,
): SqlType {
  const time = isExact ? timeTypeOf(type) : null;
  if (time?.form.endsWith("timestamp")) {
    return time.digits === 3
      ? TIMESTAMP
      : preciseTimestamp(time.digits as 6 | 9, time.form === "timestamp");
  }
  if (time !== null && time.digits > 3) return STRING;
  const decimal = decimalTypeOf(type);
  if (decimal !== null) return { kind: "DECIMAL", ...decimal };
  const kind = kindOf(type);
  switch (kind) {
    case "array":
      return { kind: "ARRAY", item: sqlTypeOf(type.itemsType, outer, isExact) };
    case "map":
      return {
        kind: "MAP",
        key: STRING,
        value: sqlTypeOf(type.valuesType, outer, isExact),
      };
    case "union": {
      const fields = type.types.filter((branch) => kindOf(branch) !== "null")
        .map((branch) => ({
          name: shortNameOf(branch),
          type: sqlTypeOf(branch, outer, isExact),
        }));
      return fields.length > 1
        ? { kind: "STRUCT", fields }
        : fields[0]?.type ?? STRING;
    }
    case "record":
      // From here on, a recursive value is JSON.
      if (outer.includes(type)) return STRING;
      return {
        kind: "STRUCT",
        fields: fieldsOf(type).map((field) => ({
          name: field.name,
          type: sqlTypeOf(field.type, [...outer, type], isExact),
        })),
      };
    default:
      return {
        kind: SQL_KINDS[`${kind} ${attributesOf(type).logicalType}`] ??
          SQL_KINDS[kind],
      } as SqlType;
  }
}
