// JSON Schema, as far as it describes columns; the values are JSON as they are.
//
// Source: JSON Schema draft 7, and the `connect.…` fields that Kafka Connect adds.

import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import { type Field, type SqlType, STRING } from "../../values/sql_type.ts";
import type { SchemaLanguage } from "./language.ts";

interface JsonSchema {
  readonly type?: string | readonly string[];
  readonly oneOf?: readonly JsonSchema[];
  readonly anyOf?: readonly JsonSchema[];
  readonly properties?: { readonly [name: string]: JsonSchema };
  readonly items?: JsonSchema;
  readonly additionalProperties?: JsonSchema | boolean;
  readonly title?: string;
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

function typeOfSchema(schema: JsonSchema): SqlType {
  const choices = schema.oneOf ?? schema.anyOf;
  if (choices !== undefined) {
    const others = choices.filter(({ type }) => type !== "null");
    if (others.length === 1) {
      return typeOfSchema({
        ...schema,
        oneOf: undefined,
        anyOf: undefined,
        ...others[0],
      });
    }
    throw new Error("a choice of several types is no column");
  }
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
  const own = typeof type === "string"
    ? type
    : type?.find((name) => name !== "null");
  switch (own) {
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
      return { kind: connect === "bytes" ? "BYTES" : "STRING" };
    case "array":
      return { kind: "ARRAY", item: typeOfSchema(items ?? { type: "string" }) };
    case "object": {
      const values = schema.additionalProperties;
      if (properties === undefined && typeof values === "object") {
        return { kind: "MAP", key: STRING, value: typeOfSchema(values) };
      }
      const fields = Object.entries(properties ?? {}).sort(([, a], [, b]) =>
        (a["connect.index"] ?? 0) - (b["connect.index"] ?? 0)
      );
      return {
        kind: "STRUCT",
        fields: fields.map(([name, field]) => ({
          name: name,
          type: typeOfSchema(field),
        })),
      };
    }
    default:
      throw new Error(`SQL has no type for JSON's ${own}`);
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

/** A schema with what each `$ref` points to in its place. */
function inlined(
  root: unknown,
  references: ReadonlyMap<string, string>,
): JsonSchema {
  type Part = Record<string, unknown>;
  const visit = (
    part: unknown,
    file: unknown,
    open: readonly string[],
  ): unknown => {
    if (typeof part !== "object" || part === null) return part;
    if (Array.isArray(part)) return part.map((item) => visit(item, file, open));
    const { $ref, ...rest } = part as Part;
    if (typeof $ref !== "string") {
      return Object.fromEntries(
        Object.entries(rest).map((
          [name, inner],
        ) => [name, visit(inner, file, open)]),
      );
    }
    if (open.includes($ref)) throw new Error(`${$ref} holds itself`);
    const [name, pointer = ""] = $ref.split("#");
    const other = name === ""
      ? file
      : JSON.parse(references.get(name) ?? "null");
    const target = pointer.split("/").slice(1).reduce(
      (inner, step) => inner?.[step],
      other,
    );
    if (!target) throw new Error(`there is no ${$ref}`);
    return visit({ ...target, ...rest }, other, [...open, $ref]);
  };
  return visit(root, root, []) as JsonSchema;
}

export const jsonSchema: SchemaLanguage = {
  kind: "JSON",
  schemaOf: (columns, { isBare }) =>
    JSON.stringify(isBare ? nullable(columns[0].type) : objectOf(columns)),
  columnsOf({ text, references }, { isBare }) {
    const type = typeOfSchema(inlined(JSON.parse(text), references));
    return type.kind === "STRUCT" && !isBare
      ? [...type.fields]
      : [{ name: "ROWVAL", type }];
  },
  codecOf: () => ({ toJson: decodeUtf8, fromJson: (json) => json }),
};
