// Handles the requests of classic protocol members in a KIP-848 consumer group.

import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { HeartbeatRequest } from "../../../platform/wire/kafka/messages/heartbeat.ts";
import type { JoinGroupRequest } from "../../../platform/wire/kafka/messages/join_group.ts";
import type { SyncGroupRequest } from "../../../platform/wire/kafka/messages/sync_group.ts";
import {
  ClassicGroup,
  rejectedJoin,
  rejectedSync,
} from "../classic/classic_group.ts";
import { CONSUMER_PROTOCOL_TYPE } from "../classic/subscription.ts";
import type { JoinResponse, SyncResponse } from "../classic/classic_member.ts";
import type { Caller } from "../caller.ts";
import type { GroupShard } from "../group_content.ts";
import type { ConsumerGroup } from "./consumer_group.ts";
import {
  type ConsumerSettings,
  mayMigrate,
  rulesOf,
} from "./consumer_settings.ts";
import {
  canSync,
  checkProtocols,
  classicMemberOf,
  decideClassicJoin,
  mustRejoin,
} from "./decide_classic_member.ts";
import { formatAssignment } from "./embedded_protocol.ts";
import { randomMemberId } from "./random_member_id.ts";
import {
  rebalanceIfDowngraded,
  removalRecords,
  shouldDowngrade,
} from "./remove_members.ts";
import type { SessionWatch } from "../reconciliation/session_watch.ts";
import { downgradeRecords } from "./migrate.ts";
import { assert } from "../../../platform/base/assert.ts";
import { findLeavers } from "../reconciliation/admit_member.ts";
import type { ConsumerMember } from "./consumer_member.ts";
import { logEvents } from "../../../platform/logging/events.ts";
import {
  heartbeatEvents,
  leaveCause,
  removalEvents,
  REMOVED_BY_ADMIN,
} from "../group_events.ts";

/** First version of JoinGroup in which a new member gets its id and joins again. */
const MEMBER_ID_SINCE = 4;

/**
 * A classic group has become a consumer or streams group: members that are waiting must
 * join again.
 */
export function evictMembers(group: ClassicGroup): void {
  const errorCode = ErrorCode.REBALANCE_IN_PROGRESS;
  group.state = "Dead";
  for (const member of group.members.values()) {
    member.completeJoin(rejectedJoin(errorCode, member.memberId));
    member.completeSync(rejectedSync(errorCode));
  }
}

export class ClassicMembers {
  readonly #settings: ConsumerSettings;
  readonly #watch: SessionWatch<ConsumerMember, ConsumerGroup>;

  constructor(
    settings: ConsumerSettings,
    watch: SessionWatch<ConsumerMember, ConsumerGroup>,
  ) {
    this.#settings = settings;
    this.#watch = watch;
  }

