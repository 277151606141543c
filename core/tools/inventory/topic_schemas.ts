// Whether the schema ids in a topic's records mean the same in another cluster's registry.
// A restore or a mirror copies the ids as bytes, so it asks this if it leaves out `_schemas`.

import type { Admin } from "../../client/admin.ts";
import type { Record as LogRecord } from "../../platform/record/record.ts";
import {
  likelySchemaId,
  LONG_BYTES,
  schemaIdOf,
  undeclaredSchemaId,
} from "../../processing/schemas/framing.ts";
import {
  type SchemaJson,
  SCHEMAS_TOPIC,
} from "../../processing/schemas/registry/registry.ts";
import type { RegistryState } from "../../processing/schemas/registry/registry_state.ts";
import { hasSameDefinition } from "../../processing/schemas/registry/same_schema.ts";
import { requireOnTopics } from "../access/permissions.ts";
import { nameList } from "../cli/item_errors.ts";
import { readRegistry } from "./inventory.ts";

/** Schemas that have been read from a registry. */
export interface SchemaLookup {
  byId(id: number): SchemaJson | null;
  version(subject: string, version: number): SchemaJson | null;
}

/** @throws {KafkaError} If ACLs hide the registry, which would otherwise look empty. */
export async function readTargetRegistry(admin: Admin): Promise<RegistryState> {
  await requireOnTopics(admin, "Read", [SCHEMAS_TOPIC]);
  return await readRegistry(admin);
}

/**
 * The ids of a topic's subjects, in order.
 *
 * @param sample Reads some records, for a topic whose subjects have other names.
 */
export async function schemaIdsOf(
  registry: RegistryState,
  topic: string,
  sample: () => Promise<readonly LogRecord[]>,
): Promise<number[]> {
  const idsOf = (part: string) =>
    registry.versions(`${topic}-${part}`, true).map(({ id }) => id);
  const records = idsOf("value").length > 0 ? [] : await sample();
  // Other binary data may start with a zero byte too.
  const sampled = records.flatMap((
    { key, value },
  ) => [undeclaredSchemaId(key), value && schemaIdOf(value)])
    .filter((id) => id !== null)
    .filter((id) => registry.byId(id) !== null);
  return [...new Set([...idsOf("key"), ...idsOf("value"), ...sampled])].sort((
    a,
    b,
  ) => a - b);
}

/** The ids that the values seem to have; none unless all values look framed. */
export function apparentSchemaIds(records: readonly LogRecord[]): number[] {
  const values = records.flatMap(({ value }) => value ? [value] : []);
  const ids = new Set(values.map(likelySchemaId));
  return ids.has(null) || values.every(({ length }) => length === LONG_BYTES)
    ? []
    : [...ids].filter((id) => id !== null);
}

/** Such as `schema ids 1, 2`. */
export function schemaIdsText(ids: readonly number[]): string {
  return `schema id${ids.length === 1 ? "" : "s"} ${nameList(ids.map(String))}`;
}

/**
 * What is wrong with the target's registry, as the end of a sentence; `null` if nothing.
 *
 * @param ids Ids that `source` has.
 */
export function schemaMismatch(
  source: SchemaLookup,
  target: SchemaLookup,
  ids: readonly number[],
): string | null {
  const missing = ids.filter((id) => target.byId(id) === null);
  const different = ids.filter((id) =>
    !missing.includes(id) && !hasSameMeaning(source, target, id)
  );
  return [
    ...different.length > 0
      ? [
        `gives ${
          schemaIdsText(different)
        } another meaning, so consumers fail or read wrong fields`,
      ]
      : [],
    ...missing.length > 0
      ? [
        `lacks ${
          schemaIdsText(missing)
        }, so consumers cannot decode those records`,
      ]
      : [],
  ].join(", and it ") || null;
}

/** Equal texts may reference subjects that differ. */
function hasSameMeaning(
  source: SchemaLookup,
  target: SchemaLookup,
  id: number,
): boolean {
  const pairs = new Map<SchemaJson, SchemaJson | null>([[
    source.byId(id)!,
    target.byId(id),
  ]]);
  for (const [own, other] of pairs) {
    if (other === null || !hasSameDefinition(source, own, other)) return false;
    for (const { subject, version } of other.references ?? []) {
      const referenced = source.version(subject, version);
      if (referenced !== null) {
        pairs.set(referenced, target.version(subject, version));
      }
    }
  }
  return true;
}
