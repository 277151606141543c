// Aggregates the values of each key in sliding windows: one ends at each record and one
// begins right after it, if it is not empty. Both bounds are inclusive.
//
// A new record can take its window's aggregate from an existing window: one that spans
// the record has the values after it, and one that ended before it has the values
// before it.
//
// Source: KIP-450.

import type { Emit, SlidingWindows } from "../api.ts";
import type { Message } from "../message.ts";
import type { EventTime, OperatorContext } from "../operator_context.ts";
import type { Processor } from "../processor.ts";
import type { Windowed } from "../serde.ts";
import type { Stamped } from "../stores/store_context.ts";
import type { WindowStore } from "../stores/window_store.ts";
import { type Folding, grow, type OldValues } from "./aggregate_stream.ts";
import { settled } from "./settled.ts";
import type { Update } from "./update.ts";
import { WindowResults } from "./window_results.ts";

/** The windows found around a record. */
interface Around<A> {
  readonly starts: Set<number>;
  /** The window that ended last before the record. */
  left: Stamped<A> | null;
  /** A window that reaches beyond the record. */
  right: Stamped<A> | null;
  /** Whether the window that ends at the record exists. */
  hasLeft: boolean;
  /** Whether the window that begins after the record exists. */
  hasRight: boolean;
  /** The timestamp of the previous record. */
  previousMs: number | null;
}

