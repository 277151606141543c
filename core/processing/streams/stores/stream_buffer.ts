// Buffers a stream's records until the table that they are joined with is likely to
// have all earlier updates.
//
//   key: 00, int64 timestamp, key, int32 sequence from 1
//
// Source: KIP-923.

import { concatBytes } from "../../../platform/base/bytes.ts";
import { readInt64, writeInt32 } from "../../../platform/base/big_endian.ts";
import type { Serde } from "../serde.ts";
import type { StorePlan } from "../topology/plan.ts";
import { decodeBuffered, encodeBuffered } from "./buffered_value.ts";
import type { ByteTable } from "./byte_table.ts";
import type {
  Change,
  RecordContext,
  StoreContext,
  TaskStore,
} from "./store_context.ts";
import { SEQUENCE_MAX, timePrefix } from "./window_keys.ts";

const FIRST_BYTE = Uint8Array.of(0);
const TIME_END = 9;
const SEQUENCE_BYTES = 4;

/** A record that has waited long enough. */
export interface WaitedRecord<K, V> {
  readonly key: K;
  readonly value: V;
  readonly context: RecordContext;
}

/** The buffer of a join of a stream with a table. */
export class StreamBuffer<K, V> implements TaskStore {
  readonly graceMs: number;
  /** The highest timestamp of the restored records. */
  restoredMs = -1;
  readonly #context: StoreContext;
  readonly #key: Serde<K>;
  readonly #value: Serde<V>;
  readonly #table: ByteTable;
  #sequence = 0;

  constructor(plan: StorePlan, context: StoreContext) {
    this.#context = context;
    this.#key = plan.key;
    this.#value = plan.value;
    this.graceMs = plan.retentionMs!;
    this.#table = context.tables.open(plan.name);
  }

  put(key: K, value: V, timestampMs: number): void {
    this.#sequence = (this.#sequence + 1) & SEQUENCE_MAX;
    const sequence = new Uint8Array(SEQUENCE_BYTES);
    writeInt32(sequence, 0, this.#sequence);
    const bytes = concatBytes([
      FIRST_BYTE,
      timePrefix(timestampMs),
      this.#key.encode(key, this.#context.changelog),
      sequence,
    ]);
    const buffered = encodeBuffered({
      context: this.#context.record,
      prior: null,
      old: null,
      value: this.#value.encode(value, this.#context.changelog),
    }, 0);
    this.#table.put(bytes, buffered);
    this.#context.log(bytes, buffered, null);
  }

  /** Releases the records up to a timestamp, in timestamp order. */
  release(lastMs: number, use: (record: WaitedRecord<K, V>) => void): void {
    if (lastMs < 0) return;
    const end = concatBytes([FIRST_BYTE, timePrefix(lastMs + 1)]);
    for (const [bytes, buffered] of [...this.#table.range(null, end)]) {
      const { context, value } = decodeBuffered(buffered);
      const key = bytes.subarray(TIME_END, bytes.length - SEQUENCE_BYTES);
      use({
        key: this.#key.decode(key, this.#context.changelog),
        value: this.#value.decode(value!, this.#context.changelog),
        context,
      });
      this.#table.delete(bytes);
      this.#context.log(bytes, null, null);
    }
  }

  restore(changes: readonly Change[]): void {
    for (const { key, value } of changes) {
      this.restoredMs = Math.max(this.restoredMs, readInt64(key, 1));
      if (value === null) this.#table.delete(key);
      else this.#table.put(key, value);
    }
  }

  flush(): void {}
}
