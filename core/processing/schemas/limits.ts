// The limits on schemas and values. docs/develop/schemas.md lists the main ones.

/** The text of one schema. Kafka's default limit for a record batch is just above 1 MiB. */
export const SCHEMA_LENGTH_MAX = 900_000;

/** A schema together with its references, when a registry or a broker parses it. Stored ones too. */
export const SOURCE_LENGTH_MAX = 2_000_000;

/** The paths of all values in a JSON Schema and its references. Its validator's code repeats them. */
export const PATHS_LENGTH_MAX = 10_000_000;

/** The states of all patterns of a JSON Schema that a broker validates with. */
export const PATTERN_STATES_MAX = 500_000;

/** The JSON objects of an Avro schema or a JSON Schema, or the fields of a Protobuf file. */
export const SCHEMA_PARTS_MAX = 10_000;

/** The fields of one Protobuf message. */
export const PROTO_FIELDS_MAX = 2000;

/** The JSON nesting of an Avro schema or a JSON Schema. */
export const SCHEMA_DEPTH_MAX = 200;

/** The schemas that one schema references, directly or not. */
export const REFERENCES_MAX = 200;

/** The nesting of records, arrays and maps in a value. This is also Protobuf's own limit. */
export const VALUE_DEPTH_MAX = 100;

/** The pairs of types that one compatibility check compares. */
export const COMPARISONS_MAX = 200_000;

/** The subschemas, enum values and pattern states visited while a broker validates one JSON value. */
export const JSON_STEPS_MIN = 100_000;
export const JSON_STEPS_PER_BYTE = 50;
