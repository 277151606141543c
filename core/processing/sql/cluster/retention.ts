// The retention of a query's output topic. Records keep their timestamps, so a topic with a
// shorter retention or compaction lag than its input loses replayed history at once.

import { commandLine } from "../../../platform/base/command_call.ts";
import { type QueryPlan, sourcesOf } from "../plan/query_plan.ts";
import type { Source } from "../plan/source.ts";
import type { SqlCluster, TopicConfigs } from "./cluster.ts";

/** With Kafka's defaults, for brokers that do not report theirs. */
const LIMITS = { "retention.ms": "604800000", "retention.bytes": "-1" };
type Limit = keyof typeof LIMITS;
const LIMIT_NAMES = Object.keys(LIMITS) as Limit[];

/** The retention that the statement sets; `null` if it sets none. */
export function declaredRetentionMs(
  { newTopic }: Source,
  plan: QueryPlan | null,
): number | null {
  return newTopic.retentionMs ?? plan?.group?.window?.retentionMs ?? null;
}

/** A table without windows is compacted, and keeps its rows. */
export function inheritsRetention(sink: Source, plan: QueryPlan): boolean {
  return (sink.what === "STREAM" || sink.window !== null) &&
    declaredRetentionMs(sink, plan) === null;
}

/** A table that is derived from tables must keep replaced rows as long as they do, for the streams that join it. */
export function inheritsCompactionLag(sink: Source, plan: QueryPlan): boolean {
  return plan.source.what === "TABLE" && sink.window === null;
}

/** The settings of a query's streams or tables; `null` for those that cannot be read. A table that is only looked up adds no history. */
export function inputConfigs(
  cluster: SqlCluster,
  plan: QueryPlan,
  kind: Source["what"] = "STREAM",
): Promise<(TopicConfigs | null)[]> {
  return Promise.all(
    sourcesOf(plan).filter(({ what, hasNoTopic }) =>
      what === kind && !hasNoTopic
    ).map(({ topic }) => cluster.configs(topic)),
  );
}

/** The settings that a topic needs, to keep as much as each input. */
export function raisedLimits(
  own: TopicConfigs,
  inputs: readonly (TopicConfigs | null)[],
): Record<string, string> {
  return Object.fromEntries(LIMIT_NAMES.flatMap((name) => {
    const wanted = Math.max(
      ...inputs.map((input) => input === null ? 0 : limitOf(input, name)),
    );
    return wanted > limitOf(own, name)
      ? [[name, String(wanted === Infinity ? -1 : wanted)]]
      : [];
  }));
}

/** The setting that a topic needs, to have the compaction lag of each input. */
export function raisedCompactionLag(
  own: TopicConfigs,
  inputs: readonly (TopicConfigs | null)[],
): Record<string, string> {
  const name = "min.compaction.lag.ms";
  // Kept as text, because a number would round the highest value up to an invalid one.
  const lags = [own, ...inputs].map((configs) => configs?.[name] ?? "0");
  const longest = lags.reduce((a, b) => Number(b) > Number(a) ? b : a);
  return longest === lags[0] ? {} : { [name]: longest };
}

function isCompacted(configs: TopicConfigs): boolean {
  return configs["cleanup.policy"] === "compact";
}

function limitOf(configs: TopicConfigs, name: Limit): number {
  const limit = Number(configs[name] ?? LIMITS[name]);
  return limit < 0 || isCompacted(configs) ? Infinity : limit;
}

/** Why a query's output may lose records that its input keeps, or outgrow a compacted input; `null` for neither. */
export async function retentionWarning(
  cluster: SqlCluster,
  sink: Source,
  plan: QueryPlan,
): Promise<string | null> {
  if (!inheritsRetention(sink, plan)) return null;
  const { topic } = sink;
  const own = await cluster.configs(topic),
    inputs = await inputConfigs(cluster, plan);
  if (own === null || inputs.includes(null)) {
    return `cannot check that topic ${topic} has the retention of its input: grant DescribeConfigs on both, or set RETENTION_MS`;
  }
  // Compacting the output too would remove events, and reject those without a key.
  const outgrowsInput = !isCompacted(own) &&
    inputs.some((input) => isCompacted(input!));
  const settings = Object.entries(raisedLimits(own, inputs)).map((setting) =>
    setting.join("=")
  );
  if (settings.length > 0) {
    return `topic ${topic} has a shorter retention than its input, so it loses older records: ` +
      `to keep them${
        outgrowsInput ? " and let the topic grow without limit" : ""
      }, run ${
        commandLine({
          command: "config set",
          args: ["topic", topic, ...settings],
        })
      }`;
  }
  return outgrowsInput
    ? `topic ${topic} grows without limit, because its input is compacted and keeps records of any age: ` +
      `to keep only 7 days, run ${
        commandLine({
          command: "config set",
          args: ["topic", topic, `retention.ms=${LIMITS["retention.ms"]}`],
        })
      }`
    : null;
}
