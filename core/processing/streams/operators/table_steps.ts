// Table operators that process one row at a time.

import type { Fn } from "../api.ts";
import type { Message } from "../message.ts";
import type { OperatorContext } from "../operator_context.ts";
import type { Processor } from "../processor.ts";
import type { TableStore } from "../stores/table_store.ts";
import { settled } from "./settled.ts";
import { type Update, UpdateForwarder } from "./update.ts";

/** State that is decided while other operators are added. */
export interface TableStepState {
  /** The store of its results; `null` for none. */
  readonly store: string | null;
  sendsOld: boolean;
  /** Whether its table is versioned. */
  isVersioned: boolean;
}

type Step<K, V, V2> = (value: V, key: K) => V2 | null;

class TableStep<K, V, V2> implements Processor<K, Update<V>, K, Update<V2>> {
  readonly #state: TableStepState;
  readonly #step: Step<K, V, V2>;
  /** Whether a change with neither an old nor a new value is skipped. */
  readonly #skipsNothing: boolean;
  #context!: OperatorContext<K, Update<V2>>;
  #store: TableStore<K, V2> | null = null;
  #forwarder!: UpdateForwarder<K, V2>;

  constructor(
    state: TableStepState,
    step: Step<K, V, V2>,
    skipsNothing: boolean,
  ) {
    this.#state = state;
    this.#step = step;
    this.#skipsNothing = skipsNothing;
  }

  init(context: OperatorContext<K, Update<V2>>): void {
    const { store, sendsOld } = this.#state;
    this.#context = context;
    if (store === null) return;
    this.#store = context.store(store);
    this.#forwarder = new UpdateForwarder(context, this.#store, sendsOld);
  }

  process(record: Message<K, Update<V>>): void {
    const { key, value: change, timestampMs, headers } = record;
    const { sendsOld, isVersioned } = this.#state;
    const value = this.#apply(change.value, key);
    const old = sendsOld ? this.#oldOf(change, key) : null;
    if (
      this.#skipsNothing && sendsOld && !isVersioned && value === null &&
      old === null
    ) return;
    if (this.#store === null) {
      const update = { value, old, isLatest: change.isLatest };
      this.#context.forward({ key, value: update, timestampMs, headers });
      return;
    }
    const isLatest = this.#store.put(key, value, timestampMs);
    if (isLatest === null) return;
    const update = { value, old, isLatest };
    this.#forwarder.forward({ key, value: update, timestampMs, headers });
  }

  #oldOf(change: Update<V>, key: K): V2 | null {
    return this.#store === null
      ? this.#apply(change.old, key)
      : this.#store.entry(key)?.value ?? null;
  }

  #apply(value: V | null, key: K): V2 | null {
    return value === null ? null : this.#step(value, key);
  }
}

/** The step of a filter. */
export function filtering<K, V>(
  test: Fn<K, V, boolean>,
  wanted: boolean,
): Step<K, V, V> {
  return (value, key) =>
    Boolean(settled(test(value, key))) === wanted ? value : null;
}

/** The step of a mapping. */
export function mapping<K, V, V2>(to: Fn<K, V, V2>): Step<K, V, V2> {
  return (value, key) => settled(to(value, key));
}

/** Keeps the rows that match; a row that no longer matches is deleted. */
export function filterTable<K, V>(
  state: TableStepState,
  step: Step<K, V, V>,
): () => Processor<K, Update<V>, K, Update<V>> {
  return () => new TableStep(state, step, true);
}

export function mapTable<K, V, V2>(
  state: TableStepState,
  step: Step<K, V, V2>,
): () => Processor<K, Update<V>, K, Update<V2>> {
  return () => new TableStep(state, step, false);
}

/** Forwards only the new values. */
export function tableChanges<K, V>(): () => Processor<
  K,
  Update<V>,
  K,
  V | null
> {
  return () => {
    let context: OperatorContext<K, V | null>;
    return {
      init(given: OperatorContext<K, V | null>) {
        context = given;
      },
      process({ key, value: { value }, timestampMs, headers }) {
        context.forward({ key, value, timestampMs, headers });
      },
    };
  };
}
