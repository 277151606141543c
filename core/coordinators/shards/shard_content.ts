// The content of an internal topic's shards: the format of its records, and how they
// change the state. Groups are one content type, transactions another.

import type { VerificationGuard } from "../../log/producers/verifications.ts";

/** One moment on both clocks of the host. */
export interface Now {
  /** For durations and deadlines. */
  readonly monotonicMs: number;
  /** For stored timestamps. */
  readonly wallMs: number;
}

/** The producer in whose transaction records are written. */
export interface InTransaction {
  readonly producerId: number;
  readonly producerEpoch: number;
  /**
   * Proof that the transaction coordinator knows of the partition; `null` if the
   * transaction already has records there, omitted if no verification is required.
   */
  readonly verification?: VerificationGuard | null;
}

/** A decision: the records to store, and the response to send afterwards. */
export interface Decision<R, T> {
  /** Appended as one batch, all or nothing. */
  readonly records: readonly R[];
  /** Set if the records take effect only when a transaction commits. */
  readonly transaction?: InTransaction;
  /** Set if losing the records in a power cut would change no outcome. They are replicated, and synced within a second. */
  readonly isRedundant?: boolean;
  readonly response: T;
}

/** Takes the int16 versions with which a record's key and value start. */
export type IsReplaceable = (
  keyVersion: number,
  valueVersion: number,
) => boolean;

/** A state `S` that only records `R` change. */
export interface ShardContent<S, R> {
  /** A plural noun for log messages: `groups`. */
  readonly name: string;
  /** The state of an empty log. */
  newState(): S;
  /** The number of entries in a state, for log messages. */
  count(state: S): number;
  /** What a record belongs to, for log messages: `group "billing"`. */
  ownerOf?(record: R): string;
  /**
   * Applies a record that was just appended to the log, or is replayed from it.
   *
   * @param transaction The transaction whose end the record waits for; `null` to apply it
   * now.
   */
  apply(state: S, record: R, transaction: InTransaction | null): void;
  /** Ends a producer's transaction; omit it if the content has no transactions. */
  endTransaction?(state: S, producerId: number, isCommit: boolean): void;
  /** Encodes at least one record as one batch; its bytes are valid until the next call. */
  encode(
    records: readonly R[],
    timestampMs: number,
    transaction: InTransaction | null,
  ): Uint8Array;
  /**
   * Decodes a record; `null` if it is to be ignored.
   *
   * @throws {DecodeError}
   */
  decode(key: Uint8Array, value: Uint8Array | null): R | null;
  /**
   * Whether such a record only replaces the value of its key, and decodes without views
   * of its bytes. From a run of these records, a load applies only the latest of each key.
   */
  readonly isReplaceable?: IsReplaceable;
  /** Discards the state: requests that wait for it fail. */
  abandon(state: S): void;
}
