// Joins two streams: records of the same key are joined if their timestamps are close
// enough.
//
// Each side searches the other's store for matches. In left and outer joins, an
// unmatched record is stored separately until its window has closed. It is emitted when
// a later record, from either side, shows that.
//
// Source: KIP-633 and its successors; streams of Kafka 3.1 and later.

import type { Joiner } from "../api.ts";
import type { Message } from "../message.ts";
import type { EventTime, OperatorContext } from "../operator_context.ts";
import type { Processor } from "../processor.ts";
import type {
  JoinSide,
  OuterJoinStore,
  Unmatched,
} from "../stores/outer_join_store.ts";
import type { WindowStore } from "../stores/window_store.ts";
import { settled } from "./settled.ts";

/** How far apart the times of two records may be. */
export interface JoinWindows {
  /** How much earlier than the left record the right one may be. */
  readonly beforeMs: number;
  /** How much later. */
  readonly afterMs: number;
  readonly graceMs: number;
}

/** The configuration that both sides of a join share. */
export interface StreamJoin<K, L, R, O> {
  readonly windows: JoinWindows;
  /** Stores of the records of either side. */
  readonly stores: { readonly left: string; readonly right: string };
  /** The store of unmatched records; `null` if none are kept. */
  readonly unmatched: string | null;
  /** The sides whose unmatched records are emitted too. */
  readonly outer: readonly JoinSide[];
  readonly join: Joiner<K, L | null, R | null, O>;
}

/** What the two sides of one task share. */
class JoinTimes {
  /** The event time over all records of both sides. */
  time!: EventTime;
  /** The lowest timestamp of the waiting unmatched records. */
  firstMs = Infinity;
  nextLookMs = 0;
}

class JoinStreams<K, L, R, O> implements Processor<K, L | R, K, O> {
  readonly #side: JoinSide;
  readonly #join: StreamJoin<K, L, R, O>;
  readonly #times: Map<string, JoinTimes>;
  #context!: OperatorContext<K, O>;
  #others!: WindowStore<K, L | R>;
  #unmatched: OuterJoinStore<K, L, R> | null = null;
  #shared!: JoinTimes;

  constructor(
    side: JoinSide,
    join: StreamJoin<K, L, R, O>,
    times: Map<string, JoinTimes>,
  ) {
    this.#side = side;
    this.#join = join;
    this.#times = times;
  }

  init(context: OperatorContext<K, O>): void {
    const { stores, unmatched } = this.#join;
    this.#context = context;
    this.#others = context.store(stores[opposite(this.#side)]);
    this.#unmatched = unmatched === null ? null : context.store(unmatched);
    this.#shared = this.#times.get(context.taskId) ?? new JoinTimes();
    this.#times.set(context.taskId, this.#shared);
    if (this.#side === "right") return;
    const { beforeMs, afterMs, graceMs } = this.#join.windows;
    this.#shared.time = context.eventTime({
      spanMs: Math.max(beforeMs, afterMs) + graceMs,
      onAdvance: unmatched === null ? undefined : () => this.#giveOutClosed({}),
    });
    if (unmatched === null) return;
    context.atEnd(() => this.#giveOutAll({}, () => false));
  }

  close(): void {
    this.#times.delete(this.#context.taskId);
  }

