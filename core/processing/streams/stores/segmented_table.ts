// Entries that expire: one table per time segment, dropped as a whole.
//
// Entries past the retention time are not returned, though they may still be stored. A
// write is rejected only if its whole segment has been dropped.
//
// During a replay, entries can be thousands of segments ahead of the watermark. They share
// one table until the watermark comes near, because each table takes time and memory.
//
// Source: Kafka Streams developer guide, "State stores: window stores".

import { AHEAD_SUFFIX, type ByteTable, type ByteTables } from "./byte_table.ts";
import type { StoreContext } from "./store_context.ts";

const SEGMENT_MS_MIN = 60_000;

/** The range in which entries are searched. */
export interface SegmentRange {
  /** `null` is no limit. */
  readonly from: Uint8Array | null;
  readonly to: Uint8Array | null;
  readonly fromMs: number;
  readonly toMs: number;
  readonly isDescending?: boolean;
}

export interface SegmentLayout {
  readonly name: string;
  readonly retentionMs: number;
  /** How long entries stay readable. */
  readonly readMs: number;
  readonly timeOf: (key: Uint8Array) => number;
}

/** The table of all segments from one on. */
interface Ahead {
  readonly table: ByteTable;
  /** Higher than the number of every segment that has a table of its own. */
  firstId: number;
  /** The writes after which the next sweep costs no more than they did. */
  writesToSweep: number;
}

/** Tables by time. */
export class SegmentedTable {
  readonly #context: StoreContext;
  readonly #timeOf: SegmentLayout["timeOf"];
  readonly #tables: ByteTables;
  readonly #name: string;
  readonly #retentionMs: number;
  readonly #readMs: number;
  readonly #segmentMs: number;
  /** By number, the lowest first. */
  readonly #segments = new Map<number, ByteTable>();
  /** The highest time of all entries that were written since the start. */
  #highestMs = -1;
  /** The time from which entries expire: `#highestMs`, as far as the watermark allows. */
  #observedMs = -1;
  #ahead: Ahead | null = null;

