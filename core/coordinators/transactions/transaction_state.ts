// The transaction state of one transactional id, and the states of all ids of one
// partition of `__transaction_state`.
//
//   Empty ─► Ongoing ─► PrepareCommit ─► CompleteCommit ─┐
//     ▲         │                                        ├─► Ongoing, Empty …
//     │         └─────► PrepareAbort ──► CompleteAbort ──┘
//     └── a producer with this id begins
//
// A state is immutable: a transition creates a new one, and its record stores all of
// it. The prepared state decides a transaction's outcome; the complete state means that
// every partition has its marker.
//
// Source: KIP-98, KIP-360, KIP-890.

import type { TopicPartition } from "./marker_writer.ts";

/** Kafka's names; the index in this list is the number in the log. */
export const transactionStatuses = [
  "Empty",
  "Ongoing",
  "PrepareCommit",
  "PrepareAbort",
  "CompleteCommit",
  "CompleteAbort",
  "Dead",
  "PrepareEpochFence",
] as const;

export type TransactionStatus = typeof transactionStatuses[number];

/** Partition numbers by topic, in the order in which they were added. */
export type PartitionsByTopic = ReadonlyMap<string, readonly number[]>;

export const NO_PRODUCER_ID = -1;
export const NO_PRODUCER_EPOCH = -1;
/** No producer gets this epoch: it is reserved for fencing the last one. */
export const PRODUCER_EPOCH_MAX = 32767;
/** No transaction has started yet. */
export const NO_START_TIME = -1;
/** From this version of a client on, the epoch goes up at each end of a transaction. */
export const EPOCH_PER_TRANSACTION = 2;

export interface TransactionState {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
  /** The previous id, if its epochs ran out in the last transition; otherwise -1. */
  readonly previousProducerId: number;
  /** While prepared: the id to use after this transaction, if the epochs ran out; otherwise -1. */
  readonly nextProducerId: number;
  /**
   * The same producer's previous epoch, so that it can retry the request for this one; -1
   * if it may not. Not in the log.
   */
  readonly lastProducerEpoch: number;
  readonly timeoutMs: number;
  readonly status: TransactionStatus;
  /** The partitions that need a marker. */
  readonly partitions: PartitionsByTopic;
  /** Since 1970; `NO_START_TIME`. */
  readonly startTimeMs: number;
  /** Since 1970. */
  readonly updateTimeMs: number;
  /** The version of the client that caused the state: 0, or `EPOCH_PER_TRANSACTION`. */
  readonly clientVersion: number;
}

export const noPartitions: PartitionsByTopic = new Map();

/** Whether the outcome is decided, and markers are in flight. */
export function isPrepared({ status }: TransactionState): boolean {
  return status === "PrepareCommit" || status === "PrepareAbort";
}

/** Whether no transaction is open, so that the id may expire. */
export function isIdle({ status }: TransactionState): boolean {
  return status === "Empty" || status === "CompleteCommit" ||
    status === "CompleteAbort";
}

/** Whether a producer with the next epoch could not be fenced any more. */
export function isExhausted(producerEpoch: number): boolean {
  return producerEpoch >= PRODUCER_EPOCH_MAX - 1;
}

export function hasPartition(
  partitions: PartitionsByTopic,
  { topic, partition }: TopicPartition,
): boolean {
  return partitions.get(topic)?.includes(partition) ?? false;
}

/** Adds partitions; returns the same map if it already has them all. */
export function withPartitions(
  partitions: PartitionsByTopic,
  added: readonly TopicPartition[],
): PartitionsByTopic {
  let all: Map<string, readonly number[]> | null = null;
  for (const each of added) {
    const current = all ?? partitions;
    if (hasPartition(current, each)) continue;
    all ??= new Map(partitions);
    all.set(each.topic, [...current.get(each.topic) ?? [], each.partition]);
  }
  return all ?? partitions;
}

export function listPartitions(
  partitions: PartitionsByTopic,
): TopicPartition[] {
  const list: TopicPartition[] = [];
  for (const [topic, numbers] of partitions) {
    for (const partition of numbers) list.push({ topic, partition });
  }
  return list;
}

/** The states of the ids of one partition, by transactional id. */
export class TransactionStates extends Map<string, TransactionState> {
  /** The states that are not idle. Idle ids accumulate until they expire. */
  readonly open = new Map<string, TransactionState>();

  override set(transactionalId: string, state: TransactionState): this {
    if (isIdle(state)) this.open.delete(transactionalId);
    else this.open.set(transactionalId, state);
    return super.set(transactionalId, state);
  }

  override delete(transactionalId: string): boolean {
    this.open.delete(transactionalId);
    return super.delete(transactionalId);
  }
}
