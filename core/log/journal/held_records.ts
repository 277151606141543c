// Decides when one file of the journal is overwritten with zeros. Pure.
//
// The journal counts generations: each deletion of a record that it may hold starts a new one.
// All records of earlier generations must then leave both files within a minute. A file's next
// turn overwrites most of them anyway, so only the rest needs zeros.

/** A full file waits for its next turn this long after a deletion. With two more turns, this stays below a minute. */
const POSTPONE_MS = 10_000;

/** What gets zeros after a turn: what the turn has not overwritten, or all rounds. */
export type Erasure = "rest" | "all";

export class HeldRecords {
  /** The generation of the oldest record in the file, and of the oldest of its latest turn. */
  #oldest = Infinity;
  #oldestOfTurn = Infinity;
  /** The first deletion that is not carried out here yet, in monotonic time. */
  #deletedMs = Infinity;

  /** Whether the file's latest turn has records. */
  get hasTurnRecords(): boolean {
    return this.#oldestOfTurn !== Infinity;
  }

  holdsBefore(generation: number): boolean {
    return this.#oldest < generation;
  }

  turnStarted(): void {
    this.#oldestOfTurn = Infinity;
  }

  added(generation: number): void {
    this.#oldest = Math.min(this.#oldest, generation);
    this.#oldestOfTurn = Math.min(this.#oldestOfTurn, generation);
  }

  /** A new generation has started. */
  deleted(nowMs: number): void {
    if (this.#oldest === Infinity) return;
    this.#deletedMs = Math.min(this.#deletedMs, nowMs);
  }

  /** @param mayPostpone Whether the file has filled up, and no request waits for its erasure. */
  erasureAfterTurn(
    generation: number,
    nowMs: number,
    mayPostpone: boolean,
  ): Erasure | null {
    if (!this.holdsBefore(generation)) return null;
    if (this.#oldestOfTurn >= generation) return "rest";
    return mayPostpone && nowMs - this.#deletedMs < POSTPONE_MS ? null : "all";
  }

  /** @param generation The present one, which may have started during the erasure. */
  erased(erasure: Erasure, generation: number): void {
    if (erasure === "all") this.#oldestOfTurn = Infinity;
    this.#oldest = this.#oldestOfTurn;
    if (!this.holdsBefore(generation)) this.#deletedMs = Infinity;
  }
}
