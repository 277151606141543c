// Fetches a schema together with the schemas that it references.

import { SchemaError } from "../errors.ts";
import { REFERENCES_MAX } from "../limits.ts";
import type { RegisteredSchema } from "../store.ts";
import { type Registry, RegistryError, type SchemaJson } from "./registry.ts";
import { parseSchema } from "../parse_schema.ts";
import type { Schema } from "../schema.ts";

/** @throws {SchemaError} If there are too many references. */
export async function withReferences(
  registry: Registry,
  id: number,
  json: SchemaJson,
): Promise<RegisteredSchema> {
  const references = new Map<string, string>();
  const open = [...json.references ?? []];
  for (const { name, subject, version } of open) {
    if (references.has(name)) continue;
    const other = await registry.version(subject, version);
    // Earlier versions of kq could delete a referenced version. The parser reports what it misses.
    if (other === null) continue;
    if (references.set(name, other.schema).size > REFERENCES_MAX) {
      throw new SchemaError(
        `the schema has more than ${REFERENCES_MAX} references`,
      );
    }
    open.push(...other.references ?? []);
  }
  return { id, kind: json.schemaType ?? "AVRO", text: json.schema, references };
}

/** The schema of an id; `null` if the registry has none. */
export async function schemaById(
  registry: Registry,
  id: number,
  subject?: string,
): Promise<RegisteredSchema | null> {
  const json = await registry.byId(id, subject);
  return json && await withReferences(registry, id, json);
}

/** The latest schema of a subject; `null` if the subject does not exist. */
export async function latestSchema(
  registry: Registry,
  subject: string,
): Promise<RegisteredSchema | null> {
  const json = await registry.version(subject, "latest");
  return json && await withReferences(registry, json.id, json);
}

/** The versions of a registry that is held in memory. */
export interface Versions {
  version(subject: string, version: number): SchemaJson | null;
}

/**
 * The texts that a schema references, directly or not, by name.
 *
 * @throws {SchemaError} If one does not exist, or there are too many.
 */
export function referencedTexts(
  versions: Versions,
  json: SchemaJson,
): Map<string, string> {
  const references = new Map<string, string>();
  const open = [...json.references ?? []];
  for (const { name, subject, version } of open) {
    if (references.has(name)) continue;
    const other = versions.version(subject, version);
    if (other === null) {
      throw new SchemaError(
        `reference ${name}: subject ${subject} has no version ${version}`,
      );
    }
    if (references.set(name, other.schema).size > REFERENCES_MAX) {
      throw new SchemaError(
        `the schema has more than ${REFERENCES_MAX} references`,
      );
    }
    open.push(...other.references ?? []);
  }
  return references;
}

/** @throws {RegistryError} If the schema is invalid, or a reference does not exist. */
export function parseWithReferences(
  versions: Versions,
  json: SchemaJson,
  isStrict: boolean,
): Schema {
  try {
    const source = {
      kind: json.schemaType ?? "AVRO",
      text: json.schema,
      references: referencedTexts(versions, json),
    };
    return parseSchema(source, { isStrict, isBounded: true });
  } catch (error) {
    throw error instanceof SchemaError
      ? new RegistryError(42201, error.message)
      : error;
  }
}
