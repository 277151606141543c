// An Avro schema.

import { SchemaError, SchemaMismatchError } from "../errors.ts";
import { exactJsonText, type JsonMap } from "../exact_json.ts";
import type {
  CodecOptions,
  Incompatibility,
  ParseOptions,
  Schema,
  SchemaSource,
} from "../schema.ts";
import { avroIncompatibilities } from "./avro_compatibility.ts";
import { avroDecoder, avroValidator } from "./avro_decoder.ts";
import { AvroEncoder } from "./avro_encoder.ts";
import {
  attributesOf,
  type AvroField,
  type AvroType,
  fieldsOf,
  kindOf,
  nameOf,
  parseAvroTypes,
} from "./avro_types.ts";

export class AvroSchema implements Schema {
  readonly kind = "AVRO";
  readonly type: AvroType;

  constructor(source: SchemaSource, options: ParseOptions = {}) {
    const { root, records } = parseAvroTypes(source, options);
    this.type = root;
    if (!options.isStrict) return;
    const check = AvroEncoder.defaultChecker();
    for (const record of records) checkDefaults(record, check);
  }

  decoder(
    { style, reader, column, usesExponent }: CodecOptions,
  ): (payload: Uint8Array) => string {
    const { type } = reader instanceof AvroSchema ? reader : this;
    return avroDecoder(this.type, type, style, column, usesExponent);
  }

  encoder({ style, isAvroJson }: CodecOptions): (value: unknown) => Uint8Array {
    const encoder = new AvroEncoder();
    return (value) =>
      encoder.encode(this.type, value, isAvroJson ? "avro" : style);
  }

  validator(): (payload: Uint8Array) => void {
    return avroValidator(this.type);
  }

  recordName(): string {
    return nameOf(this.type);
  }

  incompatibilities(writer: Schema): Incompatibility[] {
    return avroIncompatibilities(this.type, (writer as AvroSchema).type);
  }

  normalForm(): string {
    return exactJsonText(expanded(this.type, new Set()), true);
  }
}

function checkDefaults(
  record: AvroType,
  check: (field: AvroField) => void,
): void {
  for (const field of fieldsOf(record)) {
    if (field.default === undefined) continue;
    try {
      check(field);
    } catch (error) {
      if (!(error instanceof SchemaMismatchError)) throw error;
      throw new SchemaError(
        `the default of ${record.name}.${field.name} is invalid: ${error.message}`,
      );
    }
  }
}

/** A type's JSON with full names, and with each named type defined where it first occurs. */
function expanded(type: AvroType, defined: Set<AvroType>): unknown {
  const kind = kindOf(type);
  const inner = (other: AvroType) => expanded(other, defined);
  if (kind === "union") return type.types.map(inner);
  if (defined.has(type)) return type.name;
  const json: Record<string, unknown> = { ...attributesOf(type), type: kind };
  if (type.name !== undefined) {
    defined.add(type);
    json.name = type.name;
    json.namespace = undefined;
    json.aliases = type.aliases!.length ? type.aliases!.toSorted() : undefined;
  }
  if (kind === "array") json.items = inner(type.itemsType);
  if (kind === "map") json.values = inner(type.valuesType);
  if (kind === "record") {
    json.fields = (json.fields as JsonMap[]).map((field, index) => ({
      ...field,
      type: inner(type.fields[index].type),
      aliases: (field.aliases as string[] | undefined)?.length
        ? field.aliases
        : undefined,
      order: field.order === "ascending" ? undefined : field.order,
    }));
  }
  return Object.keys(json).length === 1 ? kind : json;
}
