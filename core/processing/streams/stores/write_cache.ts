// A store's write cache: updates that wait for the next commit, and recently read
// entries.
//
// Only the last update of a key is written and forwarded downstream, in the order of
// those last updates. The least recently used entry is evicted when a task's caches
// together hold too much; evicting a dirty entry flushes all other dirty entries too.
//
// Both orders are numbers in the entries, sorted when they are needed, and a change is
// copied into its entry: a record then touches one object, and leaves nothing for the
// garbage collector to keep.
//
// Source: KIP-63; Kafka Streams developer guide, "Memory management".

import { NO_HEADERS } from "../../../platform/record/record.ts";
import type { RecordHeader } from "../message.ts";
import { RecentEntries } from "./recent_entries.ts";
import { SortedMap } from "./sorted_map.ts";
import type { CacheBudget, RecordContext } from "./store_context.ts";

/** For an entry's time and its record's context: about what Kafka Streams counts. */
const ENTRY_OVERHEAD_BYTES = 104;
const NUMBER_BYTES = 8;
const UNCHANGED = 0;
const LOW_SPAN = 2 ** 30;

/** What is known of a key. */
export interface CacheEntry<K> {
  readonly key: K;
  /** As returned by `ValueFormat.hold`; `null` if it was deleted. */
  readonly value: unknown;
  readonly timestampMs: number;
}

class Entry<K> implements CacheEntry<K> {
  value: unknown = null;
  sizeBytes = 0;
  /** The cache's ticks of its last use and change. */
  usedAt = 0;
  changedAt = UNCHANGED;
  #topic: string | null = null;
  #partition = -1;
  #offset = -1;
  /** Each time is split into two small integers: a large number would be boxed on the heap. */
  #timeHigh = 0;
  #timeLow = 0;
  #recordHigh = 0;
  #recordLow = 0;
  #headers: readonly RecordHeader[] = NO_HEADERS;

  constructor(readonly id: string, readonly key: K) {}

  get timestampMs(): number {
    return this.#timeHigh * LOW_SPAN + this.#timeLow;
  }

  set timestampMs(ms: number) {
    this.#timeHigh = small(Math.floor(ms / LOW_SPAN));
    this.#timeLow = small(ms - this.#timeHigh * LOW_SPAN);
  }

  change(tick: number, by: RecordContext): void {
    this.changedAt = tick;
    this.#topic = by.topic;
    this.#partition = by.partition;
    this.#offset = small(by.offset);
    this.#recordHigh = small(Math.floor(by.timestampMs / LOW_SPAN));
    this.#recordLow = small(by.timestampMs - this.#recordHigh * LOW_SPAN);
    this.#headers = by.headers;
  }

  /** Marks the entry as written. @returns The record that changed it last. */
  settle(): RecordContext {
    const headers = this.#headers;
    this.changedAt = UNCHANGED;
    this.#headers = NO_HEADERS;
    return {
      topic: this.#topic,
      partition: this.#partition,
      offset: this.#offset,
      timestampMs: this.#recordHigh * LOW_SPAN + this.#recordLow,
      headers,
    };
  }
}

/** The same number, as a machine integer if it fits one. */
function small(value: number): number {
  return (value | 0) === value ? value | 0 : value;
}

/** Writes a change; `by` is the record that was the last to change it. */
export type CacheWriter<K> = (entry: CacheEntry<K>, by: RecordContext) => void;

/** The cache of one store. */
export class WriteCache<K> {
  readonly #budget: CacheBudget;
  readonly #write: CacheWriter<K>;
  readonly #entries = new SortedMap<Entry<K>>();
  readonly #recent = new RecentEntries<Entry<K>>();
  #tick = 0;
  /** The most recently used entry is often requested again at once. */
  #last: Entry<K> | undefined;
  #changed: Entry<K>[] = [];
  /** All entries as of a tick, the least recently used last. */
  #byUse: Entry<K>[] = [];
  #sortedAt = 0;
  #isFlushing = false;

