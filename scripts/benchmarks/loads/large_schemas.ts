// The largest schemas that a registry accepts, in the slowest known shapes.

import {
  PATHS_LENGTH_MAX,
  PROTO_FIELDS_MAX,
  SCHEMA_PARTS_MAX,
} from "../../../core/processing/schemas/limits.ts";
import type { SchemaKind } from "../../../core/processing/schemas/schema.ts";

/** With one in every field, a schema nearly reaches the limit on its length. */
const NAME = "f".repeat(35);
const DEPTH = 50;
const LONG_NAME = "n".repeat(500);

interface LargeSchema {
  readonly title: string;
  readonly kind: SchemaKind;
  readonly partCount: number;
  /** A schema with more parts is compatible with one with fewer. */
  readonly text: (indexes: readonly number[]) => string;
}

function objectOf(names: readonly string[], value: object): object {
  return {
    type: "object",
    additionalProperties: false,
    properties: Object.fromEntries(names.map((name) => [name, value])),
  };
}

export function protoMessage(name: string, indexes: readonly number[]): string {
  const fields = indexes.map((i) => `optional string ${NAME}${i} = ${i + 1};`);
  return `message ${name} { ${fields.join("\n")} }`;
}

export const LARGE_SCHEMAS: readonly LargeSchema[] = [{
  title: "Avro record",
  kind: "AVRO",
  partCount: SCHEMA_PARTS_MAX,
  text: (indexes) =>
    JSON.stringify({
      type: "record",
      name: "R",
      fields: indexes.map((i) => ({ name: NAME + i, type: "int", default: 0 })),
    }),
}, {
  title: "JSON Schema of 10,000 properties",
  kind: "JSON",
  partCount: SCHEMA_PARTS_MAX,
  text: (indexes) =>
    JSON.stringify(objectOf(indexes.map((i) => NAME + i), { type: "string" })),
}, {
  title: "JSON Schema of deeply nested long names",
  kind: "JSON",
  // A level has two paths of half the longest on average, and a part has two of the longest.
  partCount: Math.floor(
    (PATHS_LENGTH_MAX / DEPTH / LONG_NAME.length - DEPTH) / 2,
  ),
  text: (indexes) =>
    JSON.stringify(
      Array(DEPTH).fill(LONG_NAME).reduce(
        (inner, name) => ({ properties: { [name]: inner } }),
        { anyOf: indexes.map((i) => ({ minimum: i })) },
      ),
    ),
}, {
  title: "Protobuf file",
  kind: "PROTOBUF",
  partCount: PROTO_FIELDS_MAX,
  text: (indexes) =>
    `syntax = "proto3"; ${
      [..."ABCDE"].map((name) => protoMessage(name, indexes)).join("\n")
    }`,
}, {
  title: "Protobuf messages that refer to each other",
  kind: "PROTOBUF",
  partCount: SCHEMA_PARTS_MAX,
  text: (indexes) =>
    `syntax = "proto3"; package a.b; ${
      indexes.map((i) => `message M${i} { b.M${i >> 1} f = 1; }`).join("\n")
    }`,
}, {
  title: "Avro union",
  kind: "AVRO",
  partCount: SCHEMA_PARTS_MAX,
  text: (indexes) =>
    JSON.stringify([
      "null",
      ...indexes.map((i) => ({ type: "fixed", name: `F${i}`, size: 1 })),
    ]),
}, {
  title: "JSON Schema of 99 objects with 98 properties",
  kind: "JSON",
  partCount: 107,
  text: (indexes) => {
    const names = Array.from({ length: 98 }, (_, i) => `field${i}`);
    return JSON.stringify(
      objectOf(
        indexes.map((i) => NAME + i),
        objectOf(names, { type: "string", maxLength: 9 }),
      ),
    );
  },
}];

/** The body of a request that registers a version. */
export function largeVersion(
  { kind, partCount, text }: LargeSchema,
  version: number,
): object {
  const count = partCount - 10 + version;
  return { schemaType: kind, schema: text([...Array(count).keys()]) };
}
