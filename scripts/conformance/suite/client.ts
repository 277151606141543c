// The operations that the suite needs from a client in any language, each a single call.
// A client reports an unsupported operation by name.

/** A record as JSON carries it: all texts are UTF-8. */
export interface TextRecord {
  readonly key: string | null;
  readonly value: string | null;
  readonly headers: readonly (readonly [key: string, value: string])[];
}

/** A record as a client read it. */
export interface ReadRecord extends TextRecord {
  readonly offset: number;
  readonly timestampMs: number;
}

/** What to read: `count` records of a partition, from an offset on. */
export interface Source {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly count: number;
}

export interface ProduceOptions {
  readonly topic: string;
  readonly records: readonly TextRecord[];
  readonly compression: string;
  readonly acks: "0" | "1" | "all";
  readonly isIdempotent: boolean;
}

/** Every operation with its argument and its result. */
export interface Operations {
  produce: [ProduceOptions, null];
  /** Results are in the order of the sources. */
  consume: [{ readonly sources: readonly Source[] }, ReadRecord[][]];
  createTopic: [
    {
      readonly topic: string;
      readonly partitions: number;
      readonly config: Readonly<Record<string, string>>;
    },
    null,
  ];
  listTopics: [Record<never, never>, string[]];
  partitionCount: [{ readonly topic: string }, number];
  addPartitions: [{ readonly topic: string; readonly total: number }, null];
  getConfig: [{ readonly topic: string; readonly key: string }, string];
  setConfig: [
    { readonly topic: string; readonly key: string; readonly value: string },
    null,
  ];
  /** Records before the offset, in partition 0. */
  deleteRecords: [{ readonly topic: string; readonly before: number }, null];
  /** Of partition 0. */
  offsets: [{ readonly topic: string }, { earliest: number; latest: number }];
  /** Of partition 0: the first record at or after a time. */
  offsetForTime: [
    { readonly topic: string; readonly timestampMs: number },
    number,
  ];
  deleteTopic: [{ readonly topic: string }, null];
  /** The number of records that a benchmark tool reports as sent. */
  perfProduce: [{ readonly topic: string; readonly count: number }, number];
}

export type OperationName = keyof Operations;

/** An operation that a client does not support; its cell is skipped with this name. */
export class UnsupportedError extends Error {
  override readonly name = "UnsupportedError";
}

/** One client, ready to talk to one broker. */
export interface Client {
  call<Name extends OperationName>(
    operation: Name,
    argument: Operations[Name][0],
  ): Promise<Operations[Name][1]>;
  close(): Promise<void>;
}

/** How to get and start a client. */
export interface ClientKind {
  readonly name: string;
  /**
   * Installs what is missing.
   *
   * @throws {UnavailableError} If it cannot be installed on this machine.
   */
  open(bootstrap: string): Promise<Client>;
  /** Names of tools behind operations, for the table. */
  readonly tools?: Partial<Record<OperationName, string>>;
}
