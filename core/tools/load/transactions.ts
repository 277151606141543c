// The transactions of `produce`. Each begins with its first record, commits when it
// reaches its record count or the input ends, and aborts if it ends for any other
// reason.

import {
  outcomeOf,
  withUnknownOutcome,
} from "../../platform/base/change_outcome.ts";
import { CHANGE_ADVICE } from "../../client/change_advice.ts";
import type { Producer } from "../../client/producer.ts";
import {
  AbortableTransactionError,
  FatalTransactionError,
} from "../../client/transactions/transaction_errors.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { SentRecords } from "./sent_records.ts";

/** A transaction from its first record to its end. */
interface OpenTransaction {
  readonly sent: SentRecords;
  /** Records handed to the producer. */
  recordCount: number;
}

export class Committing {
  readonly #producer: Producer;
  /** Records in each transaction; `Infinity` puts all into one. */
  readonly #everyCount: number;
  #open: OpenTransaction | null = null;
  #committedCount = 0;
  #abortedRecordCount = 0;
  /** Records in transactions whose outcome is unknown. */
  #unknownRecordCount = 0;

  constructor(producer: Producer, everyCount: number) {
    this.#producer = producer;
    this.#everyCount = everyCount;
  }

  /**
   * Makes the next record part of a transaction.
   *
   * @returns The record counts of that transaction.
   */
  accept(): SentRecords {
    if (this.#open === null) {
      this.#producer.beginTransaction();
      this.#open = { sent: new SentRecords(), recordCount: 0 };
    }
    this.#open.recordCount++;
    return this.#open.sent;
  }

  get isFull(): boolean {
    return this.#open !== null && this.#open.recordCount >= this.#everyCount;
  }

  /**
   * Commits the open transaction, or aborts it if the commit fails.
   *
   * @returns The committed records; `null` if no transaction was open.
   * @throws The error that prevented the commit.
   */
  async commit(): Promise<SentRecords | null> {
    const open = this.#open;
    if (open === null) return null;
    try {
      await this.#producer.commitTransaction();
    } catch (error) {
      const isKnown = error instanceof AbortableTransactionError ||
        error instanceof FatalTransactionError;
      if (isKnown && outcomeOf(error) !== "unknown") {
        await this.abort();
        throw error;
      }
      this.#unknownRecordCount += open.recordCount;
      this.#open = null;
      throw isTimeout(error)
        ? withUnknownOutcome(
          new KafkaError(
            "REQUEST_TIMED_OUT",
            "the commit timed out (--timeout)",
          ),
          CHANGE_ADVICE.EndTxn!,
        )
        : error;
    }
    this.#open = null;
    this.#committedCount++;
    return open.sent;
  }

  /**
   * Aborts the open transaction. If that fails too, its coordinator eventually aborts
   * it, since no commit was requested.
   */
  async abort(): Promise<void> {
    if (this.#open === null) return;
    this.#abortedRecordCount += this.#open.recordCount;
    this.#open = null;
    try {
      await this.#producer.abortTransaction();
    } catch {
      // The producer is fenced, or the cluster is unreachable.
    }
  }

  /** As in ` in 2 transactions`. */
  transactionsText(): string {
    const count = this.#committedCount;
    return count === 0
      ? ""
      : ` in ${count} transaction${count === 1 ? "" : "s"}`;
  }

  /** What was not committed, as in `, 3 aborted`. */
  lostText(): string {
    const aborted = this.#abortedRecordCount;
    const unknown = this.#unknownRecordCount;
    return (aborted === 0 ? "" : `, ${aborted} aborted`) +
      (unknown === 0
        ? ""
        : `, ${unknown} in a transaction whose outcome is unknown`);
  }
}

function isTimeout(error: unknown): boolean {
  return error instanceof KafkaError && error.errorName === "REQUEST_TIMED_OUT";
}
