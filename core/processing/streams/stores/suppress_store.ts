// A table's suppressed updates, one per key, held until they are due.
//
// They are kept in memory. Changes are written to the changelog at each commit and
// restored from it at startup.

import { decodeLatin1, encodeLatin1 } from "../../../platform/base/bytes.ts";
import { hashOfLatin1Bytes, JavaHashSet } from "../java/hash_set.ts";
import type { RecordHeader } from "../message.ts";
import type { Serde } from "../serde.ts";
import type { StorePlan } from "../topology/plan.ts";
import {
  bufferedBytes,
  type BufferedValue,
  decodeBuffered,
  encodeBuffered,
} from "./buffered_value.ts";
import { SortedMap } from "./sorted_map.ts";
import type {
  Change,
  RecordContext,
  StoreContext,
  TaskStore,
} from "./store_context.ts";
import { timePrefix } from "./window_keys.ts";

const KEY_OVERHEAD_BYTES = 8;
/** Identifies the format of the value. */
const HEADERS: readonly RecordHeader[] = [
  { key: "v", value: Uint8Array.of(3) },
];

interface Entry {
  readonly id: string;
  readonly bufferMs: number;
  buffered: BufferedValue;
}

/** A change that leaves the buffer. */
export interface Released<K, V> {
  readonly key: K;
  readonly value: V | null;
  readonly old: V | null;
  readonly context: RecordContext;
}

/** The buffer of `suppress`. */
export class SuppressStore<K, V> implements TaskStore {
  readonly #context: StoreContext;
  readonly #key: Serde<K>;
  readonly #value: Serde<V>;
  readonly #byKey = new Map<string, Entry>();
  /** By time, then key. */
  readonly #byTime = new SortedMap<Entry>();
  /** In the order in which Kafka Streams writes them. */
  readonly #changed = new JavaHashSet([], hashOfLatin1Bytes);
  #sizeBytes = 0;

  constructor(plan: StorePlan, context: StoreContext) {
    this.#context = context;
    this.#key = plan.key;
    this.#value = plan.value;
  }

  /** The time of the change that is released next; `Infinity` if it is empty. */
  get firstMs(): number {
    const first = this.#byTime.firstKey();
    return first === undefined ? Infinity : this.#byTime.get(first)!.bufferMs;
  }

  get recordCount(): number {
    return this.#byKey.size;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Buffers a change; it replaces its key's previous change, and keeps that one's time. */
  put(bufferMs: number, key: K, value: V | null, old: V | null): void {
    const id = this.#idOf(key);
    const oldBytes = this.#encode(old);
    const known = this.#byKey.get(id);
    this.#hold(id, bufferMs, {
      context: this.#context.record,
      prior: known === undefined ? oldBytes : known.buffered.prior,
      old: oldBytes,
      value: this.#encode(value),
    });
    this.#changed.add(id);
  }

  /** Releases changes by their time, as long as a test of the next one's time is true. */
  release(
    isDue: (bufferMs: number) => boolean,
    use: (released: Released<K, V>) => void,
  ): void {
    while (true) {
      const first = this.#byTime.firstKey();
      if (first === undefined) return;
      const entry = this.#byTime.get(first)!;
      if (!isDue(entry.bufferMs)) return;
      const { context, value, old } = entry.buffered;
      use({
        key: this.#key.decode(encodeLatin1(entry.id), this.#context.changelog),
        value: this.#decode(value),
        old: this.#decode(old),
        context,
      });
      this.#forget(entry.id);
      this.#changed.add(entry.id);
    }
  }

  /**
   * The value that readers see for a key while a change of it is suppressed.
   *
   * @returns `undefined` if none is.
   */
  priorValue(key: K): V | null | undefined {
    const entry = this.#byKey.get(this.#idOf(key));
    return entry === undefined ? undefined : this.#decode(entry.buffered.prior);
  }

  restore(changes: readonly Change[]): void {
    for (const { key, value } of changes) {
      const id = decodeLatin1(key);
      if (value === null) this.#forget(id);
      else {
        const { bufferMs, ...buffered } = decodeBuffered(value);
        this.#hold(id, bufferMs, buffered);
      }
    }
  }

  flush(): void {
    for (const id of this.#changed) {
      const entry = this.#byKey.get(id);
      const key = encodeLatin1(id);
      if (entry === undefined) this.#context.log(key, null, null);
      else {
        const value = encodeBuffered(entry.buffered, entry.bufferMs);
        this.#context.log(key, value, null, HEADERS);
      }
    }
    this.#changed.clear();
  }

  #hold(id: string, bufferMs: number, buffered: BufferedValue): void {
    const known = this.#byKey.get(id);
    if (known === undefined) {
      const entry = { id, bufferMs, buffered };
      this.#byKey.set(id, entry);
      this.#byTime.set(timeKey(entry), entry);
      this.#sizeBytes += id.length + KEY_OVERHEAD_BYTES;
    } else {
      this.#sizeBytes -= bufferedBytes(known.buffered);
      known.buffered = buffered;
    }
    this.#sizeBytes += bufferedBytes(buffered);
  }

  #forget(id: string): void {
    const entry = this.#byKey.get(id);
    if (entry === undefined) return;
    this.#byKey.delete(id);
    this.#byTime.delete(timeKey(entry));
    this.#sizeBytes -= id.length + KEY_OVERHEAD_BYTES +
      bufferedBytes(entry.buffered);
  }

  #idOf(key: K): string {
    return decodeLatin1(this.#key.encode(key, this.#context.changelog));
  }

  #encode(value: V | null): Uint8Array | null {
    return value === null
      ? null
      : this.#value.encode(value, this.#context.changelog);
  }

  #decode(value: Uint8Array | null): V | null {
    return value === null
      ? null
      : this.#value.decode(value, this.#context.changelog);
  }
}

function timeKey({ id, bufferMs }: Entry): string {
  return decodeLatin1(timePrefix(bufferMs)) + id;
}
