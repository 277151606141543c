// The most recently committed transactions, as bytes, for catching up a server that was
// briefly offline.
//
// It is bounded by count and by size; a server that needs more gets a snapshot of the
// whole tree.

import type { Proposal } from "./proposal.ts";

/** A bounded buffer of the most recently committed transactions. */
export class History {
  readonly #countMax: number;
  readonly #bytesMax: number;
  /** Full or still empty; dropped when `#newer` is full too. */
  #older: Proposal[] = [];
  #newer: Proposal[] = [];
  #newerBytes = 0;
  /** The last transaction before those that are kept. */
  #before: bigint;

  /** @param options The minimum to keep; up to twice that is kept. A `countMax` of 0 keeps none. */
  constructor(
    options: { readonly countMax: number; readonly bytesMax: number },
    lastZxid: bigint,
  ) {
    this.#countMax = options.countMax;
    this.#bytesMax = options.bytesMax;
    this.#before = lastZxid;
  }

  /** The last transaction, kept or not. */
  get lastZxid(): bigint {
    const last = this.#newer.at(-1) ?? this.#older.at(-1);
    return last?.context.zxid ?? this.#before;
  }

  add(proposal: Proposal): void {
    if (this.#countMax === 0) {
      this.#before = proposal.context.zxid;
      return;
    }
    this.#newer.push(proposal);
    this.#newerBytes += proposal.bytes.length;
    if (
      this.#newer.length < this.#countMax && this.#newerBytes < this.#bytesMax
    ) return;
    this.#before = this.#older.at(-1)?.context.zxid ?? this.#before;
    this.#older = this.#newer;
    this.#newer = [];
    this.#newerBytes = 0;
  }

  /** Clears the history and restarts it after a transaction. */
  reset(lastZxid: bigint): void {
    this.#older = [];
    this.#newer = [];
    this.#newerBytes = 0;
    this.#before = lastZxid;
  }

  /**
   * The transactions that a server lacks if its last one is `zxid`.
   *
   * @returns The last common transaction, and all after it; `null` if that is not known.
   */
  since(
    zxid: bigint,
  ):
    | { readonly commonZxid: bigint; readonly proposals: readonly Proposal[] }
    | null {
    if (zxid < this.#before) return null;
    const kept = [...this.#older, ...this.#newer];
    // Find the last transaction that is not after the zxid.
    let low = 0;
    let high = kept.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (kept[middle].context.zxid <= zxid) low = middle + 1;
      else high = middle;
    }
    const commonZxid = low === 0 ? this.#before : kept[low - 1].context.zxid;
    return { commonZxid, proposals: kept.slice(low) };
  }
}
