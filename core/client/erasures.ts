// How a copy of a partition, such as a backup or a state store, notices `kq topic erase`.
//
// Read the partition's erasure epoch before its records, and keep that epoch with the copy. The copy may
// have erased records if the epoch is different later, or while an erasure is in progress.

import { RETRY_BACKOFF_MS } from "../platform/base/backoff.ts";
import { sum } from "../platform/base/sum.ts";
import { sleep } from "../platform/host/host.ts";
import { exchange } from "../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../platform/wire/kafka/errors.ts";
import {
  describeErasuresRequest,
  describeErasuresResponse,
} from "../platform/wire/kafka/messages/erasure.ts";
import type { Infer } from "../platform/wire/kafka/schema.ts";
import type { Cluster } from "./cluster.ts";
import type { Span } from "./topic_lookups.ts";

const DESCRIBE = exchange(describeErasuresRequest, describeErasuresResponse);

/** How often stream applications and SQL servers look for an erasure. */
export const ERASURE_POLL_MS = 1000;

export type PartitionErasures = Infer<
  typeof describeErasuresResponse
>["partitions"][number];

/** The erasure epochs of some topics at one moment. A partition without an erasure has the epoch 0. */
export class Erasures {
  /** Only the partitions with an erasure, also those of deleted topics. */
  readonly partitions: readonly PartitionErasures[];
  readonly #byId: ReadonlyMap<string, PartitionErasures>;

  constructor(partitions: readonly PartitionErasures[]) {
    this.partitions = partitions;
    this.#byId = new Map(
      partitions.map((each) => [`${each.topicId} ${each.partition}`, each]),
    );
  }

  epochOf(topicId: string, partition: number): number {
    return this.#byId.get(`${topicId} ${partition}`)?.epoch ?? 0;
  }

  /** True until an erasure has succeeded: an interrupted one stays in progress until it is repeated. */
  isInProgress(topicId: string, partition: number): boolean {
    return this.epochOf(topicId, partition) % 2 === 1;
  }

  /** How many erasures have finished: by default in all topics, and in all their partitions. */
  finishedCount(topics?: readonly string[], partition?: number): number {
    return sum(
      this.partitions.filter((each) =>
        (topics?.includes(each.topic) ?? true) &&
        each.partition === (partition ?? each.partition)
      ).map(({ epoch }) => epoch >> 1),
    );
  }

  /**
   * The offsets at which a copy may have erased records; none if it is clean. The spans can overlap.
   *
   * @param epoch As read before the copy's records.
   */
  erasedSince(topicId: string, partition: number, epoch: number): Span[] {
    const found = this.#byId.get(`${topicId} ${partition}`);
    if (epoch === (found?.epoch ?? 0) && epoch % 2 === 0) return [];
    const spans = (found?.ranges ?? []).filter((each) => each.epoch > epoch)
      .map(({ start, end }) => ({ start, end }));
    // Either the ranges were not requested, or the cluster's metadata was restored from an older copy.
    return spans.length > 0 ? spans : [{ start: 0, end: Infinity }];
  }
}

/**
 * Reads the erasures of the topics that have or had these names. It needs Describe on them. A broker
 * without the API, such as Apache Kafka's, has recorded no erasure.
 *
 * @param options.isCached For frequent polls: the result has no offset ranges and may lag by a moment,
 * and the broker does not need the coordinator ensemble for it.
 */
export async function describeErasures(
  cluster: Cluster,
  topics: readonly string[],
  { isCached = false }: { readonly isCached?: boolean } = {},
): Promise<Erasures> {
  const { clock } = cluster.host, deadlineMs = cluster.deadline();
  for (;;) {
    const response = await cluster
      .callAny(DESCRIBE, { topics, isCached }, { deadlineMs })
      .catch((error) => {
        const isUnknown = error instanceof KafkaError &&
          error.errorName === "UNSUPPORTED_VERSION";
        if (isUnknown) return null;
        throw error;
      });
    if (response === null) return new Erasures([]);
    const { errorCode, errorMessage, partitions } = response;
    if (errorCode === ErrorCode.NONE) return new Erasures(partitions);
    if (
      errorCode !== ErrorCode.REQUEST_TIMED_OUT ||
      clock.monotonicMs() + RETRY_BACKOFF_MS >= deadlineMs
    ) throw KafkaError.ofCode(errorCode, errorMessage);
    await sleep(clock, RETRY_BACKOFF_MS);
  }
}
