// An application's internal topics: created if missing, and rejected if they do not
// match the topology.
//
// Source: Apache Kafka 3.9.1, InternalTopicManager.

import type { Admin } from "../../../client/admin.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { partitionCounts } from "../../../client/group/group_join.ts";
import { decodeMetadata } from "../../../client/metadata.ts";
import { type InternalTopic, type Place, TopicsError } from "./work_plan.ts";
import { createInternalTopics } from "../../../client/admin/internal_topics.ts";
import { REPARTITION_CONFIG } from "../topology/store_plans.ts";

export interface TopicDefaults {
  readonly replicationFactor: number;
  readonly config: Readonly<Record<string, string>>;
}

const TOPIC_RESOURCE = 2;
const POLICY = "cleanup.policy";
/** The settings common to all internal topics of an application. */
const COMMON_CONFIG = { "message.timestamp.type": "CreateTime" };

/**
 * Ensures that the topics exist.
 *
 * @returns The topics that were created.
 * @throws {TopicsError} If one has a different number of partitions, or cannot be
 * created.
 */
export async function ensureTopics(
  admin: Admin,
  topics: readonly InternalTopic[],
  defaults: TopicDefaults,
): Promise<ReadonlySet<string>> {
  const there = await partitionCounts(
    admin.cluster,
    topics.map(({ name }) => name),
  );
  const missing = topics.filter(({ name }) => !there.get(name));
  const made = await createTopics(admin, missing, defaults);
  // Another instance may have created some of them meanwhile.
  const others = missing.filter(({ name }) => !made.has(name));
  const counts = others.length === 0 ? there : new Map([
    ...there,
    ...await partitionCounts(admin.cluster, others.map(({ name }) => name)),
  ]);
  for (const { name, partitionCount } of topics) {
    const count = counts.get(name) ?? 0;
    if (made.has(name) || count === partitionCount) continue;
    throw new TopicsError(
      `The application's topic ${name} has ${count} partitions, and needs ` +
        `${partitionCount}: its input topics have changed, or the topic was ` +
        "altered. Stop all instances and reset the application, which " +
        "deletes its topics and reads its input again",
    );
  }
  return made;
}

/**
 * @returns The topics that were created: another instance may be faster.
 * @throws {TopicsError} If one cannot be created.
 */
export async function createTopics(
  admin: Admin,
  missing: readonly InternalTopic[],
  { replicationFactor, config }: TopicDefaults,
): Promise<ReadonlySet<string>> {
  const created = missing.length === 0 ? [] : await createInternalTopics(
    admin,
    missing.map((topic) => ({
      name: topic.name,
      partitionCount: topic.partitionCount,
      replicationFactor,
      configs: { ...COMMON_CONFIG, ...topic.config, ...config },
    })),
    (key, value) => key in config || value !== REPARTITION_CONFIG[key],
  );
  const made = new Set<string>();
  for (const { name, error } of created) {
    if (error === null) {
      made.add(name);
    } else if (error.errorName !== "TOPIC_ALREADY_EXISTS") {
      throw new TopicsError(
        `Cannot create the application's topic ${name}: ${error.message}`,
      );
    }
  }
  return made;
}

/** One warning for each topic whose cleanup policy loses records. */
export async function policyProblems(
  admin: Admin,
  topics: readonly InternalTopic[],
  { config }: TopicDefaults,
): Promise<string[]> {
  if (topics.length === 0) return [];
  const described = await admin.describeConfigs(
    topics.map(({ name }) => ({ type: TOPIC_RESOURCE, name })),
  );
  return topics.flatMap((topic, index) => {
    const wanted = config[POLICY] ?? topic.config[POLICY];
    const found = described[index].entries.find(({ name }) =>
      name === POLICY
    )?.value ?? wanted;
    if (found.split(",").every((way) => wanted.includes(way.trim()))) return [];
    return `The application's topic ${topic.name} has ${POLICY}=${found}, which loses ` +
      `what the application needs: set it back to ${wanted}`;
  });
}

/** The ids that distinguish topics from earlier ones of the same name; empty if the brokers have none. */
export async function topicIds(
  cluster: Cluster,
  places: readonly Place[],
): Promise<Map<string, string>> {
  const names = [...new Set(places.map(({ topic }) => topic))];
  if (names.length === 0) return new Map();
  const { topics } = decodeMetadata(
    await cluster.fetchMetadata(names, { deadlineMs: cluster.deadline() }),
  );
  return new Map(names.map((name) => [name, topics.get(name)?.topicId ?? ""]));
}
