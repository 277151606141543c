// The durable state of a share partition, as the leader and the share coordinator
// exchange it.
//
// Source: KIP-932, KIP-1191.

/** The delivery states that are stored. A lock (state 1, acquired) never is. */
export const DeliveryState = {
  AVAILABLE: 0,
  ACKNOWLEDGED: 2,
  /** Waits to be written to the dead-letter topic. */
  ARCHIVING: 3,
  ARCHIVED: 4,
} as const;

/** The start offset of a share partition that was never fetched from. */
export const NO_START_OFFSET = -1;

/**
 * Initializing with this state epoch creates a state only where there is none: every
 * other state has a higher epoch, and fences the request.
 */
export const RESTORED_STATE_EPOCH = 0;

/** Consecutive offsets with the same state and delivery count. */
export interface StateBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryState: number;
  readonly deliveryCount: number;
}

/** What has happened to the records of a share partition since its offsets were last reset. */
export interface DeliveryTotals {
  /** Failed deliveries after which the record became available again. */
  readonly retried: number;
  readonly deadLettered: number;
  /** Rejected or out of attempts, without a dead-letter topic. */
  readonly discarded: number;
  /** Offsets that were deleted from the log before the group finished them. */
  readonly expired: number;
  /** When the share coordinator last saw `discarded` or `expired` rise; 0 for never. */
  readonly lastLossMs: number;
}

export const NO_TOTALS: DeliveryTotals = {
  retried: 0,
  deadLettered: 0,
  discarded: 0,
  expired: 0,
  lastLossMs: 0,
};

/** Offsets at or after the start offset that no batch covers are available. */
export interface StoredState {
  readonly startOffset: number;
  readonly stateBatches: readonly StateBatch[];
  readonly totals?: DeliveryTotals;
}

/** Changes to merge into the stored state. */
export interface StateUpdate extends StoredState {
  /** The number of complete records at or after the start offset. */
  readonly deliveryCompleteCount: number;
  /** The number of locked records. It is reported, but not stored. */
  readonly acquiredCount?: number;
}

/** Identifies a share partition: one partition as one share group consumes it. */
export interface SharePartitionKey {
  readonly groupId: string;
  readonly topicId: string;
  readonly partition: number;
}

/** The key that FindCoordinator accepts, and that selects the state topic's partition. */
export function coordinatorKeyOf(key: SharePartitionKey): string {
  return `${key.groupId}:${key.topicId}:${key.partition}`;
}

/** Whether records in this state are never delivered or dead-lettered again. */
export function isComplete({ deliveryState }: StateBatch): boolean {
  return deliveryState === DeliveryState.ACKNOWLEDGED ||
    deliveryState === DeliveryState.ARCHIVED;
}

/** The number of offsets in a range with inclusive bounds. */
export function offsetCount(
  range: { readonly firstOffset: number; readonly lastOffset: number },
): number {
  return range.lastOffset - range.firstOffset + 1;
}

/** The index of the first of the ascending ranges that ends at or after `offset`. */
export function indexOfOffset(
  ranges: readonly { readonly lastOffset: number }[],
  offset: number,
): number {
  let [low, high] = [0, ranges.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (ranges[middle].lastOffset < offset) low = middle + 1;
    else high = middle;
  }
  return low;
}
