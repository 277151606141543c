// Values whose keys end in a time, as those of windows and of sessions do: read by key,
// or by that time.

import { readInt64 } from "../../../platform/base/big_endian.ts";
import {
  bytesEqual,
  decodeLatin1,
  NO_BYTES,
} from "../../../platform/base/bytes.ts";
import type { StorePlan } from "../topology/plan.ts";
import { type Backing, type Cached, CachedValues } from "./cached_values.ts";
import { mergeChanges, type SortedEntry } from "./merge_changes.ts";
import { SegmentedTable, type SegmentRange } from "./segmented_table.ts";
import type { Stamped, StoreContext } from "./store_context.ts";
import { byTime, timePrefix } from "./window_keys.ts";

export interface TimedLayout {
  /** The size of the suffix after the program's key; it begins with the time. */
  readonly suffixBytes: number;
  /** How long entries stay readable. */
  readonly readMs: number;
}

/** The range between two full keys that begin with the same program key. */
export interface KeySpan extends SegmentRange {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
  /** Ends the range early, before the first entry for which it is true. */
  readonly isPast?: (key: Uint8Array) => boolean;
}

type Found<V> = readonly [key: Uint8Array, entry: Stamped<V>];

/** Entries by key and, if operators search for closed windows, by time. */
class TimedTable implements Backing<Uint8Array> {
  readonly cachesReads = false;
  readonly idOf = decodeLatin1;
  readonly byKey: SegmentedTable;
  readonly #index: SegmentedTable | null;
  readonly #suffixBytes: number;
  readonly #hasDuplicates: boolean;

  constructor(plan: StorePlan, context: StoreContext, layout: TimedLayout) {
    const { name, isByTime } = plan;
    const retentionMs = plan.retentionMs!;
    this.#suffixBytes = layout.suffixBytes;
    this.byKey = new SegmentedTable(context, {
      name,
      retentionMs,
      readMs: layout.readMs,
      timeOf: (key) => this.#timeOf(key),
    });
    this.#index = isByTime
      ? new SegmentedTable(context, {
        name: `${name}/index`,
        retentionMs,
        readMs: retentionMs,
        timeOf: (key) => readInt64(key, 0),
      })
      : null;
    this.#hasDuplicates = plan.hasDuplicates;
  }

  bytesOf(key: Uint8Array): Uint8Array {
    return key;
  }

  get(key: Uint8Array): Uint8Array | null {
    return this.byKey.get(key, this.#timeOf(key));
  }

  getKept(key: Uint8Array): Uint8Array | null | undefined {
    const timeMs = this.#timeOf(key);
    return this.byKey.isDropped(timeMs)
      ? undefined
      : this.byKey.getKept(key, timeMs);
  }

  put(key: Uint8Array, value: Uint8Array | null): void {
    if (value === null && this.#hasDuplicates) return;
    const timeMs = this.#timeOf(key);
    this.byKey.put(key, timeMs, value);
    this.#index?.put(byTime(key, this.#suffixBytes), timeMs, value && NO_BYTES);
  }

  expire(timeMs: number): void {
    this.byKey.expire(timeMs);
    this.#index?.expire(timeMs);
  }

  /** Entries between two times, both included, by time and key. */
  *between(
    fromMs: number,
    toMs: number,
  ): IterableIterator<readonly [Uint8Array, Uint8Array]> {
    if (this.#index === null) {
      yield* [...this.byKey.range({ fromMs, toMs, from: null, to: null })]
        .filter(([key]) => this.isBetween(key, fromMs, toMs))
        .map((entry) => ({ id: this.timeId(entry[0]), entry }))
        .sort((a, b) => a.id < b.id ? -1 : 1).map(({ entry }) => entry);
      return;
    }
    const [from, to] = [timePrefix(fromMs), timePrefix(toMs + 1)];
    for (const [moved] of this.#index.range({ fromMs, toMs, from, to })) {
      const key = byTime(moved, moved.length - this.#suffixBytes);
      const value = this.byKey.getKept(key, this.#timeOf(key));
      if (value !== null) yield [key, value];
    }
  }

  isBetween(key: Uint8Array, fromMs: number, toMs: number): boolean {
    const timeMs = this.#timeOf(key);
    return timeMs >= fromMs && timeMs <= toMs;
  }

  /** Whether two keys differ only in their times. */
  isSameKey(a: Uint8Array, b: Uint8Array): boolean {
    const end = -this.#suffixBytes;
    return bytesEqual(a.subarray(0, end), b.subarray(0, end));
  }

  /** The sort key for reading entries by time. */
  timeId(key: Uint8Array): string {
    return decodeLatin1(byTime(key, this.#suffixBytes));
  }

  #timeOf(key: Uint8Array): number {
    return readInt64(key, key.length - this.#suffixBytes);
  }
}

export class TimedValues<V> extends CachedValues<Uint8Array, V> {
  readonly #table: TimedTable;

  constructor(plan: StorePlan, context: StoreContext, layout: TimedLayout) {
    const table = new TimedTable(plan, context, layout);
    super(plan, context, table);
    this.#table = table;
  }

  /** Entries before this time are not read. */
  get firstMs(): number {
    return this.#table.byKey.firstMs;
  }

  /** As `TaskStore.expire`. */
  expire(timeMs: number): void {
    this.#table.expire(timeMs);
  }

  /** The entries of one key, by time. */
  ofKey(span: KeySpan): Found<V>[] {
    const { from, to, toMs, isDescending, isPast } = span;
    const table = this.#table;
    const fromMs = Math.max(span.fromMs, this.firstMs);
    const stored: Found<V>[] = [];
    for (const [key, value] of table.byKey.range(span)) {
      if (table.isBetween(key, fromMs, toMs) && table.isSameKey(key, from)) {
        if (isPast?.(key)) break;
        stored.push([key, this.format.unwrap(value)]);
      }
    }
    const cached: Cached<Uint8Array, V>[] = [];
    for (const entry of this.cached(from, to)) {
      if (!table.isSameKey(entry[0], from)) continue;
      if (entry[1] !== null && isPast?.(entry[0])) break;
      cached.push(entry);
    }
    if (cached.length === 0) return stored;
    return [
      ...mergeChanges(this.#sorted(stored), this.#sorted(cached), isDescending),
    ];
  }

  /** The entries of all keys between two times, both included, by time and key. */
  between(fromMs: number, toMs: number): IterableIterator<Found<V>> {
    const isWanted = (key: Uint8Array) =>
      this.#table.isBetween(key, fromMs, toMs);
    return mergeChanges(
      this.#sorted(this.#stored(fromMs, toMs)),
      this.#sorted(this.changed(isWanted)),
    );
  }

  *#stored(fromMs: number, toMs: number): IterableIterator<Found<V>> {
    for (const [key, value] of this.#table.between(fromMs, toMs)) {
      yield [key, this.format.unwrap(value)];
    }
  }

  *#sorted(
    entries: Iterable<Cached<Uint8Array, V>>,
  ): IterableIterator<SortedEntry<Found<V>>> {
    for (const [key, entry] of entries) {
      yield [this.#table.timeId(key), entry && [key, entry]];
    }
  }
}
