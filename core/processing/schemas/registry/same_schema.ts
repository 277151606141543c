// When two schemas are the same schema. As in Confluent's registry, Avro and Protobuf schemas are
// compared after parsing, and JSON Schemas by their compact text.

import { encodeHex, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { hash } from "../../../platform/base/hash.ts";
import { SchemaError } from "../errors.ts";
import { exactJsonText } from "../exact_json.ts";
import { isSerialized } from "../protobuf/descriptors.ts";
import { annotationsOf, withoutComments } from "../protobuf/proto_files.ts";
import { ProtobufSchema } from "../protobuf/protobuf.ts";
import { parseSchemaJson } from "../schema.ts";
import { RegistryError, type SchemaJson } from "./registry.ts";
import { parseWithReferences, type Versions } from "./resolve.ts";

const guids = new WeakMap<SchemaJson, string>();

/** A hash that ignores white space, comments, and the order of an Avro schema's attributes. */
export function guidOf(json: SchemaJson): string {
  if (!guids.has(json)) {
    const { schemaType = "AVRO", references = [], metadata, ruleSet } = json;
    const identity = exactJsonText([
      schemaType,
      compactText(json),
      references,
      metadata,
      ruleSet,
    ], true);
    const hex = encodeHex(hash("SHA-256", encodeUtf8(identity))).slice(0, 32);
    guids.set(json, hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-"));
  }
  return guids.get(json)!;
}

function compactText({ schema, schemaType = "AVRO" }: SchemaJson): string {
  if (schemaType === "PROTOBUF") {
    return withoutComments(schema).match(
      /"(?:[^"\\\n]|\\.)*"?|'[^'\n]*'|[\w.]+|\S/g,
    )?.join(" ") ?? "";
  }
  try {
    return exactJsonText(parseSchemaJson(schema), schemaType === "AVRO");
  } catch {
    // Earlier versions of kq stored texts that are not schemas.
    return schema;
  }
}

const digest = (text: string) => encodeHex(hash("SHA-256", encodeUtf8(text)));

const compactDigests = new WeakMap<SchemaJson, string>();

function compactDigestOf(json: SchemaJson): string {
  if (!compactDigests.has(json)) {
    compactDigests.set(json, digest(compactText(json)));
  }
  return compactDigests.get(json)!;
}

interface ParsedForm {
  readonly normalForm: string;
  /** What the normal form of a .proto text leaves out. `null` for all other schemas. */
  readonly annotations: string | null;
}

const parsedForms = new WeakMap<SchemaJson, ParsedForm | null>();

/** `null` for a schema that cannot be parsed. The result is cached. */
export function parsedFormOf(
  versions: Versions,
  json: SchemaJson,
): ParsedForm | null {
  if (!parsedForms.has(json)) {
    try {
      const schema = parseWithReferences(versions, json, false);
      const isProtoText = schema instanceof ProtobufSchema &&
        !isSerialized(json.schema);
      parsedForms.set(json, {
        normalForm: digest(schema.normalForm()),
        annotations: isProtoText ? digest(annotationsOf(schema.file)) : null,
      });
    } catch (error) {
      if (error instanceof RegistryError || error instanceof SchemaError) {
        // A missing reference may be registered later.
        if (error instanceof SchemaError || !json.references?.length) {
          parsedForms.set(json, null);
        }
        return null;
      }
      throw error;
    }
  }
  return parsedForms.get(json)!;
}

/** Compares the texts and references, but not metadata and rule sets. */
export function hasSameDefinition(
  versions: Versions,
  a: SchemaJson,
  b: SchemaJson,
  normalizes = false,
): boolean {
  const kind = a.schemaType ?? "AVRO";
  if (kind !== (b.schemaType ?? "AVRO")) return false;
  const hasSameReferences = isSameJson(a.references ?? [], b.references ?? []);
  if (hasSameReferences && (a.schema === b.schema || guidOf(a) === guidOf(b))) {
    return true;
  }
  // Avro serializers send a schema with its referenced types written out.
  if (!hasSameReferences && (kind !== "AVRO" || a.references?.length)) {
    return false;
  }
  if (!normalizes) {
    if (kind === "JSON") return compactDigestOf(a) === compactDigestOf(b);
    // Their custom options are not parsed, and may differ.
    if (
      kind === "PROTOBUF" && isSerialized(a.schema) && isSerialized(b.schema)
    ) return false;
  }
  const [x, y] = [a, b].map((json) => parsedFormOf(versions, json));
  return x !== null && y !== null && x.normalForm === y.normalForm &&
    (x.annotations === null || y.annotations === null ||
      x.annotations === y.annotations);
}

export function hasSameMetadata(a: SchemaJson, b: SchemaJson): boolean {
  return isSameJson([a.metadata, a.ruleSet], [b.metadata, b.ruleSet]);
}

function isSameJson(a: unknown, b: unknown): boolean {
  return exactJsonText(a, true) === exactJsonText(b, true);
}

/** Words that one spelling of a schema may have and another may lack. */
const OPTIONAL_WORDS = new Set([
  "type",
  "namespace",
  "aliases",
  "order",
  "ascending",
]);
const vocabularies = new WeakMap<SchemaJson, string>();

/** Equal for most spellings of a schema. It saves parsing a whole registry in search of one. */
export function vocabularyOf(json: SchemaJson): string {
  if (!vocabularies.has(json)) {
    const words = new Set(withoutComments(json.schema).match(/\w+/g));
    vocabularies.set(
      json,
      digest([...words.difference(OPTIONAL_WORDS)].sort().join()),
    );
  }
  return vocabularies.get(json)!;
}
