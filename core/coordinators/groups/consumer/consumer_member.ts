// One member of a KIP-848 consumer group: its subscription and its progress towards its
// target assignment. Values are immutable; a change creates a new member.

import { initialMember, type Member } from "../reconciliation/member.ts";

/** The state kept for a classic protocol member in a KIP-848 consumer group. */
export interface ClassicSide {
  readonly sessionTimeoutMs: number;
  readonly supportedProtocols: readonly {
    readonly name: string;
    readonly metadata: Uint8Array;
  }[];
}

export interface ConsumerMember extends Member {
  /** Ascending, without duplicates. */
  readonly subscribedTopicNames: readonly string[];
  /** null or empty if there is none. */
  readonly subscribedTopicRegex: string | null;
  readonly serverAssignor: string | null;
  /** null for a member of the KIP-848 consumer protocol. */
  readonly classic: ClassicSide | null;
}

/** A member in its initial state. */
export function newMember(memberId: string): ConsumerMember {
  return {
    ...initialMember(memberId),
    subscribedTopicNames: [],
    subscribedTopicRegex: null,
    serverAssignor: null,
    classic: null,
  };
}

/** Whether both have the same subscription. */
export function hasSameSubscription(
  a: ConsumerMember,
  b: ConsumerMember,
): boolean {
  return (a.subscribedTopicRegex ?? "") === (b.subscribedTopicRegex ?? "") &&
    hasSameTopicNames(a, b);
}

/** Whether both subscribe to the same topics by name. */
export function hasSameTopicNames(
  a: ConsumerMember,
  b: ConsumerMember,
): boolean {
  return a.subscribedTopicNames.length === b.subscribedTopicNames.length &&
    a.subscribedTopicNames.every((name, index) =>
      b.subscribedTopicNames[index] === name
    );
}
