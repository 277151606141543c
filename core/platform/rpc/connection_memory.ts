// One connection's waits for memory, and how long it may hold memory that others wait for.

import { KIB, SECOND_MS } from "../base/units.ts";
import type { MemoryBudget, MemoryWait } from "./memory_budget.ts";

/** While others wait, a client that holds memory may be silent for this long. */
export const STALL_MS = 10 * SECOND_MS;
const BYTES_PER_SECOND_MIN = 256 * KIB;

/** While others wait, the time that a client gets to send a request or to read its responses. */
export function transferMaxMs(sizeBytes: number): number {
  return STALL_MS + sizeBytes / BYTES_PER_SECOND_MIN * SECOND_MS;
}

/** A buffer that the caller must give back. After a wait, `null` if the connection has ended. */
export type Granted = Uint8Array | Promise<Uint8Array | null>;

export class MemoryWaits {
  readonly #waits: MemoryWait[] = [];

  get sizeBytes(): number {
    return this.#waits.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  request(budget: MemoryBudget, sizeBytes: number, owner: string): Granted {
    const wait = budget.request(sizeBytes, owner);
    if (wait instanceof Uint8Array) return wait;
    this.#waits.push(wait);
    return wait.buffer.finally(() =>
      this.#waits.splice(this.#waits.indexOf(wait), 1)
    );
  }

  cancel(): void {
    for (const wait of this.#waits) wait.cancel();
  }
}
