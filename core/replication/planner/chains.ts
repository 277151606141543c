// Balances a count across brokers with the cheapest changes. Units move from brokers
// with too many to brokers with too few, directly or through a chain of others, each of
// which passes on one of its own.
//
// This is a minimum-cost flow in a graph with one node per broker. Every chain is the
// cheapest available, then the shortest, so the total cost is minimal too.
//
// Source: successive shortest paths; Ahuja, Magnanti and Orlin, "Network Flows", 9.7.

/** The units that holders have, numbered from 0. */
export interface Units {
  readonly holderCount: number;
  /** A holder's units; of those with equal cost, the first ones move first. */
  of(holder: number): readonly number[];
  /** The holders that have a unit, or parts of it. */
  holdersOf(unit: number): readonly number[];
  /** The cost of moving a unit: -1, 0 or 1; `BARRED` if that is not allowed. */
  cost(unit: number, from: number, to: number): number;
  pass(unit: number, from: number, to: number): void;
}

export const BARRED = 2;
const COSTS = 3;
/** A chain that costs less wins over any that is shorter. */
const COST_WEIGHT = 1e6;

export class Chains {
  readonly #units: Units;
  /** The movable units for each pair of holders and cost; the last one is next. Some may no longer be movable. */
  readonly #offers: (number[][] | undefined)[];
  /** What each holder has, or once had. */
  readonly #held: (number[] | undefined)[];

  constructor(units: Units) {
    this.#units = units;
    this.#offers = new Array(units.holderCount ** 2);
    this.#held = new Array(units.holderCount);
  }

  /**
   * Moves units from one of `sources` to one of `sinks`, through other holders if that is
   * cheaper.
   *
   * @param sources In order of preference; likewise `sinks`.
   * @param countMax The maximum number of units for such a pair.
   * @returns The number of units moved; 0 if there is no chain.
   */
  shift(
    sources: readonly number[],
    sinks: readonly number[],
    countMax: (source: number, sink: number) => number,
  ): number {
    const { holderCount: count } = this.#units;
    const distance = new Float64Array(count).fill(Infinity);
    const before = new Int32Array(count).fill(-1);
    const hops = new Int32Array(count);
    const queue = sources.map((source, index) => {
      distance[source] = index / (count + 1);
      return source;
    });
    const isQueued = new Uint8Array(count);
    for (const source of sources) isQueued[source] = 1;
    for (let head = 0; head < queue.length; head++) {
      const from = queue[head];
      isQueued[from] = 0;
      if (hops[from] >= count) continue;
      for (let to = 0; to < count; to++) {
        if (to === from || distance[to] <= distance[from] - COST_WEIGHT) {
          continue;
        }
        const cost = this.#cheapest(from, to);
        if (cost === BARRED) continue;
        const through = distance[from] + cost * COST_WEIGHT + 1;
        if (through >= distance[to]) continue;
        distance[to] = through;
        before[to] = from;
        hops[to] = hops[from] + 1;
        if (isQueued[to] === 1) continue;
        isQueued[to] = 1;
        queue.push(to);
      }
    }
    let end = -1;
    for (const sink of sinks) {
      if (before[sink] < 0) continue;
      if (end < 0 || Math.floor(distance[sink]) < Math.floor(distance[end])) {
        end = sink;
      }
    }
    if (end < 0) return 0;
    const chain = [end];
    while (before[chain[0]] >= 0) {
      if (chain.length > count) return 0;
      chain.unshift(before[chain[0]]);
    }
    return this.#passAlong(chain, countMax(chain[0], end));
  }

