// The KIP-848 consumer groups of a group coordinator: turns a heartbeat into a decision
// and a response.

import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
} from "../../../platform/wire/kafka/messages/consumer_group_heartbeat.ts";
import { ClassicGroup } from "../classic/classic_group.ts";
import type { Caller } from "../caller.ts";
import type { CoordinatorRecord } from "../coordinator_record.ts";
import type { GroupShard } from "../group_content.ts";
import type { ShardState } from "../shard_state.ts";
import { ClassicMembers, evictMembers } from "./classic_members.ts";
import { ConsumerGroup } from "./consumer_group.ts";
import { JOINING_EPOCH } from "../reconciliation/member.ts";
import {
  type ConsumerSettings,
  mayMigrate,
  rulesOf,
} from "./consumer_settings.ts";
import { decideHeartbeat, type HeartbeatDecision } from "./decide_heartbeat.ts";
import { decideLeave } from "./decide_removal.ts";
import { type DescribedGroup, describeGroup } from "./describe_group.ts";
import { checkHeartbeat } from "./heartbeat_checks.ts";
import { upgrade } from "./migrate.ts";
import { randomMemberId } from "./random_member_id.ts";
import { rebalanceIfDowngraded, removalRecords } from "./remove_members.ts";
import { SessionWatch } from "../reconciliation/session_watch.ts";
import { expireCheckedTopics, notePatternAccess } from "./pattern_access.ts";
import { groupMetadataRecord, targetEpochRecord } from "./consumer_records.ts";
import type { ConsumerMember } from "./consumer_member.ts";
import type { ClusterEvent } from "../../../platform/logging/event_kinds.ts";
import { logEvents } from "../../../platform/logging/events.ts";
import { heartbeatEvents, leaveCause, removalEvents } from "../group_events.ts";

interface GroupToJoin {
  readonly group: ConsumerGroup;
  /** They create the group, if it is new. */
  readonly records: readonly CoordinatorRecord[];
}

export class ConsumerGroups {
  /** Members of the classic protocol in KIP-848 consumer groups. */
  readonly classicMembers: ClassicMembers;
  readonly #settings: ConsumerSettings;
  readonly #watch: SessionWatch<ConsumerMember, ConsumerGroup>;

