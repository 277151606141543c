// A parsed schema of any format: what the registry, the commands and SQL work with.

import { SchemaError } from "./errors.ts";
import { jsonDepth, parseExactJson } from "./exact_json.ts";
import { SCHEMA_DEPTH_MAX } from "./limits.ts";
import type { SqlType } from "../values/sql_type.ts";

export type SchemaKind = "AVRO" | "PROTOBUF" | "JSON";

export const SCHEMA_KINDS: readonly SchemaKind[] = ["JSON", "PROTOBUF", "AVRO"];

export interface SchemaSource {
  readonly text: string;
  /** The texts of all schemas that it references, directly or not, by reference name. */
  readonly references: ReadonlyMap<string, string>;
}

export interface ParseOptions {
  /**
   * True for a schema that is being registered. Stored schemas are parsed leniently, because
   * other registries and earlier versions of kq accepted invalid names and defaults.
   */
  readonly isStrict?: boolean;
  /** True in a registry or a broker, which limit their work for stored schemas too. Clients do not. */
  readonly isBounded?: boolean;
}

/**
 * How values appear in JSON. `plain` is described in docs/develop/schemas.md. `sql` is what SQL's JSON
 * format reads and writes: times are numbers, names match in any case, and types are coerced.
 */
export type JsonStyle = "plain" | "sql";

/** The SQL type of a decoded value, or of a part of one. */
export interface Column {
  readonly type: SqlType;
  /** True for inferred columns, which must hold a value unchanged. Declared ones convert it, as in ksqlDB. */
  readonly isExact: boolean;
}

export interface CodecOptions {
  readonly style: JsonStyle;
  /** Protobuf: whether the payload begins with message indexes, as in a registry's framing. */
  readonly isFramed: boolean;
  /** Protobuf: the message to write, or to read without indexes. The default is the first one. */
  readonly messageName?: string | null;
  /** The schema that decoded values are resolved to. The default is the writer's. JSON Schema ignores it. */
  readonly reader?: Schema | null;
  /** For the encoders of Protobuf and JSON Schema, whose decoders return all fields of the writer. */
  readonly otherVersions?: OtherVersions;
  /** Avro: whether floats and doubles beyond 2^53 have an exponent, to distinguish them from longs. */
  readonly usesExponent?: boolean;
  /** Avro's encoder: whether values are in Avro's own JSON encoding, where bytes are Latin-1 and unions have labels. */
  readonly isAvroJson?: boolean;
  /** JSON Schema's encoder: set for values of untrusted users, which are then checked as by `validator`. */
  readonly compilePattern?: ValidatorOptions["compilePattern"];
  /** In the `sql` style: the type that decoded values are read as. */
  readonly column?: Column;
}

/** A regular expression that matches in linear time, and reports its work to `onSteps`. */
export interface LinearPattern {
  readonly stateCount: number;
  matches(text: string, onSteps: (count: number) => void): boolean;
}

export interface ValidatorOptions {
  /** Compiles the `pattern` of a JSON Schema, which may match any part of a text. */
  readonly compilePattern: (text: string) => LinearPattern;
  /** Gets the code that is generated for a JSON Schema, which the validator keeps. */
  readonly onCode?: (code: string) => void;
}

/** One reason why data that was written with one schema cannot be read with another. */
export interface Incompatibility {
  /** Apache Avro's or Confluent's name for it, such as `TYPE_MISMATCH`. */
  readonly code: string;
  /** The field, such as `address.city`. Empty for the whole schema. */
  readonly path: string;
  readonly description: string;
}

/** For writing a value that was read with another version of the schema. */
export interface OtherVersions {
  /** The schemas that records were read with. Unrelated schemas are ignored. */
  readonly schemas: ReadonlySet<Schema>;
  /** Called for each field that is left out, because only another version has it. */
  readonly onOmitted: (field: string) => void;
}

/** Codecs throw a `SchemaMismatchError` for a value or payload that does not match. */
export interface Schema {
  readonly kind: SchemaKind;
  /** Returns a function from a payload to its JSON text. */
  decoder(options: CodecOptions): (payload: Uint8Array) => string;
  /** Returns a function from a value to its payload. */
  encoder(options: CodecOptions): (value: unknown) => Uint8Array;
  /** Returns a function that checks a framed payload from an untrusted producer. */
  validator(options: ValidatorOptions): (payload: Uint8Array) => void;
  /** The full name of a framed payload's type, as in Confluent's RecordNameStrategy. */
  recordName(payload: Uint8Array): string;
  /** The value that `plain` JSON leaves out at a path of a framed payload; `undefined` if there is none. */
  omittedValue?(payload: Uint8Array, path: readonly string[]): unknown;
  /** Why this schema cannot read all data of `writer`, which has the same format. */
  incompatibilities(writer: Schema): Incompatibility[];
  /** Equal for schemas that differ only in spelling: order of attributes, qualified names. */
  normalForm(): string;
}

/** Parses the JSON of an Avro schema or a JSON Schema, within the nesting limit. */
export function parseSchemaJson(
  text: string,
  exact?: (text: string) => unknown,
): unknown {
  if (jsonDepth(text) > SCHEMA_DEPTH_MAX) {
    throw new SchemaError(
      `it is nested more than ${SCHEMA_DEPTH_MAX} levels deep`,
    );
  }
  return parseExactJson(text, exact);
}
