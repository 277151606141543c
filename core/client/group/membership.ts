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

/** What a member has been given. */
export interface AssignmentOutcome {
  /** Generation, or member epoch. */
  readonly generationId: number;
  readonly partitions: readonly TopicPartition[];
  /** What a leader has gone by: numbers of partitions by topic. */
  readonly partitionCounts: ReadonlyMap<string, number> | null;
  /** What the members' assignor says of it; left out where none of them shared out. */
  readonly assignorSays?: AssignorWord;
}

/** What the assignor of a group's leader tells that of another member. */
export interface AssignorWord {
  readonly assignorName: string;
  readonly userData: Uint8Array | null;
}

export interface Membership {
  /** True if partitions are kept until the coordinator asks for them. */
  readonly keepsPartitions: boolean;
  /** Whose commits these are. */
  readonly committer: Committer;
  /** Generation, or member epoch; -1 while this is no member. */
  readonly generationId: number;
  /** True if `join` has to be called. */
  readonly needsJoin: boolean;
  /** True while one of the group's rounds goes on that this member takes part in. */
  readonly isJoining: boolean;
  /** True if others may have what this member owned. */
  readonly isLost: boolean;
  /** What keeps this from being a member; `null` if it is one, or does not want to be. */
  readonly obstacle: Obstacle | null;

  /** Asks for a join with the next poll. */
  requestJoin(): void;
  /** Starts to join; what was owned has been given up as far as it has to be. */
  join(): void;
  /** Notes that the application is alive. */
  notePoll(): void;
  /** Why this consumer is not a member; returned only once. */
  takeFailure(): Error | null;
  /** What this member has been given last, once. */
  takeOutcome(): AssignmentOutcome | null;
  /** Notes that the application has what the last outcome gave, and no more. */
  noteAssigned(change: { readonly hasRevoked: boolean }): void;

  /**
   * The broker that coordinates the group.
   *
   * @throws {KafkaError} If there is none for now.
   * @throws {ClusterUnreachableError} If no broker responds.
   */
  coordinator(deadlineMs: number): Promise<number>;
  /** Has the coordinator looked for again where an error says so. */
  noteFailure(error: unknown): void;
  /** Notes that the coordinator does not know this member any more. */
  noteExpulsion(error: KafkaError, as: Committer): void;

  /** Leaves; a member with a fixed name may come back to what it has. */
  leave(reason: string, deadlineMs: number): Promise<void>;
  close(): void;
}

/**
 * True if the coordinator says that this member, or its generation, is none of the
 * group's.
 */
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