  constructor(budget: CacheBudget, write: CacheWriter<K>) {
    this.#budget = budget;
    this.#write = write;
  }

  get(id: string): CacheEntry<K> | undefined {
    const entry = this.#last = this.#find(id);
    if (entry !== undefined) entry.usedAt = ++this.#tick;
    return entry;
  }

  /**
   * Sets the value of a key.
   *
   * @param by The record that changed it; `null` if the value was read from the store.
   */
  put(
    id: string,
    key: K,
    value: unknown,
    timestampMs: number,
    by: RecordContext | null,
  ): void {
    let entry = this.#last?.id === id ? this.#last : this.#find(id);
    if (entry === undefined) this.#entries.set(id, entry = new Entry(id, key));
    const isLong = typeof value === "string" || value instanceof Uint8Array;
    const sizeBytes = ENTRY_OVERHEAD_BYTES + id.length +
      (isLong ? value.length : NUMBER_BYTES);
    this.#budget.bytes += sizeBytes - entry.sizeBytes;
    entry.sizeBytes = sizeBytes;
    entry.value = value;
    entry.timestampMs = timestampMs;
    entry.usedAt = ++this.#tick;
    if (by !== null) {
      if (entry.changedAt === UNCHANGED) this.#changed.push(entry);
      entry.change(this.#tick, by);
    }
    if (this.#budget.bytes > this.#budget.bytesMax) this.#trim();
  }

  /** Entries in the order of their ids, both ends included. */
  range(from: string, to: string): IterableIterator<CacheEntry<K>> {
    return this.#entries.range({ from, to });
  }

  /** The entries that the store may not have yet. */
  changed(): readonly CacheEntry<K>[] {
    return [...new Set(this.#changed)];
  }

  /** Writes all changes. */
  flush(): void {
    this.#flush();
    this.#trim();
  }

  #find(id: string): Entry<K> | undefined {
    const recent = this.#recent.get(id);
    if (recent !== undefined) return recent;
    const entry = this.#entries.get(id);
    if (entry !== undefined) this.#recent.add(entry, this.#entries.size);
    return entry;
  }

  #trim(): void {
    // Downstream operators may read this store while it flushes.
    if (this.#isFlushing) return;
    while (
      this.#budget.bytes > this.#budget.bytesMax && this.#entries.size > 0
    ) {
      const entry = this.#longestUnused();
      if (entry.changedAt !== UNCHANGED) this.#flush(entry);
      if (entry.changedAt === UNCHANGED) this.#remove(entry);
    }
  }

  #longestUnused(): Entry<K> {
    for (;;) {
      const entry = this.#byUse.pop();
      if (entry === undefined) {
        this.#byUse = [...this.#entries.values()].sort((a, b) =>
          b.usedAt - a.usedAt
        );
        this.#sortedAt = this.#tick;
      } else if (entry.usedAt <= this.#sortedAt) return entry;
    }
  }

  /** @param first An entry that must be evicted. */
  #flush(first?: Entry<K>): void {
    if (first !== undefined) first.changedAt = -1;
    const changes = [...this.#changed].sort((a, b) =>
      a.changedAt - b.changedAt
    );
    this.#isFlushing = true;
    try {
      for (const entry of changes) this.#write(entry, entry.settle());
    } finally {
      this.#isFlushing = false;
    }
    this.#changed = this.#changed.slice(changes.length);
    for (const entry of changes) {
      if (entry.value === null && entry.changedAt === UNCHANGED) {
        this.#remove(entry);
      }
    }
  }

  #remove(entry: Entry<K>): void {
    if (entry.sizeBytes === 0) return;
    if (entry === this.#last) this.#last = undefined;
    this.#entries.delete(entry.id);
    this.#recent.delete(entry.id);
    this.#budget.bytes -= entry.sizeBytes;
    entry.sizeBytes = 0;
  }
}
