// Commits name their topics by id where the broker supports that. By name, an offset of a
// deleted topic would be stored for a new topic of that name, and skip its first records.
//
// Source: KIP-516; OffsetCommit version 10, TxnOffsetCommit version 6.

import { NO_TOPIC_ID, type TopicPartition } from "../metadata.ts";

/** The id of the topic that an offset was read from; `NO_TOPIC_ID` if it is not known. */
export type TopicIdLookup = (
  offset: TopicPartition & { readonly offset: number },
) => string;

/** The consumer's lookup for each result of `groupMetadata()`, which remains plain data. */
export const topicIdLookups = new WeakMap<object, TopicIdLookup>();

interface NamedTopic {
  readonly name: string;
  readonly topicId: string;
}

export function hasTopicIds(topics: readonly NamedTopic[]): boolean {
  return topics.every(({ topicId }) => topicId !== NO_TOPIC_ID);
}

/** The name of a topic in a response, which has either a name or an id. */
export function topicNameOf(
  { name, topicId }: NamedTopic,
  requested: readonly NamedTopic[],
): string {
  return name ||
    (requested.find((each) => each.topicId === topicId)?.name ?? topicId);
}
