// Sends a Metadata request and handles the differences between its versions.
//
// Up to v3, naming a missing topic may create it, so a client that must not create
// topics requests all topics and filters them. Up to v8, the leader epoch may be older
// than the one that the leader knows; a request that carries it would be rejected.
//
// Source: Kafka protocol guide, "Metadata API"; KIP-204, KIP-320; observed: the
// requests of Java's admin client to Kafka 0.10 and 2.3.

import { ErrorCode } from "../platform/wire/kafka/errors.ts";
import type {
  metadataRequest,
  MetadataResponse,
} from "../platform/wire/kafka/messages/metadata.ts";
import type { InferInput } from "../platform/wire/kafka/schema.ts";
import { NO_TOPIC_ID } from "./metadata.ts";

/** The first version that can disable topic auto-creation. */
const CREATION_VERSION_MIN = 4;
/** The first version that can request authorized operations. */
const OPERATIONS_VERSION_MIN = 8;
/** The first version whose leader epochs are current. */
const EPOCH_VERSION_MIN = 9;

/** A metadata query, independent of the version. */
export interface MetadataQuery {
  /** By name; `null` for all. */
  readonly topics: readonly string[] | null;
  /** Whether missing topics may be created. */
  readonly allowAutoTopicCreation: boolean;
  readonly includeAuthorizedOperations: boolean;
}

/** True if the query must request all topics in this version. */
function isAskedForAll(query: MetadataQuery, version: number): boolean {
  if (query.topics === null) return true;
  if (version === 0) return query.topics.length === 0;
  return version < CREATION_VERSION_MIN && query.topics.length > 0 &&
    !query.allowAutoTopicCreation;
}

/** Builds the request for a query in a version. */
export function metadataRequestOf(
  query: MetadataQuery,
  version: number,
): InferInput<typeof metadataRequest> {
  const { topics } = query;
  const all = version === 0 ? [] : null;
  return {
    topics: isAskedForAll(query, version) ? all : topics!.map((name) => ({
      topicId: NO_TOPIC_ID,
      name,
    })),
    allowAutoTopicCreation: version < CREATION_VERSION_MIN ||
      query.allowAutoTopicCreation,
    includeTopicAuthorizedOperations: version >= OPERATIONS_VERSION_MIN &&
      query.includeAuthorizedOperations,
  };
}

/** Normalizes a response to the newest version: only the requested topics, and no unreliable epochs. */
export function metadataResponseOf(
  query: MetadataQuery,
  version: number,
  response: MetadataResponse,
): MetadataResponse {
  const topics = query.topics !== null && isAskedForAll(query, version)
    ? chosen(query.topics, response)
    : response.topics;
  if (version >= EPOCH_VERSION_MIN) return response;
  return {
    ...response,
    topics: topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((partition) => ({
        ...partition,
        leaderEpoch: -1,
      })),
    })),
  };
}

function chosen(
  names: readonly string[],
  { topics }: MetadataResponse,
): MetadataResponse["topics"] {
  const byName = new Map(topics.map((topic) => [topic.name, topic]));
  return names.map((name) =>
    byName.get(name) ?? {
      errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      name,
      topicId: NO_TOPIC_ID,
      isInternal: false,
      partitions: [],
      topicAuthorizedOperations: -(2 ** 31),
    }
  );
}
