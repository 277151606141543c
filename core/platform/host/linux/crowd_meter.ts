// Decides whether requests arrive in such numbers that polling pays (`poller.ts`).

/** A wake-up through another thread costs about what polling saves on this many reads. */
const READS_PER_WAKE = 6;
/** Polling starts at this balance, in reads, and stops at 0. */
const BALANCE_MAX = 512;

export class CrowdMeter {
  #balance = 0;
  #isCrowded = false;

  get isCrowded(): boolean {
    return this.#isCrowded;
  }

  /** Counts reads that were ready together, and the wake-ups that were needed. */
  count(readCount: number, wakeCount: number): void {
    const balance = this.#balance + readCount - wakeCount * READS_PER_WAKE;
    this.#balance = Math.min(Math.max(0, balance), BALANCE_MAX);
    if (balance >= BALANCE_MAX) this.#isCrowded = true;
    else if (balance <= 0) this.#isCrowded = false;
  }

  reset(): void {
    this.count(-BALANCE_MAX, 0);
  }
}
