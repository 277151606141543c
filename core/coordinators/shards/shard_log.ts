// What a shard needs from the partition that stores it. The broker implements it.

import type { PartitionLog } from "../../log/partition_log.ts";
import type { InTransaction } from "./shard_content.ts";

/** A partition of an internal topic that this broker leads. */
export interface ShardLog {
  readonly partition: number;
  /** `__consumer_offsets-7`. */
  readonly name: string;
  /** This broker's leader epoch; later leaders have higher ones. */
  readonly leaderEpoch: number;
  readonly log: PartitionLog;
  /** Whether another broker may have become leader without this one knowing; never if omitted. */
  mayBeReplaced?(): boolean;
  /**
   * Appends one batch as the leader, with all in-sync replicas. The coordinator built the
   * batch, so it is not validated again; the caller may reuse its bytes when this
   * returns.
   *
   * @param transaction The transaction that the batch belongs to.
   * @param isRedundant As in `Decision`.
   * @returns Resolves when the batch is as durable as the topic requires; `null` if it
   * already is.
   * @throws {KafkaError} As `PartitionLog.append`, NOT_ENOUGH_REPLICAS.
   */
  append(
    batch: Uint8Array,
    nowMs: number,
    transaction: InTransaction | null,
    isRedundant?: boolean,
  ): Promise<void> | null;
  /**
   * Resolves when every later leader is sure to have all that the log has now; `null` if
   * that is already so.
   *
   * @throws {KafkaError} As the promise of `append`.
   */
  committed(): Promise<void> | null;
}
