// The errors that currently stop a topic from being mirrored. Every such topic is
// retried.

import { isRetriable } from "../../client/client_error.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";

/** Going on would copy wrongly. The message says what to do, and stays the same while that is so. */
export class TopicStoppedError extends Error {}

/** The copy has what its source has not. */
export class DivergedError extends TopicStoppedError {
  constructor(how: string, copy: string) {
    super(
      `${how}; to mirror it again, delete ${copy} at the target; to keep ` +
        "that, run kq mirror promote, then kq mirror return",
    );
  }
}

/** The copy belongs to clients until it is returned. */
export class Promoted extends Error {
  constructor() {
    super("its mirror topic is promoted; kq mirror return brings it back");
  }
}

/** What was known of the copy is not so any more: a new look tells how to go on. */
export class Outdated extends Error {}

/** By the name of the topic at the source. */
export type Troubles = Map<string, Error>;

/** Whether the error may go away without intervention. */
export function isPassing(error: Error): boolean {
  return error instanceof Outdated || isRetriable(error);
}

/** Adds the attempted operation and its location to a broker's error. */
export function explained(error: Error, what: string): Error {
  const isBare = error instanceof KafkaError && !isPassing(error);
  return isBare
    ? new KafkaError(error.errorName, `${what}: ${error.message}`)
    : error;
}
