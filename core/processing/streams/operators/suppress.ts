// Suppresses a table's updates until their window has closed, or for a time limit.

import type { Message } from "../message.ts";
import type { EventTime, OperatorContext } from "../operator_context.ts";
import type { Processor } from "../processor.ts";
import type { Windowed } from "../serde.ts";
import type { SuppressStore } from "../stores/suppress_store.ts";
import type { Update } from "./update.ts";

/** The time and size limits. */
export interface Suppress {
  readonly store: string;
  /** How long after its timestamp a change is emitted. */
  readonly waitMs: number;
  /** Whether that time is the end of the key's window, not the record's own. */
  readonly byWindow: boolean;
  readonly maxRecords: number;
  readonly maxBytes: number;
  /** What to do when the buffer is full: emit the earliest changes, or stop the application. */
  readonly full: "emit" | "stop";
}

class SuppressUpdates<K, V> implements Processor<K, Update<V>, K, Update<V>> {
  readonly #options: Suppress;
  #context!: OperatorContext<K, Update<V>>;
  #buffer!: SuppressStore<K, V>;
  /** `null` for a time limit, which closes no window and so needs no watermark. */
  #time: EventTime | null = null;
  #observedMs = -1;

  constructor(options: Suppress) {
    this.#options = options;
  }

  init(context: OperatorContext<K, Update<V>>): void {
    this.#context = context;
    this.#buffer = context.store(this.#options.store);
    context.atEnd(() => this.#release(() => true));
    const { byWindow, waitMs } = this.#options;
    if (!byWindow) return;
    this.#time = context.eventTime({
      // The aggregation has declared the span of these windows.
      spanMs: 0,
      onAdvance: (nowMs) => this.#release((timeMs) => timeMs <= nowMs - waitMs),
    });
  }

  process({ key, value: { value, old }, timestampMs }: Message<K, Update<V>>) {
    const { byWindow, waitMs, full, maxRecords, maxBytes } = this.#options;
    this.#observedMs = Math.max(this.#observedMs, timestampMs);
    const bufferMs = byWindow
      ? (key as Windowed<unknown>).endMs
      : this.#context.record.timestampMs;
    this.#buffer.put(bufferMs, key, value, old);
    const dueMs = (this.#time?.observe(timestampMs) ?? this.#observedMs) -
      waitMs;
    this.#release((timeMs) => timeMs <= dueMs);
    if (!this.#isFull() || this.#awaitsWatermark()) return;
    if (full === "emit") {
      this.#release(() => this.#isFull());
      return;
    }
    const { recordCount, sizeBytes } = this.#buffer;
    throw new Error(
      `the buffer is full: it holds ${recordCount} records of ${maxRecords}, ` +
        `${sizeBytes} bytes of ${maxBytes}; raise maxRecords and maxBytes, or ` +
        'choose full: "emit"',
    );
  }

  /** Whether only the watermark keeps a window open. The user's limits cannot foresee such windows. */
  #awaitsWatermark(): boolean {
    return this.#time !== null &&
      this.#buffer.firstMs <= this.#time.highestMs - this.#options.waitMs;
  }

  #isFull(): boolean {
    const { maxRecords, maxBytes } = this.#options;
    return this.#buffer.recordCount > maxRecords ||
      this.#buffer.sizeBytes > maxBytes;
  }

  #release(isDue: (bufferMs: number) => boolean): void {
    this.#buffer.release(isDue, ({ key, value, old, context }) => {
      if (value === null && this.#options.byWindow) return;
      const present = this.#context.record;
      this.#context.record = context;
      const { timestampMs, headers } = context;
      const update = { value, old, isLatest: true };
      this.#context.forward({ key, value: update, timestampMs, headers });
      this.#context.record = present;
    });
  }
}

export function suppress<K, V>(
  options: Suppress,
): () => Processor<K, Update<V>, K, Update<V>> {
  return () => new SuppressUpdates(options);
}
