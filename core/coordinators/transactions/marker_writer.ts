// The interface through which the transaction coordinator writes markers to a
// transaction's partitions. The broker implements it, since it knows their leaders.

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** The marker that is written to each partition of an ending transaction. */
export interface MarkerToWrite {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly isCommit: boolean;
  /** Leader epoch of the coordinator's partition: a marker of an older one is rejected. */
  readonly coordinatorEpoch: number;
  /**
   * Whether the epoch is above that of the transaction's records (KIP-890): a late marker
   * then cannot end a later transaction. False if omitted.
   */
  readonly isEpochRaised?: boolean;
}

/** Writes markers, here or on the brokers that lead the partitions. */
export interface MarkerWriter {
  /**
   * @returns Error codes, one for each partition in order: 0 if the marker is as
   *   durable as the partition's records. Synchronous where nothing had to be waited
   *   for. A rejection counts as "try again".
   */
  write(
    marker: MarkerToWrite,
    partitions: readonly TopicPartition[],
  ): readonly number[] | Promise<readonly number[]>;
}
