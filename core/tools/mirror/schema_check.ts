// Finds topics that are copied or mirrored without their schemas, to a cluster whose registry cannot decode them.

import type { Admin } from "../../client/admin.ts";
import { recordsFrom } from "../../client/batches/fetch_batches.ts";
import { asError } from "../../client/client_error.ts";
import { knownTopic, spansOf } from "../../client/topic_lookups.ts";
import type { Record as LogRecord } from "../../platform/record/record.ts";
import { SCHEMAS_TOPIC } from "../../processing/schemas/registry/registry.ts";
import { checked, type CheckResult, notChecked } from "../cli/check_result.ts";
import { readRegistry } from "../inventory/inventory.ts";
import {
  apparentSchemaIds,
  readTargetRegistry,
  schemaIdsText,
  schemaMismatch,
} from "../inventory/topic_schemas.ts";
import {
  hasSchemasTopic,
  registryUrlOf,
  type SchemaCluster,
  schemasAtUrl,
  schemasInTopic,
} from "./cluster_schemas.ts";
import type { Direction } from "./direction.ts";
import { mapAtOnce } from "./clients.ts";

const SAMPLE_RECORDS = 1000;

interface SchemaComparison {
  readonly from: SchemaCluster;
  readonly to: SchemaCluster;
  /** @param canMoveTopic Whether a copy of `_schemas` would give the target the schemas. */
  readonly describe: (mismatch: string, canMoveTopic: boolean) => string;
  /** Whether to read each topic for signs of schemas if the source has no known registry. */
  readonly looksForUnknownIds: boolean;
}

/** The result for a topic. Topics without schemas may have none. */
type TopicResult = readonly [topic: string, result: CheckResult];

/** The schema check of a mirror. Never rejects. */
export function checkMirroredSchemas(
  { flow, isBack, from, to, fromAlias, toAlias }: Direction,
  topics: readonly string[],
  { looksForUnknownIds }: Pick<SchemaComparison, "looksForUnknownIds">,
): Promise<TopicResult[]> {
  const { source, target } = flow;
  return checkSchemas({
    from: { admin: from, config: (isBack ? target : source).client },
    to: { admin: to, config: (isBack ? source : target).client },
    looksForUnknownIds,
    describe: (mismatch, canMoveTopic) =>
      `the schema registry of ${toAlias} ${mismatch}; ` +
      (canMoveTopic
        ? `mirror the topic ${SCHEMAS_TOPIC} too, under that name`
        : `point them at a registry with the schemas of ${fromAlias}`),
  }, topics);
}

/** The schema check of a copy to another cluster. Never rejects. */
export async function checkCopiedSchemas(
  from: SchemaCluster,
  to: SchemaCluster,
  topic: string,
): Promise<CheckResult[]> {
  const results = await checkSchemas({
    from,
    to,
    looksForUnknownIds: true,
    describe: (mismatch, canMoveTopic) =>
      `the target's schema registry ${mismatch}; ` +
      (canMoveTopic
        ? `first copy the schemas: kq topic copy ${SCHEMAS_TOPIC} ${SCHEMAS_TOPIC}, with the same connection flags`
        : "give them the source's registry, or encode the records again with kq consume --decode value and kq produce --schema FILE"),
  }, [topic]);
  return results.map(([, result]) => result);
}

/** Moving records needs no permission on the registries, so a failure only leaves them not checked. */
async function checkSchemas(
  comparison: SchemaComparison,
  topics: readonly string[],
): Promise<TopicResult[]> {
  const { from, to } = comparison;
  try {
    return await compareRegistries(comparison, topics);
  } catch (error) {
    const failure: TopicResult = [
      SCHEMAS_TOPIC,
      notChecked("the schemas", asError(error)),
    ];
    if (!hasSchemasTopic(from) || ![from, to].some(registryUrlOf)) {
      return [failure];
    }
    // A URL is often unreachable where the brokers are reachable, as through a tunnel.
    const config = new Map<string, string>();
    return [
      failure,
      ...await checkSchemas({
        ...comparison,
        from: { ...from, config },
        to: { ...to, config },
      }, topics),
    ];
  }
}

async function compareRegistries(
  { from, to, describe, looksForUnknownIds }: SchemaComparison,
  topics: readonly string[],
): Promise<TopicResult[]> {
  const url = registryUrlOf(from);
  if (url !== null && url === registryUrlOf(to)) return [];
  if (url === null && !hasSchemasTopic(from)) {
    return looksForUnknownIds ? await unknownIds(from.admin, topics) : [];
  }
  const source = await schemasAtUrl(from) ??
    schemasInTopic(await readRegistry(from.admin));
  const ids = await mapAtOnce(
    topics,
    (topic) => source.idsOf(topic, () => sampleOf(from.admin, topic)),
  );
  if (ids.flat().length === 0) return [];
  const atUrl = await schemasAtUrl(to);
  if (atUrl === null && !hasSchemasTopic(from) && !hasSchemasTopic(to)) {
    throw new Error(noRegistry("target"));
  }
  const inTopic = atUrl === null ? await readTargetRegistry(to.admin) : null;
  const target = atUrl ?? schemasInTopic(inTopic!);
  const own = await source.read(ids.flat());
  const other = await target.read(ids.flat());
  const canMoveTopic = hasSchemasTopic(from) &&
    (inTopic === null
      ? await isSchemasTopicEmpty(to.admin)
      : inTopic.versions(null, true).length === 0);
  return topics.map((topic, index) => {
    const mismatch = schemaMismatch(own, other, ids[index]);
    const problems = mismatch === null
      ? []
      : [describe(mismatch, canMoveTopic)];
    return [topic, checked(`the schemas of ${topic}`, problems)];
  });
}

function noRegistry(role: "source" | "target"): string {
  return `the ${role} has no topic ${SCHEMAS_TOPIC} that this user may describe; add schema.registry.url to its client settings`;
}

async function isSchemasTopicEmpty(admin: Admin): Promise<boolean> {
  const topic = knownTopic(admin, SCHEMAS_TOPIC);
  return topic !== null &&
    (await spansOf(admin, topic.partitions)).every(({ end }) => end === 0);
}

async function unknownIds(
  admin: Admin,
  topics: readonly string[],
): Promise<TopicResult[]> {
  const results = await mapAtOnce(
    topics,
    async (topic): Promise<TopicResult[]> => {
      const ids = apparentSchemaIds(await sampleOf(admin, topic));
      const reason = `its records seem to have ${schemaIdsText(ids)}, but ${
        noRegistry("source")
      }`;
      return ids.length === 0
        ? []
        : [[topic, notChecked(`the schemas of ${topic}`, reason)]];
    },
  );
  return results.flat();
}

/** One fetch of recent records, from the first partition that has some. */
async function sampleOf(
  admin: Admin,
  topic: string,
): Promise<readonly LogRecord[]> {
  const spans = await spansOf(
    admin,
    knownTopic(admin, topic)?.partitions ?? [],
    "read_committed",
  );
  for (const [partition, { start, end }] of spans.entries()) {
    const offset = Math.max(start, end - SAMPLE_RECORDS);
    for await (
      const { records } of recordsFrom(admin.cluster, {
        topic,
        partition,
        offset,
      }, end)
    ) return records;
  }
  return [];
}
