// Joins each record of a stream with the value that a table has for it.

import type { Joiner } from "../api.ts";
import type { Message } from "../message.ts";
import type { OperatorContext } from "../operator_context.ts";
import type { Processor } from "../processor.ts";
import type { StreamBuffer } from "../stores/stream_buffer.ts";
import { settled } from "./settled.ts";
import type { ValueGetter, ValueSource } from "./value_source.ts";

/** The table to look up, and how the result is joined. */
export interface TableJoin<K, V, G, W, O> {
  readonly table: ValueSource<G, W>;
  /** The table's key for a record. */
  readonly on: (value: V, key: K) => G | null;
  readonly join: Joiner<K, V, W | null, O>;
  /** Whether unmatched records are emitted too. */
  readonly isLeft: boolean;
  /** The store that buffers records until the table has caught up; `null` for none. */
  readonly buffer: string | null;
}

class JoinTable<K, V, G, W, O> implements Processor<K, V, K, O> {
  readonly #join: TableJoin<K, V, G, W, O>;
  #context!: OperatorContext<K, O>;
  #values!: ValueGetter<G, W>;
  #buffer: StreamBuffer<K, V> | null = null;

  constructor(join: TableJoin<K, V, G, W, O>) {
    this.#join = join;
  }

  init(context: OperatorContext<K, O>): void {
    const { table, buffer } = this.#join;
    this.#context = context;
    this.#values = table.open(context);
    if (buffer === null) return;
    this.#buffer = context.store(buffer);
    context.atEnd(() => this.#release(true));
  }

  process(record: Message<K, V>): void {
    const { key, value, timestampMs } = record;
    const { isLeft, on } = this.#join;
    const isKept = isLeft && key === null && value !== null;
    if (!isKept && (value === null || settled(on(value, key)) === null)) {
      return this.#context.drop(value === null ? "nullValue" : "nullKey");
    }
    if (this.#buffer === null || key === null) this.#forward(record);
    else if (!this.#buffer.put(key, value, timestampMs)) this.#forward(record);
    else this.#release(false);
  }

  #release(isEnd: boolean): void {
    this.#buffer!.release(({ key, value, context }) => {
      const present = this.#context.record;
      this.#context.record = context;
      const { timestampMs, headers } = context;
      this.#forward({ key, value, timestampMs, headers });
      this.#context.record = present;
    }, isEnd);
  }

  #forward({ key, value, timestampMs, headers }: Message<K, V>): void {
    const { on, join, isLeft } = this.#join;
    const tableKey = settled(on(value, key));
    const found = tableKey === null
      ? null
      : this.#values.isVersioned
      ? this.#values.getAsOf!(tableKey, timestampMs)
      : this.#values.get(tableKey);
    if (found === null && !isLeft) return;
    const joined = settled(join(value, found?.value ?? null, key));
    this.#context.forward({ key, value: joined, timestampMs, headers });
  }
}

export function joinTable<K, V, G, W, O>(
  join: TableJoin<K, V, G, W, O>,
): () => Processor<K, V, K, O> {
  return () => new JoinTable(join);
}
