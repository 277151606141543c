// Re-keys the rows of a table: a row's old value is subtracted under its old key.

import { bytesEqual } from "../../../platform/base/bytes.ts";
import type { Fn } from "../api.ts";
import type { Message } from "../message.ts";
import type { Context, Processor } from "../processor.ts";
import type { Serde } from "../serde.ts";
import { settled } from "./settled.ts";
import type { Update } from "./update.ts";

/** State that is decided while other operators are added. */
export interface RegroupState {
  /** Whether its table is versioned. */
  isVersioned: boolean;
}

/**
 * Turns each change into a change of one or two keys.
 *
 * @param serde Used to compare keys.
 */
export function regroupTable<K, V, K2, V2>(
  state: RegroupState,
  to: Fn<K, V, readonly [K2, V2]>,
  serde: Serde<K2>,
): () => Processor<K, Update<V>, K2, Update<V2>> {
  const rowOf = (value: V | null, key: K) => {
    if (value === null) return null;
    const pair = settled(to(value, key));
    if (pair === null) return null;
    const [newKey, newValue] = [settled(pair[0]), settled(pair[1])];
    return newKey === null || newValue === null ? null : { newKey, newValue };
  };
  const isSame = (a: K2, b: K2) =>
    a === b || bytesEqual(serde.encode(a, ""), serde.encode(b, ""));

  return () => {
    let context: Context<K2, Update<V2>>;
    return {
      init(given) {
        context = given;
      },
      process(record: Message<K, Update<V>>) {
        const { key, value: change, timestampMs, headers } = record;
        const { isLatest } = change;
        if (state.isVersioned && !isLatest) return;
        const row = rowOf(change.value, key);
        const oldRow = rowOf(change.old, key);
        const forward = (key: K2, value: V2 | null, old: V2 | null) =>
          context.forward({
            key,
            value: { value, old, isLatest },
            timestampMs,
            headers,
          });
        if (
          row !== null && oldRow !== null && isSame(row.newKey, oldRow.newKey)
        ) {
          forward(oldRow.newKey, row.newValue, oldRow.newValue);
          return;
        }
        if (oldRow !== null) forward(oldRow.newKey, null, oldRow.newValue);
        if (row !== null) forward(row.newKey, row.newValue, null);
      },
    };
  };
}
