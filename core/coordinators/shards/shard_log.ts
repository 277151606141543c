// What a shard needs from the partition that stores it. The broker implements it.

import type { PartitionLog } from "../../log/partition_log.ts";
import type { InTransaction } from "./shard_content.ts";

/** A partition of an internal topic that this broker leads. */
export interface ShardLog {
  readonly partition: number;
  /** `__consumer_offsets-7`. */
  readonly name: string;
  /** What this broker leads it with: later leaders have larger ones. */
  readonly leaderEpoch: number;
  readonly log: PartitionLog;
  /** Whether another broker may lead by now without this one knowing; never if omitted. */
  mayBeReplaced?(): boolean;
  /**
   * Appends one batch as the leader, with all in-sync replicas. The batch is the
   * coordinator's own work, and is not checked again; its bytes are the caller's once
   * more when this returns.
   *
   * @param transaction The one that it belongs to.
   * @returns When that is as durable as the topic asks for; `null` if it is.
   * @throws {KafkaError} As `PartitionLog.append`, NOT_ENOUGH_REPLICAS.
   */
  append(
    batch: Uint8Array,
    nowMs: number,
    transaction: InTransaction | null,
  ): Promise<void> | null;
  /**
   * When all that the log has now is what every later leader will have; `null` if it
   * is.
   *
   * @throws {KafkaError} As the promise of `append`.
   */
  committed(): Promise<void> | null;
}
