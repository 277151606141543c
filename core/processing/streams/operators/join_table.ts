// Joins each record of a stream with the value that a table has for it.

import type { Joiner } from "../api.ts";
import type { Message } from "../message.ts";
import type { EventTime, OperatorContext } from "../operator_context.ts";
import type { Processor } from "../processor.ts";
import type { StreamBuffer } from "../stores/stream_buffer.ts";
import { ALL_CLOSED_MS } from "./closed_windows.ts";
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
  #time!: EventTime;
  #buffer: StreamBuffer<K, V> | null = null;

  constructor(join: TableJoin<K, V, G, W, O>) {
    this.#join = join;
  }

  init(context: OperatorContext<K, O>): void {
    const { table, buffer } = this.#join;
    this.#context = context;
    this.#values = table.open(context);
    if (buffer === null) return;
    const { graceMs, restoredMs } = this.#buffer = context.store<
      StreamBuffer<K, V>
    >(buffer);
    this.#time = context.eventTime({
      spanMs: graceMs,
      onAdvance: (nowMs) => this.#release(nowMs - graceMs),
    });
    this.#time.observe(restoredMs);
    context.atEnd(() => this.#release(ALL_CLOSED_MS));
  }

  process(record: Message<K, V>): void {
    const { key, value, timestampMs } = record;
    const { isLeft, on } = this.#join;
    const isKept = isLeft && key === null && value !== null;
    if (!isKept && (value === null || settled(on(value, key)) === null)) {
      return this.#context.drop(value === null ? "nullValue" : "nullKey");
    }
    if (this.#buffer === null || key === null) return this.#forward(record);
    const lastMs = this.#time.observe(timestampMs) - this.#buffer.graceMs;
    if (timestampMs < lastMs) return this.#forward(record);
    this.#buffer.put(key, value, timestampMs);
    this.#release(lastMs);
  }

  #release(lastMs: number): void {
    this.#buffer!.release(lastMs, ({ key, value, context }) => {
      const present = this.#context.record;
      this.#context.record = context;
      const { timestampMs, headers } = context;
      this.#forward({ key, value, timestampMs, headers });
      this.#context.record = present;
    });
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
