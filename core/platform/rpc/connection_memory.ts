// One connection's waits for memory, and how long it may hold memory that others wait for.

import { KIB, SECOND_MS } from "../base/units.ts";
import type { MemoryBudget, MemoryWait } from "./memory_budget.ts";

const STALL_SECONDS = 10;
/** Low, because a saturated broker or link slows every client down. */
const BYTES_PER_SECOND_MIN = 16 * KIB;

/** A request that is arriving, or responses that are leaving. */
interface Transfer {
  readonly sizeBytes: number;
  readonly tookMs: number;
  /** Since its last visible progress. */
  readonly silentMs: number;
}

/** Whether a transfer must give up its memory to those who wait. The budget ticks once a second. */
export function isTooSlow(
  budget: MemoryBudget,
  { sizeBytes, tookMs, silentMs }: Transfer,
): boolean {
  if (sizeBytes === 0) return false;
  return tookMs / SECOND_MS >
      STALL_SECONDS + sizeBytes / BYTES_PER_SECOND_MIN ||
    Math.min(silentMs / SECOND_MS, budget.stuckTickCount) > STALL_SECONDS;
}

/** A buffer that the caller must give back. After a wait, `null` if the connection has ended. */
export type Granted = Uint8Array | Promise<Uint8Array | null>;

export class MemoryWaits {
  readonly #waits: MemoryWait[] = [];

  get sizeBytes(): number {
    return this.#waits.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  /** @param wait The result of a request to a budget. */
  add(wait: Uint8Array | MemoryWait): Granted {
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
