// A record as commands print it, wherever it came from.

export interface PrintedHeader {
  readonly key: string;
  readonly value: Uint8Array | null;
}

export interface PrintedRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** -1 if the record has none. */
  readonly timestampMs: number;
  /** The timestamp with full precision, if a number cannot hold it. */
  readonly wideTimestampMs?: bigint;
  readonly timestampType: "CreateTime" | "LogAppendTime" | "NoTimestampType";
  /** -1 if it is not known. */
  readonly leaderEpoch: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly PrintedHeader[];
}

/** A record as commands read it, to be sent. */
export interface InputRecord {
  /** Its position in the input, such as `line 3`. */
  readonly place: string;
  readonly topic?: string;
  readonly partition?: number;
  readonly timestampMs?: number;
  /** As in `PrintedRecord`. */
  readonly wideTimestampMs?: bigint;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly PrintedHeader[];
}
