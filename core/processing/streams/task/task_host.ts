// What the engine of a task needs from its host, such as the test driver or the runtime
// on a cluster.

import type { Message, RecordHeader, Source } from "../message.ts";
import type { StoreFactory } from "../stores/byte_table.ts";

/** A record as it was read. */
export interface InputRecord {
  /** Where it is not the task's own, as in a global table. */
  readonly partition?: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
}

/** A record that cannot be read, processed or written. */
export type BadRecordHook = (
  step: "decode" | "process" | "produce",
  error: Error,
  from: Source,
  raw: Message<Uint8Array | null, Uint8Array | null>,
) => "skip" | "fail";

/** The surroundings of a task. */
export interface TaskHost {
  readonly applicationId: string;
  readonly stores: StoreFactory;
  /** Most bytes that this task's caches may hold before they write; 0 for no cache. */
  readonly cacheBytesMax: number;
  /** The least time between two looks for windows that have closed. */
  readonly emitIntervalMs: number;
  /** The largest record that can be written. */
  readonly recordBytesMax: number;
  wallMs(): number;
  /** Starts a timer for an asynchronous call. Returns a function that cancels it. */
  after(ms: number, run: () => void): () => void;
  /** An asynchronous result is there: the task needs a turn. */
  wake(): void;
  /**
   * Takes a record for a topic; names of internal topics are those of the cluster.
   *
   * @param partition `null`: by the key's hash, or any where it has no key.
   */
  emit(
    topic: string,
    partition: number | null,
    key: Uint8Array | null,
    value: Uint8Array | null,
    timestampMs: number,
    headers: readonly RecordHeader[],
  ): void;
  /** Tells how many partitions a topic has: at once, or in turn as soon as that is known. */
  withPartitionCount(topic: string, use: (count: number) => void): void;
  /** A processor asks for a commit as soon as the present record is done. */
  requestCommit(): void;
  /** Decides on a bad record; all fail without it. */
  readonly onBadRecord?: BadRecordHook;
}
