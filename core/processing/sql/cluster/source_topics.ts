// The topics of streams and tables: created if missing, validated otherwise.

import type { QueryPlan } from "../plan/query_plan.ts";
import type { Source } from "../plan/source.ts";
import { SqlError } from "../sql_error.ts";
import type { StatementOf } from "../text/syntax.ts";
import { expressionText } from "../text/format.ts";
import { columnsRead } from "../text/walk.ts";
import type { ListedTopic, SqlCluster } from "./cluster.ts";
import {
  declaredRetentionMs,
  inheritsCompactionLag,
  inheritsRetention,
  inputConfigs,
  raisedCompactionLag,
  raisedLimits,
} from "./retention.ts";
import { mayRejectSetting } from "../../../client/admin/internal_topics.ts";

/**
 * @param plan The plan of the query that fills it: a new topic is modeled on its first
 * source.
 * @param reader Reads the settings of the sources that `cluster` may not describe.
 * @throws {SqlError} If it cannot be created, or exists with a different layout.
 */
export async function provideTopic(
  cluster: SqlCluster,
  source: Source,
  plan: QueryPlan | null,
  reader = cluster,
): Promise<void> {
  const { topic, newTopic: { partitions, replicas } } = source;
  const topics = await cluster.list();
  const found = topics.find(({ name }) => name === topic);
  if (found !== undefined) {
    const misfit = shapeMisfit(found, partitions, replicas);
    if (misfit === null) return;
    throw new SqlError(`${misfit}; leave that out of WITH`);
  }
  if (plan === null && partitions === null) {
    throw new SqlError(
      `there is no topic ${topic}; WITH (PARTITIONS=1) creates it`,
    );
  }
  const model = topics.find(({ name }) => name === plan?.source.topic);
  const plain = {
    name: topic,
    partitionCount: partitions ?? model?.partitionCount,
    replicationFactor: replicas ?? model?.replicationFactor,
    configs: configsOf(source, plan),
  };
  const inheritsLag = plan !== null && inheritsCompactionLag(source, plan);
  if (plan === null || !inheritsLag && !inheritsRetention(source, plan)) {
    return await cluster.make(plain);
  }
  const kind = inheritsLag ? "TABLE" : "STREAM";
  const inputs = await inputConfigs(cluster, plan, kind);
  if (inputs.includes(null)) {
    inputs.push(...await inputConfigs(reader, plan, kind));
  }
  const raise = inheritsLag ? raisedCompactionLag : raisedLimits;
  const raised = raise(await cluster.previewConfigs(plain), inputs);
  try {
    await cluster.make({ ...plain, configs: { ...plain.configs, ...raised } });
  } catch (error) {
    // A cluster's policy may limit these settings. The query warns of a shorter retention when it starts.
    if (!mayRejectSetting(error)) throw error;
    await cluster.make(plain);
  }
}

function configsOf(
  source: Source,
  plan: QueryPlan | null,
): Record<string, string> {
  const { what, window } = source,
    retentionMs = declaredRetentionMs(source, plan);
  return {
    "cleanup.policy": what === "STREAM"
      ? "delete"
      : window === null
      ? "compact"
      : "compact,delete",
    ...retentionMs === null ? {} : { "retention.ms": String(retentionMs) },
  };
}

/** How a topic differs from the numbers that are given; `null` if it does not. */
export function shapeMisfit(
  { name, partitionCount, replicationFactor }: ListedTopic,
  partitions: number | null,
  replicas: number | null,
): string | null {
  if (partitions !== null && partitions !== partitionCount) {
    return `${name} has PARTITIONS=${partitionCount}, not ${partitions}`;
  }
  if (replicas !== null && replicas !== replicationFactor) {
    return `${name} has REPLICAS=${replicationFactor}, not ${replicas}`;
  }
  return null;
}

/**
 * Checks the joins of a new persistent query. Stored queries are not checked again.
 *
 * @throws {SqlError} If the sides of a join are not co-partitioned.
 */
export function checkJoins(
  { source, joins, relation }: QueryPlan,
  topics: readonly Pick<ListedTopic, "name" | "partitionCount">[],
): void {
  for (const { left } of joins) {
    const names = new Set(
      [...columnsRead([left])].map((index) => relation.columns[index].source),
    );
    if (names.size < 2) continue;
    throw new SqlError(
      `each side of ON must use columns of one source, but ${
        expressionText(left)
      } uses ${
        [...names].sort().join(" and ")
      }; compute it in a query of its own`,
      left.at,
    );
  }
  const countOf = ({ topic }: Source) =>
    topics.find(({ name }) => name === topic)?.partitionCount;
  const other = joins.find((join) =>
    !join.isForeign && countOf(join.source) !== countOf(source)
  )?.source;
  if (other === undefined) return;
  throw new SqlError(
    `${source.name} has ${countOf(source)} partitions and ${other.name} has ${
      countOf(other)
    }; first ` +
      `CREATE ${other.what} … WITH (PARTITIONS=${
        countOf(source)
      }) AS SELECT * FROM ${other.name}`,
  );
}

export interface ShownTopic extends ListedTopic {
  /** With EXTENDED. */
  readonly readers?: {
    readonly consumerCount: number;
    readonly consumerGroupCount: number;
  };
}

/** Omits the servers' internal topics, unless all are requested. */
export async function shownTopics(
  cluster: SqlCluster,
  { all, extended }: StatementOf<"show">,
): Promise<ShownTopic[]> {
  const topics = (await cluster.list()).filter(({ name }) =>
    all || !/^(__|_confluent|_kq-sql-|_schemas$)/.test(name)
  );
  if (!extended) return topics;
  const members = await cluster.members();
  return topics.map((topic) => {
    const groups = members.filter((member) =>
      member.topics.includes(topic.name)
    ).map(({ group }) => group);
    return {
      ...topic,
      readers: {
        consumerCount: groups.length,
        consumerGroupCount: new Set(groups).size,
      },
    };
  });
}
