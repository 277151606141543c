// The interface between a consumer and its group membership, for either protocol.
//
//   requestJoin → needsJoin → (poll) join → outcome → (poll) noteAssigned
//
// Requests run in the background; assignment changes take effect only during a poll.

import type { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { GroupSettings } from "../consumer/consumer_settings.ts";
import type { Committer } from "./group_offsets.ts";
import type { TopicPartition } from "../metadata.ts";
import type { Obstacle } from "../stall_reason.ts";

/** A member's assignment. */
export interface AssignmentOutcome {
  /** Generation, or member epoch. */
  readonly generationId: number;
  readonly partitions: readonly TopicPartition[];
  /** The partition counts by topic that the group leader used. */
  readonly partitionCounts: ReadonlyMap<string, number> | null;
  /** The data from the members' assignor; omitted if no member computed the assignment. */
  readonly assignorSays?: AssignorWord;
}

/** The data that the group leader's assignor sends to another member's assignor. */
export interface AssignorWord {
  readonly assignorName: string;
  readonly userData: Uint8Array | null;
}

export interface Membership {
  /** True if partitions are kept until the coordinator revokes them. */
  readonly keepsPartitions: boolean;
  /** The identity under which offsets are committed. */
  readonly committer: Committer;
  /** Generation, or member epoch; -1 while this is not a member. */
  readonly generationId: number;
  /** True if `join` has to be called. */
  readonly needsJoin: boolean;
  /** True while this member takes part in a rebalance round. */
  readonly isJoining: boolean;
  /** True if other members may own this member's partitions. */
  readonly isLost: boolean;
  /** What prevents this consumer from joining; `null` if it is a member, or is not trying to join. */
  readonly obstacle: Obstacle | null;

  /** Requests a join at the next poll. */
  requestJoin(): void;
  /** Starts to join; the owned partitions have been revoked as far as necessary. */
  join(): void;
  /** Notes that the application is alive. */
  notePoll(): void;
  /** Why this consumer is not a member; returned only once. */
  takeFailure(): Error | null;
  /** This member's latest assignment; returned only once. */
  takeOutcome(): AssignmentOutcome | null;
  /** Notes that the application owns exactly the partitions of the last outcome. */
  noteAssigned(change: { readonly hasRevoked: boolean }): void;

  /**
   * The broker that coordinates the group.
   *
   * @throws {KafkaError} If there is none for now.
   * @throws {ClusterUnreachableError} If no broker responds.
   */
  coordinator(deadlineMs: number): Promise<number>;
  /** Invalidates the cached coordinator if the error calls for that. */
  noteFailure(error: unknown): void;
  /** Notes that the coordinator does not know this member any more. */
  noteExpulsion(error: KafkaError, as: Committer): void;

  /** Leaves the group; a static member may return to its partitions. */
  leave(reason: string, deadlineMs: number): Promise<void>;
  close(): void;
}

/** True if the error means that this member, or its generation, no longer belongs to the group. */
export function isExpulsion(error: KafkaError): boolean {
  return error.errorName === "UNKNOWN_MEMBER_ID" ||
    error.errorName === "ILLEGAL_GENERATION" ||
    error.errorName === "FENCED_INSTANCE_ID" ||
    error.errorName === "FENCED_MEMBER_EPOCH";
}

/** The warning of a member that leaves its group because the application does not poll. */
export function pollTimeoutText(settings: GroupSettings): string {
  return `The consumer leaves group ${settings.groupId}: its records were not processed within ` +
    `max.poll.interval.ms=${settings.pollIntervalMaxMs}. Raise that setting, or give the handler a timeout`;
}
