// The results that a task's asynchronous operators have not forwarded yet.

import type { AsyncOperator } from "../operator_context.ts";

/** Collects the results of all asynchronous operators of one task. */
export class PendingResults {
  readonly #operators: AsyncOperator[] = [];
  #waiters: (() => void)[] = [];

  register(operator: AsyncOperator): void {
    this.#operators.push(operator);
  }

  /** Whether every input record that the task has taken is fully processed. */
  get isEmpty(): boolean {
    for (const { pending } of this.#operators) if (pending > 0) return false;
    return true;
  }

  /** Whether an operator holds as many records as it may. */
  get isFull(): boolean {
    return this.#operators.some(({ isFull }) => isFull);
  }

  /** Forwards the results that are there. Returns whether there were any. */
  forward(): boolean {
    let hasForwarded = false;
    for (const operator of this.#operators) {
      while (operator.forwardNext()) hasForwarded = true;
    }
    return hasForwarded;
  }

  /** Resolves when another result can be forwarded. */
  next(): Promise<void> {
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  notify(): void {
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const resolve of waiters) resolve();
  }
}
