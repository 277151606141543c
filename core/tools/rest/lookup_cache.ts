// Caches lookups for a short time. Concurrent requests share one lookup, and during an outage
// they continue with the last known value.

import { KIB, MIB, MINUTE_MS, SECOND_MS } from "../../platform/base/units.ts";
import { withDeadline } from "../../platform/host/deadline.ts";
import type { Clock } from "../../platform/host/host.ts";
import { restErrorOf } from "./rest_error.ts";

/** How long a request waits for a lookup if an older value is known. */
const WAIT_MS = SECOND_MS;
/** After a lookup that failed or took too long, the older value is used for this long. */
const OUTAGE_MS = 5 * SECOND_MS;
const UNUSED_MS = 10 * MINUTE_MS;
/** An entry counts as its key and `ENTRY_BYTES`. */
const CAPACITY_BYTES = 8 * MIB;
const ENTRY_BYTES = 4 * KIB;

interface Entry<T> {
  value: T | undefined;
  freshUntilMs: number;
  loading: Promise<T> | null;
}

export class LookupCache<T> {
  /** The entry with the oldest lookup is first. */
  readonly #entries = new Map<string, Entry<T>>();
  #sizeBytes = 0;

  constructor(
    private readonly clock: Clock,
    private readonly freshMs: number,
  ) {}

  get(key: string, load: (known: T | undefined) => Promise<T>): T | Promise<T> {
    const entry = this.#entries.get(key) ??
      { value: undefined, freshUntilMs: -Infinity, loading: null };
    const { value } = entry;
    if (this.clock.monotonicMs() < entry.freshUntilMs) return value!;
    const loading = entry.loading ??= this.#load(key, entry, load);
    if (value === undefined) return loading;
    return withDeadline(this.clock, WAIT_MS, loading, () => this.#keep(entry));
  }

  has(key: string): boolean {
    return this.#entries.has(key);
  }

  /** Makes the next `get` repeat the lookup. */
  expire(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    entry.freshUntilMs = Math.min(entry.freshUntilMs, this.clock.monotonicMs());
  }

  #load(
    key: string,
    entry: Entry<T>,
    load: (known: T | undefined) => Promise<T>,
  ): Promise<T> {
    this.#delete(key);
    const unusedMs = this.clock.monotonicMs() - UNUSED_MS;
    for (const [oldest, { freshUntilMs, loading }] of this.#entries) {
      const isUsed = loading !== null || freshUntilMs > unusedMs;
      if (isUsed && this.#sizeBytes < CAPACITY_BYTES) break;
      this.#delete(oldest);
    }
    this.#entries.set(key, entry);
    this.#sizeBytes += key.length + ENTRY_BYTES;
    return load(entry.value).then((value) => {
      entry.freshUntilMs = this.clock.monotonicMs() + this.freshMs;
      return entry.value = value;
    }, (error) => {
      if (entry.value !== undefined && restErrorOf(error).isRetriable) {
        return this.#keep(entry);
      }
      this.#delete(key);
      throw error;
    }).finally(() => entry.loading = null);
  }

  #keep(entry: Entry<T>): T {
    entry.freshUntilMs = this.clock.monotonicMs() + OUTAGE_MS;
    return entry.value!;
  }

  #delete(key: string): void {
    if (this.#entries.delete(key)) this.#sizeBytes -= key.length + ENTRY_BYTES;
  }
}