  /**
   * Moves units in a cycle, or along a chain, if that lowers the total cost.
   *
   * @param mayTake Whether a holder may be the end of a chain, and so gain a unit.
   * @param mayGive Whether a holder may be the start of a chain, and so lose a unit.
   * @returns False if the cost cannot be lowered any more.
   */
  save(
    mayTake: (holder: number) => boolean,
    mayGive: (holder: number) => boolean,
  ): boolean {
    const count = this.#units.holderCount;
    // Through this extra node, a chain need not be a cycle.
    const outside = count;
    const distance = new Float64Array(count + 1);
    const before = new Int32Array(count + 1).fill(-1);
    let last = -1;
    for (let round = 0; round <= count + 1; round++) {
      last = -1;
      for (let from = 0; from <= count; from++) {
        for (let to = 0; to <= count; to++) {
          if (from === to) continue;
          const cost = from === outside
            ? mayGive(to) ? 0 : BARRED
            : to === outside
            ? mayTake(from) ? 0 : BARRED
            : this.#cheapest(from, to);
          const through = distance[from] + cost * COST_WEIGHT + 1;
          if (cost === BARRED || through >= distance[to]) continue;
          distance[to] = through;
          before[to] = from;
          last = to;
        }
      }
      if (last < 0) return false;
    }
    for (let step = 0; step <= count; step++) last = before[last];
    const ring = [last];
    while (before[ring[0]] !== last) ring.unshift(before[ring[0]]);
    const cut = ring.indexOf(outside);
    const chain = cut < 0
      ? [last, ...ring]
      : [...ring.slice(cut + 1), ...ring.slice(0, cut)];
    return this.#passAlong(chain, 1) === 1;
  }

  /**
   * The cheapest chain is still the cheapest, as long as it costs the same. Two of its
   * steps may offer the same unit, so each step chooses after the previous one has moved.
   */
  #passAlong(chain: readonly number[], countMax: number): number {
    const steps = chain.slice(1).map((to, index) => {
      const from = chain[index];
      return { from, to, cost: this.#cheapest(from, to) };
    }).reverse();
    const isOpen = ({ from, to, cost }: typeof steps[number]): boolean =>
      this.#cheapest(from, to) === cost;
    for (let count = 0; count < countMax; count++) {
      if (!steps.every(isOpen)) return count;
      const undo: [unit: number, from: number, to: number][] = [];
      for (const { from, to } of steps) {
        const cost = this.#cheapest(from, to);
        if (cost === BARRED) {
          for (const move of undo) this.#pass(...move);
          return count;
        }
        const unit = this.#offers[this.#placeOf(from, to)]![cost + 1].at(-1)!;
        this.#pass(unit, from, to);
        undo.unshift([unit, to, from]);
      }
    }
    return countMax;
  }

  #pass(unit: number, from: number, to: number): void {
    this.#units.pass(unit, from, to);
    this.#held[to]?.push(unit);
    this.#offerAgain(unit);
  }

  #placeOf(from: number, to: number): number {
    return from * this.#units.holderCount + to;
  }

  /** The lowest cost of moving any unit. */
  #cheapest(from: number, to: number): number {
    const offers = this.#offers[this.#placeOf(from, to)] ??
      this.#firstOffers(from, to);
    for (let index = 0; index < COSTS; index++) {
      const units = offers[index];
      while (units.length > 0) {
        const cost = this.#units.cost(units[units.length - 1], from, to);
        if (cost === index - 1) return cost;
        units.pop();
      }
    }
    return BARRED;
  }

  #firstOffers(from: number, to: number): number[][] {
    const offers: number[][] = [[], [], []];
    this.#offers[this.#placeOf(from, to)] = offers;
    const units = this.#held[from] ??= [...this.#units.of(from)];
    for (let index = units.length - 1; index >= 0; index--) {
      const cost = this.#units.cost(units[index], from, to);
      if (cost !== BARRED) offers[cost + 1].push(units[index]);
    }
    return offers;
  }

  /** Called when the possible moves of a unit have changed. */
  #offerAgain(unit: number): void {
    for (const from of this.#units.holdersOf(unit)) {
      for (let to = 0; to < this.#units.holderCount; to++) {
        const offers = this.#offers[this.#placeOf(from, to)];
        if (offers === undefined) continue;
        const cost = this.#units.cost(unit, from, to);
        if (cost !== BARRED) offers[cost + 1].push(unit);
      }
    }
  }
}
