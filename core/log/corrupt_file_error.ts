// The error for a corrupt auxiliary file of a log.

import { KafkaError } from "../platform/wire/kafka/errors.ts";

/**
 * A corrupt file. Indexes, snapshots and checkpoints can be rebuilt from the log, so
 * the code that gets this error for one of them rebuilds it.
 */
export class CorruptFileError extends Error {
  override readonly name = "CorruptFileError";
  constructor(readonly path: string, readonly reason: string) {
    super(`Cannot use "${path}": ${reason}`);
  }
}

/** Whether a read has failed because of the bytes that it found. */
export function isCorruption(error: unknown): boolean {
  return error instanceof CorruptFileError ||
    (error instanceof KafkaError && error.errorName === "CORRUPT_MESSAGE");
}
