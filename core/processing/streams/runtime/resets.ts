// The offset reset policy of a topology's topics, used when no offset is committed.

import { internalTopicName, type TopologyPlan } from "../topology/plan.ts";
import { matchesWhole } from "../topology/topic_pattern.ts";

/** What a topic's source says; `null`: as the configuration says. */
export function resetOf(
  plan: TopologyPlan,
  applicationId: string,
  topic: string,
): "earliest" | "latest" | null {
  const prefix = internalTopicName(applicationId, "");
  const ownName = topic.slice(prefix.length);
  // What was written to a topic of its own, nobody else would read.
  if (topic.startsWith(prefix) && plan.repartitions.has(ownName)) {
    return "earliest";
  }
  for (const node of plan.subtopologies.flatMap(({ nodes }) => nodes)) {
    if (node.kind !== "source") continue;
    const isRead = node.topics instanceof RegExp
      ? matchesWhole(node.topics, topic)
      : node.topics.includes(topic);
    if (isRead) return node.reset;
  }
  return null;
}
