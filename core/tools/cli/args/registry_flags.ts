// The flag of all commands that use schemas.

export const registryFlags = {
  "schema-registry": {
    kind: "text",
    value: "URL",
    doc:
      "A registry to use in place of the topic _schemas (KQ_SCHEMA_REGISTRY, schema.registry.url)",
  },
} as const;

/** For a command that has `--schema FILE`. */
export const schemaTypeFlags = {
  "schema-type": {
    kind: "choice",
    of: ["AVRO", "PROTOBUF", "JSON"],
    doc:
      "The type of --schema, if the file's name does not show it, as with a pipe",
  },
} as const;
