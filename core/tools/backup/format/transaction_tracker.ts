// Follows the transactions of one partition through its batches.

import {
  batchBaseOffset,
  batchIsControl,
  batchIsTransactional,
  batchProducerId,
  decodeBatch,
} from "../../../platform/record/record_batch.ts";
import { readEndTransactionMarker } from "../../../platform/record/control_record.ts";
import type { EndedTransaction, OpenTransaction } from "./manifest.ts";

export class TransactionTracker {
  /** The first offset of each producer's open transaction. */
  readonly #open: Map<number, number>;

  constructor(open: readonly OpenTransaction[]) {
    this.#open = new Map(open);
  }

  get open(): OpenTransaction[] {
    return [...this.#open];
  }

  /** Returns the transaction that the batch ends, if it had records in this partition. */
  track(
    batch: Uint8Array,
  ): { transaction: EndedTransaction; isCommit: boolean } | null {
    if (!batchIsTransactional(batch)) return null;
    const producerId = batchProducerId(batch), offset = batchBaseOffset(batch);
    const firstOffset = this.#open.get(producerId);
    if (!batchIsControl(batch)) {
      if (firstOffset === undefined) this.#open.set(producerId, offset);
      return null;
    }
    if (firstOffset === undefined) return null;
    this.#open.delete(producerId);
    // Compaction empties a marker only after all records of its transaction are gone.
    const [record] = decodeBatch(batch, 0, { checkCrc: false });
    const marker = record && readEndTransactionMarker(record);
    return {
      transaction: [producerId, firstOffset, offset],
      isCommit: marker?.type === "commit",
    };
  }
}
