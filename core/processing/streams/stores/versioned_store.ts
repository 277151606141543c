// A versioned store: all values that a key has had within the history retention. Joins
// look up the one that was valid at a stream record's timestamp.
//
// A table of (length of the key, key, time) → flag and value. What a lookup can still
// ask for is kept, and of what is older only the last one.
//
// Source: KIP-889, KIP-960.

import {
  readInt64,
  writeInt32,
  writeInt64,
} from "../../../platform/base/big_endian.ts";
import { newBytes } from "../../../platform/base/new_bytes.ts";
import type { Serde } from "../serde.ts";
import type { StorePlan } from "../topology/plan.ts";
import type { ByteTable } from "./byte_table.ts";
import type { Change, Stamped, StoreContext } from "./store_context.ts";
import type * as api from "./store_api.ts";
import type { TableStore } from "./table_store.ts";

const LENGTH_BYTES = 4;
const TIME_BYTES = 8;
const DELETED = Uint8Array.of(0);
const VALUE_FLAG = 1;
const MS_MAX = Number.MAX_SAFE_INTEGER;

/** The store of a key's values by time. */
export class VersionedStore<K, V>
  implements TableStore<K, V>, api.VersionedStore<K, V> {
  readonly isVersioned = true;
  readonly #context: StoreContext;
  readonly #key: Serde<K>;
  readonly #value: Serde<V>;
  readonly #historyMs: number;
  readonly #table: ByteTable;
  #highestMs = -1;
  /** The end of the history retention: `#highestMs`, as far as the watermark allows. */
  #observedMs = -1;

  constructor(plan: StorePlan, context: StoreContext) {
    this.#context = context;
    this.#key = plan.key;
    this.#value = plan.value;
    this.#historyMs = plan.retentionMs!;
    this.#table = context.tables.open(plan.name);
  }

  onChange(): boolean {
    return false;
  }

  /** The latest value of a key, or the one that was valid at a time. */
  get(key: K, asOfMs?: number): V | null {
    const entry = asOfMs === undefined
      ? this.entry(key)
      : this.entryAsOf(key, asOfMs);
    return entry?.value ?? null;
  }

  entry(key: K): Stamped<V> | null {
    return this.#lastUpTo(this.#encodeKey(key), MS_MAX);
  }

  entryAsOf(key: K, timestampMs: number): Stamped<V> | null {
    const bytes = this.#encodeKey(key);
    if (timestampMs >= this.#observedMs - this.#historyMs) {
      return this.#lastUpTo(bytes, timestampMs);
    }
    const latest = this.#lastUpTo(bytes, MS_MAX);
    return latest !== null && latest.timestampMs <= timestampMs ? latest : null;
  }

  put(key: K, value: V | null, timestampMs: number): boolean | null {
    const topic = this.#context.changelog;
    const keyBytes = this.#encodeKey(key);
    const valueBytes = value === null ? null : this.#value.encode(value, topic);
    const isLatest = this.#apply(keyBytes, valueBytes, timestampMs);
    this.#context.log(keyBytes, valueBytes, timestampMs);
    return isLatest;
  }

  copy(value: V): V {
    const topic = this.#context.changelog;
    return value === null
      ? value
      : this.#value.decode(this.#value.encode(value, topic), topic);
  }

  restore(changes: readonly Change[]): void {
    for (const { key, value, timestampMs } of changes) {
      this.#apply(key, value, timestampMs);
    }
  }

  flush(): void {}

  expire(timeMs: number): void {
    this.#observedMs = Math.max(
      this.#observedMs,
      Math.min(this.#highestMs, timeMs),
    );
  }

  #apply(
    key: Uint8Array,
    value: Uint8Array | null,
    timestampMs: number,
  ): boolean | null {
    if (timestampMs < this.#observedMs - this.#historyMs) return null;
    this.#highestMs = Math.max(this.#highestMs, timestampMs);
    this.expire(Math.min(timestampMs, this.#context.watermarkMs));
    const version = versionKey(key, timestampMs);
    this.#table.put(version, value === null ? DELETED : flagged(value));
    this.#forgetBefore(key, this.#observedMs - this.#historyMs);
    const later = this.#table.range(
      versionKey(key, timestampMs + 1),
      versionKey(key, MS_MAX),
    );
    return later.next().done === true;
  }

  /** Deletes all versions that were replaced before a time. */
  #forgetBefore(key: Uint8Array, timeMs: number): void {
    if (timeMs <= 0) return;
    const old = this.#table.range(
      versionKey(key, 0),
      versionKey(key, timeMs),
      "descending",
    );
    old.next();
    for (const [version] of [...old]) this.#table.delete(version);
  }

  #lastUpTo(key: Uint8Array, timeMs: number): Stamped<V> | null {
    const found = this.#table.range(
      versionKey(key, 0),
      versionKey(key, timeMs),
      "descending",
    ).next();
    if (found.done) return null;
    const [version, value] = found.value;
    if (value[0] !== VALUE_FLAG) return null;
    return {
      value: this.#value.decode(value.subarray(1), this.#context.changelog),
      timestampMs: readInt64(version, version.length - TIME_BYTES),
    };
  }

  #encodeKey(key: K): Uint8Array {
    return this.#key.encode(key, this.#context.changelog);
  }
}

export function versionKey(key: Uint8Array, timestampMs: number): Uint8Array {
  const bytes = newBytes(LENGTH_BYTES + key.length + TIME_BYTES);
  writeInt32(bytes, 0, key.length);
  bytes.set(key, LENGTH_BYTES);
  writeInt64(bytes, LENGTH_BYTES + key.length, timestampMs);
  return bytes;
}

function flagged(value: Uint8Array): Uint8Array {
  const bytes = newBytes(1 + value.length);
  bytes[0] = VALUE_FLAG;
  bytes.set(value, 1);
  return bytes;
}
