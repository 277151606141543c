// Among plans that move equally many replicas, finds the one that fills the disks most
// evenly: brokers with much data swap replicas with brokers with little, as long as
// that adds no move.
//
// A swap is free if both replicas are being moved anyway (they exchange targets), or if
// one moves instead of another, which then stays. If extra moves are allowed, any two
// replicas can be swapped.

import { BARRED } from "./chains.ts";
import type { Layout } from "./layout.ts";
import type { TopicShares } from "./topic_shares.ts";

/** The allowed difference between two brokers, as a fraction of the average. */
const TOLERANCE = { free: 0.02, paid: 0.1 };
/** The minimum size ratio of two replicas for a swap that costs extra moves. */
const WORTH = 1.25;
const EXCHANGES_MAX = 2000;
/** How many replicas of a broker are considered, small and large ones. */
const LOOKED_AT = 24;
/** How many of about the right size are tried for each. */
const TRIED_MAX = 8;
/** A swap that leaves this fraction of the difference is good enough. */
const GOOD = 0.05;

type Price = keyof typeof TOLERANCE;

export function spreadBytes(
  layout: Layout,
  price: Price,
  topics?: TopicShares,
): void {
  const open = layout.brokers.flatMap((_, broker) =>
    layout.isOpen[broker] ? [broker] : []
  );
  const { bytes } = layout;
  const sum = open.reduce((sum, broker) => sum + bytes[broker], 0);
  const tolerance = TOLERANCE[price] * sum / open.length;
  const replicas = new SortedReplicas(layout, price, topics);
  /** Pairs that have nothing to exchange, until one of them has changed. */
  const hopeless = new Set<number>();
  for (let count = 0; count < EXCHANGES_MAX; count++) {
    const order = open.toSorted((a, b) => bytes[b] - bytes[a] || a - b);
    const pair = firstPair(order, (heavy, light) => {
      if (bytes[heavy] - bytes[light] <= tolerance) return false;
      const key = heavy * layout.holderCount + light;
      if (hopeless.has(key)) return false;
      if (replicas.exchange(heavy, light)) return true;
      hopeless.add(key);
      return false;
    });
    if (pair === null) return;
    for (const key of hopeless) {
      const [a, b] = [
        Math.floor(key / layout.holderCount),
        key % layout.holderCount,
      ];
      if (pair.includes(a) || pair.includes(b)) hopeless.delete(key);
    }
  }
}

/** The heaviest with the lightest first. */
function firstPair(
  order: readonly number[],
  test: (heavy: number, light: number) => boolean,
): readonly [number, number] | null {
  for (let first = 0; first < order.length; first++) {
    for (let last = order.length - 1; last > first; last--) {
      if (test(order[first], order[last])) return [order[first], order[last]];
    }
  }
  return null;
}

/** Each broker's replicas, small ones first: those that it had before, and those that move to it. */
class SortedReplicas {
  readonly #layout: Layout;
  readonly #had: number[][];
  readonly #comes: number[][];
  readonly #isPaid: boolean;
  readonly #topics: TopicShares | undefined;

  constructor(layout: Layout, price: Price, topics?: TopicShares) {
    this.#topics = topics;
    this.#isPaid = price === "paid";
    this.#layout = layout;
    this.#had = layout.brokers.map(() => []);
    this.#comes = layout.brokers.map(() => []);
    const { partitions } = layout;
    const bySize = partitions.map((_, index) => index).sort((a, b) =>
      this.#sizeOf(a) - this.#sizeOf(b) || a - b
    );
    for (const index of bySize) {
      for (const broker of partitions[index].now) {
        this.#listOf(index, broker).push(index);
      }
    }
  }

  /** Exchanges the two replicas that bring two brokers closest together. */
  exchange(heavy: number, light: number): boolean {
    const { bytes } = this.#layout;
    const gap = bytes[heavy] - bytes[light];
    let best: readonly [number, number] | null = null;
    let least = gap;
    const look = (
      index: number,
      others: readonly number[],
      isLight: boolean,
    ) => {
      const size = this.#sizeOf(index);
      const wanted = isLight ? size + gap / 2 : size - gap / 2;
      const start = this.#firstOfSize(others, wanted) - TRIED_MAX / 2;
      for (let place = Math.max(0, start); place < start + TRIED_MAX; place++) {
        const other = others[place];
        if (other === undefined) return;
        const [goes, comes] = isLight ? [other, index] : [index, other];
        const left = Math.abs(
          gap - 2 * (this.#sizeOf(goes) - this.#sizeOf(comes)),
        );
        if (left >= least || !this.#may(goes, comes, heavy, light)) continue;
        least = left;
        best = [goes, comes];
      }
    };
    for (const index of someOf(this.#comes[light])) {
      if (least <= gap * GOOD) break;
      look(index, this.#comes[heavy], true);
      if (this.#layout.partitions[index].before.includes(heavy)) {
        look(index, this.#had[heavy], true);
      }
    }
    for (const index of someOf(this.#comes[heavy])) {
      if (least <= gap * GOOD) break;
      if (this.#layout.partitions[index].before.includes(light)) {
        look(index, this.#had[light], false);
      }
    }
    if (this.#isPaid) {
      // Small ones first: they cost the least to copy.
      for (const index of someOf(this.#had[light])) {
        if (least <= gap * GOOD) break;
        look(index, this.#had[heavy], true);
      }
    }
    if (best === null) return false;
    this.#pass(best[0], heavy, light);
    this.#pass(best[1], light, heavy);
    return true;
  }

  #may(goes: number, comes: number, heavy: number, light: number): boolean {
    const there = this.#layout.cost(goes, heavy, light);
    const back = this.#layout.cost(comes, light, heavy);
    if (there === BARRED || back === BARRED) return false;
    if (
      this.#topics !== undefined &&
      !(this.#topics.mayExchange(heavy, goes, comes) &&
        this.#topics.mayExchange(light, comes, goes))
    ) return false;
    // Swapping two of about the same size is not worth the data transfer.
    return there + back <= 0 ||
      this.#isPaid && this.#sizeOf(goes) >= WORTH * this.#sizeOf(comes);
  }

  #pass(index: number, from: number, to: number): void {
    const source = this.#listOf(index, from);
    source.splice(source.indexOf(index), 1);
    this.#layout.pass(index, from, to);
    const target = this.#listOf(index, to);
    target.splice(this.#firstOfSize(target, this.#sizeOf(index)), 0, index);
  }

  #listOf(index: number, broker: number): number[] {
    const isOld = this.#layout.partitions[index].before.includes(broker);
    return (isOld ? this.#had : this.#comes)[broker];
  }

  #sizeOf(index: number): number {
    return this.#layout.partitions[index].source.sizeBytes;
  }

  #firstOfSize(sorted: readonly number[], size: number): number {
    let low = 0;
    let high = sorted.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#sizeOf(sorted[middle]) < size) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** An evenly spaced sample. */
function someOf(sorted: readonly number[]): readonly number[] {
  const step = Math.max(1, sorted.length / LOOKED_AT);
  const found: number[] = [];
  for (let place = 0; place < sorted.length; place += step) {
    found.push(sorted[Math.floor(place)]);
  }
  return found;
}
