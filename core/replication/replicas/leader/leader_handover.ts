// The leader's side of a planned leader change: it rejects writes with acks=1, and waits until
// the ISR has those that it accepted. It does the same for plain writes, which have acks=all but no
// producer id, because their retry would be a duplicate. Idempotent writes continue, because any
// successor has them before they are acknowledged.

import { type Logger, WARN } from "../../../platform/logging/logger.ts";
import { type Clock, sleep } from "../../../platform/host/host.ts";
import {
  type Handover,
  HANDOVER_VALID_MS,
} from "../../controller/election/handovers.ts";
import type { Partition } from "../partition.ts";
import type { Partitions } from "../partitions.ts";

/** How long a leader waits for its followers. */
export const CATCH_UP_MAX_MS = 5000;
/** Plain writes risk no loss, so a hanging follower delays the change only briefly. */
export const PLAIN_WRITES_MAX_MS = 1000;
/** If no new leader is announced for this long afterwards, the controller has given up. */
const RESUME_AFTER_MS = HANDOVER_VALID_MS + 3000;
const POLL_MS = 2;

interface Pause {
  readonly leaderEpoch: number;
  untilMs: number;
}

export class LeaderHandover {
  readonly #clock: Clock;
  readonly #partitions: Partitions;
  readonly #logger: Logger;
  readonly #pauses = new WeakMap<Partition, Pause>();
  #isStopping = false;

  constructor(clock: Clock, partitions: Partitions, logger: Logger) {
    this.#clock = clock;
    this.#partitions = partitions;
    this.#logger = logger;
  }

  /** Whether a partition must reject writes with acks=1, and plain writes. */
  isInProgress(partition: Partition): boolean {
    if (this.#isStopping) return true;
    const pause = this.#pauses.get(partition);
    return pause !== undefined &&
      partition.leadership.leaderEpoch <= pause.leaderEpoch &&
      this.#clock.monotonicMs() < pause.untilMs;
  }

  /** Resolves when the controller may give some partitions another leader. */
  async prepare(handovers: readonly Handover[]): Promise<void> {
    const paused = new Map<Partition, Pause>();
    for (const { topic, index, leaderEpoch } of handovers) {
      const partition = this.#partitions.find(topic, index);
      if (!partition || partition.leadership.leaderEpoch > leaderEpoch) {
        continue;
      }
      const pause = { leaderEpoch, untilMs: Infinity };
      paused.set(partition, pause);
      this.#pauses.set(partition, pause);
    }
    await this.#awaitFollowers([...paused.keys()]);
    const untilMs = this.#clock.monotonicMs() + RESUME_AFTER_MS;
    for (const pause of paused.values()) pause.untilMs = untilMs;
  }

  /** The same for all partitions, until the broker has stopped. */
  prepareShutdown(): Promise<void> {
    this.#isStopping = true;
    return this.#awaitFollowers([...this.#partitions]);
  }

  async #awaitFollowers(partitions: readonly Partition[]): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    for (;;) {
      const waitedMs = this.#clock.monotonicMs() - startMs;
      partitions = partitions.filter((each) =>
        each.hasUnreplicatedAcks ||
        waitedMs < PLAIN_WRITES_MAX_MS && each.acks.hasPendingPlainWrites
      );
      if (partitions.length === 0) return;
      if (waitedMs >= CATCH_UP_MAX_MS) break;
      await sleep(this.#clock, POLL_MS);
    }
    for (const { topic, partition } of partitions) {
      this.#logger(
        `The ISR of ${topic}-${partition} has not caught up within ${CATCH_UP_MAX_MS} ms; ` +
          "its next leader may lack records that were written with acks=1",
        WARN,
      );
    }
  }
}
