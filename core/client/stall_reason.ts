// Explains why a consumer returns no records although some may exist, or why a
// producer's records are not acknowledged. For applications that want to report the
// wait, or give up.

import { KafkaError } from "../platform/wire/kafka/errors.ts";
import type { TopicPartition } from "./metadata.ts";
import type { PartitionPosition } from "./consumer/position.ts";
import type { BrokerActivity } from "./producer/broker_activity.ts";
import type { ProducerBatch } from "./producer/producer_batch.ts";

/** Why `poll` returns no records although there may be some. */
export interface Obstacle {
  /** `null` if it concerns the group, or a quota. */
  readonly partition: TopicPartition | null;
  /** What is being waited for: a cluster failure to pass, or other clients. */
  readonly kind: "cluster" | "others";
  readonly reason: Error;
  /** On the monotonic clock. */
  readonly sinceMs: number;
}

/**
 * What keeps a partition from being read.
 *
 * @param respondedByMs Requests from before then should have had a response.
 */
export function obstacleOf(
  position: PartitionPosition,
  respondedByMs: number,
  nowMs: number,
): Obstacle | null {
  if (position.isPaused || position.fetched.length > 0) return null;
  const { topic, hindrance, askedAtMs, heldSinceMs, unreadable } = position;
  const partition = { topic, partition: position.partition };
  if (unreadable !== null && nowMs <= unreadable.untilMs) {
    const reason = new KafkaError(
      "KAFKA_STORAGE_ERROR",
      `its leader cannot read offset ${position.fetchOffset}: tiered storage ` +
        "or a disk is slow or unavailable (see kq doctor)",
    );
    return { partition, kind: "cluster", reason, sinceMs: unreadable.sinceMs };
  }
  if (hindrance !== null) return { partition, kind: "cluster", ...hindrance };
  if (askedAtMs !== null && askedAtMs < respondedByMs) {
    const reason = new KafkaError(
      "REQUEST_TIMED_OUT",
      "its leader does not respond",
    );
    return { partition, kind: "cluster", reason, sinceMs: askedAtMs };
  }
  if (heldSinceMs === null) return null;
  const heldCount = position.highWatermark - position.offset;
  const reason = new KafkaError(
    "CONCURRENT_TRANSACTIONS",
    `an open transaction holds back ${heldCount} offset${
      heldCount === 1 ? "" : "s"
    }`,
  );
  return { partition, kind: "others", reason, sinceMs: heldSinceMs };
}

/**
 * What keeps a batch from being acknowledged.
 *
 * @param leader The leader of its partition, or why there is none.
 * @param sinceMs When the batch was due, or its partition last advanced.
 */
export function obstacleOfBatch(
  batch: ProducerBatch,
  leader: { readonly id: number; readonly activity: BrokerActivity } | Error,
  sinceMs: number,
  nowMs: number,
): Obstacle {
  const partition = { topic: batch.topic, partition: batch.partition };
  const kind = "cluster";
  if (leader instanceof Error) {
    return { partition, kind, reason: leader, sinceMs };
  }
  if (batch.failure !== null) {
    return { partition, kind, reason: batch.failure, sinceMs };
  }
  const { id, activity } = leader;
  const throttledSinceMs = activity.throttledSinceMs(nowMs);
  if (throttledSinceMs !== null) {
    const reason = new KafkaError(
      "THROTTLING_QUOTA_EXCEEDED",
      `broker ${id} is throttling this client, which is over its quota (see kq quota list)`,
    );
    return { partition: null, kind, reason, sinceMs: throttledSinceMs };
  }
  const reason = new KafkaError(
    "REQUEST_TIMED_OUT",
    `broker ${id} has not answered yet`,
  );
  return {
    partition,
    kind,
    reason,
    sinceMs: Math.max(sinceMs, activity.silentSinceMs),
  };
}
