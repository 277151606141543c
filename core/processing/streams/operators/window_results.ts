// The output of aggregations over fixed-size windows: each update at once, or each
// window once it has closed.

import type { Emit } from "../api.ts";
import type { Message } from "../message.ts";
import type { EventTime, OperatorContext } from "../operator_context.ts";
import type { Windowed } from "../serde.ts";
import type { Stamped } from "../stores/store_context.ts";
import type { WindowStore } from "../stores/window_store.ts";
import type { OldValues } from "./aggregate_stream.ts";
import { ALL_CLOSED_MS, ClosedWindows } from "./closed_windows.ts";
import { EarlyWindows } from "./early_windows.ts";
import { type Update, UpdateForwarder } from "./update.ts";

export interface WindowResultsOptions extends Emit, OldValues {
  /** The store's name. */
  readonly store: string;
  readonly lengthMs: number;
}

type Headers<K> = Pick<Message<K, unknown>, "headers">;

/**
 * Emits a windowed aggregation's results, either on each update or when a window
 * closes.
 */
export class WindowResults<K, A> {
  /** Whether they wait until their windows have closed. */
  readonly areLate: boolean;
  readonly early: EarlyWindows;
  readonly #context: OperatorContext<Windowed<K>, Update<A>>;
  readonly #windows: WindowStore<K, A>;
  readonly #lengthMs: number;
  readonly #forwarder: UpdateForwarder<Windowed<K>, A>;
  readonly #closed: ClosedWindows;

  constructor(
    context: OperatorContext<Windowed<K>, Update<A>>,
    windows: WindowStore<K, A>,
    { emit, store, lengthMs, sendsOld }: WindowResultsOptions,
  ) {
    this.areLate = emit === "close";
    this.early = new EarlyWindows(context, store);
    this.#context = context;
    this.#windows = windows;
    this.#lengthMs = lengthMs;
    const cached = this.areLate ? null : windows;
    this.#forwarder = new UpdateForwarder(context, cached, sendsOld);
    this.#closed = new ClosedWindows(
      context as OperatorContext<unknown, unknown>,
      store,
    );
  }

  /** Whether a change must include the old value. */
  get needsOld(): boolean {
    return this.#forwarder.needsOld;
  }

  /** The close time up to which windows were emitted; -1 for none. */
  get lastCloseMs(): number {
    return this.#closed.lastCloseMs;
  }

  /** Whether it is time to check for closed windows. */
  areDue(closeMs: number): boolean {
    return this.areLate && this.#closed.isDue(closeMs);
  }

  /** The operator's event time. If results wait, calls `onDue` as it advances, and at the end of the input. */
  followEventTime(
    graceMs: number,
    onDue: (closeMs: number) => void,
    advanceMs?: number,
  ): EventTime {
    const onAdvance = (nowMs: number): void => {
      if (this.areDue(nowMs - graceMs)) onDue(nowMs - graceMs);
    };
    const time: EventTime = this.#context.eventTime({
      spanMs: this.#lengthMs + graceMs,
      advanceMs,
      onAdvance: this.areLate ? onAdvance : undefined,
      onEarlyClose: this.areLate && advanceMs !== undefined
        ? (timeMs) => this.#emitEarly(time.nowMs, timeMs - graceMs, advanceMs)
        : undefined,
    });
    if (this.areLate) this.#context.atEnd(() => onDue(ALL_CLOSED_MS));
    return time;
  }

  /** Called when a record has changed a window. */
  changed(
    { key, headers }: Message<K, unknown>,
    startMs: number,
    { value, old, timestampMs }: Stamped<A> & { readonly old: A | null },
  ): void {
    if (this.areLate) return;
    this.#forwarder.forward({
      key: { key, startMs, endMs: startMs + this.#lengthMs },
      value: { value, old, isLatest: true },
      timestampMs,
      headers,
    });
  }

  /** Emits the windows that began in a time range and have closed by a given time. */
  giveOut(
    { headers }: Headers<K>,
    [fromMs, toMs]: readonly [number, number],
    closeMs: number,
  ): void {
    this.#emit({ headers }, fromMs, toMs);
    this.#closed.done(closeMs);
  }

  /** Emits the windows that begin after the watermark, and end by `closeMs`. */
  #emitEarly(watermarkMs: number, closeMs: number, advanceMs: number): void {
    const { early } = this;
    const emittedMs = Math.max(this.lastCloseMs - this.#lengthMs, -1);
    const continues = early.toMs > emittedMs;
    const afterMs = continues ? early.toMs : Math.max(watermarkMs, emittedMs);
    const toMs = Math.floor((closeMs - this.#lengthMs) / advanceMs) * advanceMs;
    const firstMs = toMs > afterMs ? this.#emit({}, afterMs + 1, toMs) : null;
    if (firstMs !== null) early.extend(toMs, continues ? undefined : firstMs);
  }

  /** @returns The earliest start of the emitted windows; `null` if there were none. */
  #emit({ headers }: Headers<K>, fromMs: number, toMs: number): number | null {
    let firstMs: number | null = null;
    for (const [key, entry] of this.#windows.all(fromMs, toMs)) {
      const { startMs, value, timestampMs } = entry;
      if (this.early.has(startMs)) continue;
      firstMs = Math.min(firstMs ?? startMs, startMs);
      this.#context.forward({
        key: { key, startMs, endMs: startMs + this.#lengthMs },
        value: { value, old: null, isLatest: true },
        timestampMs,
        headers,
      });
    }
    return firstMs;
  }
}
