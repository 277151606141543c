// What flows through a topology: a key, a value, a timestamp and headers.

import type { RecordHeader } from "../../platform/record/record.ts";

export type { RecordHeader };

/**
 * A record between two nodes. It is immutable: a node that changes it creates a new
 * one.
 */
export interface Message<K, V> {
  readonly key: K;
  readonly value: V;
  readonly timestampMs: number;
  readonly headers?: readonly RecordHeader[];
}

/** Where a record was read. */
export interface Source {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}
