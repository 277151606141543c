// The limits on schemas and values. docs/develop/schemas.md lists the main ones.

/** The text of one schema. Kafka's default limit for a record batch is just above 1 MiB. */
export const SCHEMA_LENGTH_MAX = 900_000;

/** A schema together with its references, when a registry or a broker parses it. Stored ones too. */
export const SOURCE_LENGTH_MAX = 2_000_000;

/** The JSON objects, or the Protobuf types, fields and enum values, of a schema and its references. Stored ones too. */
export const SOURCE_PARTS_MAX = 30_000;

/** The full name of an Avro type. Each type in a namespace repeats it. */
export const AVRO_NAME_LENGTH_MAX = 1000;

/** The names, enum values, options and reserved ranges visited while a .proto file and its imports are parsed. */
export const PROTO_STEPS_MAX = 2_000_000;

/** The keywords and subschemas that code is generated for while a JSON Schema is compiled. */
export const JSON_COMPILE_STEPS_MAX = 40_000;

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

/** The values in one JSON value that a broker validates. `JSON.parse` does not stop at a heap limit. */
export const JSON_VALUES_MAX = 1_000_000;

/** The steps of one compatibility check: 20 for each pair of types, and one for each of their members. */
export const COMPARISON_STEPS_MAX = 2_000_000;

/** The subschemas, enum values and pattern states visited while a broker validates one JSON value. */
export const JSON_STEPS_MIN = 100_000;
export const JSON_STEPS_PER_BYTE = 50;
