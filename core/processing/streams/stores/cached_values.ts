// The path of a store's values, independent of its key type:
//
//   put → cache, where there is one → table and changelog → the operator that listens

import type { StoreMeters } from "../metrics/task_meters.ts";
import type { StorePlan } from "../topology/plan.ts";
import type {
  Change,
  RecordContext,
  Stamped,
  StoreContext,
} from "./store_context.ts";
import type { ChangeListener } from "./table_store.ts";
import { ValueFormat } from "./value_format.ts";
import { type CacheEntry, WriteCache } from "./write_cache.ts";

/** The layer below the cache. */
export interface Backing<K> {
  /** Whether what was read stays in the cache. */
  readonly cachesReads: boolean;
  /** The string by which the cache identifies a key. */
  idOf(key: K): string;
  bytesOf(key: K): Uint8Array;
  get(key: Uint8Array): Uint8Array | null;
  /** As `get`, including expired entries; `undefined` if the key's segment has been dropped. */
  getKept?(key: Uint8Array): Uint8Array | null | undefined;
  /** `null` deletes. */
  put(key: Uint8Array, value: Uint8Array | null): void;
}

/** A key and what the cache knows of it; `null`: deleted. */
export type Cached<K, V> = readonly [K, Stamped<V> | null];

export class CachedValues<K, V> {
  readonly format: ValueFormat<V>;
  readonly #hasTimes: boolean;
  readonly #context: StoreContext;
  readonly #backing: Backing<K>;
  readonly #meters: StoreMeters;
  readonly #cache: WriteCache<K> | null;
  #listener: ChangeListener<K, V> | null = null;
  #wantsOld = false;

  constructor(plan: StorePlan, context: StoreContext, backing: Backing<K>) {
    const { budget, changelog } = context;
    this.#hasTimes = plan.hasTimestamps;
    this.format = new ValueFormat<V>(plan.value, changelog, this.#hasTimes);
    this.#context = context;
    this.#backing = backing;
    this.#meters = context.meters.store(plan);
    this.#cache = plan.hasCache && budget.bytesMax > 0
      ? new WriteCache(budget, (entry, by) => this.#writeEntry(entry, by))
      : null;
  }

  /** As `TableStore.onChange`. */
  onChange(listener: ChangeListener<K, V>, wantsOld: boolean): boolean {
    if (this.#cache === null) return false;
    this.#listener = listener;
    this.#wantsOld = wantsOld;
    return true;
  }

  get(key: K): Stamped<V> | null {
    const backing = this.#backing;
    this.#meters.gets.count++;
    if (this.#cache === null) return this.#read(backing.bytesOf(key));
    const id = backing.idOf(key);
    const cached = this.#cache.get(id);
    this.#meters.hits!.record(cached === undefined ? 0 : 1);
    if (cached !== undefined) return this.#release(cached);
    const found = this.#read(backing.bytesOf(key));
    // An interactive query must not evict changes: there may be no open transaction.
    const isProcessing = this.#context.record.timestampMs >= 0;
    if (found !== null && backing.cachesReads && isProcessing) {
      const held = this.format.hold(found.value);
      this.#cache.put(id, key, held, found.timestampMs, null);
    }
    return found;
  }

  /** @param timestampMs The present record's time if omitted. */
  put(key: K, value: V | null, timestampMs?: number): void {
    const by = this.#context.record;
    timestampMs ??= by.timestampMs;
    this.#meters.puts.count++;
    if (this.#cache === null) {
      const stamped = value === null ? null : { value, timestampMs };
      return this.#write(this.#backing.bytesOf(key), stamped);
    }
    const held = value === null ? null : this.format.hold(value);
    this.#cache.put(this.#backing.idOf(key), key, held, timestampMs, by);
  }

  /** What the cache has between two keys, by the order of their ids. */
  *cached(from: K, to: K): IterableIterator<Cached<K, V>> {
    const backing = this.#backing;
    this.#meters.gets.count++;
    const entries = this.#cache?.range(backing.idOf(from), backing.idOf(to));
    for (const entry of entries ?? []) yield [entry.key, this.#release(entry)];
  }

  /** The changes of the wanted keys that the table does not have yet. */
  *changed(isWanted: (key: K) => boolean): IterableIterator<Cached<K, V>> {
    for (const entry of this.#cache?.changed() ?? []) {
      if (isWanted(entry.key)) yield [entry.key, this.#release(entry)];
    }
  }

  restore(changes: readonly Change[]): void {
    for (const { key, value, timestampMs } of changes) {
      this.#backing.put(key, value && this.format.wrap(value, timestampMs));
    }
  }

  flush(): void {
    this.#cache?.flush();
  }

  #release({ value, timestampMs }: CacheEntry<K>): Stamped<V> | null {
    return value === null
      ? null
      : { value: this.format.release(value), timestampMs };
  }

  /** Writes a change that the cache held back, and notifies the operator. */
  #writeEntry(entry: CacheEntry<K>, by: RecordContext): void {
    const key = this.#backing.bytesOf(entry.key);
    const stamped = this.#release(entry);
    const listener = this.#listener;
    const asksOld = listener !== null && (stamped === null || this.#wantsOld);
    const old = asksOld ? this.#readOld(key) : null;
    // Deleting what was never forwarded needs no tombstone.
    if (listener !== null && stamped === null && old === null) return;
    const present = this.#context.record;
    this.#context.record = by;
    try {
      this.#write(key, stamped);
      listener?.(entry.key, stamped, this.#wantsOld ? old ?? null : null, by);
    } finally {
      this.#context.record = present;
    }
  }

  /** The value that was last forwarded, even if it has expired; `undefined` if that is unknown. */
  #readOld(key: Uint8Array): Stamped<V> | null | undefined {
    if (this.#backing.getKept === undefined) return this.#read(key);
    const bytes = this.#backing.getKept(key);
    return bytes && this.format.unwrap(bytes);
  }

  #read(key: Uint8Array): Stamped<V> | null {
    const bytes = this.#backing.get(key);
    return bytes === null ? null : this.format.unwrap(bytes);
  }

  #write(key: Uint8Array, stamped: Stamped<V> | null): void {
    const presentMs = this.#context.record.timestampMs;
    if (stamped === null) {
      this.#backing.put(key, null);
      this.#context.log(key, null, presentMs);
      return;
    }
    const { timestampMs } = stamped;
    const value = this.format.encode(stamped.value);
    this.#backing.put(key, this.format.wrap(value, timestampMs));
    this.#context.log(key, value, this.#hasTimes ? timestampMs : presentMs);
  }
}
