// The topics that an application reads and writes, by their names on the cluster.

import {
  type Changelog,
  clusterTopicName,
  internalTopicName,
  type SourceNode,
  type Subtopology,
  type TopologyPlan,
} from "../../topology/plan.ts";

/** The topic names, or one regular expression for all if a source has a pattern. */
export function topicsToRead(
  plan: TopologyPlan,
  applicationId: string,
): string[] | RegExp {
  const wanted = plan.subtopologies.flatMap(({ nodes }) =>
    nodes.filter((node): node is SourceNode => node.kind === "source")
      .flatMap(({ topics }): (string | RegExp)[] =>
        topics instanceof RegExp ? [topics] : [...topics]
      )
  ).map((topic) =>
    typeof topic === "string"
      ? clusterTopicName(plan, applicationId, topic)
      : topic
  );
  if (wanted.every((topic) => typeof topic === "string")) {
    return [...new Set(wanted as string[])];
  }
  const sources = wanted.map((topic) =>
    typeof topic === "string"
      ? topic.replaceAll(".", "\\.")
      : `(?:${topic.source})`
  );
  return new RegExp(sources.join("|"));
}

/** The cluster names of the topics that a subtopology reads, except those matched by patterns. */
export function sourcesOf(
  part: Subtopology,
  plan: TopologyPlan,
  applicationId: string,
): Set<string> {
  return new Set(
    part.nodes.flatMap((node) =>
      node.kind !== "source" || node.topics instanceof RegExp
        ? []
        : node.topics.map((topic) =>
          clusterTopicName(plan, applicationId, topic)
        )
    ),
  );
}

/** The cluster name of the topic that a store is restored from. */
export function changelogTopicOf(
  { topic, isSource }: Changelog,
  plan: TopologyPlan,
  applicationId: string,
): string {
  return isSource
    ? clusterTopicName(plan, applicationId, topic)
    : internalTopicName(applicationId, topic);
}

/** The topics that a topology writes, as far as their names are fixed. */
export function topicsToWrite(
  plan: TopologyPlan,
  applicationId: string,
): string[] {
  const own = (topic: string) => internalTopicName(applicationId, topic);
  const topics = plan.subtopologies.flatMap(({ nodes, stores }) => [
    ...nodes.flatMap((node) =>
      node.kind === "sink" && typeof node.topic === "string" ? node.topic : []
    ).map((topic) => clusterTopicName(plan, applicationId, topic)),
    ...stores.flatMap(({ changelog }) =>
      changelog?.isSource === false ? own(changelog.topic) : []
    ),
  ]);
  return [...new Set(topics)];
}
