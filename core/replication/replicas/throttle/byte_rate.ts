// The recent throughput in bytes/s, measured over windows as in Apache Kafka.
//
// Source: Kafka documentation, `replication.quota.window.num` and
// `replication.quota.window.size.seconds`; KIP-73.

interface RateWindows {
  readonly count: number;
  readonly sizeMs: number;
}

interface Window {
  readonly startMs: number;
  byteCount: number;
}

/** Measures a byte rate over sampled time windows. */
export class ByteRate {
  #windows: Window[] = [];

  add(byteCount: number, nowMs: number, { sizeMs }: RateWindows): void {
    const last = this.#windows.at(-1);
    if (last !== undefined && nowMs < last.startMs + sizeMs) {
      last.byteCount += byteCount;
    } else this.#windows.push({ startMs: nowMs, byteCount });
  }

  /** How long traffic must pause until the rate, in bytes/s, is within a limit; 0 if it already is. */
  msUntil(limit: number, nowMs: number, windows: RateWindows): number {
    const { byteCount, elapsedMs } = this.#sum(nowMs, windows);
    const neededMs = byteCount * 1000 / limit;
    if (byteCount === 0 || neededMs <= elapsedMs) return 0;
    // The oldest window may expire earlier.
    const endMs = Math.min(neededMs, windows.count * windows.sizeMs);
    return Math.max(1, this.#windows[0].startMs + endMs - nowMs);
  }

  /** Over all unexpired windows, and at least one window. */
  #sum(nowMs: number, { count, sizeMs }: RateWindows) {
    const limitMs = nowMs - count * sizeMs;
    while (this.#windows.length > 0 && this.#windows[0].startMs <= limitMs) {
      this.#windows.shift();
    }
    let byteCount = 0;
    for (const window of this.#windows) byteCount += window.byteCount;
    const startMs = this.#windows[0]?.startMs ?? nowMs;
    return { byteCount, elapsedMs: Math.max(nowMs - startMs, sizeMs) };
  }
}
