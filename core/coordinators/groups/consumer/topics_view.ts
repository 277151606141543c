// What a group coordinator knows of topics, and which of them the members of a group
// subscribe to.
//
// Patterns are resolved against the current topics and the result is not stored: a
// topic that begins or ceases to match changes the stored topics of the group, and with
// them its epoch.

import type { ConsumerGroup } from "./consumer_group.ts";
import type { SubscribedTopic } from "./consumer_records.ts";
import type { ConsumerMember } from "./consumer_member.ts";
import { parseTopicPattern, type TopicPattern } from "./topic_pattern.ts";

/** The cluster's topics; a new map whenever one has changed. */
export interface TopicsView {
  readonly topics: ReadonlyMap<string, TopicFacts>;
  readonly topicsById: ReadonlyMap<string, TopicFacts>;
}

interface TopicFacts {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: readonly unknown[];
}

/** The members' subscriptions, resolved against one view of the topics. */
export class Subscriptions {
  readonly #view: TopicsView;
  readonly #byPattern = new Map<string, readonly TopicFacts[]>();

  /** @param mayMatch Whether a member's pattern may match a topic. */
  constructor(
    view: TopicsView,
    private readonly mayMatch: (
      member: ConsumerMember,
      topic: string,
    ) => boolean = () => true,
  ) {
    this.#view = view;
  }

  /** The existing topics that a member subscribes to, by name, by pattern, or both. */
  topicsOf(member: ConsumerMember): TopicFacts[] {
    const named = member.subscribedTopicNames.flatMap((name) =>
      this.#view.topics.get(name) ?? []
    );
    const regex = member.subscribedTopicRegex ?? "";
    return regex === "" ? named : [
      ...named,
      ...this.#matching(regex).filter(({ name }) =>
        this.mayMatch(member, name)
      ),
    ];
  }

  topicIdsOf(member: ConsumerMember): Set<string> {
    return new Set(this.topicsOf(member).map(({ topicId }) => topicId));
  }

  /** The topics that any of the members subscribes to, by name. */
  topicsOfAll(
    members: Iterable<ConsumerMember>,
  ): Map<string, SubscribedTopic> {
    const topics = new Map<string, SubscribedTopic>();
    for (const member of members) {
      for (const { name, topicId, partitions } of this.topicsOf(member)) {
        topics.set(name, { topicId, partitionCount: partitions.length });
      }
    }
    return topics;
  }

  #matching(regex: string): readonly TopicFacts[] {
    let found = this.#byPattern.get(regex);
    if (found === undefined) {
      const pattern = storedPattern(regex);
      found = pattern === null ? [] : [...this.#view.topics.values()]
        .filter(({ name }) => pattern.matches(name));
      this.#byPattern.set(regex, found);
    }
    return found;
  }
}

/** Whether both name the same topics of the same sizes. */
export function hasSameTopics(
  group: ConsumerGroup,
  topics: ReadonlyMap<string, SubscribedTopic>,
): boolean {
  if (group.topics.size !== topics.size) return false;
  for (const [name, { topicId, partitionCount }] of topics) {
    const other = group.topics.get(name);
    if (
      other?.topicId !== topicId || other.partitionCount !== partitionCount
    ) return false;
  }
  return true;
}

/** A pattern that was accepted earlier, perhaps by Kafka; one that kq cannot parse matches nothing. */
function storedPattern(regex: string): TopicPattern | null {
  const parsed = parseTopicPattern(regex);
  return parsed.kind === "pattern" ? parsed.pattern : null;
}
