// The embedded protocol of groups of type "consumer": subscriptions and assignments,
// each prefixed with an int16 version.
//
//   version:int16 message    (of ConsumerProtocolSubscription, -Assignment)
//
// Source: Kafka protocol guide; KIP-429 (owned partitions), KIP-792 (generation),
// KIP-881 (racks).

import { byTopic } from "../../platform/base/by_topic.ts";
import { codecFor } from "../../platform/wire/kafka/codec.ts";
import {
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from "../../platform/wire/kafka/messages/consumer_protocol.ts";
import { DecodeError, Reader } from "../../platform/wire/reader.ts";
import { Writer } from "../../platform/wire/writer.ts";
import { type TopicPartition } from "../metadata.ts";

/** The protocol type of groups that share partitions. */
export const CONSUMER_PROTOCOL_TYPE = "consumer";

const VERSION_MAX = 3;

/** A member's subscription. */
export interface Subscription {
  readonly topics: readonly string[];
  readonly userData: Uint8Array | null;
  readonly ownedPartitions: readonly TopicPartition[];
  /** The generation in which `ownedPartitions` were assigned; -1 if it is not known. */
  readonly generationId: number;
  readonly rackId: string | null;
}

/** Writes a subscription in the newest version, topics and partitions in order. */
export function encodeSubscription(subscription: Subscription): Uint8Array {
  const writer = new Writer();
  writer.int16(VERSION_MAX);
  codecFor(consumerProtocolSubscription, VERSION_MAX).encode(writer, {
    topics: [...subscription.topics].sort(),
    userData: subscription.userData,
    ownedPartitions: grouped(inOrder(subscription.ownedPartitions)),
    generationId: subscription.generationId,
    rackId: subscription.rackId,
  });
  return writer.written();
}

/**
 * Reads a subscription of any version; later ones as far as they are known.
 *
 * @throws {DecodeError} If the bytes are not a subscription.
 */
export function decodeSubscription(bytes: Uint8Array): Subscription {
  const reader = new Reader(bytes);
  const version = Math.min(reader.int16(), VERSION_MAX);
  const start = reader.position;
  const decode = (as: number) =>
    codecFor(consumerProtocolSubscription, as).decode(
      new Reader(bytes, { position: start }),
    );
  let decoded;
  try {
    decoded = decode(version);
  } catch (error) {
    // Some clients declare version 1 but omit the owned partitions.
    if (!(error instanceof DecodeError) || version === 0) throw error;
    decoded = decode(0);
  }
  return { ...decoded, ownedPartitions: flattened(decoded.ownedPartitions) };
}

/** Encodes a member's assignment. */
export function encodeAssignment(
  partitions: readonly TopicPartition[],
  userData: Uint8Array | null = null,
): Uint8Array {
  const writer = new Writer();
  writer.int16(VERSION_MAX);
  codecFor(consumerProtocolAssignment, VERSION_MAX).encode(writer, {
    assignedPartitions: grouped(partitions),
    userData,
  });
  return writer.written();
}

/**
 * Decodes a member's assignment; empty bytes mean no partitions.
 *
 * @throws {DecodeError} If the bytes are not an assignment.
 */
export function decodeAssignment(bytes: Uint8Array): TopicPartition[] {
  return decodeWholeAssignment(bytes).partitions;
}

/** As `decodeAssignment`, plus the user data from the leader's assignor. */
export function decodeWholeAssignment(
  bytes: Uint8Array,
): { partitions: TopicPartition[]; userData: Uint8Array | null } {
  if (bytes.length === 0) return { partitions: [], userData: null };
  const reader = new Reader(bytes);
  const version = Math.min(reader.int16(), VERSION_MAX);
  const decoded = codecFor(consumerProtocolAssignment, version).decode(reader);
  return {
    partitions: flattened(decoded.assignedPartitions),
    userData: decoded.userData,
  };
}

/** Partitions sorted by topic and number. */
export function inOrder<P extends TopicPartition>(
  partitions: Iterable<P>,
): P[] {
  return [...partitions].sort((a, b) =>
    a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1
  );
}

function grouped(partitions: readonly TopicPartition[]) {
  return [...byTopic(partitions)].map(([topic, entries]) => ({
    topic,
    partitions: entries.map(({ partition }) => partition),
  }));
}

function flattened(
  topics: readonly {
    readonly topic: string;
    readonly partitions: readonly number[];
  }[],
): TopicPartition[] {
  return topics.flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition }))
  );
}
