// Estimates when a disk will be full, from its growth in the last hour.

const SPAN_MS = 3_600_000;
/** A shorter span is meaningless: retention frees space in steps, every five minutes. */
const SPAN_MIN_MS = 600_000;

/** Samples a disk's usage and extrapolates when it will be full. */
export class DiskTrend {
  readonly #seen: { readonly atMs: number; readonly freeBytes: number }[] = [];

  note(atMs: number, freeBytes: number): void {
    this.#seen.push({ atMs, freeBytes });
    while (this.#seen[0].atMs < atMs - SPAN_MS) this.#seen.shift();
  }

  /** By linear regression; infinite if the free space is not falling. */
  get fullInSeconds(): number {
    const seen = this.#seen;
    const last = seen.at(-1);
    if (last?.freeBytes === 0) return 0;
    if (last === undefined || last.atMs - seen[0].atMs < SPAN_MIN_MS) {
      return Infinity;
    }
    const middleMs = seen.reduce((sum, { atMs }) => sum + atMs, 0) /
      seen.length;
    let fall = 0;
    let run = 0;
    for (const { atMs, freeBytes } of seen) {
      fall += (atMs - middleMs) * (last.freeBytes - freeBytes);
      run += (atMs - middleMs) ** 2;
    }
    return fall > 0 ? Math.round(last.freeBytes * run / fall / 1000) : Infinity;
  }
}
