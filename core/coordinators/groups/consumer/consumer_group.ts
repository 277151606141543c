// A KIP-848 consumer group, as built from its records. Its epoch counts changes to the
// members, their subscriptions and the subscribed topics. It changes only through
// `applyConsumerRecord`.

import type { CoordinatorRecord } from "../coordinator_record.ts";
import { type ConsumerMember, newMember } from "./consumer_member.ts";
import {
  groupMetadataRecord,
  memberTombstones,
  partitionMetadataRecord,
  targetEpochRecord,
} from "./consumer_records.ts";
import { SubscribedTopic } from "./consumer_records.ts";
import { ReconcilingGroup } from "../reconciliation/reconciling_group.ts";

export class ConsumerGroup extends ReconcilingGroup<ConsumerMember> {
  readonly type = "consumer";
  readonly protocolType = "consumer";
  /** By name. */
  topics: ReadonlyMap<string, SubscribedTopic> = new Map();
  /**
   * The cluster's topic map against which `topics` was last checked; a different map
   * requires a new check. In memory only.
   */
  checkedTopics: unknown = null;
  /** When a check was last forced, on the monotonic clock. In memory only. */
  topicsExpiredMs = -Infinity;

  newMember(memberId: string): ConsumerMember {
    return newMember(memberId);
  }

  override isClassic(member: ConsumerMember): boolean {
    return member.classic !== null;
  }

  /** Whether some member subscribes to a topic that exists. */
  isSubscribedTo(topic: string): boolean {
    return this.topics.has(topic);
  }

  protected assignmentKeyOf(topic: string): string | undefined {
    return this.topics.get(topic)?.topicId;
  }

  memberTombstones(memberId: string): CoordinatorRecord[] {
    return memberTombstones(this.groupId, memberId);
  }

  tombstones(): CoordinatorRecord[] {
    const { groupId } = this;
    return [
      ...Array.from(
        this.members.keys(),
        (memberId) => memberTombstones(groupId, memberId),
      ).flat(),
      targetEpochRecord(groupId, null),
      partitionMetadataRecord(groupId, null),
      groupMetadataRecord(groupId, null),
    ];
  }
}
