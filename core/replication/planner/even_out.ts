// Brings each broker's load within its fair share, using the cheapest chains.

import { Chains, type Units } from "./chains.ts";
import type { Share } from "./fair_shares.ts";

/**
 * @param held How many units each broker has; updated by `units.pass`.
 * @param shares `null` for brokers that neither give nor take.
 * @param filled The brokers to fill up; `null` for all, in which case overloaded ones are
 * also relieved.
 */
export function evenOut(
  units: Units,
  held: readonly number[],
  shares: readonly (Share | null)[],
  filled: readonly number[] | null = null,
): void {
  const chains = new Chains(units);
  const above = (bound: keyof Share) =>
    sorted(shares, (share, broker) => held[broker] - share[bound]);
  const below = (bound: keyof Share) =>
    sorted(shares, (share, broker) => share[bound] - held[broker])
      .filter((broker) => filled === null || filled.includes(broker));
  // Brokers with far too many give to those with far too few, before others are
  // considered.
  const phases: (readonly [keyof Share, keyof Share])[] = filled === null
    ? [["high", "low"], ["high", "high"], ["low", "low"]]
    : [["low", "low"]];
  for (const [most, least] of phases) {
    for (;;) {
      const sources = above(most);
      const sinks = below(least);
      if (sources.length === 0 || sinks.length === 0) break;
      const count = chains.shift(
        sources,
        sinks,
        (source, sink) =>
          Math.min(
            held[source] - shares[source]![most],
            shares[sink]![least] - held[sink],
          ),
      );
      if (count === 0) break;
    }
  }
  if (filled !== null) return;
  const bound = (holder: number, bound: keyof Share) =>
    shares[holder]?.[bound] ?? held[holder];
  for (let count = 0; count < SAVED_MAX; count++) {
    const hasSaved = chains.save(
      (holder) => held[holder] < bound(holder, "high"),
      (holder) => held[holder] > bound(holder, "low"),
    );
    if (!hasSaved) return;
  }
}

/**
 * For shares that `evenOut` cannot reach: moves units until no chain leads to a broker with at least two fewer.
 *
 * @param held As for `evenOut`.
 */
export function level(
  units: Units,
  held: readonly number[],
  brokers: readonly number[],
): void {
  for (let hasMoved = true; hasMoved;) {
    hasMoved = false;
    const chains = new Chains(units);
    for (const source of brokers.toSorted((a, b) => held[b] - held[a])) {
      for (;;) {
        const sinks = brokers.filter((sink) => held[sink] < held[source] - 1)
          .sort((a, b) => held[a] - held[b]);
        if (
          sinks.length === 0 || chains.shift([source], sinks, () => 1) === 0
        ) break;
        hasMoved = true;
      }
    }
  }
}

/** There is little to save: the placement before the chains was nearly the cheapest. */
const SAVED_MAX = 500;

/** The brokers that are outside their share, the furthest first. */
function sorted(
  shares: readonly (Share | null)[],
  out: (share: Share, broker: number) => number,
): number[] {
  const found: (readonly [broker: number, by: number])[] = [];
  shares.forEach((share, broker) => {
    const by = share === null ? 0 : out(share, broker);
    if (by > 0) found.push([broker, by]);
  });
  return found.sort(([a, byA], [b, byB]) => byB - byA || a - b)
    .map(([broker]) => broker);
}
