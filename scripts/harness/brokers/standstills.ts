// How long writes stall after each kind of broker fault: the longest time between two
// acknowledgements in a partition, from one fault to the next. Partitions that the
// affected broker led are reported separately from those that it followed.

/** An injected fault. */
interface Strike {
  /** A description of the fault. */
  readonly kind: string;
  /** The partitions that the affected brokers led. */
  readonly led: ReadonlySet<number>;
}

interface Place {
  acknowledgedMs: number;
  longestMs: number;
}

export class Standstills {
  readonly #places: readonly Place[];
  readonly #byKind = new Map<string, number[]>();
  #strike: Strike | null = null;

  constructor(partitionCount: number) {
    this.#places = Array.from({ length: partitionCount }, () => ({
      acknowledgedMs: performance.now(),
      longestMs: 0,
    }));
  }

  acknowledged(partition: number): void {
    const place = this.#places[partition];
    const nowMs = performance.now();
    place.longestMs = Math.max(place.longestMs, nowMs - place.acknowledgedMs);
    place.acknowledgedMs = nowMs;
  }

  /** Attributes the following measurements to this fault. */
  begin(strike: Strike): void {
    this.#strike = strike;
    for (const place of this.#places) place.longestMs = 0;
  }

  /** The longest pause that has ended since the last fault began. */
  get longestMs(): number {
    return Math.max(...this.#places.map(({ longestMs }) => longestMs));
  }

  /** Whether every partition has been written to since a moment. */
  isOverSince(ms: number): boolean {
    return this.#places.every(({ acknowledgedMs }) => acknowledgedMs > ms);
  }

  /** Drops a fault whose effects cannot be separated from the next one's. */
  forget(): void {
    this.#strike = null;
  }

  /** Called when the effects are over. @returns A description of how long writes stalled. */
  end(): string {
    const strike = this.#strike;
    if (strike === null) return "not counted";
    this.#strike = null;
    const nowMs = performance.now();
    const longest = new Map<string, number>();
    this.#places.forEach(({ longestMs, acknowledgedMs }, partition) => {
      const role = strike.led.has(partition) ? "led" : "others";
      const ms = Math.max(
        longestMs,
        nowMs - acknowledgedMs,
        longest.get(role) ?? 0,
      );
      longest.set(role, Math.round(ms));
    });
    for (const [role, ms] of longest) {
      const key = `${strike.kind} (${role})`;
      const all = this.#byKind.get(key);
      if (all === undefined) this.#byKind.set(key, [ms]);
      else all.push(ms);
    }
    return [...longest].map(([role, ms]) => `${role} ${ms} ms`).join(", ");
  }

  /** A line for each kind. */
  lines(): string[] {
    const lines = [...this.#byKind].map(([kind, all]) => {
      const sorted = all.toSorted((a, b) => a - b);
      const at = (part: number) =>
        String(
          sorted[Math.min(sorted.length - 1, Math.floor(part * sorted.length))],
        ).padStart(7);
      return `${kind.padEnd(44)} ${String(all.length).padStart(4)} ${at(0.5)} ${
        at(0.99)
      }`;
    });
    return [
      `${"writes stood still for ms".padEnd(44)}    n  median     p99`,
      ...lines.sort(),
    ];
  }
}
