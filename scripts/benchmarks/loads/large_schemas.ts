// The largest schemas that a broker's registry accepts by default, in the slowest known shapes.

import { loadBrokerConfig } from "../../../core/platform/config/broker/broker_config_load.ts";
import { LENGTH_PER_TOKEN } from "../../../core/processing/schemas/registry/token_limit.ts";
import type { SchemaKind } from "../../../core/processing/schemas/schema.ts";

const { config } = loadBrokerConfig({ overrides: [] });
/** Leaves room for the outer tokens, and for the part that each version adds. */
const TOKENS = config["schema.registry.max.schema.tokens"] - 30;
/** With one in every field, a schema nearly reaches the limit on its length. */
const NAME = "f".repeat(3 * LENGTH_PER_TOKEN);

interface LargeSchema {
  readonly title: string;
  readonly kind: SchemaKind;
  readonly partTokens: number;
  /** A schema with more parts is compatible with one with fewer. */
  readonly text: (indexes: readonly number[]) => string;
}

export const LARGE_SCHEMAS: readonly LargeSchema[] = [{
  title: "Avro record",
  kind: "AVRO",
  partTokens: 7,
  text: (indexes) =>
    JSON.stringify({
      type: "record",
      name: "R",
      fields: indexes.map((i) => ({ name: NAME + i, type: "int", default: 0 })),
    }),
}, {
  title: "Avro union",
  kind: "AVRO",
  partTokens: 8,
  text: (indexes) =>
    JSON.stringify(
      indexes.map((i) => ({ type: "record", name: NAME + i, fields: [] })),
    ),
}, {
  title: "JSON Schema object",
  kind: "JSON",
  partTokens: 4,
  text: (indexes) =>
    JSON.stringify({
      type: "object",
      additionalProperties: false,
      properties: Object.fromEntries(
        indexes.map((i) => [NAME + i, { type: "string" }]),
      ),
    }),
}, {
  title: "JSON Schema anyOf",
  kind: "JSON",
  partTokens: 3,
  text: (indexes) =>
    JSON.stringify({ anyOf: indexes.map((i) => ({ minimum: i })) }),
}, {
  title: "Protobuf message",
  kind: "PROTOBUF",
  partTokens: 4,
  text: (indexes) =>
    `syntax = "proto3"; message M { ${
      indexes.map((i) => `optional string ${NAME}${i} = ${i + 1};`).join("\n")
    } }`,
}];

/** The body of a request that registers a version. */
export function largeVersion(
  { kind, partTokens, text }: LargeSchema,
  version: number,
): object {
  const count = Math.floor(TOKENS / partTokens) + version;
  return { schemaType: kind, schema: text([...Array(count).keys()]) };
}
