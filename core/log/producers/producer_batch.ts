// A batch of an idempotent or transactional producer, as the state of producers
// sees it.

import type { Int64 } from "../../platform/base/int64.ts";

/** The end of a transaction, as the coordinator writes it into the log. */
export interface TransactionMarker {
  readonly isCommit: boolean;
  readonly coordinatorEpoch: number;
}

/** What the state needs to know of a batch. */
export interface ProducerBatch {
  readonly baseOffset: number;
  readonly lastOffset: number;
  readonly maxTimestampMs: Int64;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly isTransactional: boolean;
  /** The marker in a control batch; `null` for records, and for control batches of other kinds. */
  readonly marker: TransactionMarker | null;
}
