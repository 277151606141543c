// Values by key and window: what windowed operators have aggregated, and the records of
// a stream that another one may still join.

import type { Serde, Windowed } from "../serde.ts";
import type { StorePlan } from "../topology/plan.ts";
import type {
  Change,
  Stamped,
  StoreContext,
  TaskStore,
} from "./store_context.ts";
import type * as api from "./store_api.ts";
import type { ChangeListener } from "./table_store.ts";
import { TimedValues } from "./timed_values.ts";
import {
  readWindowKey,
  SEQUENCE_MAX,
  WINDOW_SUFFIX_BYTES,
  windowKey,
} from "./window_keys.ts";

/** A value of one key. */
export interface WindowEntry<V> extends Stamped<V> {
  readonly startMs: number;
}

/** The store of windows. */
export class WindowStore<K, V> implements TaskStore, api.WindowStore<K, V> {
  readonly #plan: StorePlan;
  readonly #context: StoreContext;
  readonly #key: Serde<K>;
  readonly #values: TimedValues<V>;
  /** The sequence number of the last entry, in a store that has duplicates. */
  #sequence = 0;

  constructor(plan: StorePlan, context: StoreContext) {
    this.#plan = plan;
    this.#context = context;
    this.#key = plan.key;
    this.#values = new TimedValues(plan, context, {
      suffixBytes: WINDOW_SUFFIX_BYTES,
      // A window stays readable a millisecond longer if operators wait for its end.
      readMs: plan.retentionMs! + (plan.isByTime ? 1 : 0),
    });
  }

  /** As `TableStore.onChange`. */
  onChange(
    listener: ChangeListener<Windowed<K>, V>,
    wantsOld: boolean,
  ): boolean {
    return this.#values.onChange(
      (key, value, old, by) => listener(this.#decode(key), value, old, by),
      wantsOld,
    );
  }

  /** The value of a key in the window that starts at a time. */
  entry(key: K, startMs: number): Stamped<V> | null {
    const bytes = windowKey(this.#encodeKey(key), startMs, this.#sequence);
    return this.#values.get(bytes);
  }

  /** As `entry`, without the time. */
  get(key: K, startMs: number): V | null {
    return this.entry(key, startMs)?.value ?? null;
  }

  /** @param timestampMs The value's timestamp; the current record's if omitted. */
  put(key: K, value: V | null, startMs: number, timestampMs?: number): void {
    const keyBytes = this.#encodeKey(key);
    if (this.#plan.hasDuplicates) {
      this.#sequence = (this.#sequence + 1) & SEQUENCE_MAX;
    }
    const bytes = windowKey(keyBytes, startMs, this.#sequence);
    this.#values.put(bytes, value, timestampMs);
  }

  /** The windows of a key that start between two times, both included. */
  windows(
    key: K,
    fromMs: number,
    toMs: number,
    order: "ascending" | "descending" = "ascending",
  ): WindowEntry<V>[] {
    const isDescending = order === "descending";
    const keyBytes = this.#encodeKey(key);
    const from = windowKey(keyBytes, Math.max(0, fromMs), 0);
    const to = windowKey(keyBytes, toMs, SEQUENCE_MAX);
    return this.#values.ofKey({ from, to, fromMs, toMs, isDescending })
      .map(([bytes, entry]) => ({
        startMs: readWindowKey(bytes).startMs,
        ...entry,
      }));
  }

  /** All windows that start between two times, both included, by time and key. */
  *all(fromMs: number, toMs: number): IterableIterator<[K, WindowEntry<V>]> {
    const firstMs = Math.max(fromMs, this.#values.firstMs, 0);
    if (toMs < firstMs) return;
    for (const [bytes, entry] of this.#values.between(firstMs, toMs)) {
      const { key, startMs } = this.#decode(bytes);
      yield [key, { startMs, ...entry }];
    }
  }

  /** A copy of a value, for readers that see it after a program's fold has mutated it. */
  copy(value: V): V {
    return this.#values.format.copy(value);
  }

  restore(changes: readonly Change[]): void {
    this.#values.restore(changes);
  }

  expire(timeMs: number): void {
    this.#values.expire(timeMs);
  }

  flush(): void {
    this.#values.flush();
  }

  #decode(bytes: Uint8Array): Windowed<K> {
    const { key, startMs } = readWindowKey(bytes);
    return {
      key: this.#key.decode(key, this.#context.changelog),
      startMs,
      endMs: startMs + this.#plan.windowMs!,
    };
  }

  #encodeKey(key: K): Uint8Array {
    return this.#key.encode(key, this.#context.changelog);
  }
}
