// The times by which a task's operators close windows: the highest timestamp that each
// has seen, but at most the task's watermark. See runtime/watermarks/.

import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { murmur2 } from "../../../platform/base/murmur2.ts";
import { sum } from "../../../platform/base/sum.ts";
import type { EventTime, EventTimeOptions } from "../operator_context.ts";

/** kq's own entries in the metadata of committed offsets. Kafka Streams keeps them unchanged. */
export const MetadataKey = {
  /** If the partition time is higher, an instance without watermarks has run the task since. */
  streamTime: "kq:time",
  watermark: "kq:watermark",
  hold: "kq:hold",
  /** The stream time from which the task has read its tables ahead of its streams. */
  tablesAhead: "kq:ahead",
  /** With the task's id: the late records that it has ever dropped. */
  lateCount: "kq:late:",
  /** See `FilterTime`. */
  filtered: "kq:filtered",
  /** The offset at which that time was measured: kq 0.12 would commit it again with later offsets. */
  filteredAt: "kq:filtered-at",
  /** Present if a task of a pipeline has ever written a record. */
  hasOutput: "kq:output",
  /** With a store's name: see `EarlyWindows`. */
  earlyFrom: "kq:early-from:",
  earlyTo: "kq:early-to:",
  /** Always present: it tells `kq topic erase` that the application drops erased state. */
  followsErasures: "kq:erasures",
  /** With the name of an output topic of the task, which `kq topic erase` lists. */
  writes: "kq:writes:",
  /** The prefix for each operator that has seen a timestamp beyond the watermark. */
  waiting: "kq:waiting:",
} as const;

class OperatorTime implements EventTime {
  mustNotDelay = false;

  constructor(
    readonly key: string,
    readonly options: EventTimeOptions,
    public highestMs: number,
    public watermarkMs: number,
  ) {}

  get nowMs(): number {
    return Math.min(this.highestMs, this.watermarkMs);
  }

  observe(timestampMs: number): number {
    if (timestampMs > this.highestMs) this.highestMs = timestampMs;
    return this.nowMs;
  }
}

export class EventTimes {
  /** Parents before their children. */
  readonly #times: OperatorTime[] = [];
  readonly #metadata: Map<string, number>;

  constructor(metadata: Map<string, number>) {
    this.#metadata = metadata;
  }

  add(node: string, options: EventTimeOptions, watermarkMs: number): EventTime {
    // A hash, because brokers limit the metadata to 4 KiB.
    const key = MetadataKey.waiting + murmur2(encodeUtf8(node)).toString(36);
    const highestMs = this.#metadata.get(key) ?? -1;
    const time = new OperatorTime(key, options, highestMs, watermarkMs);
    this.#times.push(time);
    return time;
  }

  /** The highest timestamp that an operator has seen; `null` without operators. */
  get highestMs(): number | null {
    if (this.#times.length === 0) return null;
    return Math.max(...this.#times.map(({ highestMs }) => highestMs));
  }

  /** How much older than the event time a result that is still held back can be. */
  get holdMs(): number {
    return this.#times.some(({ options }) => options.onAdvance)
      ? sum(this.#times.map(({ options }) => options.spanMs))
      : 0;
  }

  /** The watermark that would emit all results that are due; `null` unless only fixed windows hold results back. */
  get closingMs(): number | null {
    const holding = this.#times.filter(({ options }) => options.onAdvance);
    if (holding.length !== 1) return null;
    const [{ highestMs, options: { spanMs, advanceMs } }] = holding;
    return advanceMs === undefined
      ? null
      : Math.floor((highestMs - spanMs) / advanceMs) * advanceMs + spanMs;
  }

  /**
   * Advances one operator after the other, so that the results of each are on time for the next.
   *
   * @param flush Forwards the results in the caches.
   */
  advance(watermarkMs: number, flush: () => void): void {
    for (const time of this.#times) {
      const beforeMs = time.nowMs;
      time.watermarkMs = watermarkMs;
      if (time.nowMs === beforeMs) continue;
      time.options.onAdvance?.(time.nowMs);
      flush();
    }
  }

  /** Does nothing if another operator holds results back, which could then be late. */
  closeEarly(timeMs: number): void {
    if (this.closingMs === null) return;
    for (const { options, highestMs } of this.#times) {
      options.onEarlyClose?.(Math.min(highestMs, timeMs));
    }
  }

  /** Has each operator but the last emit its results as soon as they are due. */
  forbidDelays(): void {
    for (const time of this.#times.slice(0, -1)) time.mustNotDelay = true;
  }

  /** Emits the results that are due, but that an operator has delayed to save work. */
  emitDue(): void {
    for (const { options, nowMs } of this.#times) {
      if (nowMs >= 0) options.onAdvance?.(nowMs);
    }
  }

  /** Updates the metadata, so that waiting windows close after a restart without a new record. */
  save(): void {
    for (const key of this.#metadata.keys()) {
      if (key.startsWith(MetadataKey.waiting)) this.#metadata.delete(key);
    }
    for (const { key, highestMs, watermarkMs } of this.#times) {
      if (highestMs > watermarkMs) this.#metadata.set(key, highestMs);
    }
  }
}