  /**
   * Responds to a JoinGroup at once: members do not wait for each other here.
   *
   * @throws {KafkaError} As `decideClassicJoin` does.
   */
  join(
    shard: GroupShard,
    group: ConsumerGroup,
    request: JoinGroupRequest,
    { apiVersion, clientId, clientHost }: Caller,
  ): JoinResponse | Promise<JoinResponse> {
    this.#checkPolicy(group, request);
    const settings = this.#settings;
    const rules = rulesOf(settings, group.groupId);
    const isNewcomer = request.memberId === "";
    const sender = { clientId: clientId ?? "", clientHost };
    const memberId = isNewcomer
      ? `${request.groupInstanceId ?? sender.clientId}-${
        randomMemberId(settings.host)
      }`
      : request.memberId;
    checkProtocols(group, request);
    if (
      isNewcomer && request.groupInstanceId === null &&
      apiVersion >= MEMBER_ID_SINCE
    ) return rejectedJoin(ErrorCode.MEMBER_ID_REQUIRED, memberId);
    const { records, member } = decideClassicJoin(group, {
      ...request,
      memberId,
    }, { rules, sender, isNewcomer });
    const { targetEpoch } = group;
    const isKnownInstance = member.instanceId !== null &&
      group.staticMember(member.instanceId) !== null;
    const events = heartbeatEvents(group, { records, member });
    shard.append(records);
    logEvents(settings.logger, events);
    group.checkedTopics = rules.view.topics;
    // It must send SyncGroup in time.
    this.#watch.noteActivity(shard, group, member, {
      rebalanceTimeout: "restart",
    });
    if (isKnownInstance) this.#maybeDowngrade(shard, group, targetEpoch);
    const response = {
      errorCode: ErrorCode.NONE,
      generationId: member.memberEpoch,
      protocolType: CONSUMER_PROTOCOL_TYPE,
      protocolName: request.protocols[0].name,
      // The coordinator computes the assignment.
      leader: "",
      memberId,
      members: [],
    };
    return shard.run(() => ({ records: [], response }));
  }

  /**
   * Classic members that the group already has may rejoin under any policy.
   *
   * @throws {KafkaError} INCONSISTENT_GROUP_PROTOCOL.
   */
  #checkPolicy(
    group: ConsumerGroup,
    { memberId, groupInstanceId }: JoinGroupRequest,
  ): void {
    const settings = this.#settings;
    if (mayMigrate(settings, "upgrade") || mayMigrate(settings, "downgrade")) {
      return;
    }
    const known = groupInstanceId === null
      ? group.members.get(memberId)
      : group.staticMember(groupInstanceId);
    if (!known?.classic) throw new KafkaError("INCONSISTENT_GROUP_PROTOCOL");
  }

  /** Converts the group if a static member has replaced its last KIP-848 member. */
  #maybeDowngrade(
    shard: GroupShard,
    group: ConsumerGroup,
    targetEpochBefore: number,
  ): void {
    const settings = this.#settings;
    const leaving = new Set<string>();
    if (!shouldDowngrade(settings, group, leaving)) return;
    const mustRebalance = group.groupEpoch > targetEpochBefore ||
      group.stateName !== "Stable";
    shard.append(
      downgradeRecords(group, leaving, rulesOf(settings, group.groupId)),
    );
    const classicGroup = shard.state.groups.get(group.groupId);
    assert(
      classicGroup instanceof ClassicGroup,
      "A downgraded group is classic",
    );
    settings.beginClassic(shard, classicGroup, { mustRebalance });
  }

  /**
   * Responds to a SyncGroup.
   *
   * @throws {KafkaError} As `classicMemberOf`; REBALANCE_IN_PROGRESS,
   * INCONSISTENT_GROUP_PROTOCOL.
   */
  sync(
    shard: GroupShard,
    group: ConsumerGroup,
    request: SyncGroupRequest,
  ): SyncResponse | Promise<SyncResponse> {
    const { member, classic } = classicMemberOf(group, request);
    const [{ name, metadata }] = classic.supportedProtocols;
    const { protocolType, protocolName } = request;
    if (
      (protocolType !== null && protocolType !== CONSUMER_PROTOCOL_TYPE) ||
      (protocolName !== null && protocolName !== name)
    ) {
      throw new KafkaError("INCONSISTENT_GROUP_PROTOCOL");
    }
    if (!canSync(group, member)) {
      this.#watch.noteActivity(shard, group, member, {
        rebalanceTimeout: "restart",
      });
      throw new KafkaError("REBALANCE_IN_PROGRESS");
    }
    const response = {
      errorCode: ErrorCode.NONE,
      protocolType: CONSUMER_PROTOCOL_TYPE,
      protocolName: name,
      assignment: formatAssignment(member.assigned, {
        subscription: metadata,
        view: this.#settings.view(),
      }),
    };
    const rules = rulesOf(this.#settings, group.groupId);
    const rebalanceTimeout = mustRejoin(group, member, rules)
      ? "restart"
      : "cancel";
    this.#watch.noteActivity(shard, group, member, { rebalanceTimeout });
    return shard.run(() => ({ records: [], response }));
  }

  /**
   * Responds to a Heartbeat with its error code.
   *
   * @throws {KafkaError} As `classicMemberOf`.
   */
  heartbeat(
    shard: GroupShard,
    group: ConsumerGroup,
    request: HeartbeatRequest,
  ): number {
    const { member } = classicMemberOf(group, request);
    const rules = rulesOf(this.#settings, group.groupId);
    const isCalled = mustRejoin(group, member, rules);
    this.#watch.noteActivity(shard, group, member, {
      rebalanceTimeout: isCalled ? "start" : "unchanged",
    });
    return isCalled ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
  }

  /** Removes members; returns the error code of each, in order. */
  leave(
    shard: GroupShard,
    group: ConsumerGroup,
    leaving: readonly {
      readonly memberId: string;
      readonly groupInstanceId: string | null;
      readonly reason?: string | null;
    }[],
  ): number[] {
    const { memberIds, errorCodes } = findLeavers(group, leaving);
    if (memberIds.size > 0) {
      const reasons = new Map(
        leaving.map(({ memberId, reason }) => [memberId, reason]),
      );
      const events = removalEvents(
        group,
        memberIds,
        ({ memberId }) =>
          reasons.has(memberId)
            ? leaveCause(reasons.get(memberId))
            : REMOVED_BY_ADMIN,
      );
      shard.append(
        removalRecords(this.#settings, group, memberIds, shard.now()),
      );
      logEvents(this.#settings.logger, events);
      rebalanceIfDowngraded(this.#settings, shard, group.groupId);
    }
    return errorCodes;
  }
}
