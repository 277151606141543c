// Schedules the controller's preferred leader elections.

import type { Clock } from "../../../platform/host/host.ts";
import type { ClusterImage } from "../../metadata/cluster_image.ts";
import {
  decideDemotions,
  decidePreferred,
  dueBrokers,
  unbalancedBrokers,
} from "./preferred_leaders.ts";
import type { PartitionChange } from "./decide_changes.ts";
import { brokersInMaintenance } from "../../metadata/maintenance.ts";

export interface BalanceSettings {
  readonly isEnabled: boolean;
  /** The interval between two checks of all brokers. */
  readonly everyMs: number;
  /** The percentage of a broker's preferred partitions that other brokers may lead. */
  readonly percentage: number;
}

/**
 * Decides when to move leadership back to the preferred leaders, or off brokers in
 * maintenance. The partitions are chosen in preferred_leaders.ts.
 */
export class LeaderBalance {
  readonly #clock: Clock;
  readonly #settings: () => BalanceSettings;
  readonly #restored = new Map<number, number>();
  /** Brokers that are due, and wait for the current leaders to hand over. */
  #waiting = new Set<number>();
  #lookedMs: number;

  constructor(clock: Clock, settings: () => BalanceSettings) {
    this.#clock = clock;
    this.#settings = settings;
    this.#lookedMs = clock.monotonicMs();
  }

  /** The changes to make now, if nothing more urgent is pending. */
  decide(
    image: ClusterImage,
    fenced: ReadonlySet<number>,
    { demoted = new Set(), isReady = () => true, isAllowed = () => true }: {
      /** Brokers with a faulty link. */
      readonly demoted?: ReadonlySet<number>;
      readonly isReady?: (change: PartitionChange) => boolean;
      readonly isAllowed?: (change: PartitionChange) => boolean;
    } = {},
  ): PartitionChange[] {
    const { isEnabled, everyMs, percentage } = this.#settings();
    const maintenance = brokersInMaintenance(image).union(demoted);
    const direct = decideDemotions(image, maintenance, fenced);
    // The other end of a cut link can catch up only from a third broker, which may be in maintenance.
    const demotions =
      (direct.length > 0 ? direct : decideDemotions(image, demoted, fenced))
        .filter(isAllowed).filter(isReady);
    if (demotions.length > 0 || !isEnabled) return demotions;
    const nowMs = this.#clock.monotonicMs();
    const due = dueBrokers(image, this.#restored);
    if (nowMs >= this.#lookedMs + everyMs) {
      this.#lookedMs = nowMs;
      due.push(...unbalancedBrokers(image, percentage));
    }
    for (const { id, epoch } of due) this.#restored.set(id, epoch);
    // They are due again when their maintenance ends.
    for (const id of maintenance) this.#restored.delete(id);
    const ids = new Set(due.map(({ id }) => id))
      .union(this.#waiting.intersection(image.brokers)).difference(fenced)
      .difference(maintenance);
    const { ready = [], waiting = [] } = Object.groupBy(
      ids.size === 0 ? [] : decidePreferred(image, ids).filter(isAllowed),
      (change) => isReady(change) ? "ready" : "waiting",
    );
    // A write fails if the image is stale, so a broker waits until an image shows its changes.
    this.#waiting = new Set([
      ...waiting,
      ...ready.filter(({ state }) => this.#waiting.has(state.leader)),
    ].map(({ state }) => state.leader));
    return ready;
  }

  /** Runs a function at each periodic check of all brokers; returns a function that stops it. */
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
