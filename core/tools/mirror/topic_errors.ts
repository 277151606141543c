// The errors that currently stop a topic or a partition from being mirrored. Each is retried.

import { isRetriable as isRetriableByClient } from "../../client/client_error.ts";
import { NO_TOPIC_ID } from "../../client/metadata.ts";
import { hasName } from "../inventory/read_errors.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";

/**
 * Continuing would mirror incorrectly. The message explains what to do, and stays the
 * same while the problem lasts.
 */
export class TopicStoppedError extends Error {}

/** The mirror topic has records that its source does not. */
export class DivergedError extends TopicStoppedError {
  constructor(how: string, copy: string) {
    super(
      `${how}; to mirror it again, delete ${copy} at the target; to keep ` +
        "that, run kq mirror promote, then kq mirror return",
    );
  }
}

/** The mirror topic belongs to clients until failback. */
export class Promoted extends Error {
  constructor(
    message = "its mirror topic is promoted; kq mirror return brings it back",
  ) {
    super(message);
  }
}

/** The known state of the mirror topic is stale, and must be read again to continue. */
export class StaleState extends Error {}

/** Whether the error may go away without intervention. */
export function isRetriable(error: Error): boolean {
  return error instanceof StaleState || isRetriableByClient(error);
}

/**
 * Whether a topic's other partitions can safely continue after this error in one partition.
 *
 * @param sourceId Without a topic id, a diverged partition may mean that the topic was recreated.
 */
export function stopsOnlyPartition(error: Error, sourceId: string): boolean {
  if (error instanceof DivergedError) return sourceId !== NO_TOPIC_ID;
  return hasName(error, "NOT_ENOUGH_REPLICAS") ||
    !(isRetriable(error) || error instanceof Promoted);
}

/** Adds the attempted operation and its location to a broker's error. */
export function explained(error: Error, what: string): Error {
  const isBare = error instanceof KafkaError && !isRetriable(error);
  return isBare
    ? new KafkaError(error.errorName, `${what}: ${error.message}`)
    : error;
}
