// The interface of server-side assignors, with which the group coordinator distributes
// partitions among the members of a KIP-848 consumer group.

import type { Assignment } from "../reconciliation/assignment.ts";

/** What an assignor knows of one member. */
export interface AssignorMember {
  readonly memberId: string;
  /** The instance id of a static member; null otherwise. */
  readonly instanceId: string | null;
  /** Its subscribed topics that exist. */
  readonly topicIds: ReadonlySet<string>;
  /** Its previous target assignment. */
  readonly current: Assignment;
}

/** The input of an assignor. */
export interface AssignorInput {
  readonly members: readonly AssignorMember[];
  /** The partition count of each subscribed topic. */
  readonly partitionCounts: ReadonlyMap<string, number>;
}

/** An assignment strategy. */
export interface ServerAssignor {
  /** The name by which members request it. */
  readonly name: string;
  /**
   * Computes every member's assignment: each partition of a topic with subscribers goes
   * to exactly one of them.
   */
  assign(input: AssignorInput): Map<string, Assignment>;
}
