// The request and response types of the transaction coordinator.

import type { TopicPartition } from "./marker_writer.ts";
import type { TransactionStatus } from "./transaction_state.ts";

export interface ProducerIdAndEpoch {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** 2 is KIP-890: the epoch goes up at each end of a transaction. */
export type ClientVersion = 0 | 2;

export interface InitProducerIdOf {
  readonly transactionalId: string;
  readonly transactionTimeoutMs: number;
  /** -1 if the producer has none yet, or does not want to keep it. */
  readonly producerId: number;
  /** -1 if the producer has none yet, or does not want to keep it. */
  readonly producerEpoch: number;
}

export interface PartitionsOf {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly partitions: readonly TopicPartition[];
}

export interface AddPartitionsOf extends PartitionsOf {
  readonly clientVersion: ClientVersion;
}

export interface EndTransactionOf {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly isCommit: boolean;
  readonly clientVersion: ClientVersion;
}

export interface ListFilter {
  /** State names; empty matches all, and an unknown name matches nothing. */
  readonly states?: readonly string[];
  /** Empty matches all. */
  readonly producerIds?: ReadonlySet<number>;
  /** Only transactions that started longer ago than this; -1 matches all. */
  readonly minDurationMs?: number;
  /** Filters by transactional id. */
  readonly matches?: (transactionalId: string) => boolean;
}

export interface TransactionListing {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly state: TransactionStatus;
}

export interface TransactionDescription extends TransactionListing {
  readonly producerEpoch: number;
  readonly timeoutMs: number;
  /** Since 1970; -1 if no transaction was started. */
  readonly startTimeMs: number;
  readonly partitions: readonly TopicPartition[];
}
