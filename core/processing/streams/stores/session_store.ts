// Values by key and session window, which ends after a period of inactivity.

import type { Serde, Windowed } from "../serde.ts";
import type { StorePlan } from "../topology/plan.ts";
import type {
  Change,
  RecordContext,
  StoreContext,
  TaskStore,
} from "./store_context.ts";
import type * as api from "./store_api.ts";
import { TimedValues } from "./timed_values.ts";
import {
  readSessionKey,
  SESSION_SUFFIX_BYTES,
  sessionKey,
} from "./window_keys.ts";

const MS_MAX = Number.MAX_SAFE_INTEGER;

/** A session of a key and its value. */
export type Session<K, V> = readonly [Windowed<K>, V];

/** Notified of a change when the cache writes it. */
export type SessionListener<K, V> = (
  key: Windowed<K>,
  value: V | null,
  old: V | null,
  by: RecordContext,
) => void;

/** The store of sessions. */
export class SessionStore<K, V> implements TaskStore, api.SessionStore<K, V> {
  readonly #context: StoreContext;
  readonly #key: Serde<K>;
  readonly #values: TimedValues<V>;

  constructor(plan: StorePlan, context: StoreContext) {
    this.#context = context;
    this.#key = plan.key;
    this.#values = new TimedValues({ ...plan, hasTimestamps: false }, context, {
      suffixBytes: SESSION_SUFFIX_BYTES,
      readMs: plan.retentionMs!,
    });
  }

  /** As `TableStore.onChange`. */
  onChange(listener: SessionListener<K, V>, wantsOld: boolean): boolean {
    return this.#values.onChange(
      (key, now, old, by) =>
        listener(this.#decode(key), now && now.value, old && old.value, by),
      wantsOld,
    );
  }

  /** The value of one session. */
  get({ key, startMs, endMs }: Windowed<K>): V | null {
    const bytes = sessionKey(this.#encodeKey(key), startMs, endMs);
    return this.#values.get(bytes)?.value ?? null;
  }

  /** Sets the value of a session; `null` deletes it. */
  put({ key, startMs, endMs }: Windowed<K>, value: V | null): void {
    const bytes = sessionKey(this.#encodeKey(key), startMs, endMs);
    this.#values.put(bytes, value);
  }

  /** The sessions of a key that end at or after one time, and start at or before another. */
  sessions(
    key: K,
    endFromMs: number,
    startToMs: number,
  ): Session<K, V>[] {
    return this.#find(key, endFromMs, startToMs);
  }

  /** As `sessions`, if a key's sessions do not overlap: it then need not read all later sessions. */
  disjointSessions(
    key: K,
    endFromMs: number,
    startToMs: number,
  ): Session<K, V>[] {
    return this.#find(
      key,
      endFromMs,
      startToMs,
      (bytes) => readSessionKey(bytes).startMs > startToMs,
    );
  }

  #find(
    key: K,
    endFromMs: number,
    startToMs: number,
    isPast?: (key: Uint8Array) => boolean,
  ): Session<K, V>[] {
    const keyBytes = this.#encodeKey(key);
    const from = sessionKey(keyBytes, 0, Math.max(0, endFromMs));
    const to = sessionKey(keyBytes, startToMs, MS_MAX);
    return this.#values.ofKey({
      from,
      to,
      fromMs: endFromMs,
      toMs: MS_MAX,
      isPast,
    })
      .map(([bytes, { value }]): Session<K, V> => [this.#decode(bytes), value])
      .filter(([{ startMs }]) => startMs <= startToMs);
  }

  /** All sessions that end between two times, both included, by time and key. */
  *ended(fromMs: number, toMs: number): IterableIterator<Session<K, V>> {
    for (const [bytes, { value }] of this.#values.between(fromMs, toMs)) {
      yield [this.#decode(bytes), value];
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
    const { key, startMs, endMs } = readSessionKey(bytes);
    return {
      key: this.#key.decode(key, this.#context.changelog),
      startMs,
      endMs,
    };
  }

  #encodeKey(key: K): Uint8Array {
    return this.#key.encode(key, this.#context.changelog);
  }
}
