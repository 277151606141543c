// Looks up the row that a table had at a record's time, for SQL's joins.
//
// A record that is older than the first known row of its key gets the row that a plain join would
// give it, so that a table that was loaded after the events still matches. Such cases are counted.

import type { EventTime, OperatorContext } from "../operator_context.ts";
import type { Stamped } from "../stores/store_context.ts";
import type { TableHistory } from "../stores/table_history.ts";
import type { TableStore } from "../stores/table_store.ts";
import { MetadataKey } from "../task/event_times.ts";
import type { ValueGetter, ValueSource } from "./value_source.ts";

export interface LookupCounts {
  /** Records that met the row of their time. */
  matched: number;
  /** Records that met a later row, because no earlier row is known. */
  later: number;
  /** Records that met no row, because their key has only later rows. */
  unmatched: number;
  /** Rows that replaced a row with a later timestamp. */
  unordered: number;
}

export interface LookupOptions {
  /** The name of the history's store. */
  readonly store: string;
  /** How long a replaced row stays after the stream has passed its end; `null` keeps none. */
  readonly retentionMs: number | null;
  /** All tasks add to these. Each task also commits its own counts, under `countName`. */
  readonly counts: LookupCounts;
}

/** The keys without a row that a task remembers, to notice that their rows were loaded later. */
const MISSES_MAX = 1000;

export function countName(store: string, outcome: keyof LookupCounts): string {
  return `kq:${store}:${outcome}:`;
}

export function historyValues<K, V>(
  table: string,
  options: LookupOptions,
): ValueSource<K, V> {
  return {
    stores: [table, options.store],
    open: (context) => new LookupByTime(context, table, options),
  };
}

class LookupByTime<K, V> implements ValueGetter<K, V> {
  readonly isVersioned = true;
  readonly #context: OperatorContext<K, V>;
  readonly #options: LookupOptions;
  readonly #table: TableStore<K, V>;
  readonly #history: TableHistory<K, V>;
  readonly #time: EventTime;
  readonly #misses = new Map<string, { count: number; highestMs: number }>();
  readonly #countKeys: Partial<Record<keyof LookupCounts, string>> = {};

  constructor(
    context: OperatorContext<K, V>,
    table: string,
    options: LookupOptions,
  ) {
    this.#context = context;
    this.#options = options;
    this.#table = context.store(table);
    this.#history = context.store(options.store);
    this.#time = context.eventTime({ spanMs: 0 });
    this.#history.beforePut = this.#beforePut.bind(this);
  }

  get(key: K): Stamped<V> | null {
    return this.#table.entry(key);
  }

  getAsOf(key: K, timestampMs: number): Stamped<V> | null {
    this.#time.observe(timestampMs);
    const current = this.get(key);
    if (current === null && this.#history.deletedMs(key) === null) {
      this.#noteMiss(key, timestampMs);
      return null;
    }
    const row = this.#rowAt(key, current, timestampMs);
    if (row) this.#count("matched");
    if (row !== undefined) return row;
    const dueMs = this.#context.emittedMs(MetadataKey.tablesAhead);
    const later = dueMs === undefined
      ? current
      : this.#rowAt(key, current, Math.max(dueMs, this.#time.highestMs)) ??
        null;
    this.#count(later === null ? "unmatched" : "later");
    return later;
  }

  /** `undefined` for a time before the key's first known row. */
  #rowAt(
    key: K,
    current: Stamped<V> | null,
    timeMs: number,
  ): Stamped<V> | null | undefined {
    if (current !== null && current.timestampMs <= timeMs) return current;
    const version = this.#history.find(key, timeMs);
    if (version === null || version.fromMs > timeMs) return undefined;
    const { value, fromMs } = version;
    return value === null ? null : { value, timestampMs: fromMs };
  }

  #beforePut(key: K, value: V | null, timestampMs: number): void {
    const history = this.#history, old = this.get(key);
    if (old === null && value !== null && this.#misses.size > 0) {
      const id = history.idOf(key), miss = this.#misses.get(id);
      if (miss && miss.highestMs < timestampMs) {
        this.#count("unmatched", miss.count);
      }
      this.#misses.delete(id);
    }
    // After a crash, the task reads rows again that the history already has.
    if (
      old !== null && timestampMs < old.timestampMs &&
      history.find(key, timestampMs)?.fromMs !== timestampMs
    ) this.#count("unordered");
    if (this.#options.retentionMs === null) return;
    const { wallTimeMs } = this.#context;
    history.replace(key, old, { value, timestampMs }, wallTimeMs);
    history.sweep(this.#time.nowMs, wallTimeMs);
  }

  #noteMiss(key: K, timestampMs: number): void {
    const id = this.#history.idOf(key), miss = this.#misses.get(id);
    if (miss !== undefined) {
      miss.count++;
      miss.highestMs = Math.max(miss.highestMs, timestampMs);
    } else if (this.#misses.size < MISSES_MAX) {
      this.#misses.set(id, { count: 1, highestMs: timestampMs });
    }
  }

  #count(outcome: keyof LookupCounts, count = 1): void {
    const context = this.#context, { counts, store } = this.#options;
    const key = this.#countKeys[outcome] ??= countName(store, outcome) +
      context.taskId;
    context.setEmittedMs(key, (context.emittedMs(key) ?? 0) + count);
    counts[outcome] += count;
  }
}