class AggregateSliding<K, V, A>
  implements Processor<K, V, Windowed<K>, Update<A>> {
  readonly #windows: SlidingWindows;
  readonly #emit: Emit;
  readonly #folding: Folding<K, V, A>;
  readonly #options: OldValues;
  #context!: OperatorContext<Windowed<K>, Update<A>>;
  #store!: WindowStore<K, A>;
  #results!: WindowResults<K, A>;
  #time!: EventTime;

  constructor(
    windows: SlidingWindows,
    emit: Emit,
    folding: Folding<K, V, A>,
    options: OldValues,
  ) {
    this.#windows = windows;
    this.#emit = emit;
    this.#folding = folding;
    this.#options = options;
  }

  init(context: OperatorContext<Windowed<K>, Update<A>>): void {
    const { store } = this.#folding;
    this.#context = context;
    this.#store = context.store(store);
    this.#results = new WindowResults(context, this.#store, {
      ...this.#emit,
      ...this.#options,
      store,
      lengthMs: this.#windows.differenceMs,
    });
    this.#time = this.#results.followEventTime(
      this.#windows.graceMs,
      (closeMs) => this.#giveOut({}, closeMs),
    );
  }

  process(record: Message<K, V>): void {
    const { key, value, timestampMs } = record;
    if (key === null || value === null) {
      return this.#context.drop(key === null ? "nullKey" : "nullValue");
    }
    const { differenceMs, graceMs } = this.#windows;
    const closeMs = this.#time.observe(timestampMs) - graceMs;
    if (timestampMs + differenceMs < closeMs) return this.#context.drop("late");
    if (timestampMs < differenceMs) {
      this.#addEarly(record, closeMs);
      return;
    }
    if (this.#results.areDue(closeMs)) this.#giveOut(record, closeMs);
    this.#add(record, closeMs);
  }

  #add(record: Message<K, V>, closeMs: number): void {
    const { key, timestampMs: timeMs } = record;
    const { differenceMs } = this.#windows;
    const around: Around<A> = {
      starts: new Set(),
      left: null,
      right: null,
      hasLeft: false,
      hasRight: false,
      previousMs: null,
    };
    const fromMs = Math.max(0, timeMs - 2 * differenceMs);
    const found = this.#store.windows(key, fromMs, timeMs + 1, "descending");
    for (const window of found) {
      const { startMs } = window;
      const endMs = startMs + differenceMs;
      around.starts.add(startMs);
      if (startMs === timeMs + 1) around.hasRight = true;
      else if (endMs > timeMs) {
        around.right ??= window;
        this.#put(record, startMs, window, closeMs);
      } else if (endMs === timeMs) {
        around.hasLeft = true;
        this.#put(record, startMs, window, closeMs);
        // A record with the same timestamp was seen, so all other windows exist too.
        if (window.timestampMs >= timeMs) return;
        around.previousMs = window.timestampMs;
      } else {
        around.left = window;
        around.previousMs = window.timestampMs;
        break;
      }
    }
    this.#addMissing(record, around, closeMs);
  }

  #addMissing(record: Message<K, V>, around: Around<A>, closeMs: number): void {
    const { timestampMs: timeMs } = record;
    const { differenceMs } = this.#windows;
    const { starts, left, right, previousMs } = around;
    if (
      previousMs !== null && !starts.has(previousMs + 1) &&
      previousMs + 1 + differenceMs >= timeMs
    ) this.#begin(record, previousMs + 1, closeMs);
    if (!around.hasLeft) {
      const startMs = timeMs - differenceMs;
      if (previousMs !== null && startMs <= previousMs) {
        const value = { value: left!.value, timestampMs: timeMs };
        this.#put(record, startMs, value, closeMs);
      } else this.#begin(record, startMs, closeMs);
    }
    if (!around.hasRight) this.#putRight(record, right);
  }

  /** A record so early that the window that ends at it would begin before 0. */
  #addEarly(record: Message<K, V>, closeMs: number): void {
    const { key, timestampMs: timeMs } = record;
    const starts = new Set<number>();
    let first: Stamped<A> | null = null;
    let right: Stamped<A> | null = null;
    let hasRight = false;
    let previousMs: number | null = null;
    for (const window of this.#store.windows(key, 0, timeMs + 1)) {
      const { startMs } = window;
      starts.add(startMs);
      if (startMs === 0) {
        first = window;
        if (window.timestampMs < timeMs) previousMs = window.timestampMs;
      } else if (startMs <= timeMs) {
        right = window;
        this.#put(record, startMs, window, closeMs);
      } else hasRight = true;
    }
    if (right === null && first !== null && first.timestampMs > timeMs) {
      right = first;
    }
    if (!hasRight) this.#putRight(record, right);
    if (previousMs !== null && !starts.has(previousMs + 1)) {
      this.#begin(record, previousMs + 1, closeMs);
    }
    if (first === null) this.#begin(record, 0, closeMs);
    else this.#put(record, 0, first, closeMs);
  }

  /** Begins a window with the record. */
  #begin(record: Message<K, V>, startMs: number, closeMs: number): void {
    const value = settled(this.#folding.from()) as A;
    const { timestampMs } = record;
    this.#put(record, startMs, { value, timestampMs }, closeMs);
  }

  /** Creates the window right after the record, if another window has its content. */
  #putRight(record: Message<K, V>, right: Stamped<A> | null): void {
    const { key, timestampMs: timeMs } = record;
    if (right === null || right.timestampMs <= timeMs) return;
    const { value, timestampMs } = right;
    this.#store.put(key, value, timeMs + 1, timestampMs);
    this.#results.changed(record, timeMs + 1, {
      value,
      old: null,
      timestampMs,
    });
  }

  #put(
    record: Message<K, V>,
    startMs: number,
    known: Stamped<A>,
    closeMs: number,
  ): void {
    if (startMs + this.#windows.differenceMs < closeMs) return;
    const { key } = record;
    // Other windows start from this one's previous value.
    const old = known.value;
    const value = grow(
      this.#folding,
      this.#store.copy(old),
      record.value,
      key,
    );
    const timestampMs = old === null
      ? record.timestampMs
      : Math.max(record.timestampMs, known.timestampMs);
    this.#store.put(key, value, startMs, timestampMs);
    this.#results.changed(record, startMs, { value, old, timestampMs });
  }

  #giveOut({ headers }: Pick<Message<K, V>, "headers">, closeMs: number): void {
    const { differenceMs } = this.#windows;
    const { lastCloseMs } = this.#results;
    const toMs = closeMs - differenceMs - 1;
    if (toMs < 0) return;
    const fromMs = lastCloseMs === -1
      ? 0
      : Math.max(0, lastCloseMs - differenceMs);
    this.#results.giveOut({ headers }, [fromMs, toMs], closeMs);
  }
}

export function aggregateSliding<K, V, A>(
  windows: SlidingWindows,
  emit: Emit,
  folding: Folding<K, V, A>,
  options: OldValues,
): () => Processor<K, V, Windowed<K>, Update<A>> {
  return () => new AggregateSliding(windows, emit, folding, options);
}
