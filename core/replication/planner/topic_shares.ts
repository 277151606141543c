// Gives new brokers their share of each topic. Otherwise the many small partitions of one topic
// could make up their whole share, and they would lead nothing of the others.

import { BARRED, type Units } from "./chains.ts";
import type { Share } from "./fair_shares.ts";
import type { Layout } from "./layout.ts";

export class TopicShares {
  readonly #layout: Layout;
  readonly #filled: readonly number[];
  readonly #shares: readonly (Share | null)[];
  readonly #topics: ReadonlyMap<string, readonly number[]>;
  readonly #openCount: number;

  /**
   * @param filled The brokers that are being filled up.
   * @param shares Each broker's share of all replicas.
   */
  constructor(
    layout: Layout,
    filled: readonly number[],
    shares: readonly (Share | null)[],
  ) {
    this.#shares = shares;
    this.#layout = layout;
    this.#filled = filled;
    this.#topics = layout.byTopic();
    this.#openCount = layout.isOpen.filter(Boolean).length;
  }

  /** Orders the targets of a replica that has to move. A broker that is being filled saves a later move. */
  compare(index: number, a: number, b: number): number {
    const counts = this.#layout.heldOfTopic(index);
    const isShort = (broker: number): number =>
      Number(this.#filled.includes(broker) && this.#surplusOf(broker) < 0);
    return isShort(b) - isShort(a) || counts[a] - counts[b];
  }

  /** Whether a broker is being filled, and stays within its share with one more replica. */
  mayFill(broker: number): boolean {
    return this.#filled.includes(broker) &&
      this.#layout.held[broker] < (this.#shares[broker]?.high ?? 0);
  }

  /** Moves only replicas that bring both brokers closer to their total shares. */
  fill(): void {
    const layout = this.#layout;
    // Each topic first gives its share, rounded down. The rest comes from topics that become more even, or stay as even.
    for (
      const [round, gap] of [[Math.floor, 2], [Math.ceil, 2], [
        Math.ceil,
        1,
      ]] as const
    ) {
      for (const indexes of this.#topics.values()) {
        const counts = layout.heldOfTopic(indexes[0]);
        const wanted = round(this.#topicShare(indexes[0]));
        for (const to of this.#filled) {
          while (
            counts[to] < wanted &&
            this.#surplusOf(to) < 0
          ) {
            if (!this.#takeOne(indexes, to, gap)) break;
          }
        }
      }
    }
  }

  /** The layout, without further copies to other brokers than those that are being filled. */
  units(): Units {
    const layout = this.#layout;
    return {
      holderCount: layout.holderCount,
      of: (broker) => layout.of(broker),
      holdersOf: (index) => layout.holdersOf(index),
      pass: (index, from, to) => layout.pass(index, from, to),
      cost: (index, from, to) => {
        const cost = layout.cost(index, from, to);
        return cost > 0 && !this.#filled.includes(to) ? BARRED : cost;
      },
    };
  }

  /** Moves a replica of a topic from a broker that has at least `gap` more of them. */
  #takeOne(indexes: readonly number[], to: number, gap: number): boolean {
    const layout = this.#layout;
    const counts = layout.heldOfTopic(indexes[0]);
    const donors = [...counts.keys()]
      .filter((broker) =>
        counts[broker] >= counts[to] + gap && this.#surplusOf(broker) > 0
      )
      .sort((a, b) =>
        counts[b] - counts[a] || this.#surplusOf(b) - this.#surplusOf(a)
      );
    for (const from of donors) {
      const index = indexes.find((each) =>
        layout.cost(each, from, to) !== BARRED
      );
      if (index === undefined) continue;
      layout.pass(index, from, to);
      return true;
    }
    return false;
  }

  #surplusOf(broker: number): number {
    const { held } = this.#layout;
    return held[broker] - (this.#shares[broker]?.low ?? held[broker]);
  }

  /** Whether a broker that exchanges a replica for another stays within its share of both topics. */
  mayExchange(broker: number, given: number, taken: number): boolean {
    const { partitions } = this.#layout;
    const { topic } = partitions[given].source;
    if (topic === partitions[taken].source.topic) return true;
    const countOf = (index: number): number =>
      this.#layout.heldOfTopic(index)[broker];
    return countOf(given) > Math.floor(this.#topicShare(given)) &&
      countOf(taken) < this.#topicShare(taken);
  }

  /** How many replicas of a partition's topic the open brokers have on average. */
  #topicShare(index: number): number {
    const layout = this.#layout;
    return layout.heldOfTopic(index).reduce(
      (sum, count, broker) => layout.isOpen[broker] ? sum + count : sum,
      0,
    ) / this.#openCount;
  }
}
