// Aggregates the values of each key in fixed-size windows, which may overlap.

import type { Emit, TimeWindows } from "../api.ts";
import type { Message } from "../message.ts";
import type { EventTime, OperatorContext } from "../operator_context.ts";
import type { Processor } from "../processor.ts";
import type { Windowed } from "../serde.ts";
import type { WindowStore } from "../stores/window_store.ts";
import { type Folding, grow, type OldValues } from "./aggregate_stream.ts";
import { settled } from "./settled.ts";
import type { Update } from "./update.ts";
import { WindowResults } from "./window_results.ts";

/** The starts of the windows that contain a time, earliest first. */
function windowStarts(
  { sizeMs, advanceMs = sizeMs }: TimeWindows,
  timeMs: number,
): number[] {
  const starts: number[] = [];
  const first = Math.max(0, timeMs - sizeMs + advanceMs);
  for (
    let startMs = Math.floor(first / advanceMs) * advanceMs;
    startMs <= timeMs;
    startMs += advanceMs
  ) starts.push(startMs);
  return starts;
}

class AggregateWindows<K, V, A>
  implements Processor<K, V, Windowed<K>, Update<A>> {
  readonly #windows: TimeWindows;
  readonly #emit: Emit;
  readonly #folding: Folding<K, V, A>;
  readonly #options: OldValues;
  #context!: OperatorContext<Windowed<K>, Update<A>>;
  #store!: WindowStore<K, A>;
  #results!: WindowResults<K, A>;
  #time!: EventTime;

  constructor(
    windows: TimeWindows,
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
      lengthMs: this.#windows.sizeMs,
    });
    this.#time = this.#results.followEventTime(
      this.#windows.graceMs,
      (closeMs) => this.#giveOut({}, closeMs),
      this.#windows.advanceMs ?? this.#windows.sizeMs,
    );
  }

  process(record: Message<K, V>): void {
    if (record.key === null) return this.#context.drop("nullKey");
    const { sizeMs, graceMs } = this.#windows;
    const closeMs = this.#time.observe(record.timestampMs) - graceMs;
    if (this.#results.areDue(closeMs)) this.#giveOut(record, closeMs);
    for (const startMs of windowStarts(this.#windows, record.timestampMs)) {
      const isOpen = startMs + sizeMs > closeMs &&
        !this.#results.early.has(startMs);
      if (isOpen) this.#add(record, startMs);
      else this.#context.drop("late");
    }
  }

  #add(record: Message<K, V>, startMs: number): void {
    const { key, value } = record;
    const known = this.#store.entry(key, startMs);
    const from = known === null ? settled(this.#folding.from()) : known.value;
    const old = this.#results.needsOld ? this.#store.copy(from as A) : null;
    const timestampMs = known === null
      ? record.timestampMs
      : Math.max(record.timestampMs, known.timestampMs);
    const next = grow(this.#folding, from, value, key);
    this.#store.put(key, next, startMs, timestampMs);
    this.#results.changed(record, startMs, { value: next, old, timestampMs });
  }

  #giveOut({ headers }: Pick<Message<K, V>, "headers">, closeMs: number): void {
    const { sizeMs } = this.#windows;
    const { lastCloseMs } = this.#results;
    const toMs = closeMs - sizeMs;
    if (toMs < 0) return;
    const fromMs = lastCloseMs === -1
      ? 0
      : Math.max(0, lastCloseMs - sizeMs) + 1;
    if (lastCloseMs !== -1 && this.#isSameWindow(toMs, fromMs - 1)) return;
    this.#results.giveOut({ headers }, [fromMs, toMs], closeMs);
  }

  /** Whether two times are in the same windows, so that none has closed in between. */
  #isSameWindow(aMs: number, bMs: number): boolean {
    const a = windowStarts(this.#windows, aMs);
    const b = windowStarts(this.#windows, bMs);
    return a.length === b.length && a.every((startMs, i) => startMs === b[i]);
  }
}

export function aggregateWindows<K, V, A>(
  windows: TimeWindows,
  emit: Emit,
  folding: Folding<K, V, A>,
  options: OldValues,
): () => Processor<K, V, Windowed<K>, Update<A>> {
  return () => new AggregateWindows(windows, emit, folding, options);
}
