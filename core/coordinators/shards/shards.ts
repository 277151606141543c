// The shards of one broker: one for each partition of an internal topic that it leads. A
// key belongs to the partition that it hashes to, and so to that partition's leader.
//
//   lead(log)        this broker leads a partition now: its state is loaded
//   resign(n)        it no longer does: waiting requests fail
//   shardOf(key)     the shard that handles requests for a key

import { JobTurn } from "../../platform/host/turns.ts";
import { nextBackoffMs } from "../../platform/base/backoff.ts";
import type { Host } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { partitionOfKey } from "./key_hash.ts";
import { Shard } from "./shard.ts";
import type { ShardContent } from "./shard_content.ts";
import type { ShardLog } from "./shard_log.ts";

/** The backoff before a failed shard is reloaded; it grows with each failure. */
const RELOAD_MIN_MS = 100;
const RELOAD_MAX_MS = 10_000;

interface ShardsOptions<S, R> {
  readonly host: Host;
  readonly content: ShardContent<S, R>;
  /** The topic's partition count; the configured one if the topic does not exist. */
  readonly partitionCount: () => number;
  /** Bytes read at once when a log is loaded. */
  readonly loadBufferBytes: () => number;
  /** Called when the state of a shard is complete, before any request sees it. */
  readonly onLoaded: (shard: Shard<S, R>) => void;
  readonly logger: (line: string) => void;
}

export class Shards<S, R> {
  readonly #options: ShardsOptions<S, R>;
  readonly #shards = new Map<number, Shard<S, R>>();
  #isClosed = false;

  constructor(options: ShardsOptions<S, R>) {
    this.#options = options;
  }

  /** The shards of the partitions that this broker leads, loaded or not. */
  all(): Iterable<Shard<S, R>> {
    return this.#shards.values();
  }

  /** Visits one shard per step. A partition that is reloaded meanwhile is visited once, in its current state. */
  async visit(visitor: (shard: Shard<S, R>) => void): Promise<void> {
    const turn = new JobTurn(this.#options.host.clock);
    for (const partition of [...this.#shards.keys()]) {
      const shard = this.#shards.get(partition);
      if (shard !== undefined) visitor(shard);
      if (turn.isOver()) await turn.next();
    }
  }

  /** The partition that a key belongs to. */
  partitionOf(key: string): number {
    return partitionOfKey(key, this.#options.partitionCount());
  }

  /**
   * The shard of a key, ready for requests.
   *
   * @throws {KafkaError} NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS,
   * COORDINATOR_NOT_AVAILABLE.
   */
  shardOf(key: string): Shard<S, R> {
    const shard = this.#shards.get(this.partitionOf(key));
    if (shard === undefined || shard.log.mayBeReplaced?.()) {
      throw new KafkaError("NOT_COORDINATOR");
    }
    shard.assertActive();
    return shard;
  }

  /** Returns a partition's shard if this broker has it, loaded or not. */
  find(partition: number): Shard<S, R> | undefined {
    return this.#shards.get(partition);
  }

  /** Takes over a partition; resolves when loading its log has finished or failed. */
  lead(log: ShardLog): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    this.resign(log.partition);
    return this.#load(log, RELOAD_MIN_MS);
  }

  #load(log: ShardLog, retryMs: number): Promise<void> {
    const { host, content, loadBufferBytes, onLoaded, logger } = this.#options;
    const shard = new Shard({
      host,
      log,
      content,
      loadBufferBytes: loadBufferBytes(),
      onLoaded,
      onFailed: (failed) => this.#loadAgain(failed, log, retryMs),
      logger,
    });
    this.#shards.set(log.partition, shard);
    return shard.load();
  }

  /**
   * It is unknown how much of a failed shard's state is in the log, so it is reloaded,
   * for as long as this broker leads the partition.
   */
  #loadAgain(failed: Shard<S, R>, log: ShardLog, retryMs: number): void {
    this.#options.host.clock.after(retryMs, () => {
      if (this.#isClosed || this.#shards.get(log.partition) !== failed) return;
      void this.#load(log, nextBackoffMs(retryMs, RELOAD_MAX_MS));
    });
  }

  /**
   * Gives up a partition; requests that wait for it are redirected to the new
   * coordinator.
   */
  resign(partition: number): void {
    this.#shards.get(partition)?.unload();
    this.#shards.delete(partition);
  }

  /** Unloads all shards. */
  close(): void {
    this.#isClosed = true;
    for (const partition of [...this.#shards.keys()]) this.resign(partition);
  }
}
