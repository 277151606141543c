// Whether a log directory is online. One disk error that leaves its content in doubt
// takes it offline, with all its logs, until the next start: after a failed write or
// fsync, the page cache proves nothing about the disk.

import { HostError, isFileNotFound } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";

/** Called when a directory fails. */
export type FailureListener = (path: string, error: Error) => void;

/** The health of one log directory, shared by its logs. */
export class LogDirectoryState {
  readonly path: string;
  /** Called when one of its logs gets a `LogIntegrity.suspicion`. */
  onSuspicion: () => void = () => {};
  #failure: Error | null = null;
  readonly #onFailure: FailureListener;

  constructor(path: string, onFailure: FailureListener = () => {}) {
    this.path = path;
    this.#onFailure = onFailure;
  }

  get isOnline(): boolean {
    return this.#failure === null;
  }

  /** Why it is offline; `null` while it is not. */
  get failure(): Error | null {
    return this.#failure;
  }

  /** Takes the directory offline; only the first reason counts. */
  fail(error: Error): void {
    if (this.#failure !== null) return;
    this.#failure = error;
    const isMissing = isFileNotFound(error);
    this.#onFailure(
      this.path,
      isMissing
        ? new HostError(
          "notFound",
          `${error.message}; check the mount, and restart the broker to rebuild what is missing`,
          { cause: error },
        )
        : error,
    );
  }

  /** @throws {KafkaError} KAFKA_STORAGE_ERROR if the directory is offline. */
  assertOnline(): void {
    if (this.#failure !== null) throw this.#rejection(this.#failure);
  }

  /**
   * Runs a read, or an operation that can be retried as a whole.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed; that takes the directory
   * offline, unless the failure is transient.
   */
  guard<T>(run: () => T): T {
    this.assertOnline();
    try {
      return run();
    } catch (error) {
      throw this.toStorageError(error);
    }
  }

  /**
   * Runs an operation that must not stop halfway: any failure takes the directory
   * offline.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed.
   */
  guardWhole<T>(run: () => T): T {
    this.assertOnline();
    try {
      return run();
    } catch (error) {
      if (error instanceof HostError) this.fail(error);
      throw this.toStorageError(error);
    }
  }

  /**
   * Runs a write that the next append or flush repeats, so a transient failure is not an error.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR for any other disk failure.
   */
  tryWrite(write: () => void): void {
    try {
      write();
    } catch (error) {
      if (!isTransient(error)) throw this.toStorageError(error);
    }
  }

  /**
   * Returns the error to throw for a disk error, and goes offline unless it is transient;
   * other errors are returned unchanged.
   */
  toStorageError(error: unknown): unknown {
    if (!(error instanceof HostError)) return error;
    if (!isTransient(error)) this.fail(error);
    if (!this.isOnline) return this.#rejection(this.#failure!);
    return new KafkaError("KAFKA_STORAGE_ERROR", error.message);
  }

  #rejection(error: Error): KafkaError {
    return new KafkaError(
      "KAFKA_STORAGE_ERROR",
      `Log directory "${this.path}" is offline: ${error.message}`,
    );
  }
}

/**
 * Whether a failed call has changed nothing and may work later: a full disk, too many
 * open files, or a file that another program holds. This is never true of a failed fsync (see `finalSync`).
 */
export function isTransient(error: unknown): boolean {
  return error instanceof HostError &&
    (error.kind === "noSpace" || error.kind === "tooManyFiles" ||
      error.kind === "busy");
}

/** The error for writes that a slow disk, or the retries of an earlier call, keep waiting. */
export function stalledError(
  { path, retried }: { readonly path: string; readonly retried: Error | null },
): KafkaError {
  return new KafkaError(
    "KAFKA_STORAGE_ERROR",
    retried === null
      ? `Log directory "${path}" does not keep up with its writes; they resume when its disk responds.`
      : `Log directory "${path}" retries an earlier write: ${retried.message}`,
  );
}
