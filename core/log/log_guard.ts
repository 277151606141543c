// The checks around every use of a partition's log.

import { HostError } from "../platform/host/host.ts";
import { KafkaError } from "../platform/wire/kafka/errors.ts";
import { CorruptFileError } from "./corrupt_file_error.ts";
import type { LogDirectoryState } from "./directories/log_directory_state.ts";
import type { LogStorage } from "./log_storage.ts";

/** @throws {KafkaError} KAFKA_STORAGE_ERROR; NOT_LEADER_OR_FOLLOWER if the log is closed or deleted. */
export function assertUsable(storage: LogStorage, name: string): void {
  storage.unwritten.check();
  storage.directory.assertOnline();
  if (!storage.isDeleted && !storage.isClosed) return;
  throw new KafkaError(
    "NOT_LEADER_OR_FOLLOWER",
    `${name} is no longer on this broker.`,
  );
}

export class LogGuard {
  readonly #name: string;
  readonly #storage: LogStorage;
  readonly #directory: LogDirectoryState;

  constructor(name: string, storage: LogStorage, directory: LogDirectoryState) {
    this.#name = name;
    this.#storage = storage;
    this.#directory = directory;
  }

  /** @throws {KafkaError} As the function `assertUsable`. */
  assertUsable(): void {
    assertUsable(this.#storage, this.#name);
  }

  /** Runs a read of the disk. @throws {KafkaError} KAFKA_STORAGE_ERROR, CORRUPT_MESSAGE. */
  onDisk<T>(run: () => T): T {
    try {
      return this.#directory.guard(run);
    } catch (error) {
      throw this.toKafkaError(error);
    }
  }

  /** The error to report for a failed use of the disk. An I/O error takes the directory offline. */
  toKafkaError(error: unknown): unknown {
    if (error instanceof HostError) {
      return this.#directory.toStorageError(error);
    }
    return error instanceof CorruptFileError
      ? new KafkaError("CORRUPT_MESSAGE", error.message)
      : error;
  }
}
