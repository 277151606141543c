// The Processor API: code that gets one record after another, with its own stores,
// timers and children.

import type { Message, Source } from "./message.ts";

/** Code at a node of a topology; each task creates its own. */
export interface Processor<K, V, K2 = K, V2 = V> {
  /** Called once, before the first record. */
  init?(context: Context<K2, V2>): void;
  /** Called for each record. */
  process(record: Message<K, V>): void;
  /** Called when the task closes. */
  close?(): void;
}

/** A processor's access to its task. */
export interface Context<K, V> {
  /** Where the current record was read; `null` in a timer. */
  readonly source: Source | null;
  /** Subtopology and partition, as in `0_1`. */
  readonly taskId: string;
  /** The highest timestamp of all records that the task has seen; -1 before the first. */
  readonly streamTimeMs: number;
  readonly wallTimeMs: number;
  /** A store that the processor was connected with, or a global one. */
  store<S>(name: string): S;
  /** Requests a commit as soon as the current record is processed. */
  commit(): void;
  /** Forwards a record to all children, or to the named one. */
  forward(record: Message<K, V>, to?: string): void;
  /**
   * Runs a function periodically.
   *
   * By `stream` time it runs when records have moved that time past a multiple of the
   * interval, once however many were passed; by `wall` time with or without records.
   *
   * @returns A function that cancels it.
   */
  every(
    ms: number,
    clock: "stream" | "wall",
    run: (nowMs: number) => void,
  ): () => void;
}
