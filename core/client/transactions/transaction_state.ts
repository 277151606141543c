// The states of a transactional producer and the operations allowed in each.
//
//   new → initializing → ready ⇄ open → committing → ready
//                                  │         │
//                                  ├→ abortable (something failed)
//                                  ↓         ↓
//                                  └→ aborting → ready
//
//   fatal is reached from anywhere, and never left.
//
// This file sends no requests: `transactions.ts` does, and records the outcomes here.
//
// Source: KIP-98, KIP-360, KIP-890.

import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  AbortableTransactionError,
  FatalTransactionError,
} from "./transaction_errors.ts";

export type TransactionPhase =
  | "new"
  | "initializing"
  | "ready"
  | "open"
  | "committing"
  | "abortable"
  | "aborting"
  | "fatal";

/** What the coordinator knows of the transaction: `unsure` if a response was lost. */
export type CoordinatorKnows = "nothing" | "unsure" | "it";

/** The requests that an abort must send to the coordinator. */
export interface AbortSteps {
  /** EndTxn, for a transaction that it knows. */
  readonly ends: boolean;
  /** InitProducerId afterwards, which returns a new epoch and ends any open transaction. */
  readonly renews: boolean;
}

const PHASE_TEXT: { readonly [P in TransactionPhase]: string } = {
  new: "initTransactions was not called yet",
  initializing: "initTransactions has not ended yet",
  ready: "no transaction was begun",
  open: "a transaction is open",
  committing: "the transaction is being committed",
  abortable: "the transaction can only be aborted",
  aborting: "the transaction is being aborted",
  fatal: "the producer has a fatal error",
};

export class TransactionState {
  readonly #transactionalId: string;
  #phase: TransactionPhase = "new";
  #failure: AbortableTransactionError | FatalTransactionError | null = null;
  #coordinatorKnows: CoordinatorKnows = "nothing";
  #needsEpoch = false;
  /** True if the coordinator has lost the id: it would reject EndTxn. */
  #isIdLost = false;
  #hasEpochPerTransaction = false;

  constructor(transactionalId: string) {
    this.#transactionalId = transactionalId;
  }

  get phase(): TransactionPhase {
    return this.#phase;
  }

  /** What went wrong, while the phase is `abortable` or `fatal`. */
  get failure(): AbortableTransactionError | FatalTransactionError | null {
    return this.#failure;
  }

  /** True if records may be sent to brokers. */
  get maySend(): boolean {
    return this.#phase === "open" || this.#phase === "committing";
  }

  /** True if a transaction is open, which a close should abort. */
  get isOpen(): boolean {
    return this.#phase === "open" || this.#phase === "abortable";
  }

  /** True between the beginning of a transaction and its end. */
  get isBegun(): boolean {
    return this.isOpen || this.#phase === "committing" ||
      this.#phase === "aborting";
  }

  get coordinatorKnows(): CoordinatorKnows {
    return this.#coordinatorKnows;
  }

  /**
   * True if this transaction uses transactions v2 (KIP-890), in which each has its own
   * epoch.
   */
  get hasEpochPerTransaction(): boolean {
    return this.#hasEpochPerTransaction;
  }

  /** `initTransactions` has been called. */
  startInit(): void {
    this.#expect("initTransactions", "new");
    this.#phase = "initializing";
  }

  /** @param hasEpochPerTransaction What the coordinator offers now. */
  begin(hasEpochPerTransaction: boolean): void {
    this.#expect("beginTransaction", "ready");
    this.#phase = "open";
    this.#coordinatorKnows = "nothing";
    this.#hasEpochPerTransaction = hasEpochPerTransaction;
  }

  /** Why a record, or offsets, cannot be added to a transaction now; `null` if they can. */
  rejectionOf(call: string): Error | null {
    if (this.#phase === "open") return null;
    return this.#failure ?? this.#rejection(call);
  }

  startCommit(): void {
    this.#expect("commitTransaction", "open");
    this.#phase = "committing";
  }

  startAbort(): void {
    if (this.#phase !== "abortable") this.#expect("abortTransaction", "open");
    this.#phase = "aborting";
    this.#failure = null;
  }

  /** A request that opens the transaction at the coordinator has been sent. */
  noteAsked(): void {
    if (this.#coordinatorKnows === "nothing") this.#coordinatorKnows = "unsure";
  }

  /** The coordinator has the transaction open, or will accept its end as if it had. */
  noteKnown(): void {
    this.#coordinatorKnows = "it";
  }

  /** Sequence numbers are missing, or the broker has lost track of them. */
  needEpoch(options: { readonly isIdLost?: boolean } = {}): void {
    this.#needsEpoch = true;
    if (options.isIdLost) this.#isIdLost = true;
  }

  /** The requests left to send once nothing of the aborted transaction is in flight. */
  abortSteps(): AbortSteps {
    const isKnown = this.#coordinatorKnows === "it" && !this.#isIdLost;
    return {
      ends: isKnown,
      // If each transaction has its own epoch, ending one already returns a new epoch.
      renews: isKnown
        ? this.#needsEpoch && !this.#hasEpochPerTransaction
        : this.#needsEpoch || this.#coordinatorKnows !== "nothing",
    };
  }

  /** The id and epoch now allow a transaction to begin. */
  becomeReady(): void {
    if (this.#phase === "fatal") return;
    this.#phase = "ready";
    this.#failure = null;
    this.#coordinatorKnows = "nothing";
    this.#needsEpoch = false;
    this.#isIdLost = false;
  }

  /**
   * The transaction cannot be committed.
   *
   * @returns True if this failure is new.
   */
  failAbortably(cause: Error): boolean {
    const { phase } = this;
    if (phase !== "open" && phase !== "committing") return false;
    this.#phase = "abortable";
    this.#failure = new AbortableTransactionError(
      `The transaction of ${this.#transactionalId} can only be aborted: ` +
        cause.message,
      cause,
    );
    return true;
  }

  /**
   * The producer has failed fatally.
   *
   * @returns True if this failure is new.
   */
  failFatally(cause: Error): boolean {
    if (this.#phase === "fatal") return false;
    this.#phase = "fatal";
    this.#failure = new FatalTransactionError(
      `The producer of transactional id ${this.#transactionalId} has to be ` +
        `closed: ${cause.message}`,
      cause,
    );
    return true;
  }

  #expect(call: string, phase: TransactionPhase): void {
    if (this.#phase === phase) return;
    throw this.#failure ?? this.#rejection(call);
  }

  #rejection(call: string): KafkaError {
    return new KafkaError(
      "INVALID_TXN_STATE",
      `Cannot ${call} for transactional id ${this.#transactionalId}: ` +
        PHASE_TEXT[this.#phase],
    );
  }
}
