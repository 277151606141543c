// Reads topics with their partitions, settings and offset ranges.

import type { TopicMetadata, TopicPartition } from "../../client/metadata.ts";
import { describeSettings, NO_SETTINGS, type Settings } from "./settings.ts";
import {
  knownNames,
  knownTopic,
  refresh,
  type Span,
  spansOf,
} from "../../client/topic_lookups.ts";
import type { Admin } from "../../client/admin.ts";
import { inParts, READS_IN_FLIGHT } from "../../platform/base/concurrency.ts";
import { ifSupported, orThrow } from "./read_errors.ts";
import { isUnsupported } from "../../client/client_error.ts";
import { fromRedpanda } from "./redpanda_settings.ts";

export const TOPICS_PER_REQUEST = 50;

/** A topic of one cluster. */
export interface Described extends TopicMetadata {
  readonly settings: Settings;
}

export type PartitionRange = TopicPartition & Span;

/** Whether a topic holds the brokers' own state, which has no meaning in another cluster. */
export function isBrokerTopic(name: string): boolean {
  return /^__(consumer_offsets|transaction_state|share_group_state|remote_log_metadata)$/
    .test(name);
}

/** The settings of topics in Kafka's terms, in the order of the names. */
export function readSettings(
  admin: Admin,
  names: readonly string[],
): Promise<(Settings | Error)[]> {
  return inParts(names, TOPICS_PER_REQUEST, async (slice) => {
    const read = await ifSupported(describeSettings(admin, "topic", slice));
    return read?.map((each) =>
      !(each instanceof Error)
        ? fromRedpanda(each)
        : isUnsupported(each)
        ? NO_SETTINGS
        : each
    ) ?? slice.map(() => NO_SETTINGS);
  }, READS_IN_FLIGHT);
}

/** Topics as last seen in the metadata, with their current settings. */
export async function describe(
  admin: Admin,
  names: readonly string[],
): Promise<(Described | Error | null)[]> {
  const topics = names.map((name) => knownTopic(admin, name));
  const read = await readSettings(
    admin,
    names.filter((_, index) => topics[index] !== null),
  );
  return topics.map((topic) => {
    if (topic === null) return null;
    const settings = read.shift()!;
    return settings instanceof Error ? settings : { ...topic, settings };
  });
}

/** The chosen topics, sorted by name, and without the brokers' own. */
export async function listTopics(
  admin: Admin,
  isChosen: (topic: string) => boolean,
): Promise<TopicMetadata[]> {
  await refresh(admin, null);
  return knownNames(admin).filter((name) =>
    !isBrokerTopic(name) && isChosen(name)
  ).sort()
    .map((name) => knownTopic(admin, name)!);
}

export async function readAllTopics(
  admin: Admin,
  isChosen: (topic: string) => boolean,
): Promise<Described[]> {
  const topics = await listTopics(admin, isChosen);
  const read = await describeSettings(
    admin,
    "topic",
    topics.map(({ name }) => name),
  );
  return topics.map((topic, index) => ({
    ...topic,
    settings: orThrow(read[index]),
  }));
}

export async function readRanges(
  admin: Admin,
  isChosen: (topic: string) => boolean,
): Promise<PartitionRange[]> {
  const partitions = (await listTopics(admin, isChosen)).flatMap((each) =>
    each.partitions
  );
  const spans = await spansOf(admin, partitions);
  return partitions.map(({ topic, partition }, index) => ({
    topic,
    partition,
    ...spans[index],
  }));
}
