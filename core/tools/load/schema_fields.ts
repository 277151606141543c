// What a schema wants of the cells of a CSV file, which are all text, and of the key of a row.

import { AvroSchema } from "../../processing/schemas/avro/avro.ts";
import {
  type AvroType,
  fieldsOf,
  kindOf,
} from "../../processing/schemas/avro/avro_types.ts";
import { PLAIN_SCHEMA } from "../../processing/schemas/columns/language.ts";
import {
  isJsonMap,
  type JsonMap,
} from "../../processing/schemas/exact_json.ts";
import { JsonSchema } from "../../processing/schemas/json/json_schema.ts";
import { parseSchema } from "../../processing/schemas/parse_schema.ts";
import { implicitValue } from "../../processing/schemas/protobuf/proto_values.ts";
import type { ProtobufSchema } from "../../processing/schemas/protobuf/protobuf.ts";
import type { RegisteredSchema } from "../../processing/schemas/store.ts";
import { formatOfKind } from "../../processing/sql/formats/registry.ts";
import {
  isNumber,
  isTime,
  isTimeText,
  type SqlType,
} from "../../processing/values/sql_type.ts";
import type { CellKind, CellRule, RowOptions } from "./row_formats.ts";
import type { KeyForm } from "./row_records.ts";

/**
 * The SQL type of a schema's values.
 *
 * @param messageName See `--message`.
 */
export function typeOfSchema(
  source: RegisteredSchema,
  messageName: string | undefined,
): SqlType {
  const columns = formatOfKind(source.kind).language.columnsOf(source, {
    ...PLAIN_SCHEMA,
    fullName: messageName ?? null,
    isExact: true,
  });
  return columns[0]?.name === "ROWVAL" && columns.length === 1
    ? columns[0].type
    : { kind: "STRUCT", fields: columns };
}

/** What the schemas of a topic want of its rows. */
export function rowRulesOf(
  key: RegisteredSchema | null,
  value: RegisteredSchema | null,
  { input, message, "key-field": keyField }: {
    readonly input: string;
    readonly message: string | undefined;
    readonly "key-field": string | undefined;
  },
): Partial<
  Pick<RowOptions, "ruleOf" | "kindInSchema" | "isRejected" | "keyForm">
> {
  const keyType = key && typeOfSchema(key, undefined);
  const ofKey = keyType && { keyForm: keyFormOf(keyType) };
  if (value === null) return { ...ofKey };
  const isRejected = rejectedNamesOf(value, message);
  const kindInSchema = (name: string) => fieldKindsOf(value, message).get(name);
  const rules = { ...ofKey, isRejected, kindInSchema };
  if (input !== "csv" && input !== "tsv") return rules;
  const ruleOf = cellRulesOf(value, message);
  return {
    ...rules,
    ruleOf: (name) =>
      isRejected(name) && keyField?.split(",").includes(name)
        ? { kind: keyCellKind(keyType, name), forNull: "null" }
        : ruleOf(name),
  };
}

/** The result tells whether the schema describes an object that cannot have a field of this name. */
function rejectedNamesOf(
  source: RegisteredSchema,
  messageName: string | undefined,
): (name: string) => boolean {
  const schema = parseSchema(source);
  if (schema instanceof AvroSchema) {
    const branches = branchesOf(schema.type).filter((type) =>
      kindOf(type) !== "null"
    );
    return (name) =>
      branches.length === 1 && kindOf(branches[0]) === "record" &&
      fieldsOf(branches[0]).every((field) => field.name !== name);
  }
  if (schema instanceof JsonSchema) {
    const root = schema.json as JsonMap;
    return (name) =>
      root.additionalProperties === false && !root.patternProperties &&
      !Object.hasOwn(root.properties ?? {}, name);
  }
  const message = (schema as ProtobufSchema).message(messageName);
  return (name) => protoField(message, name) === undefined;
}

function protoField(
  message: ReturnType<ProtobufSchema["message"]>,
  name: string,
) {
  return message.fieldsArray.find((each) =>
    each.name === name || each.jsonName === name
  );
}

function keyCellKind(key: SqlType | null, name: string): CellKind {
  const type = key?.kind !== "STRUCT"
    ? key
    : key.fields.find((each) => key.fields.length === 1 || each.name === name)
      ?.type;
  return type ? kindOfType(type) : "text";
}

function fieldKindsOf(
  source: RegisteredSchema,
  messageName: string | undefined,
): Map<string, CellKind> {
  const type = typeOfSchema(source, messageName);
  const fields = type.kind === "STRUCT" ? type.fields : [];
  return new Map(fields.map(({ name, type }) => [name, kindOfType(type)]));
}

/** The rule for the CSV column of each name. A null cell never gets a default. */
function cellRulesOf(
  source: RegisteredSchema,
  messageName: string | undefined,
): (name: string) => CellRule {
  const kinds = fieldKindsOf(source, messageName);
  const schema = parseSchema(source);
  if (schema instanceof AvroSchema) {
    return (name) => ({
      kind: kinds.get(name) ?? "text",
      forNull: avroNull(schema.type, name),
    });
  }
  if (schema instanceof JsonSchema) {
    return (name) => ({
      kind: kinds.get(name) ?? "text",
      forNull: jsonNull(schema.json as JsonMap, name),
    });
  }
  const message = (schema as ProtobufSchema).message(messageName);
  return (name) => {
    const field = protoField(message, name);
    // A field without presence cannot be unset: it is read as its zero value.
    const zero = field && implicitValue(message, [field.jsonName]);
    return {
      kind: kinds.get(field?.name ?? name) ?? "text",
      forNull: zero === undefined
        ? "nothing"
        : zero === ""
        ? "empty text"
        : "error",
    };
  };
}

function kindOfType(type: SqlType): CellKind {
  // A time is a count or ISO 8601 text, which passes as it is.
  if (isNumber(type) || isTime(type) || isTimeText(type)) return "number";
  return type.kind === "BOOLEAN" ? "boolean" : "text";
}

function branchesOf(type: AvroType): readonly AvroType[] {
  return kindOf(type) === "union" ? type.types : [type];
}

function avroNull(root: AvroType, name: string): CellRule["forNull"] {
  const field = branchesOf(root).filter((type) => kindOf(type) === "record")
    .flatMap(fieldsOf).find((field) => field.name === name);
  if (field === undefined) return "nothing";
  if (branchesOf(field.type).some((type) => kindOf(type) === "null")) {
    return "null";
  }
  // A spreadsheet has no other way to write an empty text.
  return kindOf(field.type) === "string" && (field.default ?? "") === ""
    ? "empty text"
    : "error";
}

function jsonNull(root: JsonMap, name: string): CellRule["forNull"] {
  const property = (root.properties as JsonMap | undefined)?.[name];
  if (!isJsonMap(property)) return "nothing";
  const allowsNull = [property, property.oneOf, property.anyOf].flat().some((
    each,
  ) => isJsonMap(each) && [each.type].flat().includes("null"));
  // Readers would fill in the default, so the schema has to accept or reject the null.
  return allowsNull || "default" in property ? "null" : "nothing";
}

/** What the key's schema wants of `--key-field`. */
function keyFormOf(type: SqlType): KeyForm {
  const isText = (type: SqlType) => type.kind === "STRING" && !isTimeText(type);
  return type.kind === "STRUCT"
    ? type.fields.map(({ name, type }) => ({ name, isText: isText(type) }))
    : isText(type)
    ? "json text"
    : "json";
}
