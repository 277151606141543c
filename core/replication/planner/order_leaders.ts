// Chooses the preferred leaders, the first replica of each list. Reordering moves no
// data, so leaders are spread evenly, with as few changes as possible.

import { BARRED, type Units } from "./chains.ts";
import { evenOut } from "./even_out.ts";
import type { Share } from "./fair_shares.ts";
import type { Layout } from "./layout.ts";

/**
 * Orders the replicas of partitions.
 *
 * @param indexes The partitions that may be reordered.
 * @param balanced The brokers that may replace a preferred leader that keeps its replica.
 */
export function orderLeaders(
  layout: Layout,
  indexes: readonly number[],
  balanced: readonly number[],
): void {
  const { partitions } = layout;
  /** By partition; -1 if the order stays. */
  const leaders = new Int32Array(partitions.length).fill(-1);
  const led = layout.brokers.map(() => 0);
  for (const partition of partitions) {
    const { before, now } = partition;
    led[before[0]]++;
    // The remaining replicas keep their order, even if the planner moved one away and back.
    partition.now = [
      ...before.filter((broker) => now.includes(broker)),
      ...now.filter((broker) => !before.includes(broker)),
    ];
  }
  const followers = new Set(partitions.flatMap(({ before }) => before));
  // A broker that has replicas and is the preferred leader of none may have been demoted.
  const reluctance = layout.brokers.map(({ isInMaintenance }, broker) =>
    isInMaintenance ? 2 : Number(
      led[broker] === 0 && followers.has(broker) &&
        !balanced.includes(broker),
    )
  );
  /** By partition: the replicas that may become its preferred leader. */
  const eligible: (readonly number[])[] = partitions.map(() => []);
  for (const index of indexes) {
    const { before, now, source } = partitions[index];
    const least = Math.min(...now.map((broker) => reluctance[broker]));
    eligible[index] = now.filter((broker) =>
      broker === before[0] ||
      reluctance[broker] === least &&
        (!now.includes(before[0]) || balanced.includes(broker))
    );
    const inSync = eligible[index].find((broker) =>
      source.isr.includes(layout.brokers[broker].id)
    );
    const leader = now.includes(before[0])
      ? before[0]
      : inSync ?? eligible[index][0];
    led[before[0]]--;
    led[leader]++;
    leaders[index] = leader;
  }
  const units = new Leaders(layout, leaders, led, eligible);
  evenOut(units, led, leaderShares(layout, led));
  for (const index of indexes) {
    const { now } = partitions[index];
    const leader = leaders[index];
    if (now[0] === leader) continue;
    partitions[index].now = [
      leader,
      ...now.filter((broker) => broker !== leader),
    ];
  }
}

/** An equal share for all live brokers that hold replicas. */
function leaderShares(
  { isOpen, held, brokers }: Layout,
  led: readonly number[],
): (Share | null)[] {
  const takes = isOpen.map((open, broker) =>
    open && held[broker] > 0 && !brokers[broker].isInMaintenance
  );
  const count = takes.filter((each) => each).length;
  const sum = led.reduce(
    (sum, each, broker) => takes[broker] ? sum + each : sum,
    0,
  );
  const share = { low: Math.floor(sum / count), high: Math.ceil(sum / count) };
  return takes.map((each) => each ? share : null);
}

class Leaders implements Units {
  readonly #layout: Layout;
  readonly #leaders: Int32Array;
  readonly #led: number[];
  readonly #eligible: readonly (readonly number[])[];

  constructor(
    layout: Layout,
    leaders: Int32Array,
    led: number[],
    eligible: readonly (readonly number[])[],
  ) {
    this.#eligible = eligible;
    this.#layout = layout;
    this.#leaders = leaders;
    this.#led = led;
  }

  get holderCount(): number {
    return this.#layout.holderCount;
  }

  of(broker: number): readonly number[] {
    const found: number[] = [];
    this.#leaders.forEach((leader, index) => {
      if (leader === broker) found.push(index);
    });
    return found;
  }

  holdersOf(index: number): readonly number[] {
    return [this.#leaders[index]];
  }

  cost(index: number, from: number, to: number): number {
    const { before } = this.#layout.partitions[index];
    if (this.#leaders[index] !== from || !this.#eligible[index].includes(to)) {
      return BARRED;
    }
    return Number(to !== before[0]) - Number(from !== before[0]);
  }

  pass(index: number, from: number, to: number): void {
    this.#leaders[index] = to;
    this.#led[from]--;
    this.#led[to]++;
  }
}
