// Schedules the controller's preferred leader elections.

import type { Clock } from "../../../platform/host/host.ts";
import type { ClusterImage } from "../../metadata/cluster_image.ts";
import {
  decidePreferred,
  dueBrokers,
  unbalancedBrokers,
} from "./preferred_leaders.ts";
import type { PartitionChange } from "./decide_changes.ts";

export interface BalanceSettings {
  readonly isEnabled: boolean;
  /** Between two looks at all brokers. */
  readonly everyMs: number;
  /** Of what a broker leads by preference, how much may be led by others, in percent. */
  readonly percentage: number;
}

/**
 * Decides when to move leadership back to the preferred leaders. The partitions are
 * chosen in preferred_leaders.ts.
 */
export class LeaderBalance {
  readonly #clock: Clock;
  readonly #settings: () => BalanceSettings;
  readonly #restored = new Map<number, number>();
  #lookedMs: number;

  constructor(clock: Clock, settings: () => BalanceSettings) {
    this.#clock = clock;
    this.#settings = settings;
    this.#lookedMs = clock.monotonicMs();
  }

  /** What to change now, where nothing more urgent is to be done. */
  decide(
    image: ClusterImage,
    leaving: ReadonlySet<number>,
  ): PartitionChange[] {
    const { isEnabled, everyMs, percentage } = this.#settings();
    if (!isEnabled) return [];
    const nowMs = this.#clock.monotonicMs();
    const due = dueBrokers(image, this.#restored);
    if (nowMs >= this.#lookedMs + everyMs) {
      this.#lookedMs = nowMs;
      due.push(...unbalancedBrokers(image, percentage));
    }
    for (const { id, epoch } of due) this.#restored.set(id, epoch);
    const ids = new Set(due.map(({ id }) => id));
    return ids.size === 0
      ? []
      : decidePreferred(image, ids.difference(leaving));
  }

  /** Runs a function when all brokers are to be looked at again; returns how to stop. */
  everyLook(run: () => void): () => void {
    let stop = () => {};
    const again = () => {
      stop = this.#clock.after(Math.max(1000, this.#settings().everyMs), () => {
        run();
        again();
      });
    };
    again();
    return () => stop();
  }
}
