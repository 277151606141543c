// Gives new brokers their share of each topic. Otherwise the many small partitions of one topic
// could make up their whole share, and they would lead nothing of the others.

import { BARRED } from "./chains.ts";
import type { Share } from "./fair_shares.ts";
import type { Layout } from "./layout.ts";

export class TopicShares {
  readonly #layout: Layout;
  readonly #filled: readonly number[];
  readonly #topics: ReadonlyMap<string, readonly number[]>;
  readonly #openCount: number;

  /** @param filled The brokers that are being filled up. */
  constructor(layout: Layout, filled: readonly number[]) {
    this.#layout = layout;
    this.#filled = filled;
    this.#topics = layout.byTopic();
    this.#openCount = layout.isOpen.filter(Boolean).length;
  }

  /** Moves only replicas that bring both brokers closer to their total `shares`. */
  fill(shares: readonly (Share | null)[]): void {
    const layout = this.#layout;
    const { held } = layout;
    const surplusOf = (broker: number): number =>
      held[broker] - (shares[broker]?.low ?? held[broker]);
    for (const indexes of this.#topics.values()) {
      const counts = held.map(() => 0);
      const holders = indexes.flatMap((index) => layout.holdersOf(index));
      for (const broker of holders) counts[broker]++;
      const wanted = Math.floor(
        holders.filter((broker) => layout.isOpen[broker]).length /
          this.#openCount,
      );
      const takeOne = (to: number): boolean => {
        const donors = [...held.keys()].filter((broker) =>
          counts[broker] > wanted && surplusOf(broker) > 0
        )
          .sort((a, b) => counts[b] - counts[a] || surplusOf(b) - surplusOf(a));
        for (const from of donors) {
          const index = indexes.find((each) =>
            layout.cost(each, from, to) !== BARRED
          );
          if (index === undefined) continue;
          layout.pass(index, from, to);
          counts[from]--;
          counts[to]++;
          return true;
        }
        return false;
      };
      for (const to of this.#filled) {
        while (counts[to] < wanted && surplusOf(to) < 0) {
          if (!takeOne(to)) break;
        }
      }
    }
  }

  /** Whether a broker that exchanges a replica for another keeps enough of its topic to lead its share. */
  mayExchange(broker: number, given: number, taken: number): boolean {
    const { partitions } = this.#layout;
    const { topic } = partitions[given].source;
    if (topic === partitions[taken].source.topic) return true;
    const indexes = this.#topics.get(topic)!;
    return indexes.filter((index) => partitions[index].now.includes(broker))
      .length >
      Math.floor(indexes.length / this.#openCount);
  }
}
