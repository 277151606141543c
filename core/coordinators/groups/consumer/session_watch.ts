// Enforces the timeouts for heartbeats and for revoking partitions. A member that
// misses one is removed.

import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { GroupShard } from "../group_content.ts";
import { ConsumerGroup } from "./consumer_group.ts";
import { type ConsumerMember, MemberState } from "./consumer_member.ts";
import type { ConsumerSettings } from "./consumer_settings.ts";
import { removal, removed } from "./remove_members.ts";
import { BACKGROUND_BACKOFF_MS } from "../../../platform/base/backoff.ts";

/** Keeps these deadlines separate from those of a classic group with the same id. */
const TIMER_PREFIX = "\0consumer:";

/** How a request of a member affects its deadlines. */
interface MemberActivity {
  /** What happens to its rebalance timeout. `start` keeps one that is already running. */
  readonly rebalanceTimeout: "restart" | "start" | "cancel" | "unchanged";
}

export class SessionWatch {
  readonly #settings: ConsumerSettings;

  constructor(settings: ConsumerSettings) {
    this.#settings = settings;
  }

  /** Starts the groups of a newly loaded shard: every member gets a full session timeout. */
  begin(shard: GroupShard): void {
    for (const group of shard.state.activeGroups.values()) {
      if (group instanceof ConsumerGroup) this.beginGroup(shard, group);
    }
  }

  /** Gives every member a full session timeout from now. */
  beginGroup(shard: GroupShard, group: ConsumerGroup): void {
    for (const member of group.members.values()) {
      const isRevoking = member.state === MemberState.UNREVOKED_PARTITIONS;
      this.#note(shard, group, member, {
        rebalanceTimeout: isRevoking ? "restart" : "cancel",
      });
    }
    this.#arm(shard, group);
  }

  /** Records that a member is alive. */
  noteActivity(
    shard: GroupShard,
    group: ConsumerGroup,
    member: ConsumerMember,
    activity: MemberActivity,
  ): void {
    this.#note(shard, group, member, activity);
    this.#arm(shard, group);
  }

  #note(
    shard: GroupShard,
    { groupId, deadlines }: ConsumerGroup,
    { memberId, classic, rebalanceTimeoutMs }: ConsumerMember,
    { rebalanceTimeout }: MemberActivity,
  ): void {
    const { monotonicMs } = shard.now();
    const sessionMs = classic?.sessionTimeoutMs ??
      this.#settings.groupConfig(groupId)["consumer.session.timeout.ms"];
    deadlines.renew(memberId, monotonicMs + sessionMs);
    if (rebalanceTimeout === "unchanged") return;
    if (rebalanceTimeout === "start" && deadlines.expectsRelease(memberId)) {
      return;
    }
    deadlines.expectRelease(
      memberId,
      rebalanceTimeout === "cancel" || rebalanceTimeoutMs < 0
        ? Infinity
        : monotonicMs + rebalanceTimeoutMs,
    );
  }

  #arm(shard: GroupShard, { groupId, deadlines }: ConsumerGroup): void {
    shard.timers.ensure(
      `${TIMER_PREFIX}${groupId}`,
      deadlines.nextMs,
      () => this.#expire(shard, groupId),
    );
  }

  /** Removes the members that have missed a deadline. */
  #expire(shard: GroupShard, groupId: string): void {
    const group = shard.state.groups.get(groupId);
    if (!shard.isActive || !(group instanceof ConsumerGroup)) return;
    const overdue = new Set(group.deadlines.overdue(shard.now().monotonicMs));
    if (overdue.size > 0) this.#end(shard, group, overdue);
    if (shard.state.groups.get(groupId) === group) this.#arm(shard, group);
  }

  #end(
    shard: GroupShard,
    group: ConsumerGroup,
    overdue: ReadonlySet<string>,
  ): void {
    try {
      shard.append(removal(this.#settings, group, overdue, shard.now()));
      removed(this.#settings, shard, group.groupId);
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      this.#settings.logger(
        `Cannot remove ${overdue.size} timed-out members of group ` +
          `"${group.groupId}": ${error.message}`,
      );
      const again = shard.now().monotonicMs + BACKGROUND_BACKOFF_MS;
      for (const memberId of overdue) {
        group.deadlines.renew(memberId, again);
        group.deadlines.expectRelease(memberId, Infinity);
      }
    }
  }
}
