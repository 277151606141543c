// Stores the `ErasureHistory` of each partition in a znode `/kq/erasures/TOPIC_ID-PARTITION`.
// The znode outlives its topic, because backups of that topic may still have the erased records.

import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import { ignore } from "../../../platform/base/ignore.ts";
import type { ZnodeClient } from "../../../platform/coordination/znode_client.ts";
import { withDeadline } from "../../../platform/host/deadline.ts";
import type { Clock } from "../../../platform/host/host.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { isZkError, ZkError } from "../../../platform/wire/zookeeper/errors.ts";
import {
  createIfMissing,
  find,
} from "../../../replication/controller/metadata_recovery/history.ts";
import { ERASURES } from "../../../replication/controller/metadata_recovery/snapshot.ts";
import { KQ_ROOT } from "../../../replication/metadata/tombstones.ts";
import { ZnodeCache } from "../../../replication/metadata/znode_cache.ts";
import { encodeJson } from "../../../replication/metadata/znode_layout.ts";
import { type ErasureHistory, NO_ERASURES } from "./erasure_history.ts";

const TIMEOUT_MS = 5000;

export interface ErasedPartition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
}

type Entry = ErasedPartition & ErasureHistory;

export class ErasureLedger {
  readonly #znodes: ZnodeClient;
  readonly #clock: Clock;
  readonly #cache: ZnodeCache;
  readonly #unsubscribe: () => void;
  /** By topic name; `null` until the znodes have been read. */
  #entries: ReadonlyMap<string, Entry[]> | null = null;
  #parsedChangeCount = -1;

  constructor(znodes: ZnodeClient, clock: Clock) {
    this.#znodes = znodes;
    this.#clock = clock;
    // A read fails only with the connection, whose return starts the next read.
    const update = (): void => void this.#refresh().catch(ignore);
    this.#cache = new ZnodeCache(
      znodes,
      [{ path: ERASURES, depth: 1 }],
      update,
    );
    this.#unsubscribe = znodes.onState((state) => {
      if (state === "connected") update();
    });
    update();
  }

  stop(): void {
    this.#unsubscribe();
  }

  /**
   * The partitions with an erasure, of the topics that have or had these names.
   *
   * @param isCached Whether this broker's copy will do, which also serves while the ensemble is down.
   * @throws {KafkaError} REQUEST_TIMED_OUT.
   */
  async list(topics: readonly string[], isCached: boolean): Promise<Entry[]> {
    if (!isCached || this.#entries === null) {
      await this.#limited(this.#znodes.sync().then(() => this.#refresh()));
    }
    return [...new Set(topics)]
      .flatMap((topic) => this.#entries!.get(topic) ?? []);
  }

  /** Durably replaces a partition's history. @throws {KafkaError} REQUEST_TIMED_OUT. */
  change(
    partition: ErasedPartition,
    next: (history: ErasureHistory) => ErasureHistory,
  ): Promise<void> {
    return this.#limited(this.#change(partition, next));
  }

  async #change(
    partition: ErasedPartition,
    next: (history: ErasureHistory) => ErasureHistory,
  ): Promise<void> {
    const znodes = this.#znodes;
    const path = `${ERASURES}/${partition.topicId}-${partition.partition}`;
    for (;;) {
      await znodes.sync();
      const found = await find(znodes, path);
      const before = found === null
        ? NO_ERASURES
        : decode(decodeUtf8(found.data));
      const after = next(before);
      if (after === before) return;
      const data = encode({ ...after, ...partition });
      try {
        if (found !== null) await znodes.set(path, data, found.stat.version);
        else {
          await createIfMissing(znodes, KQ_ROOT);
          await createIfMissing(znodes, ERASURES);
          await znodes.create(path, data, "persistent");
        }
        return;
      } catch (error) {
        const isRace = isZkError(error, "BAD_VERSION") ||
          isZkError(error, "NODE_EXISTS");
        if (!isRace) throw error;
      }
    }
  }

  async #refresh(): Promise<void> {
    const cache = this.#cache;
    await cache.refresh();
    if (cache.changeCount === this.#parsedChangeCount) return;
    this.#parsedChangeCount = cache.changeCount;
    this.#entries = Map.groupBy(
      [...cache.nodes]
        .flatMap(([path, { text }]) => path === ERASURES ? [] : [decode(text)]),
      ({ topic }) => topic,
    );
  }

  async #limited(work: Promise<void>): Promise<void> {
    const fail = (reason: string): never => {
      throw new KafkaError(
        "REQUEST_TIMED_OUT",
        `cannot reach the record of erasures in the coordinator ensemble: ${reason}`,
      );
    };
    try {
      await withDeadline(
        this.#clock,
        TIMEOUT_MS,
        work,
        () => fail(`no response within ${TIMEOUT_MS} ms`),
      );
    } catch (error) {
      if (!(error instanceof ZkError)) throw error;
      fail(error.message);
    }
  }
}

function encode(entry: Entry): Uint8Array {
  const { topic, topicId, partition, epoch, brokerIds, erasures } = entry;
  return encodeJson({
    version: 1,
    topic,
    topic_id: topicId,
    partition,
    epoch,
    brokers: brokerIds,
    erasures,
  });
}

function decode(text: string): Entry {
  const { topic, topic_id, partition, epoch, brokers, erasures } = JSON
    .parse(text);
  return {
    topic,
    topicId: topic_id,
    partition,
    epoch,
    brokerIds: brokers,
    erasures,
  };
}
