// A leader whose log is empty may have lost its disk. It serves nothing until it has looked
// in the object store, and then continues after the records that are there.

import { WARN } from "../../../platform/base/logger.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import { ObjectStoreError } from "../../../platform/objects/object_store.ts";
import type { Partition } from "../../../replication/replicas/partition.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { openPartition } from "./bucket_reader.ts";
import { partitionFolder } from "./layout.ts";
import type { PartitionContext } from "./tiered_partition.ts";
import type { ClusterImage } from "../../../replication/metadata/cluster_image.ts";
import { BACKGROUND_BACKOFF_MS } from "../../../platform/base/backoff.ts";

interface Lookup {
  readonly leadershipId: number;
  isDone: boolean;
  /** `Infinity` while an attempt is in progress. */
  retryAtMs: number;
}

export class LostLogs {
  readonly #context: PartitionContext;
  /** The error is `null` after a lookup that has succeeded. */
  readonly #onResult: (partition: Partition, error: unknown) => void;
  readonly #lookups = new WeakMap<PartitionLog, Lookup>();
  /** By topic id. A sole broker keeps its leader epoch when it comes back empty. */
  readonly #countsAtStart: ReadonlyMap<string, number>;

  constructor(
    context: PartitionContext,
    { topicsById }: ClusterImage,
    onResult: (partition: Partition, error: unknown) => void,
  ) {
    this.#context = context;
    this.#onResult = onResult;
    this.#countsAtStart = new Map(
      topicsById.entries().map(([id, topic]) => [id, topic.partitions.length]),
    );
  }

  /** @throws {KafkaError} NOT_LEADER_OR_FOLLOWER while an empty log waits for its lookup. */
  assertReady(partition: Partition, log: PartitionLog): void {
    const isEmpty = log.logEndOffset === 0 || log.remote.isRestarting;
    if (!isEmpty || !this.#mustWait(partition, log)) return;
    throw KafkaError.withoutStack(
      "NOT_LEADER_OR_FOLLOWER",
      `The empty log of ${log.name} waits for tiered storage.`,
    );
  }

  /** Starts the lookup if one is due. */
  #mustWait(partition: Partition, log: PartitionLog): boolean {
    const { leadershipId, leadership: { leaderEpoch } } = partition;
    const isNew = leaderEpoch === 0 &&
      partition.partition >= (this.#countsAtStart.get(partition.topicId) ?? 0);
    if (isNew || !log.config["remote.storage.enable"]) return false;
    const { clock } = this.#context.host;
    const known = this.#lookups.get(log);
    const lookup = known?.leadershipId === leadershipId
      ? known
      : { leadershipId, isDone: false, retryAtMs: -Infinity };
    this.#lookups.set(log, lookup);
    if (!lookup.isDone && clock.monotonicMs() >= lookup.retryAtMs) {
      lookup.retryAtMs = Infinity;
      this.#resume(partition, log).then(
        (isDone) => {
          lookup.isDone = isDone;
          this.#onResult(partition, null);
        },
        (error) => this.#onResult(partition, error),
      ).finally(() =>
        lookup.retryAtMs = clock.monotonicMs() + BACKGROUND_BACKOFF_MS
      );
    }
    return !lookup.isDone;
  }

  /** Returns false if the leadership has changed meanwhile. */
  async #resume(partition: Partition, log: PartitionLog): Promise<boolean> {
    const { store, ownership, logger } = this.#context;
    const { leadershipId } = partition;
    await ownership.verify();
    const { startOffset, endOffset, epochs } = await openPartition(
      store,
      partitionFolder(partition.topicId, partition.partition),
    );
    if (endOffset === 0) return true;
    const { leaderEpoch } = partition.leadership;
    const storedEpoch = epochs.at(-1)?.epoch ?? -1;
    if (storedEpoch > leaderEpoch) {
      throw new ObjectStoreError(
        "misconfigured",
        `${log.name} is empty in leader epoch ${leaderEpoch}, but ${store.url} ` +
          `has records of epoch ${storedEpoch}: the metadata is older than ` +
          "the store; restore the topic with kq backup restore",
      );
    }
    const seed = {
      startOffset,
      localStartOffset: endOffset,
      epochs,
      producers: [],
    };
    const isLeading = () =>
      partition.log === log && partition.leaderState !== null;
    await log.remote.restartFrom(
      seed,
      () =>
        isLeading() && partition.leadershipId === leadershipId &&
        log.logEndOffset === 0,
    );
    if (!isLeading() || log.logEndOffset !== endOffset) return false;
    partition.restartLeadership();
    logger(
      `The log of ${log.name} was empty, and continues at offset ${endOffset}, ` +
        "after its records in tiered storage; records that were not copied are lost",
      WARN,
    );
    return true;
  }
}