  constructor(
    context: StoreContext,
    { name, retentionMs, readMs, timeOf }: SegmentLayout,
  ) {
    const { tables } = context;
    this.#context = context;
    this.#timeOf = timeOf;
    this.#tables = tables;
    this.#name = name;
    this.#retentionMs = retentionMs;
    this.#readMs = readMs;
    this.#segmentMs = Math.max(Math.floor(retentionMs / 2), SEGMENT_MS_MIN);
    const known = tables.names(`${name}:`)
      .map((table) => Number(table.slice(name.length + 1)) / this.#segmentMs)
      .sort((a, b) => a - b);
    for (const id of known) this.#open(id);
    if (tables.names(this.#aheadName).length > 0) {
      this.#sweep(this.#openAhead(0), known.at(-1) ?? -Infinity);
    }
  }

  /** Entries before this time are not read. */
  get firstMs(): number {
    return this.#observedMs - this.#readMs + 1;
  }

  get(key: Uint8Array, timeMs: number): Uint8Array | null {
    return timeMs < this.firstMs ? null : this.getKept(key, timeMs);
  }

  /** As `get`, including expired entries that are not yet dropped. */
  getKept(key: Uint8Array, timeMs: number): Uint8Array | null {
    return this.#find(this.#idOf(timeMs))?.get(key) ?? null;
  }

  /** Whether the segment of a time is too old to be kept. */
  isDropped(timeMs: number): boolean {
    return this.#idOf(timeMs) <
      this.#idOf(this.#observedMs - this.#retentionMs);
  }

  put(key: Uint8Array, timeMs: number, value: Uint8Array | null): void {
    const { watermarkMs } = this.#context;
    this.#highestMs = Math.max(this.#highestMs, timeMs);
    this.#observe(Math.min(timeMs, watermarkMs));
    if (this.isDropped(timeMs)) return;
    const id = this.#idOf(timeMs);
    const table = this.#find(id) ??
      (id > this.#lastNearId(watermarkMs)
        ? this.#openAhead(id).table
        : this.#open(id));
    if (value === null) table.delete(key);
    else table.put(key, value);
    if (this.#ahead !== null) this.#ahead.writesToSweep--;
  }

  /** As `TaskStore.expire`. */
  expire(timeMs: number): void {
    this.#observe(Math.min(this.#highestMs, timeMs));
    const ahead = this.#ahead;
    if (ahead === null) return;
    const lastId = this.#lastNearId(Math.max(timeMs, this.#observedMs));
    if (lastId < ahead.firstId) return;
    if (ahead.writesToSweep <= 0 || lastId >= this.#idOf(this.#highestMs)) {
      this.#sweep(ahead, lastId);
    }
  }

  /** Entries segment by segment, in the order of their keys within each. */
  *range(range: SegmentRange): IterableIterator<[Uint8Array, Uint8Array]> {
    const { from, to, toMs, isDescending = false } = range;
    const firstId = this.#idOf(Math.max(range.fromMs, this.firstMs));
    const lastId = this.#idOf(toMs);
    const tables = [...this.#segments]
      .filter(([id]) => id >= firstId && id <= lastId)
      .sort(([a], [b]) => a - b).map(([, table]) => table);
    const ahead = this.#ahead;
    if (ahead !== null && ahead.firstId <= lastId) tables.push(ahead.table);
    for (const table of isDescending ? tables.reverse() : tables) {
      yield* table.range(from, to, isDescending ? "descending" : "ascending");
    }
  }

  #observe(timeMs: number): void {
    if (timeMs <= this.#observedMs) return;
    this.#observedMs = timeMs;
    const firstId = this.#idOf(timeMs - this.#retentionMs);
    for (const id of this.#segments.keys()) {
      if (id >= firstId) continue;
      this.#segments.delete(id);
      this.#tables.drop(this.#tableOf(id));
    }
  }

  /** Moves the entries up to a segment into their own tables, unless they have expired. */
  #sweep(ahead: Ahead, lastId: number): void {
    const isAll = this.#highestMs >= 0 && lastId >= this.#idOf(this.#highestMs);
    ahead.firstId = Infinity;
    ahead.writesToSweep = 0;
    for (const [key, value] of ahead.table.range(null, null)) {
      const timeMs = this.#timeOf(key), id = this.#idOf(timeMs);
      this.#highestMs = Math.max(this.#highestMs, timeMs);
      if (id > lastId) {
        ahead.firstId = Math.min(ahead.firstId, id);
        ahead.writesToSweep++;
        continue;
      }
      if (!isAll) ahead.table.delete(key);
      if (this.isDropped(timeMs)) continue;
      const segment = this.#segments.get(id) ?? this.#open(id);
      // An earlier release may have written a newer value.
      if (segment.get(key) === null) segment.put(key, value);
    }
    if (ahead.firstId < Infinity) return;
    this.#ahead = null;
    this.#tables.drop(this.#aheadName);
  }

  /** The last segment that gets a table of its own. */
  #lastNearId(watermarkMs: number): number {
    return Math.max(this.#idOf(watermarkMs) + 1, ...this.#segments.keys());
  }

  #find(id: number): ByteTable | undefined {
    const ahead = this.#ahead;
    return ahead !== null && id >= ahead.firstId
      ? ahead.table
      : this.#segments.get(id);
  }

  get #aheadName(): string {
    return this.#name + AHEAD_SUFFIX;
  }

  #openAhead(firstId: number): Ahead {
    this.#ahead ??= {
      table: this.#tables.open(this.#aheadName),
      firstId,
      writesToSweep: 0,
    };
    this.#ahead.firstId = firstId;
    return this.#ahead;
  }

  #idOf(timeMs: number): number {
    return Math.trunc(timeMs / this.#segmentMs);
  }

  #tableOf(id: number): string {
    return `${this.#name}:${id * this.#segmentMs}`;
  }

  #open(id: number): ByteTable {
    const segment = this.#tables.open(this.#tableOf(id));
    this.#segments.set(id, segment);
    return segment;
  }
}
