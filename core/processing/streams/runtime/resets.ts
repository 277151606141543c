// The offset reset policy of a topology's topics, used when no offset is committed.

import { internalTopicName, type TopologyPlan } from "../topology/plan.ts";
import { matchesWhole } from "../topology/topic_pattern.ts";

/** The reset policy of a topic's source; `null` for the configured one. */
export function resetOf(
  plan: TopologyPlan,
  applicationId: string,
  topic: string,
): "earliest" | "latest" | null {
  const prefix = internalTopicName(applicationId, "");
  const ownName = topic.slice(prefix.length);
  // No other consumer would read the records of an internal topic.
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
