// A shard is one partition of an internal topic that this broker leads, with the state
// built from its records: the groups, or the transactional ids, that hash to it.
//
//   decide    a pure function of the state, the request and the time, to records
//             and a response
//   append    the records, as one batch, to the partition's log
//   apply     each record to the state
//   respond   once the append is as durable as the topic requires
//
// All steps but the last are one synchronous step, so nothing can interleave, and a
// failed append leaves the state unchanged. Reads also respond only once everything
// they may have seen is durable.

import { ERROR, INFO, type Logger } from "../../platform/logging/logger.ts";
import type { Host } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { loadShard } from "./load_shard.ts";
import type {
  Decision,
  InTransaction,
  Now,
  ShardContent,
} from "./shard_content.ts";
import type { ShardLog } from "./shard_log.ts";
import { ShardTimers } from "./shard_timers.ts";
import { MINUTE_MS } from "../../platform/base/units.ts";

interface ShardOptions<S, R> {
  readonly host: Host;
  readonly log: ShardLog;
  readonly content: ShardContent<S, R>;
  /** Bytes read at once when the log is loaded. */
  readonly loadBufferBytes: number;
  /** Called once when the state is complete, before any request sees it. */
  readonly onLoaded: (shard: Shard<S, R>) => void;
  /**
   * Called once when the state cannot be trusted any more, or could not be loaded:
   * a new shard has to be loaded from the log.
   */
  readonly onFailed: (shard: Shard<S, R>) => void;
  readonly logger: Logger;
}

type Phase = "loading" | "active" | "failed" | "unloaded";

/** The topic setting behind each error about the size of a batch. */
const SIZE_SETTINGS: ReadonlyMap<string, string> = new Map([
  ["MESSAGE_TOO_LARGE", "max.message.bytes"],
  ["RECORD_LIST_TOO_LARGE", "segment.bytes"],
]);
/** The lowest `segment.bytes` that Kafka 4 accepts. */
const SUGGESTED_MIN_BYTES = 1024 * 1024;

export class Shard<S, R> {
  /** How long it took to load; 0 until then. */
  loadMs = 0;
  readonly partition: number;
  /** Complete once `assertActive` passes. */
  readonly state: S;
  /** Deadlines, by name; all end with the shard. */
  readonly timers: ShardTimers;
  readonly #options: ShardOptions<S, R>;
  #phase: Phase = "loading";
  /** Settles when everything appended so far is durable; `null` if it is. */
  #durable: Promise<void> | null = null;
  /** When a batch was last logged as too large. Clients retry it many times a second. */
  #sizeLoggedMs = -Infinity;

  constructor(options: ShardOptions<S, R>) {
    this.#options = options;
    this.partition = options.log.partition;
    this.state = options.content.newState();
    this.timers = new ShardTimers(options.host.clock);
  }

  /** The leader epoch in which this broker leads the partition. */
  get leaderEpoch(): number {
    return this.#options.log.leaderEpoch;
  }

  get log(): ShardLog {
    return this.#options.log;
  }

  get isActive(): boolean {
    return this.#phase === "active";
  }

  get isLoading(): boolean {
    return this.#phase === "loading";
  }

  /** Reads the partition's log into the state; requests are rejected until it is done. */
  async load(): Promise<void> {
    const { host, log, content, loadBufferBytes, logger } = this.#options;
    const startMs = host.clock.monotonicMs();
    try {
      let recordCount = 0;
      let offset = log.log.logStartOffset;
      // Markers may be appended during the wait.
      while (this.#phase === "loading" && offset < log.log.logEndOffset) {
        const loaded = await loadShard(log, content, this.state, {
          clock: host.clock,
          fromOffset: offset,
          bufferBytes: loadBufferBytes,
          isWanted: () => this.#phase === "loading",
          report: logger,
        });
        recordCount += loaded.recordCount;
        offset = loaded.endOffset;
        await this.#untilCommitted();
      }
      if (this.#phase !== "loading") return;
      this.#phase = "active";
      this.#options.onLoaded(this);
      this.loadMs = Math.round(host.clock.monotonicMs() - startMs);
      if (recordCount > 0) {
        logger(
          `Loaded ${
            content.count(this.state)
          } ${content.name} from ${recordCount} records of ${log.name} in ${this.loadMs} ms`,
          INFO,
        );
      }
    } catch (error) {
      if (this.#phase !== "loading") return;
      const reason = error instanceof Error ? error.message : String(error);
      // The new leader loads the partition instead.
      const hasMoved = error instanceof KafkaError &&
        error.errorName === "NOT_LEADER_OR_FOLLOWER";
      logger(
        `Cannot load the ${content.name} of ${log.name}: ${reason}`,
        hasMoved ? INFO : ERROR,
      );
      this.#fail();
    }
  }

  /** Waits until all replicas have what was loaded; no request is served before. */
  async #untilCommitted(): Promise<void> {
    while (this.#phase === "loading") {
      try {
        await this.#options.log.committed();
        return;
      } catch (error) {
        // The followers may take longer than a request would wait.
        const isLate = error instanceof KafkaError &&
          error.errorName === "REQUEST_TIMED_OUT";
        if (!isLate) throw error;
      }
    }
  }

  /** This broker no longer leads the partition: all waiting requests fail. */
  unload(): void {
    this.#phase = "unloaded";
    this.#evictMembers();
  }

  #fail(): void {
    this.#phase = "failed";
    this.#evictMembers();
    this.#options.onFailed(this);
  }

