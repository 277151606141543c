// What stores know of the task that they belong to.

import type { RecordHeader } from "../message.ts";
import type { TaskMeters } from "../metrics/task_meters.ts";
import type { ByteTables } from "./byte_table.ts";

export type { Stamped } from "./store_api.ts";

/** Where the record that is being processed comes from, with its time and headers. */
export interface RecordContext {
  /** `null` while a timer runs. */
  readonly topic: string | null;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly headers: readonly RecordHeader[];
}

/** Bytes that all caches of a task hold together. */
export interface CacheBudget {
  bytesMax: number;
  bytes: number;
}

/** The task around a store. */
export interface StoreContext {
  /** The current record's context; a cache restores that of the change that it writes. */
  record: RecordContext;
  readonly partition: number;
  /** A write expires other entries only as far as a write at this time would. */
  readonly watermarkMs: number;
  readonly budget: CacheBudget;
  readonly meters: TaskMeters;
  readonly tables: ByteTables;
  /** The changelog's name on the cluster, which serdes receive as their topic. */
  readonly changelog: string;
  /**
   * Writes to the changelog; nothing if there is none.
   *
   * @param timestampMs `null`: by the wall clock.
   */
  log(
    key: Uint8Array,
    value: Uint8Array | null,
    timestampMs: number | null,
    headers?: readonly RecordHeader[],
  ): void;
}

/** A record of a changelog. */
export interface Change {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
  readonly timestampMs: number;
  readonly headers: readonly RecordHeader[];
}

/** What the task needs of each of its stores. */
export interface TaskStore {
  /** Applies changes that are in the changelog already. */
  restore(changes: readonly Change[]): void;
  /** Writes what is held back. */
  flush(): void;
  /** Expires the entries that only the watermark has kept, up to a new watermark. */
  expire?(timeMs: number): void;
}
