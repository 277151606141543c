// Checks periodically, in the background, for partitions that are added or removed
// while a command reads their topics.

import type { Clock } from "../../core/platform/host/host.ts";
import type { TopicPartition } from "../../core/client/metadata.ts";

/** The check interval, unless `metadata.max.age.ms` is set. */
export const LOOK_INTERVAL_MS = 5000;

export interface PartitionSource {
  /** All partitions of the topics that are read, as of now. */
  readonly list: () => Promise<readonly TopicPartition[]>;
  readonly intervalMs: number;
  /** Whether missing partitions are dropped rather than waited for. */
  readonly forgets: boolean;
}

/** The changes since the last result that was taken. */
export interface PartitionChange {
  readonly added: readonly TopicPartition[];
  readonly gone: readonly TopicPartition[];
}

export class NewPartitions {
  readonly #clock: Clock;
  readonly #source: PartitionSource;
  #known: ReadonlyMap<string, TopicPartition>;
  #change: PartitionChange | null = null;
  #isLooking = false;
  #lookAtMs: number;

  constructor(
    clock: Clock,
    source: PartitionSource,
    known: readonly TopicPartition[],
  ) {
    this.#clock = clock;
    this.#source = source;
    this.#known = byName(known);
    this.#lookAtMs = clock.monotonicMs() + source.intervalMs;
  }

  /**
   * Returns the changes found by a check, once; `null` if there are none. Starts the next
   * check when it is due.
   */
  take(): PartitionChange | null {
    const change = this.#change;
    this.#change = null;
    const isDue = this.#clock.monotonicMs() >= this.#lookAtMs;
    if (isDue && !this.#isLooking && change === null) void this.#look();
    return change;
  }

  async #look(): Promise<void> {
    this.#isLooking = true;
    try {
      const found = byName(await this.#source.list());
      const missing = (
        from: ReadonlyMap<string, TopicPartition>,
        places: ReadonlyMap<string, TopicPartition>,
      ) => [...places].filter(([key]) => !from.has(key)).map(([, p]) => p);
      const added = missing(this.#known, found);
      const gone = this.#source.forgets ? missing(found, this.#known) : [];
      this.#known = this.#source.forgets
        ? found
        : new Map([...this.#known, ...found]);
      if (added.length + gone.length > 0) this.#change = { added, gone };
    } catch {
      // The reader reports its own errors; this check is retried.
    } finally {
      this.#isLooking = false;
      this.#lookAtMs = this.#clock.monotonicMs() + this.#source.intervalMs;
    }
  }
}

function byName(
  partitions: readonly TopicPartition[],
): Map<string, TopicPartition> {
  return new Map(
    partitions.map((place) => [`${place.topic}:${place.partition}`, place]),
  );
}
