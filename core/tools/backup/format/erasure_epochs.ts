// Compares the erasure epochs that a backup has stored with those of the cluster.
//
// An undeleted topic has a new id and its old log. So a partition has an epoch for each id of that log.

import type { Erasures } from "../../../client/erasures.ts";
import type { Span } from "../../../client/topic_lookups.ts";
import { isSameTopic } from "../../transfer/topic_identity.ts";

/** By topic id. An id without an entry has the epoch 0. */
export type ErasureEpochs = Readonly<Record<string, number>>;

/** The erasures that the cluster has recorded for the log of one partition. */
export class LogErasures {
  readonly epochs: ErasureEpochs;
  readonly #erasures: Erasures;
  readonly #partition: number;

  constructor(erasures: Erasures, topicId: string, partition: number) {
    this.#erasures = erasures;
    this.#partition = partition;
    this.epochs = Object.fromEntries(
      erasures.partitions.filter((each) =>
        each.partition === partition && isSameTopic(each.topicId, topicId)
      ).map((each) => [each.topicId, each.epoch]),
    );
  }

  /** Whether an erasure has begun or ended since a copy was made. */
  haveChanged(stored: ErasureEpochs = {}): boolean {
    return Object.entries(this.epochs).some(([id, epoch]) =>
      stored[id] !== epoch
    );
  }

  /** The offsets at which a copy may have erased records. Without `stored`, those of all erasures. */
  spansSince(stored: ErasureEpochs = {}): Span[] {
    return Object.keys(this.epochs).flatMap((id) =>
      this.#erasures.erasedSince(id, this.#partition, stored[id] ?? 0)
    );
  }
}

/** Whether a span has an offset from `from` to before `to`. */
export function overlaps(
  spans: readonly Span[],
  from: number,
  to: number,
): boolean {
  return spans.some(({ start, end }) =>
    Math.max(start, from) < Math.min(end, to)
  );
}
