// Decodes the embedded protocol of classic members: their subscriptions and
// assignments. These bytes are opaque in a classic group, but a group with members of
// both protocols must read them.
//
//   version: int16; a ConsumerProtocolSubscription or ConsumerProtocolAssignment
//
// An unknown version is read as the newest known one, since later versions only append
// fields.

import { codecFor } from "../../../platform/wire/kafka/codec.ts";
import {
  type ConsumerProtocolAssignment,
  consumerProtocolAssignment,
  type ConsumerProtocolSubscription,
  consumerProtocolSubscription,
} from "../../../platform/wire/kafka/messages/consumer_protocol.ts";
import { DecodeError, Reader } from "../../../platform/wire/reader.ts";
import { Writer } from "../../../platform/wire/writer.ts";
import {
  type Assignment,
  assignmentOf,
  NOTHING,
  type TopicPartitions,
} from "../reconciliation/assignment.ts";
import type { TopicsView } from "./topics_view.ts";

const VERSION_MAX = consumerProtocolSubscription.versions[1];

/** A member's subscription, or null if the bytes are malformed. */
export function parseSubscription(
  bytes: Uint8Array,
): ConsumerProtocolSubscription | null {
  return parse(
    bytes,
    (reader, version) =>
      codecFor(consumerProtocolSubscription, version).decode(reader),
  );
}

/** Their members need no user data, although librdkafka copies a subscription's into its assignment. */
const STANDARD_ASSIGNORS: ReadonlySet<string | null> = new Set([
  "range",
  "roundrobin",
  "sticky",
  "cooperative-sticky",
]);

/**
 * The assigned partitions of existing topics. null if the bytes are not an assignment, or
 * have user data that matters: a server-side assignor cannot provide it.
 *
 * @param protocolName The assignor that has computed the assignment.
 */
export function parseAssignment(
  bytes: Uint8Array,
  view: TopicsView,
  protocolName: string | null = null,
): Assignment | null {
  // A member that has no assignment yet.
  if (bytes.length === 0) return NOTHING;
  const found = parse(
    bytes,
    (reader, version): ConsumerProtocolAssignment =>
      codecFor(consumerProtocolAssignment, version).decode(reader),
  );
  if (found === null) return null;
  if (found.userData?.length && !STANDARD_ASSIGNORS.has(protocolName)) {
    return null;
  }
  return byTopicId(found.assignedPartitions, view);
}

/** Encodes an assignment in the version of the member's subscription. */
export function formatAssignment(
  assignment: Assignment,
  { subscription, view }: {
    readonly subscription: Uint8Array;
    readonly view: TopicsView;
  },
): Uint8Array {
  const version = versionOf(new Reader(subscription));
  const assignedPartitions = [];
  for (const [topicId, partitions] of assignment) {
    const topic = view.topicsById.get(topicId)?.name;
    if (topic === undefined) continue;
    assignedPartitions.push({ topic, partitions: [...partitions] });
  }
  const writer = new Writer();
  writer.int16(version);
  codecFor(consumerProtocolAssignment, version).encode(writer, {
    assignedPartitions,
  });
  return writer.written();
}

/** Partitions by topic id instead of name; topics that do not exist are left out. */
export function byTopicId(
  topics: readonly {
    readonly topic: string;
    readonly partitions: readonly number[];
  }[],
  view: TopicsView,
): Assignment {
  return assignmentOf(topics.flatMap(({ topic, partitions }) => {
    const topicId = view.topics.get(topic)?.topicId;
    return topicId === undefined
      ? []
      : [{ topicId, partitions } satisfies TopicPartitions];
  }));
}

function parse<T>(
  bytes: Uint8Array,
  read: (reader: Reader, version: number) => T,
): T | null {
  try {
    const reader = new Reader(bytes);
    return read(reader, versionOf(reader));
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

function versionOf(reader: Reader): number {
  const version = reader.int16();
  if (version < 0) throw new DecodeError(`Version ${version}`, 0);
  return Math.min(version, VERSION_MAX);
}