  #evictMembers(): void {
    this.timers.cancelAll();
    this.#options.content.abandon(this.state);
  }

  /**
   * @throws {KafkaError} COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR,
   * COORDINATOR_NOT_AVAILABLE until it is loaded again after a failure.
   */
  assertActive(): void {
    if (this.#phase === "active") return;
    if (this.#phase === "loading") {
      throw new KafkaError("COORDINATOR_LOAD_IN_PROGRESS");
    }
    throw new KafkaError(
      this.#phase === "failed"
        ? "COORDINATOR_NOT_AVAILABLE"
        : "NOT_COORDINATOR",
    );
  }

  /** The current time on both clocks. */
  now(): Now {
    const { clock } = this.#options.host;
    return { monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() };
  }

  /**
   * Decides, appends, applies, and responds when that is durable.
   *
   * @param decide Called at once; must not change the state.
   * @returns The response, synchronously if there is nothing to wait for.
   * @throws {KafkaError} As `assertActive`, `decide` and `append` do.
   */
  run<T>(decide: (state: S, now: Now) => Decision<R, T>): T | Promise<T> {
    this.assertActive();
    const { records, transaction, isRedundant, response } = decide(
      this.state,
      this.now(),
    );
    this.append(records, transaction, isRedundant);
    return this.#durable === null
      ? response
      : this.#durable.then(() => response);
  }

  /**
   * Appends records as one batch and applies them; both or neither.
   *
   * @param transaction Set if the records take effect only when it commits.
   * @param isRedundant As in `Decision`.
   * @throws {KafkaError} NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE, UNKNOWN_SERVER_ERROR…:
   * the errors that clients expect from a coordinator.
   */
  append(
    records: readonly R[],
    transaction: InTransaction | null = null,
    isRedundant = false,
  ): void {
    if (records.length === 0) return;
    this.assertActive();
    const { content, host, log } = this.#options;
    const timestampMs = host.clock.wallMs();
    const batch = content.encode(records, timestampMs, transaction);
    let durable: Promise<void> | null;
    try {
      durable = log.append(batch, timestampMs, transaction, isRedundant);
    } catch (error) {
      throw this.#asSizeError(error, records[0], batch.length) ??
        asCoordinatorError(error);
    }
    for (const record of records) {
      content.apply(this.state, record, transaction);
    }
    if (durable !== null) this.#waitFor(durable);
  }

  /** Explains and logs a batch that is too large. Most responses can carry only an error code. */
  #asSizeError(
    error: unknown,
    record: R,
    sizeBytes: number,
  ): KafkaError | null {
    const setting = error instanceof KafkaError
      ? SIZE_SETTINGS.get(error.errorName)
      : undefined;
    if (setting === undefined) return null;
    const { content, log, logger } = this.#options;
    const { topic } = log.log;
    const subject = content.ownerOf?.(record) ?? `one of the ${content.name}`;
    const message =
      `Cannot store ${subject} in ${log.name}: its ${sizeBytes} bytes exceed the topic's ${setting}. ` +
      `To allow them, run: kq config set topic ${topic} ${setting}=${
        Math.max(2 * sizeBytes, SUGGESTED_MIN_BYTES)
      }`;
    const { monotonicMs } = this.now();
    if (monotonicMs - this.#sizeLoggedMs >= MINUTE_MS) {
      this.#sizeLoggedMs = monotonicMs;
      logger(message, ERROR);
    }
    return new KafkaError("UNKNOWN_SERVER_ERROR", message);
  }

  /**
   * Call it in the same step that appends the marker of a producer's transaction, so that the
   * marker ends only the records before it. A loading shard finds the marker in the log.
   */
  endTransaction(producerId: number, isCommit: boolean): void {
    if (this.#phase !== "active") return;
    const { content, log } = this.#options;
    content.endTransaction?.(this.state, producerId, isCommit);
    const durable = log.committed();
    if (durable !== null) this.#waitFor(durable);
  }

  /** Calls `run` once everything appended so far is durable; at once if it already is. */
  whenDurable(run: (error: KafkaError | null) => void): void {
    if (this.#durable === null) return run(null);
    this.#durable.then(
      () => run(null),
      (error) => run(asCoordinatorError(error)),
    );
  }

  #waitFor(durable: Promise<void>): void {
    const waiting = durable.catch((error) => {
      throw asCoordinatorError(error);
    });
    waiting.then(
      () => {
        if (this.#durable === waiting) this.#durable = null;
      },
      // What was applied may never become durable: the state no longer matches the log.
      (error) => {
        if (this.#phase !== "active") return;
        const { content, log, logger } = this.#options;
        logger(
          `The ${content.name} of ${log.name} are reloaded: ${error.message}`,
        );
        this.#fail();
      },
    );
    this.#durable = waiting;
  }
}

/** Maps a log error to the error that Kafka's coordinators return. */
export function asCoordinatorError(error: unknown): KafkaError {
  if (!(error instanceof KafkaError)) throw error;
  switch (error.errorName) {
    case "UNKNOWN_TOPIC_OR_PARTITION":
    case "NOT_ENOUGH_REPLICAS":
    case "NOT_ENOUGH_REPLICAS_AFTER_APPEND":
    case "REQUEST_TIMED_OUT":
      return new KafkaError("COORDINATOR_NOT_AVAILABLE", error.message);
    case "NOT_LEADER_OR_FOLLOWER":
    case "KAFKA_STORAGE_ERROR":
      return new KafkaError("NOT_COORDINATOR", error.message);
    case "MESSAGE_TOO_LARGE":
    case "RECORD_LIST_TOO_LARGE":
    case "INVALID_FETCH_SIZE":
      return new KafkaError("UNKNOWN_SERVER_ERROR", error.message);
    default:
      return error;
  }
}
