// Aggregates the values of each key.

import type { Fold } from "../api.ts";
import type { Message } from "../message.ts";
import type { OperatorContext } from "../operator_context.ts";
import type { Processor } from "../processor.ts";
import type { TableStore } from "../stores/table_store.ts";
import { settled } from "./settled.ts";
import { type Update, UpdateForwarder } from "./update.ts";
import { warnOnce } from "../../../platform/host/node/warn_once.ts";

/** How an aggregate is initialized and updated, and where it is stored. */
export interface Folding<K, V, A> {
  readonly store: string;
  /** `null`: the first value initializes it. */
  readonly from: () => A | null;
  readonly add: Fold<K, V, A>;
}

/** Whether downstream operators need old values, which is only known later. */
export interface OldValues {
  sendsOld: boolean;
}

class AggregateStream<K, V, A> implements Processor<K, V | null, K, Update<A>> {
  readonly #folding: Folding<K, V, A>;
  readonly #options: OldValues;
  #context!: OperatorContext<K, Update<A>>;
  #store!: TableStore<K, A>;
  #forwarder!: UpdateForwarder<K, A>;

  constructor(folding: Folding<K, V, A>, options: OldValues) {
    this.#folding = folding;
    this.#options = options;
  }

  init(context: OperatorContext<K, Update<A>>): void {
    this.#context = context;
    this.#store = context.store(this.#folding.store);
    const { sendsOld } = this.#options;
    this.#forwarder = new UpdateForwarder(context, this.#store, sendsOld);
  }

  process(record: Message<K, V | null>): void {
    const { key, value, headers } = record;
    if (key === null || value === null) {
      return this.#context.drop(key === null ? "nullKey" : "nullValue");
    }
    const known = this.#store.entry(key);
    const from = known === null ? settled(this.#folding.from()) : known.value;
    const old = this.#forwarder.needsOld ? this.#store.copy(from as A) : null;
    const timestampMs = known === null
      ? record.timestampMs
      : Math.max(record.timestampMs, known.timestampMs);
    const next = grow(this.#folding, from, value, key);
    const isLatest = this.#store.put(key, next, timestampMs);
    if (isLatest === null) return this.#context.drop("late");
    const update = { value: next, old, isLatest };
    this.#forwarder.forward({ key, value: update, timestampMs, headers });
  }
}

/** Adds one value to the aggregate. */
export function grow<K, V, A>(
  { add }: Pick<Folding<K, V, A>, "add">,
  aggregate: A | null,
  value: V,
  key: K,
): A {
  const next = add(aggregate as A, value, key);
  if (next === undefined) {
    warnOnce(
      "An aggregation's add function returned undefined, which deletes the aggregate: " +
        "return the new aggregate, or null to delete it",
    );
  }
  return settled(next);
}

export function aggregateStream<K, V, A>(
  folding: Folding<K, V, A>,
  options: OldValues,
): () => Processor<K, V | null, K, Update<A>> {
  return () => new AggregateStream(folding, options);
}

/** A fold that begins with the first value. */
export function reducing<K, V>(add: Fold<K, V, V>): Fold<K, V, V | null> {
  return (aggregate, value, key) =>
    aggregate === null ? value : add(aggregate, value, key);
}
