// Reads schemas from the registry that a cluster's clients use: the one at `schema.registry.url`,
// or else the one in the topic `_schemas`.

import type { Admin } from "../../client/admin.ts";
import { knownTopic } from "../../client/topic_lookups.ts";
import type { Record as LogRecord } from "../../platform/record/record.ts";
import {
  likelySchemaId,
  undeclaredSchemaId,
} from "../../processing/schemas/framing.ts";
import { HttpRegistry } from "../../processing/schemas/registry/http_registry.ts";
import {
  type SchemaJson,
  SCHEMAS_TOPIC,
} from "../../processing/schemas/registry/registry.ts";
import type { RegistryState } from "../../processing/schemas/registry/registry_state.ts";
import { httpAsker } from "../connection/http_connections.ts";
import { registryUrls } from "../connection/registry_urls.ts";
import { schemaIdsOf, type SchemaLookup } from "../inventory/topic_schemas.ts";

/** Binary data that only looks framed has another id in each record. */
const SAMPLED_IDS_MAX = 20;

/** A cluster and its client settings. */
export interface SchemaCluster {
  readonly admin: Admin;
  readonly config: ReadonlyMap<string, string>;
}

type Sampler = () => Promise<readonly LogRecord[]>;

export interface ClusterSchemas {
  /** The ids of a topic's subjects, and those of sampled records that the registry has. */
  idsOf(topic: string, sample: Sampler): Promise<number[]>;
  /** These schemas, and all that they reference. */
  read(ids: readonly number[]): Promise<SchemaLookup>;
}

/** By the metadata that the client has fetched. ACLs may hide the topic. */
export function hasSchemasTopic({ admin }: SchemaCluster): boolean {
  return knownTopic(admin, SCHEMAS_TOPIC) !== null;
}

export function registryUrlOf({ config }: SchemaCluster): string | null {
  return config.get("schema.registry.url") || null;
}

export function schemasInTopic(state: RegistryState): ClusterSchemas {
  return {
    idsOf: (topic, sample) =>
      state.versions(null, true).length === 0
        ? Promise.resolve([])
        : schemaIdsOf(state, topic, sample),
    read: () => Promise.resolve(state),
  };
}

/** @returns `null` if the client settings name no registry. */
export async function schemasAtUrl(
  { admin: { cluster }, config }: SchemaCluster,
): Promise<ClusterSchemas | null> {
  const urls = registryUrls(undefined, config);
  if (urls === null) return null;
  const registry = new HttpRegistry(
    urls,
    await httpAsker(cluster, config),
    cluster.host.clock,
  );
  return {
    idsOf: (topic, sample) => fetchIds(registry, topic, sample),
    read: (ids) => fetchSchemas(registry, ids),
  };
}

/** Records may use a deleted version, which a subject no longer lists, so they are always sampled. */
async function fetchIds(
  registry: HttpRegistry,
  topic: string,
  sample: Sampler,
): Promise<number[]> {
  const ids = new Set([
    ...await registry.ids(`${topic}-key`),
    ...await registry.ids(`${topic}-value`),
  ]);
  const sampled = new Set(
    (await sample()).flatMap((
      { key, value },
    ) => [undeclaredSchemaId(key), likelySchemaId(value)])
      .filter((id) => id !== null),
  );
  for (const id of sampled.difference(ids).values().take(SAMPLED_IDS_MAX)) {
    if (await registry.byId(id) !== null) ids.add(id);
  }
  return [...ids].sort((a, b) => a - b);
}

async function fetchSchemas(
  registry: HttpRegistry,
  ids: readonly number[],
): Promise<SchemaLookup> {
  const byId = new Map<number, SchemaJson | null>();
  for (const id of new Set(ids)) byId.set(id, await registry.byId(id));
  const versions = new Map<string, SchemaJson | null>();
  const unresolved = [...byId.values()];
  for (const schema of unresolved) {
    for (const { subject, version } of schema?.references ?? []) {
      const key = `${version} ${subject}`;
      if (versions.has(key)) continue;
      const referenced = await registry.version(subject, version);
      versions.set(key, referenced);
      unresolved.push(referenced);
    }
  }
  return {
    byId: (id) => byId.get(id) ?? null,
    version: (subject, version) =>
      versions.get(`${version} ${subject}`) ?? null,
  };
}
