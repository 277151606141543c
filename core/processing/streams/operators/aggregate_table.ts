// Aggregates the rows of a table by a different key: when a row changes, its old value
// is subtracted and its new one added.

import type { Fold } from "../api.ts";
import type { Message } from "../message.ts";
import type { OperatorContext } from "../operator_context.ts";
import type { Processor } from "../processor.ts";
import type { TableStore } from "../stores/table_store.ts";
import { type Folding, grow, type OldValues } from "./aggregate_stream.ts";
import { settled } from "./settled.ts";
import { type Update, UpdateForwarder } from "./update.ts";

/** A fold from which rows can be subtracted. */
export interface TableFolding<K, V, A> extends Folding<K, V, A> {
  readonly subtract: Fold<K, V, A>;
}

class AggregateTable<K, V, A> implements Processor<K, Update<V>, K, Update<A>> {
  readonly #folding: TableFolding<K, V, A>;
  readonly #options: OldValues;
  #store!: TableStore<K, A>;
  #forwarder!: UpdateForwarder<K, A>;

  constructor(folding: TableFolding<K, V, A>, options: OldValues) {
    this.#folding = folding;
    this.#options = options;
  }

  init(context: OperatorContext<K, Update<A>>): void {
    this.#store = context.store(this.#folding.store);
    const { sendsOld } = this.#options;
    this.#forwarder = new UpdateForwarder(context, this.#store, sendsOld);
  }

  process(record: Message<K, Update<V>>): void {
    const { key, value: { value, old: oldRow }, headers } = record;
    const known = this.#store.entry(key);
    let next: A | null = known?.value ?? null;
    const old = this.#forwarder.needsOld ? this.#store.copy(next as A) : null;
    let timestampMs = record.timestampMs;
    if (known !== null && (oldRow !== null || value !== null)) {
      timestampMs = Math.max(timestampMs, known.timestampMs);
    }
    if (oldRow !== null && next !== null) {
      next = settled(this.#folding.subtract(next, oldRow, key));
    }
    if (value !== null) {
      const from = next ?? settled(this.#folding.from());
      next = grow(this.#folding, from, value, key);
    }
    const isLatest = this.#store.put(key, next, timestampMs);
    if (isLatest === null) return;
    const update = { value: next, old, isLatest };
    this.#forwarder.forward({ key, value: update, timestampMs, headers });
  }
}

export function aggregateTable<K, V, A>(
  folding: TableFolding<K, V, A>,
  options: OldValues,
): () => Processor<K, Update<V>, K, Update<A>> {
  return () => new AggregateTable(folding, options);
}
