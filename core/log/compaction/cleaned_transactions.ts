// Tracks open transactions during a pass over a log, to find the aborted batches and
// the markers that have outlived all batches of their transaction.
//
// A marker is kept while the pass finds any batch of its transaction, since consumers
// need it to see where the transaction ends. Once no batch is left, the marker may be
// removed after `delete.retention.ms`.
//
// Source: KIP-98; Kafka documentation, "Log Compaction".

import {
  batchIsTransactional,
  batchLastOffset,
  batchProducerId,
  batchRecordCount,
} from "../../platform/record/batch_header.ts";
import {
  type ControlRecordType,
  readControlRecordType,
} from "../../platform/record/control_record.ts";
import { decodeBatch } from "../../platform/record/record_batch.ts";
import type { AbortedTransaction } from "../index/transaction_index.ts";

interface OpenAborted {
  readonly transaction: AbortedTransaction;
  hasBatches: boolean;
}

/** The state of one pass, over the batches of magic 2 in ascending offset order. */
export class CleanedTransactions {
  /** Ascending by first offset; those before `#next` are open or ended. */
  #waiting: AbortedTransaction[] = [];
  #next = 0;
  readonly #aborted = new Map<number, OpenAborted>();
  /** Producers with batches in a transaction that was not aborted. */
  readonly #committed = new Set<number>();
  readonly #onRetained: (transaction: AbortedTransaction) => void;

  /** @param onRetained Called with aborted transactions whose marker is retained. */
  constructor(
    onRetained: (transaction: AbortedTransaction) => void = () => {},
  ) {
    this.#onRetained = onRetained;
  }

  /** Adds aborted transactions that the pass will reach; duplicates are harmless. */
  add(transactions: readonly AbortedTransaction[]): void {
    if (transactions.length === 0) return;
    this.#waiting = [...this.#waiting.slice(this.#next), ...transactions]
      .sort((a, b) => a.firstOffset - b.firstOffset);
    this.#next = 0;
  }

  /** Processes a record batch. @returns Whether its transaction was aborted. */
  meetsAborted(bytes: Uint8Array, at: number): boolean {
    this.#openUpTo(batchLastOffset(bytes, at));
    if (!batchIsTransactional(bytes, at)) return false;
    const producerId = batchProducerId(bytes, at);
    const aborted = this.#aborted.get(producerId);
    if (aborted === undefined) {
      this.#committed.add(producerId);
      return false;
    }
    aborted.hasBatches = true;
    return true;
  }

  /**
   * Processes a control batch.
   *
   * @returns Whether nothing of its transaction is left.
   */
  hasOutlived(
    bytes: Uint8Array,
    at: number,
  ): boolean {
    const type = controlTypeOf(bytes, at);
    const producerId = batchProducerId(bytes, at);
    this.#openUpTo(batchLastOffset(bytes, at));
    if (type === null) return true;
    if (type === "other") return false;
    if (type === "commit") return !this.#committed.delete(producerId);
    const aborted = this.#aborted.get(producerId);
    this.#aborted.delete(producerId);
    if (aborted?.hasBatches !== true) return true;
    this.#onRetained(aborted.transaction);
    return false;
  }

  #openUpTo(offset: number): void {
    for (; this.#next < this.#waiting.length; this.#next++) {
      const transaction = this.#waiting[this.#next];
      if (transaction.firstOffset > offset) return;
      if (this.#aborted.has(transaction.producerId)) continue;
      this.#aborted.set(transaction.producerId, {
        transaction,
        hasBatches: false,
      });
    }
  }
}

/** The type of a control batch; `null` for one that was emptied. */
function controlTypeOf(
  bytes: Uint8Array,
  at: number,
): ControlRecordType | null {
  if (batchRecordCount(bytes, at) === 0) return null;
  const [record] = decodeBatch(bytes, at, { checkCrc: false });
  return record === undefined
    ? null
    : readControlRecordType(record.key) ?? "other";
}
