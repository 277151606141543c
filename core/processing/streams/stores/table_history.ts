// The replaced rows of a table, beside the store of its current rows.
//
//   int32 length, key, int64 toMs → int64 fromMs, int64 storedAtMs, [01, row]
//
// Unlike a versioned store, it can be added to a table that has state, and a lookup of a current
// row does not read it. Each version has its own key in the changelog, so compaction keeps it.

import { readInt64, writeInt64 } from "../../../platform/base/big_endian.ts";
import { decodeLatin1 } from "../../../platform/base/bytes.ts";
import { DAY_MS } from "../../../platform/base/units.ts";
import type { StorePlan } from "../topology/plan.ts";
import type { ByteTable } from "./byte_table.ts";
import type {
  Change,
  Stamped,
  StoreContext,
  TaskStore,
} from "./store_context.ts";
import { versionKey } from "./versioned_store.ts";

/** How long a version stays, by the wall clock, if the stream does not pass it. */
const STORED_MAX_MS = 7 * DAY_MS;
/** The end of the version that says that a key is deleted. */
const OPEN_MS = Number.MAX_SAFE_INTEGER;
const TIME_BYTES = 8, HEAD_BYTES = 2 * TIME_BYTES;
/** A sweep checks more versions than were written since the last one, so expired versions cannot pile up. */
const SWEEP = { writeCount: 256, checkCount: 512 };
const RECENT_MAX = 1024;
const UNLOGGED_MAX = 64;

/** A row from one time until before another; `null` while its key was deleted. */
export interface Version<V> {
  readonly fromMs: number;
  readonly toMs: number;
  readonly value: V | null;
}

export class TableHistory<K, V> implements TaskStore {
  /** The table calls this before it changes a key, and the join sets it. */
  beforePut: (key: K, value: V | null, timestampMs: number) => void = () => {};
  readonly #plan: StorePlan;
  readonly #context: StoreContext;
  readonly #table: ByteTable;
  /** The last version that was found for a key, which is the result for all times from `sinceMs` to its end. */
  readonly #recent = new Map<
    string,
    Version<V> & { readonly sinceMs: number }
  >();
  /** Changes go to the changelog together, which saves Produce requests. */
  readonly #unlogged: [key: Uint8Array, stored: Uint8Array | null][] = [];
  #isEmpty: boolean;
  #unsweptCount = 0;
  #sweepFrom: Uint8Array | null = null;

  constructor(plan: StorePlan, context: StoreContext) {
    this.#plan = plan;
    this.#context = context;
    this.#table = context.tables.open(plan.name);
    this.#isEmpty = this.#table.range(null, null).next().done === true;
  }

  idOf(key: K): string {
    return this.#plan.key.identity?.(key) ?? decodeLatin1(this.#encodeKey(key));
  }

  /** The first version of a key that ends after a time. It may also begin after that time. */
  find(key: K, timeMs: number): Version<V> | null {
    if (this.#isEmpty) return null;
    const id = this.idOf(key), recent = this.#recent.get(id);
    if (recent && recent.sinceMs <= timeMs && timeMs < recent.toMs) {
      return recent;
    }
    for (const version of this.#endingAfter(this.#encodeKey(key), timeMs)) {
      if (this.#recent.size >= RECENT_MAX) this.#recent.clear();
      this.#recent.set(id, {
        ...version,
        sinceMs: Math.min(timeMs, version.fromMs),
      });
      return version;
    }
    return null;
  }