  process(record: Message<K, L | R>): void {
    const { key, value, timestampMs } = record;
    const shared = this.#shared;
    const isOuter = this.#join.outer.includes(this.#side);
    const previousMs = shared.time.nowMs;
    const nowMs = shared.time.observe(timestampMs);
    if (shared.time.mustNotDelay && nowMs > previousMs) {
      this.#giveOutClosed(record);
    }
    if (isOuter && key === null && value !== null) {
      this.#forward(record, key, value, null);
      return;
    }
    if (key === null || value === null) {
      return this.#context.drop(key === null ? "nullKey" : "nullValue");
    }
    if (timestampMs === nowMs) this.#giveOut(record);
    const { beforeMs, afterMs } = this.#reach();
    const fromMs = Math.max(0, timestampMs - beforeMs);
    const toMs = Math.max(0, timestampMs + afterMs);
    const matches = this.#others.windows(key, fromMs, toMs);
    for (const match of matches) {
      this.#unmatched?.match(opposite(this.#side), key, match.startMs);
      this.#forward(
        { ...record, timestampMs: Math.max(timestampMs, match.startMs) },
        key,
        value,
        match.value,
      );
    }
    if (matches.length > 0) return;
    if (!isOuter) {
      // Its partners have expired, if it had any.
      if (toMs + this.#join.windows.graceMs < nowMs) {
        this.#context.reportDrop("late");
      }
      return;
    }
    if (this.#unmatched === null || toMs < nowMs) {
      this.#forward(record, key, value, null);
    } else {
      shared.firstMs = Math.min(shared.firstMs, timestampMs);
      this.#unmatched.add(this.#side, key, value, timestampMs);
    }
  }

  /** The time range that this side searches around one of its records. */
  #reach(): { beforeMs: number; afterMs: number } {
    const { beforeMs, afterMs } = this.#join.windows;
    return this.#side === "left"
      ? { beforeMs, afterMs }
      : { beforeMs: afterMs, afterMs: beforeMs };
  }

  /** Emits the records that can no longer find a match. */
  #giveOutClosed(by: Pick<Message<K, L | R>, "headers">): void {
    if (this.#unmatched === null) return;
    this.#giveOutAll(
      by,
      (record) => this.#isOpen(record),
      this.#join.outer.length,
    );
  }

  /** As `#giveOutClosed`, but only as often as Kafka Streams does. */
  #giveOut(record: Message<K, L | R>): void {
    const store = this.#unmatched;
    if (store === null) return;
    const shared = this.#shared;
    const { graceMs } = this.#join.windows;
    const reachMs = this.#reach().afterMs + graceMs;
    if (shared.firstMs + reachMs >= shared.time.nowMs) return;
    const nowMs = this.#context.wallTimeMs;
    if (nowMs < shared.nextLookMs) return;
    shared.nextLookMs = nowMs + this.#context.emitIntervalMs;
    this.#giveOutAll(record, (unmatched) => this.#isOpen(unmatched));
  }

  /**
   * @param isOpen Whether a record may still find a match.
   * @param sideCount The search ends once this many sides have such a record.
   */
  #giveOutAll(
    { headers }: Pick<Message<K, L | R>, "headers">,
    isOpen: (unmatched: Unmatched<K, L | R>) => boolean,
    sideCount = 2,
  ): void {
    const store = this.#unmatched!;
    const shared = this.#shared;
    shared.firstMs = Infinity;
    const waitingSides = new Set<JoinSide>();
    for (const unmatched of store.all()) {
      shared.firstMs = unmatched.timestampMs;
      if (waitingSides.size === sideCount) break;
      if (isOpen(unmatched)) {
        waitingSides.add(unmatched.side);
        continue;
      }
      const { key, timestampMs } = unmatched;
      for (const value of unmatched.values) {
        this.#forwardSides(
          { timestampMs, headers },
          key,
          unmatched.side === "left" ? value as L : null,
          unmatched.side === "right" ? value as R : null,
        );
      }
      store.remove(unmatched);
    }
  }

  #isOpen({ side, timestampMs }: Unmatched<K, L | R>): boolean {
    const { beforeMs, afterMs, graceMs } = this.#join.windows;
    const reachMs = side === "left" ? afterMs : beforeMs;
    return timestampMs + reachMs + graceMs >= this.#shared.time.nowMs;
  }

  #forward(
    record: Message<K, L | R>,
    key: K,
    own: L | R | null,
    other: L | R | null,
  ): void {
    const [left, right] = this.#side === "left" ? [own, other] : [other, own];
    this.#forwardSides(record, key, left as L | null, right as R | null);
  }

  #forwardSides(
    { timestampMs, headers }: Pick<
      Message<K, L | R>,
      "timestampMs" | "headers"
    >,
    key: K,
    left: L | null,
    right: R | null,
  ): void {
    const value = settled(this.#join.join(left, right, key));
    this.#context.forward({ key, value, timestampMs, headers });
  }
}

function opposite(side: JoinSide): JoinSide {
  return side === "left" ? "right" : "left";
}

/** The operators of both sides. */
export function joinStreams<K, L, R, O>(join: StreamJoin<K, L, R, O>): {
  left: () => Processor<K, L, K, O>;
  right: () => Processor<K, R, K, O>;
} {
  const times = new Map<string, JoinTimes>();
  return {
    left: () => new JoinStreams<K, L, R, O>("left", join, times),
    right: () => new JoinStreams<K, L, R, O>("right", join, times),
  };
}

/** Forwards records, then stores them for the other side of a join. */
export function keepForJoin<K, V>(store: string): () => Processor<K, V, K, V> {
  return () => {
    let context: OperatorContext<K, V>;
    let records: WindowStore<K, V>;
    return {
      init(given: OperatorContext<K, V>) {
        context = given;
        records = given.store(store);
      },
      process(record) {
        context.forward(record);
        const { key, value, timestampMs } = record;
        if (key !== null) records.put(key, value, timestampMs);
      },
    };
  };
}

/** Joins a stream with itself, from one store. */
export function joinWithSelf<K, V, O>(
  store: string,
  windows: JoinWindows,
  join: Joiner<K, V, V, O>,
): () => Processor<K, V, K, O> {
  const { beforeMs, afterMs, graceMs } = windows;
  const retentionMs = beforeMs + afterMs + graceMs;
  return () => {
    let context: OperatorContext<K, O>;
    let records: WindowStore<K, V>;
    let time: EventTime;
    return {
      init(given: OperatorContext<K, O>) {
        context = given;
        records = given.store(store);
        time = given.eventTime({ spanMs: retentionMs });
      },
      process({ key, value, timestampMs: timeMs, headers }) {
        if (key === null || value === null) {
          return context.drop(key === null ? "nullKey" : "nullValue");
        }
        const forward = (left: V, right: V, timestampMs: number) => {
          const joined = settled(join(left, right, key));
          context.forward({ key, value: joined, timestampMs, headers });
        };
        const nowMs = time.observe(timeMs);
        if (timeMs + retentionMs < nowMs) context.reportDrop("late");
        let meetsItself = timeMs > nowMs - retentionMs + 1;
        const reach = (fromMs: number, toMs: number) =>
          records.windows(
            key,
            Math.max(0, timeMs - fromMs),
            Math.max(0, timeMs + toMs),
          );
        for (const other of reach(beforeMs, afterMs)) {
          forward(value, other.value, Math.max(timeMs, other.startMs));
        }
        for (const other of reach(afterMs, beforeMs)) {
          if (meetsItself && other.startMs > timeMs) {
            meetsItself = false;
            forward(value, value, timeMs);
          }
          forward(other.value, value, Math.max(timeMs, other.startMs));
        }
        if (meetsItself) forward(value, value, timeMs);
      },
    };
  };
}
