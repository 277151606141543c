// The controller's work on old tombstones. When the trash has expired, it empties a tombstone,
// then moves it into a batch, and finally removes it.

import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../platform/base/units.ts";
import type {
  ZnodeClient,
  ZnodeOperation,
} from "../../platform/coordination/znode_client.ts";
import { expiryTimeMs, type Host } from "../../platform/host/host.ts";
import { JobTurn } from "../../platform/host/turns.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import { createIfMissing } from "../../replication/controller/metadata_recovery/history.ts";
import type { ClusterImage } from "../../replication/metadata/cluster_image.ts";
import {
  encodeBatch,
  type TombstoneBatch,
} from "../../replication/metadata/tombstone_batches.ts";
import {
  encodeTombstone,
  successorId,
  type Tombstone,
  tombstonePath,
  withoutContent,
} from "../../replication/metadata/tombstones.ts";
import type { ZnodeCache } from "../../replication/metadata/znode_cache.ts";
import type { TombstoneIndex } from "./tombstone_index.ts";

/** Keeps the list of tombstones within one response of the coordinator. */
export const TOMBSTONES_MAX = 10_000;
export const BATCH_SIZE = 100;
/** A broker that is offline for longer sets the logs of a deleted topic aside. */
const TOMBSTONE_LIFE_MS = 30 * DAY_MS;
const TOMBSTONE_LIFE_MIN_MS = MINUTE_MS;
/** Tiered storage has this long after the trash expires to clean up under the topic's name. */
const BATCH_DELAY_MS = HOUR_MS;
/** Brokers read znodes one by one, so they get this long to read a batch before its tombstones go. */
const OVERLAP_MS = MINUTE_MS;

interface TombstonePrunerOptions {
  readonly host: Host;
  readonly znodes: ZnodeClient;
  readonly cache: ZnodeCache;
  readonly index: TombstoneIndex;
  readonly image: () => ClusterImage;
  /** When the logs of a deleted topic leave the trash. */
  readonly expiryOf: (deleted: { readonly deletedMs: number }) => number;
}

export class TombstonePruner {
  readonly #options: TombstonePrunerOptions;
  /** When this controller first saw each batch. */
  readonly #seenMs = new WeakMap<TombstoneBatch, number>();
  #nextMs = 0;

  constructor(options: TombstonePrunerOptions) {
    this.#options = options;
  }

  /** Whether `prune` has work even if nothing has changed since its last run. */
  get isDue(): boolean {
    return expiryTimeMs(this.#options.host.clock) >= this.#nextMs;
  }

  async prune(): Promise<void> {
    const { host, znodes, cache, index } = this.#options;
    this.#nextMs = Infinity;
    const turn = new JobTurn(host.clock);
    const tombstones = index.unbatched();
    const batchable: Tombstone[] = [];
    const deletes: ZnodeOperation[] = [];
    for (const [rank, tombstone] of tombstones.entries()) {
      const { topicId } = tombstone.topic;
      const isBatchable = await this.#pruneOne(tombstone, rank);
      if (isBatchable && index.findUnbatched(topicId) === tombstone) {
        const batch = index.batchOf(topicId);
        const path = tombstonePath(topicId);
        const { version } = cache.nodes.get(path)!;
        if (batch === undefined) batchable.push(tombstone);
        else if (this.#hasOverlapped(batch)) {
          deletes.push({ kind: "delete", path, version });
        }
      }
      if (turn.isOver()) await turn.next();
    }
    await this.#removeBatches();
    while (deletes.length > 0) {
      await unlessChanged(() => znodes.multi(deletes.splice(-BATCH_SIZE)));
    }
    while (batchable.length >= BATCH_SIZE) {
      const { path, data } = encodeBatch(batchable.splice(-BATCH_SIZE));
      await createIfMissing(znodes, path, data);
    }
  }

  #hasOverlapped(batch: TombstoneBatch): boolean {
    const { clock } = this.#options.host;
    if (!this.#seenMs.has(batch)) this.#seenMs.set(batch, expiryTimeMs(clock));
    return this.#hasCome(this.#seenMs.get(batch)! + OVERLAP_MS);
  }

  /** Whether a time has come. If not, the next run is due by then. */
  #hasCome(timeMs: number): boolean {
    if (expiryTimeMs(this.#options.host.clock) >= timeMs) return true;
    this.#nextMs = Math.min(this.#nextMs, timeMs);
    return false;
  }

  /** @returns Whether the tombstone may move into a batch. */
  async #pruneOne(tombstone: Tombstone, rank: number): Promise<boolean> {
    const { cache, znodes, index, image, expiryOf } = this.#options;
    const { topic, deletedMs, isPurged, isUndeleted } = tombstone;
    const isSurplus = rank >= TOMBSTONES_MAX &&
      this.#hasCome(deletedMs + TOMBSTONE_LIFE_MIN_MS);
    const expiryMs = expiryOf(tombstone);
    if (!this.#hasCome(expiryMs) && !isSurplus && !isPurged) return false;
    // It has changed during this run, and the next run follows at once.
    if (index.findUnbatched(topic.topicId) !== tombstone) return false;
    const path = tombstonePath(topic.topicId);
    const { children, version } = cache.nodes.get(path)!;
    const undeleted = image().topicsById.get(successorId(topic.topicId));
    const isRestoring = undeleted !== undefined &&
      (children.length > 0 || undeleted.partitions.length === 0);
    if (isRestoring) return false;
    const isOver = isSurplus ||
      this.#hasCome(expiryMs + TOMBSTONE_LIFE_MS);
    if (!isOver && children.length === 0 && topic.partitions.length === 0) {
      // An undeleted topic needs its former name.
      return !isUndeleted && this.#hasCome(expiryMs + BATCH_DELAY_MS);
    }
    await unlessChanged(async () => {
      for (const child of children) await znodes.delete(child, -1);
      if (isOver) await znodes.delete(path, version);
      else if (topic.partitions.length > 0) {
        const data = encodeTombstone(withoutContent(tombstone));
        await znodes.set(path, data, version);
      }
    });
    return false;
  }

  async #removeBatches(): Promise<void> {
    const { znodes, index, expiryOf } = this.#options;
    const newestFirst = [...index.batches()]
      .sort(([, a], [, b]) => b.deletedMs - a.deletedMs);
    let newerCount = index.unbatched()
      .filter(({ topic }) => index.batchOf(topic.topicId) === undefined).length;
    for (const [path, batch] of newestFirst) {
      const isOver = newerCount >= TOMBSTONES_MAX ||
        this.#hasCome(expiryOf(batch) + TOMBSTONE_LIFE_MS);
      if (isOver) await unlessChanged(() => znodes.delete(path, -1));
      newerCount += batch.topicIds.length;
    }
  }
}

/** Ignores a conflict: the next run sees what has changed. */
async function unlessChanged(write: () => Promise<unknown>): Promise<void> {
  try {
    await write();
  } catch (error) {
    if (!isZkError(error, "NO_NODE", "BAD_VERSION", "NOT_EMPTY")) throw error;
  }
}
