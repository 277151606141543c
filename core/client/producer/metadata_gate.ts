// Holds a producer's records while it refreshes a partition count that may be out of date.
//
// Java's producer refreshes its metadata on a thread, also while it is idle. A timer for that
// would keep a program from exiting, so kq refreshes before the next record instead.

import { SECOND_MS } from "../../platform/base/units.ts";
import { withDeadline } from "../../platform/host/deadline.ts";
import type { Clock } from "../../platform/host/host.ts";
import type { TopicWatch } from "../topic_watch.ts";

/** After this, records use the cached metadata, so that a producer still buffers during an outage. */
const WAIT_MAX_MS = 5 * SECOND_MS;
/** With a very low `metadata.max.age.ms`, each record would otherwise wait for a refresh. */
const AGE_MIN_MS = SECOND_MS;

interface MetadataGateParts {
  readonly clock: Clock;
  readonly watch: TopicWatch;
  readonly metadataMaxAgeMs: number;
  readonly blockMaxMs: number;
  /** A producer with batches refreshes in the background. */
  readonly isIdle: () => boolean;
  readonly onOpen: () => void;
}

export class MetadataGate {
  /** The refresh that records wait for, if any. It never rejects. */
  waiting: Promise<void> | null = null;
  readonly #parts: MetadataGateParts;
  /** When the last wait ended, even if its refresh failed. */
  #openedMs = -Infinity;

  constructor(parts: MetadataGateParts) {
    this.#parts = parts;
  }

  /** Begins a wait if a known topic's metadata has expired, or lacks the partition. */
  check(topic: string, partition: number = -1): void {
    const { clock, watch, blockMaxMs, isIdle, onOpen } = this.#parts;
    if (this.waiting !== null) return;
    const isExpired = isIdle() && this.#isExpired();
    if (!isExpired && partition < 0) return;
    const count = watch.topic(topic)?.partitions.length ?? 0;
    if (count === 0 || !isExpired && partition < count) return;
    const refreshed = watch.nextRefresh();
    const waitMs = Math.min(WAIT_MAX_MS, blockMaxMs / 2);
    this.waiting = withDeadline(clock, waitMs, refreshed, () => {}).then(() => {
      this.waiting = null;
      this.#openedMs = clock.monotonicMs();
      onOpen();
    });
  }

  #isExpired(): boolean {
    const { clock, watch, metadataMaxAgeMs } = this.#parts;
    const nowMs = clock.monotonicMs();
    return nowMs - watch.refreshedMs > metadataMaxAgeMs &&
      nowMs - Math.max(watch.refreshedMs, this.#openedMs) > AGE_MIN_MS;
  }
}
