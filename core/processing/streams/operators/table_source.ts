// The operator that builds a table from a topic or a stream: the latest value of each
// key.

import type { Message } from "../message.ts";
import type { OperatorContext } from "../operator_context.ts";
import type { Processor } from "../processor.ts";
import type { TableStore } from "../stores/table_store.ts";
import { type Update, UpdateForwarder } from "./update.ts";
import type { TableHistory } from "../stores/table_history.ts";
import type { LookupOptions } from "./lookup_by_time.ts";

/** State that is decided while operators that need the table are added. */
export interface TableSourceState {
  readonly store: string;
  isStored: boolean;
  sendsOld: boolean;
  /** Set if a join looks up its rows by time. */
  history?: LookupOptions;
  /** Whether it must forward every change. */
  isUncached?: boolean;
}

class TableSource<K, V> implements Processor<K, V | null, K, Update<V>> {
  readonly #state: TableSourceState;
  #context!: OperatorContext<K, Update<V>>;
  #store: TableStore<K, V> | null = null;
  #history: TableHistory<K, V> | null = null;
  #forwarder!: UpdateForwarder<K, V>;

  constructor(state: TableSourceState) {
    this.#state = state;
  }

  init(context: OperatorContext<K, Update<V>>): void {
    const { isStored, store, sendsOld, history } = this.#state;
    this.#context = context;
    if (!isStored) return;
    this.#store = context.store(store);
    if (history) this.#history = context.store(history.store);
    this.#forwarder = new UpdateForwarder(context, this.#store, sendsOld);
  }

  process(record: Message<K, V | null>): void {
    const { key, value, timestampMs, headers } = record;
    if (key === null) return this.#context.drop("nullKey");
    if (this.#store === null) {
      const update = { value, old: null, isLatest: true };
      this.#context.forward({ key, value: update, timestampMs, headers });
      return;
    }
    const old = this.#forwarder.needsOld
      ? this.#store.entry(key)?.value ?? null
      : null;
    this.#history?.beforePut(key, value, timestampMs);
    const isLatest = this.#store.put(key, value, timestampMs);
    if (isLatest === null) return this.#context.drop("late");
    const update = { value, old, isLatest };
    this.#forwarder.forward({ key, value: update, timestampMs, headers });
  }
}

/** Stores the latest value of each key, and forwards its changes. */
export function tableSource<K, V>(
  state: TableSourceState,
): () => Processor<K, V | null, K, Update<V>> {
  return () => new TableSource(state);
}
