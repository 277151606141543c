// What follows from a change of members, topics or settings: the next epoch of a streams
// group, and the target assignment for it.

import type { GroupConfig } from "../../../platform/config/group/group_config.ts";
import type { Now } from "../../shards/shard_content.ts";
import { remainingIntervalMs } from "../assignment_interval.ts";
import type { CoordinatorRecord } from "../coordinator_record.ts";
import { type Assignment, isSame } from "../reconciliation/assignment.ts";
import type { ConfiguredTopology } from "./configure_topology.ts";
import { type Status, statusOf } from "./status.ts";
import { assignTasks } from "./sticky_assignor.ts";
import type { StreamsGroup } from "./streams_group.ts";
import {
  type StreamsMember,
  tagOf,
  type TaskOffset,
} from "./streams_member.ts";
import {
  type GroupMetadata,
  groupRecord,
  hasSameValue,
  NO_TOPOLOGY_EPOCH,
  targetEpochRecord,
  targetRecord,
} from "./streams_records.ts";

/** A heartbeat's view of the group. */
interface TargetInput {
  /** The sender, with the heartbeat's changes. */
  readonly member: StreamsMember;
  /** Its id in the group so far; another one if a static member has restarted. */
  readonly storedId: string;
  readonly taskOffsets: readonly TaskOffset[];
  /** Whether the member's change requires a new group epoch. */
  readonly isChanged: boolean;
  readonly configured: ConfiguredTopology;
  readonly config: GroupConfig;
  readonly initialDelayEndMs: number;
  readonly now: Now;
}

interface NextTarget {
  readonly records: readonly CoordinatorRecord[];
  readonly targetEpoch: number;
  /** The sender's part. */
  readonly target: Assignment;
  /** Why the target is outdated, if it is. */
  readonly delay: Status | null;
}

export function nextTarget(
  group: StreamsGroup,
  input: TargetInput,
): NextTarget {
  const { groupId, targetEpoch } = group;
  const next = groupRecord(
    groupId,
    group.groupEpoch + 1,
    metadataOf(group, input),
  );
  const isChanged = input.isChanged ||
    !hasSameValue(
      next,
      groupRecord(groupId, group.groupEpoch + 1, group.metadata),
    );
  const groupEpoch = group.groupEpoch + (isChanged ? 1 : 0);
  const records = isChanged ? [next] : [];
  const isOutdated = groupEpoch > targetEpoch;
  const delay = isOutdated ? delayOf(group, input) : null;
  if (!isOutdated || delay !== null) {
    return {
      records,
      targetEpoch,
      target: group.target(input.storedId),
      delay,
    };
  }
  const targets = runAssignor(group, input);
  for (const [memberId, target] of targets) {
    const before = group.targets.get(memberId);
    if (before === undefined || !isSame(before, target)) {
      records.push(targetRecord(groupId, memberId, target));
    }
  }
  records.push(targetEpochRecord(groupId, groupEpoch, input.now.wallMs));
  return {
    records,
    targetEpoch: groupEpoch,
    target: targets.get(input.member.memberId)!,
    delay,
  };
}

/** The records that remove members; the group advances to its next epoch. */
export function decideRemoval(
  group: StreamsGroup,
  memberIds: ReadonlySet<string>,
): CoordinatorRecord[] {
  const { groupId, members, metadata } = group;
  const groupEpoch = group.groupEpoch + 1;
  return [
    ...[...memberIds].flatMap((memberId) => group.memberTombstones(memberId)),
    groupRecord(groupId, groupEpoch, metadata),
    // The target assignment of an empty group is up to date.
    ...members.size === memberIds.size
      ? [targetEpochRecord(groupId, groupEpoch)]
      : [],
  ];
}

function metadataOf(
  group: StreamsGroup,
  { configured, config }: TargetInput,
): GroupMetadata {
  const { metadataHash, problem, topology } = configured;
  const tags = config["streams.rack.aware.assignment.tags"].join(",");
  return {
    ...group.metadata,
    metadataHash,
    validatedTopologyEpoch: problem === null
      ? topology.epoch
      : NO_TOPOLOGY_EPOCH,
    lastAssignmentConfigs: [
      {
        key: "num.standby.replicas",
        value: String(config["streams.num.standby.replicas"]),
      },
      ...tags === ""
        ? []
        : [{ key: "rack.aware.assignment.tags", value: tags }],
    ],
  };
}

function delayOf(
  group: StreamsGroup,
  { config, initialDelayEndMs, now }: TargetInput,
): Status | null {
  const delayedBy = (setting: string): Status =>
    statusOf(
      "ASSIGNMENT_DELAYED",
      `The next assignment waits for ${setting}.`,
    );
  if (now.monotonicMs < initialDelayEndMs) {
    return delayedBy("streams.initial.rebalance.delay.ms");
  }
  const waitMs = remainingIntervalMs(
    group.targetTimestampMs,
    config["streams.assignment.interval.ms"],
    now.wallMs,
  );
  return waitMs > 0 ? delayedBy("streams.assignment.interval.ms") : null;
}

function runAssignor(
  group: StreamsGroup,
  { member, storedId, taskOffsets, configured, config }: TargetInput,
): Map<string, Assignment> {
  const others = group.members.values().filter(({ memberId }) =>
    memberId !== storedId && memberId !== member.memberId
  );
  return assignTasks({
    members: [...others, member].map((each) => ({
      memberId: each.memberId,
      processId: each.processId,
      racks: config["streams.rack.aware.assignment.tags"].map((name) =>
        tagOf(each, name)
      ),
      previous: group.target(each === member ? storedId : each.memberId),
      taskOffsets: each === member
        ? taskOffsets
        : group.reportedOffsets.get(each.memberId)?.taskOffsets ?? [],
    })),
    subtopologies: Array.from(
      configured.subtopologies.values(),
      (each) => ({ ...each, isStateful: each.stateChangelogTopics.length > 0 }),
    ),
    standbyCount: config["streams.num.standby.replicas"],
  });
}
