// Fixed windows that were emitted ahead of the watermark, while a filtered backfill held it.
// The windows before them stay open, because a row of the backfill may still match.

import type { OperatorContext } from "../operator_context.ts";
import { MetadataKey } from "../task/event_times.ts";

type Metadata = Pick<
  OperatorContext<unknown, unknown>,
  "emittedMs" | "setEmittedMs"
>;

/** A range of window starts, stored with the committed offsets. Both of its ends only grow. */
export class EarlyWindows {
  readonly #metadata: Metadata;
  readonly #store: string;
  #fromMs: number;
  #toMs: number;

  constructor(metadata: Metadata, store: string) {
    this.#metadata = metadata;
    this.#store = store;
    this.#fromMs = metadata.emittedMs(MetadataKey.earlyFrom + store) ?? 0;
    this.#toMs = metadata.emittedMs(MetadataKey.earlyTo + store) ?? -1;
  }

  /** The last start; -1 if there is none. */
  get toMs(): number {
    return this.#toMs;
  }

  has(startMs: number): boolean {
    return startMs <= this.#toMs && startMs >= this.#fromMs;
  }

  /** @param fromMs Replaces the range, which the watermark must have passed. */
  extend(toMs: number, fromMs: number = this.#fromMs): void {
    this.#fromMs = fromMs;
    this.#toMs = toMs;
    this.#metadata.setEmittedMs(MetadataKey.earlyFrom + this.#store, fromMs);
    this.#metadata.setEmittedMs(MetadataKey.earlyTo + this.#store, toMs);
  }
}