  /** When a key without a current row was deleted; `null` if it has no history. */
  deletedMs(key: K): number | null {
    if (this.#isEmpty) return null;
    const stored = this.#table.get(versionKey(this.#encodeKey(key), OPEN_MS));
    return stored && readInt64(stored, 0);
  }

  /** Ends the current version of a key. An older timestamp replaces all versions since that time. */
  replace(
    key: K,
    old: Stamped<V> | null,
    next: Stamped<V | null>,
    wallMs: number,
  ): void {
    const fromMs = old?.timestampMs ?? this.deletedMs(key),
      toMs = next.timestampMs;
    if (fromMs === null) return;
    const bytes = this.#encodeKey(key);
    this.#recent.delete(this.idOf(key));
    if (old === null) this.#write(versionKey(bytes, OPEN_MS), null);
    if (toMs < fromMs) {
      for (const version of [...this.#endingAfter(bytes, toMs)]) {
        this.#write(versionKey(bytes, version.toMs), null);
        this.#put(bytes, { ...version, toMs }, wallMs);
      }
    }
    this.#put(bytes, { fromMs, toMs, value: old?.value ?? null }, wallMs);
    if (next.value === null) {
      this.#put(bytes, { fromMs: toMs, toMs: OPEN_MS, value: null }, wallMs);
    }
  }

  /** Deletes some of the versions that the stream has passed by more than the retention time. */
  sweep(streamMs: number, wallMs: number): void {
    if (this.#unsweptCount < SWEEP.writeCount) return;
    this.#unsweptCount = 0;
    // One timestamp far in the future must not expire all versions.
    const passedMs = Math.min(streamMs, wallMs) - this.#plan.retentionMs!;
    const page = Iterator.from(this.#table.range(this.#sweepFrom, null)).take(
      SWEEP.checkCount,
    ).toArray();
    this.#sweepFrom = page[SWEEP.checkCount - 1]?.[0] ?? null;
    for (const [key, stored] of page) {
      const changedMs = endOf(key) === OPEN_MS
        ? readInt64(stored, 0)
        : endOf(key);
      if (
        changedMs < passedMs ||
        wallMs - readInt64(stored, TIME_BYTES) > STORED_MAX_MS
      ) this.#write(key, null);
    }
  }

  restore(changes: readonly Change[]): void {
    for (const { key, value } of changes) this.#apply(key, value);
  }

  flush(): void {
    for (const [key, stored] of this.#unlogged.splice(0)) {
      this.#context.log(key, stored, null);
    }
  }

  *#endingAfter(key: Uint8Array, timeMs: number): Generator<Version<V>> {
    for (
      const [version, stored] of this.#table.range(
        versionKey(key, timeMs + 1),
        versionKey(key, OPEN_MS),
      )
    ) {
      yield {
        fromMs: readInt64(stored, 0),
        toMs: endOf(version),
        value: stored.length === HEAD_BYTES ? null : this.#plan.value.decode(
          stored.subarray(HEAD_BYTES + 1),
          this.#context.changelog,
        ),
      };
    }
  }

  #put(
    key: Uint8Array,
    { fromMs, toMs, value }: Version<V>,
    wallMs: number,
  ): void {
    if (fromMs >= toMs) return;
    const row = value === null
      ? null
      : this.#plan.value.encode(value, this.#context.changelog);
    const stored = new Uint8Array(
      HEAD_BYTES + (row === null ? 0 : 1 + row.length),
    );
    writeInt64(stored, 0, fromMs);
    writeInt64(stored, TIME_BYTES, Math.floor(wallMs));
    if (row !== null) {
      stored[HEAD_BYTES] = 1;
      stored.set(row, HEAD_BYTES + 1);
    }
    this.#unsweptCount++;
    this.#write(versionKey(key, toMs), stored);
  }

  #write(key: Uint8Array, stored: Uint8Array | null): void {
    this.#apply(key, stored);
    if (this.#unlogged.push([key, stored]) >= UNLOGGED_MAX) this.flush();
  }

  #apply(key: Uint8Array, stored: Uint8Array | null): void {
    this.#isEmpty = false;
    if (stored === null) this.#table.delete(key);
    else this.#table.put(key, stored);
  }

  #encodeKey(key: K): Uint8Array {
    return this.#plan.key.encode(key, this.#context.changelog);
  }
}

function endOf(version: Uint8Array): number {
  return readInt64(version, version.length - TIME_BYTES);
}
