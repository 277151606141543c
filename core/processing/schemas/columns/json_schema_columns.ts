// JSON Schema, as far as it describes columns; the values are JSON as they are.
//
// Source: JSON Schema draft 7, and the `connect.…` fields that Kafka Connect adds.

import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import {
  type Field,
  type SqlType,
  STRING,
  TIME_TEXT,
} from "../../values/sql_type.ts";
import type { SchemaLanguage } from "./language.ts";
import { parseSchema } from "../parse_schema.ts";
import type { JsonSchema as ParsedSchema } from "../json/json_schema.ts";
import { refTargets } from "../json/ref_targets.ts";
import { mergeTypes, widerType } from "../../values/merge_types.ts";

interface JsonSchema {
  readonly type?: string | readonly string[];
  readonly oneOf?: readonly JsonSchema[];
  readonly anyOf?: readonly JsonSchema[];
  readonly properties?: { readonly [name: string]: JsonSchema };
  readonly items?: JsonSchema;
  readonly additionalProperties?: JsonSchema | boolean;
  readonly title?: string;
  readonly allOf?: readonly JsonSchema[];
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
  readonly format?: string;
  readonly prefixItems?: unknown;
  readonly "connect.type"?: string;
  readonly "connect.index"?: number;
  readonly "connect.parameters"?: { readonly [name: string]: string };
}

const TITLES: { readonly [title: string]: SqlType["kind"] } = {
  "org.apache.kafka.connect.data.Date": "DATE",
  "org.apache.kafka.connect.data.Time": "TIME",
  "org.apache.kafka.connect.data.Timestamp": "TIMESTAMP",
};
const DECIMAL_TITLE = "org.apache.kafka.connect.data.Decimal";

/** The `$ref` targets of a schema, and the subschemas that enclose the current one. */
interface Walk {
  readonly targets: ReadonlyMap<unknown, unknown>;
  readonly outer: readonly JsonSchema[];
  readonly isExact: boolean;
}

const ALL_FIELDS = { addsFields: true, others: widerType };

/** `null` if the schema says nothing of a value's type. A value without a single type is JSON in a STRING. */
function typeOfSchema(schema: JsonSchema, around: Walk): SqlType | null {
  if (typeof schema !== "object" || schema === null) return null;
  if (around.outer.includes(schema)) return STRING;
  const walk = { ...around, outer: [...around.outer, schema] };
  const typesOf = (schemas: readonly JsonSchema[]) =>
    schemas.map((each) => typeOfSchema(each, walk));
  const choices = (schema.oneOf ?? schema.anyOf ?? []).filter((each) =>
    each?.type !== "null"
  );
  // Kafka Connect may put the title of a logical type beside the choice.
  const alternatives = choices.length === 1 && !walk.targets.has(choices[0])
    ? typesOf([{
      ...schema,
      oneOf: undefined,
      anyOf: undefined,
      ...choices[0],
    }])
    : typesOf(choices);
  const parts = [
    alternatives.length === 0 || alternatives.every((type) => type === null)
      ? null
      : alternatives.map((type) => type ?? STRING).reduce((a, b) =>
        mergeTypes(a, b, ALL_FIELDS)
      ),
    ownType(schema, walk),
    ...typesOf([walk.targets.get(schema) as JsonSchema, ...schema.allOf ?? []]),
  ].filter((type) => type !== null);
  // All parts apply, so the most specific one describes the value.
  const others = (a: SqlType, b: SqlType) => a === STRING ? b : a;
  return parts.length === 0
    ? null
    : parts.reduce((a, b) => mergeTypes(a, b, { addsFields: true, others }));
}

function typeNameOf(value: unknown): string {
  return value === null
    ? "null"
    : Number.isInteger(value)
    ? "integer"
    : typeof value;
}

