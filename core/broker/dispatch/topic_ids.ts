// Lets handlers that work with topic names serve the versions that name topics by id.
//
// After decoding, each topic of the request gets its name. Before encoding, each topic of
// the response gets its id. An unknown id gets a name that no topic can have, and the
// handler's result for it becomes UNKNOWN_TOPIC_ID.
//
// Source: KIP-516, KIP-848 (offsets by topic id).

import type { ClusterImage } from "../../replication/metadata/cluster_image.ts";
import { apiKeys } from "../../platform/wire/kafka/api_keys.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import type {
  OffsetCommitRequest,
  OffsetCommitResponse,
} from "../../platform/wire/kafka/messages/offset_commit.ts";
import type {
  OffsetFetchRequest,
  OffsetFetchResponse,
} from "../../platform/wire/kafka/messages/offset_fetch.ts";
import type {
  ProduceRequest,
  ProduceResponse,
} from "../../platform/wire/kafka/messages/produce.ts";

interface Topic {
  name: string;
  topicId: string;
}

interface PartitionResult {
  errorCode: number;
  errorMessage?: string | null;
}

/** Converts the topics of one API in place. Both steps must be given the same image. */
export interface TopicIdMapping {
  /** The first version that names topics by id. */
  readonly since: number;
  addNames(request: never, image: ClusterImage): void;
  addIds(response: never, image: ClusterImage): void;
}

const UNKNOWN_PREFIX = "unknown id ";

/** What a handler reports for a topic that does not exist. */
const MISSING_TOPIC: readonly number[] = [
  ErrorCode.NONE,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
];

/** The name of a topic in a handler's request, or its id if that is unknown. */
export function nameOrId(name: string): string {
  return name.startsWith(UNKNOWN_PREFIX)
    ? name.slice(UNKNOWN_PREFIX.length)
    : name;
}

function addNames(topics: readonly Topic[], image: ClusterImage): void {
  for (const topic of topics) {
    topic.name = image.topicsById.get(topic.topicId)?.name ??
      UNKNOWN_PREFIX + topic.topicId;
  }
}

function addId(
  topic: Topic,
  partitions: readonly PartitionResult[],
  image: ClusterImage,
): void {
  const known = image.topics.get(topic.name);
  topic.topicId = known?.topicId ?? nameOrId(topic.name);
  if (known !== undefined) return;
  for (const partition of partitions) {
    if (!MISSING_TOPIC.includes(partition.errorCode)) continue;
    partition.errorCode = ErrorCode.UNKNOWN_TOPIC_ID;
    if (partition.errorMessage) partition.errorMessage = null;
  }
}

const offsetCommit = {
  addNames: (
    { topics }: Pick<OffsetCommitRequest, "topics">,
    image: ClusterImage,
  ) => addNames(topics, image),
  addIds: ({ topics }: OffsetCommitResponse, image: ClusterImage) => {
    for (const topic of topics) addId(topic, topic.partitions, image);
  },
};

const MAPPINGS = new Map<number, TopicIdMapping>([
  [apiKeys.Produce, {
    since: 13,
    addNames: ({ topicData }: ProduceRequest, image) =>
      addNames(topicData, image),
    addIds: ({ responses }: ProduceResponse, image) => {
      for (const topic of responses) {
        addId(topic, topic.partitionResponses, image);
      }
    },
  }],
  [apiKeys.OffsetCommit, { since: 10, ...offsetCommit }],
  [apiKeys.TxnOffsetCommit, { since: 6, ...offsetCommit }],
  [apiKeys.OffsetFetch, {
    since: 10,
    addNames: ({ groups }: OffsetFetchRequest, image) => {
      for (const { topics } of groups) addNames(topics ?? [], image);
    },
    addIds: ({ groups }: OffsetFetchResponse, image) => {
      for (const group of groups) {
        // When all offsets of a group are fetched, those of a deleted topic have no topic
        // id. Unknown ids come last, as in Kafka.
        group.topics = [
          ...group.topics.filter(({ name }) => image.topics.has(name)),
          ...group.topics.filter(({ name }) => name.startsWith(UNKNOWN_PREFIX)),
        ];
        for (const topic of group.topics) addId(topic, topic.partitions, image);
      }
    },
  }],
]);

/** `null` if that version names its topics by name, or its handler reads the ids itself. */
export function topicIdMapping(
  apiKey: number,
  apiVersion: number,
): TopicIdMapping | null {
  const mapping = MAPPINGS.get(apiKey);
  return mapping !== undefined && apiVersion >= mapping.since ? mapping : null;
}
