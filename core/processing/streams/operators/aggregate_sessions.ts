// Aggregates the values of each key in session windows, which end after a period of
// inactivity. A record between two sessions merges them.

import type { Emit, Fold, SessionWindows } from "../api.ts";
import type { Message } from "../message.ts";
import type { EventTime, OperatorContext } from "../operator_context.ts";
import type { Processor } from "../processor.ts";
import type { Windowed } from "../serde.ts";
import type { SessionStore } from "../stores/session_store.ts";
import { type Folding, grow, type OldValues } from "./aggregate_stream.ts";
import { ALL_CLOSED_MS, ClosedWindows } from "./closed_windows.ts";
import { settled } from "./settled.ts";
import type { Update } from "./update.ts";

/** A fold whose results can be merged. */
export interface SessionFolding<K, V, A> extends Folding<K, V, A> {
  readonly merge: Fold<K, A, A | null>;
}

class AggregateSessions<K, V, A>
  implements Processor<K, V, Windowed<K>, Update<A>> {
  readonly #windows: SessionWindows;
  readonly #emit: Emit["emit"];
  readonly #folding: SessionFolding<K, V, A>;
  readonly #options: OldValues;
  #context!: OperatorContext<Windowed<K>, Update<A>>;
  #store!: SessionStore<K, A>;
  #isCached = false;
  #closed!: ClosedWindows;
  #time!: EventTime;

  constructor(
    windows: SessionWindows,
    { emit }: Emit,
    folding: SessionFolding<K, V, A>,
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
    this.#closed = new ClosedWindows(
      context as OperatorContext<unknown, unknown>,
      store,
    );
    const spanMs = this.#windows.gapMs + this.#windows.graceMs;
    this.#time = context.eventTime({
      spanMs,
      onAdvance: this.#emit === "close"
        ? (nowMs) => this.#giveOut({}, nowMs - spanMs)
        : undefined,
    });
    if (this.#emit === "close") {
      context.atEnd(() => this.#giveOut({}, ALL_CLOSED_MS));
    }
    if (this.#emit === "close") return;
    this.#isCached = this.#store.onChange(
      (key, value, old, by) =>
        context.forward({
          key,
          value: { value, old, isLatest: true },
          timestampMs: key.endMs,
          headers: by.headers,
        }),
      this.#options.sendsOld,
    );
  }

  process(record: Message<K, V>): void {
    const { key, value, timestampMs: timeMs } = record;
    if (key === null) return this.#context.drop("nullKey");
    const { gapMs, graceMs } = this.#windows;
    const closeMs = this.#time.observe(timeMs) - graceMs - gapMs;
    if (this.#emit === "close" && this.#closed.isDue(closeMs)) {
      this.#giveOut(record, closeMs);
    }
    let startMs = timeMs, endMs = timeMs;
    let aggregate = settled(this.#folding.from());
    const merged = this.#store.disjointSessions(
      key,
      timeMs - gapMs,
      timeMs + gapMs,
    );
    for (const [session, known] of merged) {
      const value = this.#store.copy(known);
      aggregate = settled(this.#folding.merge(aggregate, value, key));
      startMs = Math.min(startMs, session.startMs);
      endMs = Math.max(endMs, session.endMs);
    }
    if (endMs >= closeMs) {
      if (startMs !== timeMs || endMs !== timeMs) {
        for (const [session, known] of merged) {
          this.#store.put(session, null);
          this.#forward(session, null, known);
        }
      }
      const session = { key, startMs, endMs };
      const next = grow(this.#folding, aggregate, value, key);
      this.#store.put(session, next);
      this.#forward(session, next, null);
    } else this.#context.drop("late");
  }

  #forward(key: Windowed<K>, value: A | null, old: A | null): void {
    if (this.#emit === "close" || this.#isCached) return;
    const { sendsOld } = this.#options;
    this.#context.forward({
      key,
      value: { value, old: sendsOld ? old : null, isLatest: true },
      timestampMs: key.endMs,
    });
  }

  #giveOut({ headers }: Pick<Message<K, V>, "headers">, closeMs: number): void {
    const fromMs = Math.max(0, this.#closed.lastCloseMs);
    const toMs = closeMs - 1;
    if (toMs < fromMs) return;
    for (const [key, value] of this.#store.ended(fromMs, toMs)) {
      this.#context.forward({
        key,
        value: { value, old: null, isLatest: true },
        timestampMs: key.endMs,
        headers,
      });
    }
    this.#closed.done(closeMs);
  }
}

export function aggregateSessions<K, V, A>(
  windows: SessionWindows,
  emit: Emit,
  folding: SessionFolding<K, V, A>,
  options: OldValues,
): () => Processor<K, V, Windowed<K>, Update<A>> {
  return () => new AggregateSessions(windows, emit, folding, options);
}