function ownType(schema: JsonSchema, walk: Walk): SqlType | null {
  const inner = (part: JsonSchema | undefined) =>
    (part && typeOfSchema(part, walk)) || STRING;
  const { title = "", type, items, properties } = schema;
  const connect = schema["connect.type"];
  if (title === DECIMAL_TITLE) {
    const given = schema["connect.parameters"] ?? {};
    return {
      kind: "DECIMAL",
      precision: Number(given["connect.decimal.precision"] ?? 64),
      scale: Number(given.scale ?? 0),
    };
  }
  if (Object.hasOwn(TITLES, title)) return { kind: TITLES[title] } as SqlType;
  const values = "const" in schema ? [schema.const] : schema.enum;
  const names = new Set(
    [type ?? values?.map(typeNameOf) ?? (properties ? "object" : [])].flat(),
  );
  names.delete("null");
  if (names.has("number")) names.delete("integer");
  if (names.size !== 1) return names.size === 0 ? null : STRING;
  switch ([...names][0]) {
    case "boolean":
      return { kind: "BOOLEAN" };
    case "integer":
      return {
        kind: ["int8", "int16", "int32"].includes(connect ?? "")
          ? "INT"
          : "BIGINT",
      };
    case "number":
      return { kind: "DOUBLE" };
    case "string":
      if (connect === "bytes") return { kind: "BYTES" };
      return walk.isExact && schema.format === "date-time" ? TIME_TEXT : STRING;
    case "array":
      return {
        kind: "ARRAY",
        item: schema.prefixItems || Array.isArray(items)
          ? STRING
          : inner(items),
      };
    case "object": {
      const others = schema.additionalProperties;
      if (properties === undefined) {
        return typeof others === "object"
          ? { kind: "MAP", key: STRING, value: inner(others) }
          : STRING;
      }
      const fields = Object.entries(properties).sort(([, a], [, b]) =>
        (a["connect.index"] ?? 0) - (b["connect.index"] ?? 0)
      );
      return {
        kind: "STRUCT",
        fields: fields.map(([name, field]) => ({
          name,
          type: inner(field),
        })),
      };
    }
    default:
      return STRING;
  }
}

function schemaOfType(type: SqlType): JsonSchema {
  switch (type.kind) {
    case "BOOLEAN":
      return { type: "boolean", "connect.type": "boolean" };
    case "INT":
      return { type: "integer", "connect.type": "int32" };
    case "BIGINT":
      return { type: "integer", "connect.type": "int64" };
    case "DOUBLE":
      return { type: "number", "connect.type": "float64" };
    case "STRING":
      return { type: "string" };
    case "BYTES":
      return { type: "string", "connect.type": "bytes" };
    case "DECIMAL":
      return {
        type: "number",
        title: DECIMAL_TITLE,
        "connect.type": "bytes",
        "connect.parameters": {
          scale: String(type.scale),
          "connect.decimal.precision": String(type.precision),
        },
      };
    case "DATE":
    case "TIME":
    case "TIMESTAMP": {
      const title = Object.keys(TITLES).find((name) =>
        TITLES[name] === type.kind
      );
      const connect = type.kind === "TIMESTAMP" ? "int64" : "int32";
      return { type: "integer", title, "connect.type": connect };
    }
    case "ARRAY":
      return { type: "array", items: nullable(type.item) };
    case "MAP":
      return {
        type: "object",
        "connect.type": "map",
        additionalProperties: nullable(type.value),
      };
    case "STRUCT":
      return objectOf(type.fields);
  }
}

function nullable(type: SqlType): JsonSchema {
  return { oneOf: [{ type: "null" }, schemaOfType(type)] };
}

function objectOf(fields: readonly Field[]): JsonSchema {
  return {
    type: "object",
    properties: Object.fromEntries(
      fields.map(({ name, type }, index) => [
        name,
        { "connect.index": index, ...nullable(type) },
      ]),
    ),
  };
}

export const jsonSchema: SchemaLanguage = {
  kind: "JSON",
  schemaOf: (columns, { isBare }) =>
    JSON.stringify(isBare ? nullable(columns[0].type) : objectOf(columns)),
  columnsOf(source, { isBare, isExact = false }) {
    const schema = parseSchema({ ...source, kind: "JSON" }) as ParsedSchema;
    const type = typeOfSchema(schema.json as JsonSchema, {
      targets: refTargets(schema),
      outer: [],
      isExact,
    }) ?? STRING;
    return type.kind === "STRUCT" && !isBare
      ? [...type.fields]
      : [{ name: "ROWVAL", type }];
  },
  codecOf: () => ({ toJson: decodeUtf8, fromJson: (json) => json }),
};
