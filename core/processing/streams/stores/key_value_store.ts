// One value for each key: the state of tables and of processors.

import { compareBytes, decodeLatin1 } from "../../../platform/base/bytes.ts";
import type { Serde } from "../serde.ts";
import type { StorePlan } from "../topology/plan.ts";
import type { ByteTable } from "./byte_table.ts";
import { CachedValues } from "./cached_values.ts";
import { mergeChanges, type SortedEntry } from "./merge_changes.ts";
import type { Change, Stamped, StoreContext } from "./store_context.ts";
import type * as api from "./store_api.ts";
import type { ChangeListener, TableStore } from "./table_store.ts";

/** The store of a key's latest value. */
export class KeyValueStore<K, V>
  implements TableStore<K, V>, api.KeyValueStore<K, V> {
  readonly isVersioned = false;
  readonly #context: StoreContext;
  readonly #key: Serde<K>;
  readonly #table: ByteTable;
  readonly #values: CachedValues<K, V>;

  constructor(plan: StorePlan, context: StoreContext) {
    const table = context.tables.open(plan.name);
    this.#context = context;
    this.#key = plan.key;
    this.#table = table;
    this.#values = new CachedValues(plan, context, {
      cachesReads: true,
      idOf: (key) =>
        this.#key.identity?.(key) ?? decodeLatin1(this.#encodeKey(key)),
      bytesOf: (key) => this.#encodeKey(key),
      get: (key) => table.get(key),
      put: (key, value) =>
        value === null ? table.delete(key) : table.put(key, value),
    });
  }

  onChange(listener: ChangeListener<K, V>, wantsOld: boolean): boolean {
    return this.#values.onChange(listener, wantsOld);
  }

  /** The value of a key; `null` if there is none. */
  get(key: K): V | null {
    return this.entry(key)?.value ?? null;
  }

  /** The value of a key with its time; `null` if there is none. */
  entry(key: K): Stamped<V> | null {
    return this.#values.get(key);
  }

  /**
   * Sets or deletes the value of a key.
   *
   * @param timestampMs The present record's time if omitted.
   */
  put(key: K, value: V | null, timestampMs?: number): boolean {
    this.#values.put(key, value, timestampMs);
    return true;
  }

  /** Sets a value if there is none; returns the existing one. */
  putIfAbsent(key: K, value: V | null): V | null {
    const known = this.get(key);
    if (known === null) this.put(key, value);
    return known;
  }

  /** Deletes a key; returns the value that it had. */
  delete(key: K): V | null {
    const known = this.get(key);
    this.put(key, null);
    return known;
  }

  /** Entries in the order of their keys' bytes, both ends included. */
  *range(
    from: K | null = null,
    to: K | null = null,
    order: "ascending" | "descending" = "ascending",
  ): IterableIterator<[K, V]> {
    for (const [key, { value }] of this.entries(from, to, order)) {
      yield [key, value];
    }
  }

  /** As `range`, with the values' times. */
  *entries(
    from: K | null = null,
    to: K | null = null,
    order: "ascending" | "descending" = "ascending",
  ): IterableIterator<[K, Stamped<V>]> {
    const first = from === null ? null : this.#encodeKey(from);
    const last = to === null ? null : this.#encodeKey(to);
    yield* mergeChanges(
      this.#stored(first, last, order),
      this.#changed(first, last),
      order === "descending",
    );
  }

  /** A copy of a value, for readers that see it after a program's fold has mutated it. */
  copy(value: V): V {
    return this.#values.format.copy(value);
  }

  restore(changes: readonly Change[]): void {
    this.#values.restore(changes);
  }

  flush(): void {
    this.#values.flush();
  }

  *#stored(
    first: Uint8Array | null,
    last: Uint8Array | null,
    order: "ascending" | "descending",
  ): IterableIterator<SortedEntry<[K, Stamped<V>]>> {
    for (const [bytes, value] of this.#table.range(first, last, order)) {
      const entry: [K, Stamped<V>] = [
        this.#key.decode(bytes, this.#context.changelog),
        this.#values.format.unwrap(value),
      ];
      yield [decodeLatin1(bytes), entry];
    }
  }

  *#changed(
    first: Uint8Array | null,
    last: Uint8Array | null,
  ): IterableIterator<SortedEntry<[K, Stamped<V>]>> {
    const changed = this.#values.changed((key) => {
      const bytes = this.#encodeKey(key);
      return (first === null || compareBytes(bytes, first) >= 0) &&
        (last === null || compareBytes(bytes, last) <= 0);
    });
    for (const [key, entry] of changed) {
      yield [decodeLatin1(this.#encodeKey(key)), entry && [key, entry]];
    }
  }

  #encodeKey(key: K): Uint8Array {
    return this.#key.encode(key, this.#context.changelog);
  }
}
