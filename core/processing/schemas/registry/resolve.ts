// Fetches a schema together with the schemas that it references.

import { SchemaError } from "../errors.ts";
import { REFERENCES_MAX } from "../limits.ts";
import type { RegisteredSchema } from "../store.ts";
import type { Registry, SchemaJson } from "./registry.ts";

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
): Promise<RegisteredSchema | null> {
  const json = await registry.byId(id);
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
