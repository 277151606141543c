// Waits until appended records are as safe as they can be: on disk if the topic
// requires that, and on all in-sync replicas.

import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { Appended, Partition } from "../partition.ts";
import type { Purgatory, Watcher } from "../purgatory.ts";

type AppendEnd = Pick<Appended, "durable" | "endOffset">;

interface WaitOptions {
  readonly purgatory: Purgatory;
  /** How long replicas may take, once the records are on this broker's disk. */
  readonly timeoutMs: number;
}

/** Whether there is nothing to wait for. */
export function isOnAllReplicas(
  partition: Partition,
  { durable, endOffset }: AppendEnd,
): boolean {
  // A broker that has become a follower since the append may have truncated the records.
  return durable === null && partition.isLeader &&
    partition.isVisible(endOffset);
}

/**
 * Resolves once the high watermark has reached the end of an append.
 *
 * @throws {KafkaError} REQUEST_TIMED_OUT, NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR.
 */
export function reachAllReplicas(
  partition: Partition,
  appended: AppendEnd,
  options: WaitOptions,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const wait = new ReplicationWait(options, (_, error) => reject(error));
    wait.add(partition, appended, null);
    wait.start(resolve);
  });
}

/** The appends of one request, which wait as one. `T` is what the caller knows each by. */
export class ReplicationWait<T> {
  readonly #options: WaitOptions;
  readonly #onError: (tag: T, error: unknown) => void;
  readonly #appends: PendingAppend[] = [];
  #pendingCount = 0;
  /** Of those, the ones that still wait for this broker's disk. */
  #unwrittenCount = 0;
  #onDone: (() => void) | null = null;
  #timeout: { wake(): void } | null = null;

  /** @param onError Gets the errors that `reachAllReplicas` lists. */
  constructor(options: WaitOptions, onError: (tag: T, error: unknown) => void) {
    this.#options = options;
    this.#onError = onError;
  }

  add(partition: Partition, { durable, endOffset }: AppendEnd, tag: T): void {
    const append = new PendingAppend(partition, endOffset, (error) => {
      if (error !== null) this.#onError(tag, error);
      this.#pendingCount--;
      if (this.#pendingCount === 0) this.#advance();
    });
    this.#appends.push(append);
    this.#pendingCount++;
    if (durable === null) return append.changed();
    this.#unwrittenCount++;
    durable.then(() => {
      append.changed();
      this.#written();
    }, (error) => {
      append.end(error);
      this.#written();
    });
  }

  /** Call it after the last `add`. `onDone` is called when each append is replicated or has failed. */
  start(onDone: () => void): void {
    this.#onDone = onDone;
    this.#advance();
  }

  #written(): void {
    if (--this.#unwrittenCount === 0) this.#advance();
  }

  #advance(): void {
    const onDone = this.#onDone;
    if (onDone === null) return;
    if (this.#pendingCount === 0) {
      this.#onDone = null;
      this.#timeout?.wake();
      onDone();
    } else if (this.#unwrittenCount === 0) {
      const { purgatory, timeoutMs } = this.#options;
      this.#timeout ??= purgatory.add(
        { wake: () => true, expire: () => this.expire() },
        [],
        timeoutMs,
      );
    }
  }

  /** Ends the wait now, as if its time had run out. */
  expire(): void {
    const error = new KafkaError("REQUEST_TIMED_OUT");
    for (const append of this.#appends) append.cancel(error);
  }
}

/** One partition's append, until the high watermark has passed it. */
class PendingAppend implements Watcher {
  readonly #partition: Partition;
  readonly #endOffset: number;
  #onEnd: ((error: unknown) => void) | null;

  constructor(
    partition: Partition,
    endOffset: number,
    onEnd: (error: unknown) => void,
  ) {
    this.#partition = partition;
    this.#endOffset = endOffset;
    this.#onEnd = onEnd;
  }

  changed(): void {
    if (this.#onEnd === null) return;
    try {
      // The current leader decides; records that only this broker had may be lost.
      if (!this.#partition.isVisibleYet(this.#endOffset)) {
        return this.#partition.writers.add(this);
      }
    } catch (error) {
      return this.end(error);
    }
    this.end(null);
  }

  cancel(error: KafkaError): void {
    this.#partition.writers.delete(this);
    this.end(error);
  }

  /** @param error `null` if it is replicated. */
  end(error: unknown): void {
    const onEnd = this.#onEnd;
    this.#onEnd = null;
    onEnd?.(error);
  }
}