  constructor(settings: ConsumerSettings) {
    this.#settings = settings;
    this.#watch = new SessionWatch({
      groupClass: ConsumerGroup,
      sessionTimeoutMs: (groupId, { classic }) =>
        classic?.sessionTimeoutMs ??
          settings.groupConfig(groupId)["consumer.session.timeout.ms"],
      remove: (shard, group, memberIds) => {
        shard.append(removalRecords(settings, group, memberIds, shard.now()));
        rebalanceIfDowngraded(settings, shard, group.groupId);
      },
      logger: settings.logger,
    });
    this.classicMembers = new ClassicMembers(settings, this.#watch);
  }

  /** Starts the groups of a newly loaded shard: every member gets a full session timeout. */
  begin(shard: GroupShard): void {
    this.#watch.begin(shard);
  }

  /**
   * Responds to a heartbeat.
   *
   * @throws {KafkaError} As `shardOf`, `checkHeartbeat`, `decideHeartbeat` and
   * `decideLeave` do; GROUP_ID_NOT_FOUND.
   */
  heartbeat(
    request: ConsumerGroupHeartbeatRequest,
    { apiVersion, clientId, clientHost }: Caller,
    mayDescribe: (topic: string) => boolean = () => true,
  ): ConsumerGroupHeartbeatResponse | Promise<ConsumerGroupHeartbeatResponse> {
    const settings = this.#settings;
    const rules = rulesOf(settings, request.groupId);
    checkHeartbeat(request, { apiVersion, assignors: rules.assignors });
    const { groupId } = request;
    const shard = settings.shardOf(groupId);
    if (request.memberEpoch < JOINING_EPOCH) return this.#leave(shard, request);
    const named = request.memberId === ""
      ? { ...request, memberId: randomMemberId(settings.host) }
      : request;
    const before = shard.state.groups.get(groupId);
    let decision: HeartbeatDecision | null = null;
    let events: ClusterEvent[] = [];
    const response = shard.run((state, { monotonicMs }) => {
      const { group, records } = this.#groupToJoin(state, named);
      notePatternAccess(group, named.memberId, mayDescribe);
      expireCheckedTopics(
        group,
        monotonicMs,
        settings.config()["group.consumer.regex.refresh.interval.ms"],
      );
      decision = decideHeartbeat(group, named, {
        rules,
        sender: { clientId: clientId ?? "", clientHost },
      });
      events = heartbeatEvents(group, decision);
      return {
        records: [...records, ...decision.records],
        response: decision.response,
      };
    });
    const group = shard.state.groups.get(groupId);
    // A rejected first heartbeat throws, so the group exists.
    if (group instanceof ConsumerGroup) {
      // A group that this heartbeat created is a new object.
      notePatternAccess(group, named.memberId, mayDescribe);
      if (before instanceof ClassicGroup) {
        evictMembers(before);
        this.#watch.beginGroup(shard, group);
      }
      group.checkedTopics = rules.view.topics;
      this.#watch.noteHeartbeat(shard, group, decision!);
      logEvents(settings.logger, events);
    }
    return response;
  }

  /**
   * A group as ConsumerGroupDescribe shows it.
   *
   * @throws {KafkaError} As `shardOf` does; GROUP_ID_NOT_FOUND.
   */
  describe(groupId: string): DescribedGroup | Promise<DescribedGroup> {
    const rules = rulesOf(this.#settings, groupId);
    return this.#settings.shardOf(groupId).run((state) => ({
      records: [],
      response: describeGroup(knownGroup(state, groupId), rules),
    }));
  }

  #leave(
    shard: GroupShard,
    request: ConsumerGroupHeartbeatRequest,
  ): ConsumerGroupHeartbeatResponse | Promise<ConsumerGroupHeartbeatResponse> {
    const { groupId, memberId, memberEpoch } = request;
    let events: ClusterEvent[] = [];
    const response = shard.run((state, now) => {
      const group = knownGroup(state, groupId);
      const leaving = decideLeave(group, request);
      if (leaving.kind === "gone") {
        events = removalEvents(group, [memberId], () => leaveCause());
      }
      return {
        records: leaving.kind === "away" ? leaving.records : removalRecords(
          this.#settings,
          group,
          new Set([leaving.memberId]),
          now,
        ),
        response: {
          throttleTimeMs: 0,
          errorCode: 0,
          errorMessage: null,
          memberId,
          memberEpoch,
          heartbeatIntervalMs: 0,
          assignment: null,
        },
      };
    });
    const group = shard.state.groups.get(groupId);
    const member = group instanceof ConsumerGroup
      ? group.members.get(memberId)
      : undefined;
    if (member !== undefined) {
      // It has left temporarily, and has one session timeout to come back.
      const activity = { rebalanceTimeout: "cancel" } as const;
      this.#watch.noteActivity(shard, group as ConsumerGroup, member, activity);
    }
    logEvents(this.#settings.logger, events);
    rebalanceIfDowngraded(this.#settings, shard, groupId);
    return response;
  }

  /**
   * The group of a heartbeat; a new one if the member joins a group that is missing or
   * classic.
   *
   * @throws {KafkaError} GROUP_ID_NOT_FOUND.
   */
  #groupToJoin(
    state: ShardState,
    { groupId, memberEpoch }: ConsumerGroupHeartbeatRequest,
  ): GroupToJoin {
    const group = state.groups.get(groupId);
    if (memberEpoch === JOINING_EPOCH) {
      if (group === undefined) return newGroup(groupId, []);
      if (group instanceof ClassicGroup) return this.#fromClassic(group);
    }
    return { group: knownGroup(state, groupId), records: [] };
  }

  /** @throws {KafkaError} GROUP_ID_NOT_FOUND if the classic group cannot be converted. */
  #fromClassic(classicGroup: ClassicGroup): GroupToJoin {
    const { groupId, isEmpty, members } = classicGroup;
    if (isEmpty) return newGroup(groupId, classicGroup.tombstones());
    const reject = (reason: string): never => {
      throw new KafkaError(
        "GROUP_ID_NOT_FOUND",
        `Cannot convert the classic group "${groupId}" to the KIP-848 consumer protocol: ${reason}. ` +
          "Use another group, or stop its members first.",
      );
    };
    if (!mayMigrate(this.#settings, "upgrade")) {
      reject("group.consumer.migration.policy does not allow it");
    }
    const { sizeMax, view } = rulesOf(this.#settings, groupId);
    if (members.size > sizeMax) {
      reject("it has more members than group.consumer.max.size");
    }
    return upgrade(classicGroup, view) ??
      reject(
        "its members are not consumers, or use a custom assignor, as Kafka Streams does",
      );
  }
}

function newGroup(
  groupId: string,
  tombstones: readonly CoordinatorRecord[],
): GroupToJoin {
  const group = new ConsumerGroup(groupId);
  return {
    group,
    records: [
      ...tombstones,
      groupMetadataRecord(groupId, group.groupEpoch),
      targetEpochRecord(groupId, group.targetEpoch),
    ],
  };
}

/** @throws {KafkaError} GROUP_ID_NOT_FOUND. */
function knownGroup(state: ShardState, groupId: string): ConsumerGroup {
  const group = state.groups.get(groupId);
  if (group instanceof ConsumerGroup) return group;
  throw new KafkaError(
    "GROUP_ID_NOT_FOUND",
    group === undefined
      ? `Group ${groupId} not found.`
      : group instanceof ClassicGroup
      ? `Group "${groupId}" is not a KIP-848 consumer group.`
      : `Group ${groupId} is not a consumer group.`,
  );
}
