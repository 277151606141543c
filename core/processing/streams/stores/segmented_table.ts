// Entries that expire: one table per time segment, dropped as a whole.
//
// Entries past the retention time are not returned, though they may still be stored. A
// write is rejected only if its whole segment has been dropped.
//
// Source: Kafka Streams developer guide, "State stores: window stores".

import type { ByteTable, ByteTables } from "./byte_table.ts";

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

/** Tables by time. */
export class SegmentedTable {
  readonly #tables: ByteTables;
  readonly #name: string;
  readonly #retentionMs: number;
  readonly #readMs: number;
  readonly #segmentMs: number;
  /** By number, the lowest first. */
  readonly #segments = new Map<number, ByteTable>();
  /** The highest time of all entries that were written since the start. */
  #observedMs = -1;

  /** @param readMs How long entries stay readable; as long as they are kept, if omitted. */
  constructor(
    tables: ByteTables,
    name: string,
    retentionMs: number,
    readMs = retentionMs,
  ) {
    this.#tables = tables;
    this.#name = name;
    this.#retentionMs = retentionMs;
    this.#readMs = readMs;
    this.#segmentMs = Math.max(Math.floor(retentionMs / 2), SEGMENT_MS_MIN);
    const known = tables.names(`${name}:`)
      .map((table) => Number(table.slice(name.length + 1)) / this.#segmentMs)
      .sort((a, b) => a - b);
    for (const id of known) this.#open(id);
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
    return this.#segments.get(this.#idOf(timeMs))?.get(key) ?? null;
  }

  /** Whether the segment of a time is too old to be kept. */
  isDropped(timeMs: number): boolean {
    return this.#idOf(timeMs) <
      this.#idOf(this.#observedMs - this.#retentionMs);
  }

  put(key: Uint8Array, timeMs: number, value: Uint8Array | null): void {
    this.#observedMs = Math.max(this.#observedMs, timeMs);
    const id = this.#idOf(timeMs);
    const firstId = this.#idOf(this.#observedMs - this.#retentionMs);
    if (id < firstId) return;
    const segment = this.#segments.get(id) ?? this.#open(id);
    if (value === null) segment.delete(key);
    else segment.put(key, value);
    for (const old of [...this.#segments.keys()]) {
      if (old >= firstId) continue;
      this.#segments.delete(old);
      this.#tables.drop(this.#tableOf(old));
    }
  }

  /** Entries segment by segment, in the order of their keys within each. */
  *range(range: SegmentRange): IterableIterator<[Uint8Array, Uint8Array]> {
    const { from, to, toMs, isDescending = false } = range;
    const firstId = this.#idOf(Math.max(range.fromMs, this.firstMs));
    const lastId = this.#idOf(toMs);
    const ids = [...this.#segments.keys()]
      .filter((id) => id >= firstId && id <= lastId)
      .sort((a, b) => isDescending ? b - a : a - b);
    for (const id of ids) {
      const order = isDescending ? "descending" : "ascending";
      yield* this.#segments.get(id)?.range(from, to, order) ?? [];
    }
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
