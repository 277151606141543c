// Limits the total memory that a server holds for its clients.
//
// Memory is counted when it is allocated, not when it is announced. A connection waits
// if the budget is exhausted. But one waiter at a time, the elder, proceeds regardless,
// or partly received frames would deadlock.

/** Makes connections take turns when memory is scarce. */
export class MemoryBudget {
  #elder: object | null = null;
  readonly #waiting: { readonly who: object; readonly go: () => void }[] = [];
  readonly #isSpent: () => boolean;

  /** @param isSpent Whether the budget is exceeded. */
  constructor(isSpent: () => boolean) {
    this.#isSpent = isSpent;
  }

  /** `null` if `who` may take memory now; else resolves when it may. */
  turn(who: object): Promise<void> | null {
    if (!this.#isSpent() || this.#elder === who) return null;
    if (this.#elder === null) {
      this.#elder = who;
      return null;
    }
    return new Promise((go) => this.#waiting.push({ who, go }));
  }

  /** Reports that `who` has released memory or closed, so that waiters may proceed. */
  gaveBack(who: object): void {
    if (this.#elder === who) this.#elder = null;
    while (this.#waiting.length > 0) {
      if (this.#isSpent()) {
        if (this.#elder !== null) return;
        this.#elder = this.#waiting[0].who;
      }
      this.#waiting.shift()!.go();
    }
  }

  /** Releases a waiter whose connection is closing. */
  cancel(who: object): void {
    const index = this.#waiting.findIndex((waiter) => waiter.who === who);
    if (index >= 0) this.#waiting.splice(index, 1)[0].go();
    this.gaveBack(who);
  }
}
