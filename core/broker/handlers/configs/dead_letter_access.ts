// Authorizes a share group's dead-letter settings. Brokers write dead letters on behalf of
// the principal that chose these settings, so it needs the permissions to do that itself:
// Write on the dead-letter topic, and Read on the group and on the group's topics. It becomes
// the settings' owner, whose permissions are checked again for each write.

import { OFFSETS_TOPIC } from "../../../coordinators/groups/group_coordinator.ts";
import { ShareGroup } from "../../../coordinators/groups/share/share_group.ts";
import { HostError } from "../../../platform/host/host.ts";
import { exchange } from "../../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
} from "../../../platform/wire/kafka/messages/describe_share_group_offsets.ts";
import {
  type ConfigOverrides,
  partitionOf,
} from "../../../replication/metadata/cluster_image.ts";
import type { BrokerView } from "../../api/broker.ts";
import type { Authorizer, ClientIdentity } from "../../auth/authorizer.ts";
import {
  ownerOf,
  withOwner,
} from "../../share_partitions/dead_letter_owner.ts";

type Uses = "groups" | "producer";

const TOPIC_KEY = "errors.deadletterqueue.topic.name";
const COPY_KEYS = [
  "errors.deadletterqueue.copy.record.enable",
  "errors.deadletterqueue.copy.headers.enable",
];
const DESCRIBE_OFFSETS = exchange(
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
);

/** @throws {KafkaError} If the principal may not make this change. */
type Check = (current: ConfigOverrides, wanted: ConfigOverrides) => void;

/**
 * Looks up the group's topics, and returns the check for a change of `keys`, or `null` if
 * none is needed. Keeping a setting or turning it off needs no further permission.
 */
export async function deadLetterCheck(
  broker: BrokerView<Uses>,
  authorizer: Authorizer,
  groupId: string,
  keys: readonly string[],
): Promise<Check | null> {
  const isNamed = keys.some((key) =>
    key === TOPIC_KEY || COPY_KEYS.includes(key)
  );
  if (!isNamed || authorizer.isUnrestricted) return null;
  const sources = await topicsOf(broker, groupId).catch((error) => {
    if (error instanceof KafkaError || error instanceof HostError) return error;
    throw error;
  });
  return (current, wanted) => {
    const key = enabledKey(current, wanted);
    if (key === undefined) return;
    const topic = wanted.get(TOPIC_KEY)?.trim();
    if (topic && !authorizer.may("Write", "Topic", topic)) {
      throw new KafkaError(
        "TOPIC_AUTHORIZATION_FAILED",
        `Setting ${key} needs the permission Write on topic ${topic}.`,
      );
    }
    if (!authorizer.may("Read", "Group", groupId)) {
      throw new KafkaError(
        "GROUP_AUTHORIZATION_FAILED",
        `Setting ${key} needs the permission Read on group ${groupId}.`,
      );
    }
    if (sources instanceof Error) {
      throw new KafkaError(
        "COORDINATOR_NOT_AVAILABLE",
        `Cannot look up the topics of group ${groupId} to authorize ${key}; retry later: ${sources.message}`,
      );
    }
    // The error names no topic, because the principal may lack Describe on it.
    if (!sources.every((name) => authorizer.may("Read", "Topic", name))) {
      throw new KafkaError(
        "TOPIC_AUTHORIZATION_FAILED",
        `Setting ${key} needs the permission Read on every topic of group ${groupId}.`,
      );
    }
  };
}

/** The setting by which a change sends records somewhere new, if any. */
function enabledKey(
  current: ConfigOverrides,
  wanted: ConfigOverrides,
): string | undefined {
  const topic = wanted.get(TOPIC_KEY)?.trim();
  return topic && topic !== current.get(TOPIC_KEY)?.trim()
    ? TOPIC_KEY
    : COPY_KEYS.find((each) => isOn(wanted, each) && !isOn(current, each));
}

/**
 * The settings to store for a group. A super user takes the settings over by
 * naming the topic again.
 *
 * @param keys The settings that the request names.
 */
export function withDeadLetterOwner(
  { authorizer, connection }: {
    authorizer: Authorizer;
    connection: ClientIdentity;
  },
  keys: readonly string[],
  current: ConfigOverrides,
  wanted: ConfigOverrides,
): ConfigOverrides {
  const topic = wanted.get(TOPIC_KEY)?.trim();
  if (!topic) return withOwner(wanted, null);
  const isChosen = enabledKey(current, wanted) !== undefined ||
    (keys.includes(TOPIC_KEY) && authorizer.isUnrestricted);
  if (!isChosen) return withOwner(wanted, ownerOf(current));
  return withOwner(wanted, authorizer.isUnrestricted ? null : connection);
}

function isOn(config: ConfigOverrides, key: string): boolean {
  return config.get(key)?.trim().toLowerCase() === "true";
}

/** The existing topics for which a share group has state. A subscription creates that state. */
async function topicsOf(
  broker: BrokerView<Uses>,
  groupId: string,
): Promise<string[]> {
  const { image } = broker.cluster;
  if (!image.topics.has(OFFSETS_TOPIC)) return [];
  const index = broker.groups.partitionOf(groupId);
  const leader = partitionOf(image, OFFSETS_TOPIC, index)?.leader ?? -1;
  if (leader < 0) throw new KafkaError("COORDINATOR_NOT_AVAILABLE");
  if (leader === broker.brokerId) {
    const group = broker.groups.shardOf(groupId).state.groups.get(groupId);
    if (!(group instanceof ShareGroup)) return [];
    return group.statePartitions.initializedTopics
      .filter(({ topicId }) => image.topicsById.has(topicId))
      .map(({ topicName }) => topicName);
  }
  const { groups: [group] } = await broker.producer.peers.ask(
    leader,
    DESCRIBE_OFFSETS,
    { groups: [{ groupId, topics: null }] },
  );
  if (group.errorCode !== ErrorCode.NONE) {
    throw KafkaError.ofCode(group.errorCode, group.errorMessage);
  }
  return group.topics.map(({ topicName }) => topicName);
}
