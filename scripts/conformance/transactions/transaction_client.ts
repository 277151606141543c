// The transaction operations that the suite needs from a client. All topics have one
// partition.

/** Every operation with its argument and its result. */
export interface TransactionOperations {
  /** Starts a producer and fences the previous owner of its id. */
  initTransactions: [
    {
      /** Identifies the producer to its client in all other calls. */
      readonly producer: string;
      readonly transactionalId: string;
      readonly timeoutMs: number;
    },
    null,
  ];
  beginTransaction: [{ readonly producer: string }, null];
  /** Returns once the broker has accepted the records. */
  sendInTransaction: [
    {
      readonly producer: string;
      readonly topic: string;
      readonly values: readonly string[];
    },
    null,
  ];
  /** For a group whose members the producer does not know. */
  sendOffsets: [
    {
      readonly producer: string;
      readonly group: string;
      readonly topic: string;
      readonly offset: number;
    },
    null,
  ];
  commitTransaction: [{ readonly producer: string }, null];
  abortTransaction: [{ readonly producer: string }, null];
  closeProducer: [{ readonly producer: string }, null];
  /** Committed records from the first on, up to one with that value. */
  readCommitted: [
    { readonly topic: string; readonly until: string },
    CommittedRecord[],
  ];
  /** All committed records of a topic; Java's clients only. */
  readAllCommitted: [{ readonly topic: string }, KeyedRecord[]];
  /**
   * Reads in a group and writes what it reads, offsets and records in one
   * transaction. Every third one is aborted, and its records are read again.
   *
   * @returns How many were aborted.
   */
  copyInTransactions: [
    {
      readonly transactionalId: string;
      readonly group: string;
      readonly from: string;
      readonly to: string;
      readonly count: number;
    },
    number,
  ];
  /**
   * Sends offsets as an older generation of its group and as an unknown member, then as
   * itself; `refused` if only the last is accepted.
   */
  sendStaleOffsets: [
    {
      readonly transactionalId: string;
      readonly group: string;
      readonly topic: string;
    },
    string,
  ];
}

export type CommittedRecord = readonly [offset: number, value: string];

export type KeyedRecord = readonly [
  partition: number,
  offset: number,
  key: string,
  value: string,
];

export type TransactionOperationName = keyof TransactionOperations;

/** A client that supports some or all transaction operations. */
export interface TransactionClient {
  askTransaction<Name extends TransactionOperationName>(
    operation: Name,
    argument: TransactionOperations[Name][0],
  ): Promise<TransactionOperations[Name][1]>;
}
