// The facts for a group's diagnosis. A kq coordinator reports what it has observed. For other
// brokers, and for groups that it does not observe, the facts come from two samples of offsets.

import type { GroupListing } from "../../client/admin.ts";
import {
  asError,
  errorOfCode,
  isUnsupported,
} from "../../client/client_error.ts";
import type { Cluster } from "../../client/cluster.ts";
import { partitionKey } from "../../client/metadata.ts";
import { rateWindow } from "../../coordinators/groups/progress/fact_groups.ts";
import {
  decodeFacts,
  type GroupFacts,
  NO_FACTS,
  type PartitionFacts,
  WAIT_MS,
} from "../../coordinators/groups/progress/facts.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import {
  describeGroupProgressRequest,
  describeGroupProgressResponse,
} from "../../platform/wire/kafka/messages/group_progress.ts";
import { SHARE } from "./group_positions.ts";
import { type GroupLag, isActive, memberLabel } from "./groups.ts";

const DESCRIBE_GROUP_PROGRESS = exchange(
  describeGroupProgressRequest,
  describeGroupProgressResponse,
);

export interface ObservedFacts extends GroupFacts {
  /** Whether topics are missing, because the user may not describe them. */
  readonly isPartial: boolean;
  /** Oldest first; the lag is `null` where it is unknown. */
  readonly history: readonly { timeMs: number; lag: number | null }[];
}

export interface Observations {
  readonly groups: ReadonlyMap<string, ObservedFacts>;
  /** By broker. A broker that does not observe groups is not an error. */
  readonly errors: ReadonlyMap<number, Error>;
  readonly isSupported: boolean;
  /** The groups that their group coordinator lacks the memory to observe. */
  readonly rejected: ReadonlySet<string>;
}

/** What the coordinators of these groups have observed. */
export async function observedFacts(
  cluster: Cluster,
  groups: readonly Pick<GroupListing, "group" | "coordinator" | "state">[],
  withHistory = false,
): Promise<Observations> {
  const found = new Map<string, ObservedFacts>();
  const errors = new Map<number, Error>();
  const rejected = new Set<string>();
  let isSupported = true;
  await Promise.all(Array.from(
    Map.groupBy(groups, ({ coordinator }) => coordinator),
    async ([id, own]) => {
      try {
        const response = await cluster.callNode(id, DESCRIBE_GROUP_PROGRESS, {
          groupIds: own.map(({ group }) => group),
          withHistory,
        }, { deadlineMs: cluster.deadline() });
        const error = errorOfCode(response.errorCode, response.errorMessage);
        if (error !== null) throw error;
        for (const { history, partitions, ...group } of response.groups) {
          const { groupId, state, isPartial, historyEndMs, historyStepMs } =
            group;
          found.set(groupId, {
            groupId,
            state,
            isPartial,
            departure: group.departureCause === null ? undefined : {
              cause: group.departureCause,
              agoMs: group.departureAgoMs,
              dropoutCount: group.dropoutCount,
              dropoutsMs: group.dropoutsMs,
            },
            partitions: partitions.map(decodeFacts).map(withEstimates),
            history: history.map((lag, at) => ({
              timeMs: historyEndMs - (history.length - 1 - at) * historyStepMs,
              lag: lag < 0 ? null : lag,
            })),
          });
        }
        for (const group of response.rejectedGroupIds ?? []) {
          rejected.add(group);
        }
      } catch (error) {
        if (isUnsupported(error)) isSupported = false;
        else errors.set(id, asError(error));
      }
    },
  ));
  return { groups: found, errors, isSupported, rejected };
}

/** Whether a group's members commit offsets for topics, unlike those of share groups or Kafka Connect. */
export function isDiagnosable(group: GroupListing): boolean {
  return group.type !== SHARE &&
    (group.type !== "classic" ||
      ["", "consumer"].includes(group.protocolType));
}

/** A group's offsets a while after its `GroupLag`. */
export interface SecondSample {
  readonly elapsedMs: number;
  /** By `partitionKey`. */
  readonly offsets: ReadonlyMap<
    string,
    { readonly committed: number | null; readonly end: number }
  >;
}

/** What one or two samples of a group's offsets show. */
export function sampledFacts(
  { group, partitions }: GroupLag,
  second?: SecondSample,
): GroupFacts {
  const advancing = new Set(
    partitions.filter((row) =>
      (second?.offsets.get(partitionKey(row))?.committed ?? -1) >
        Number(row.committed ?? -1)
    ).map(({ member }) => member?.memberId),
  );
  return {
    groupId: group.group,
    state: group.state,
    sampleMs: second?.elapsedMs ?? 0,
    partitions: partitions.map((row): PartitionFacts => {
      const { topic, partition, start, end, lag, member } = row;
      const committed = row.committed === null ? null : Number(row.committed);
      const first = {
        ...NO_FACTS,
        ...{ topic, partition, committed, start, end, lag },
        client: member && memberLabel(member),
        memberId: member?.memberId ?? null,
        memberAdvancedAgoMs: advancing.has(member?.memberId) ? 0 : null,
      };
      // A member that has not committed may have started anywhere.
      if (member !== null && committed === null && lag !== 0) {
        return { ...first, lag: null };
      }
      const later = second?.offsets.get(partitionKey(row));
      return later === undefined || end === null || committed === null ||
          later.committed === null
        ? first
        : {
          ...first,
          ...changesOf(first, later.committed, later.end, second!.elapsedMs),
          // Nothing else explains commits that follow the records in a group without members.
          ...!isActive(group) && later.committed > committed && { client: "" },
        };
    }).map(withEstimates),
  };
}

function changesOf(
  first: PartitionFacts,
  committed: number,
  end: number,
  elapsedMs: number,
): Partial<PartitionFacts> {
  const consumedCount = committed - first.committed!;
  const producedCount = Math.max(end - first.end!, 0);
  const lag = consumedCount === 0 && producedCount === 0
    ? first.lag
    : Math.max(end - Math.max(committed, first.start ?? 0), 0);
  const changes = { committed, end, lag };
  if (consumedCount < 0) {
    return {
      ...changes,
      backwardFrom: first.committed,
      backwardTo: committed,
      backwardAgoMs: elapsedMs,
    };
  }
  return {
    ...changes,
    windowMs: elapsedMs,
    consumedCount,
    producedCount,
    advancedAgoMs: consumedCount > 0 ? 0 : null,
    caughtUpAgoMs: first.lag === 0 ? elapsedMs : null,
    waitingMs: consumedCount === 0 && first.lag ? elapsedMs : 0,
  };
}

/** Estimates what two samples, and a coordinator of kq 0.15, do not report. */
function withEstimates(facts: PartitionFacts): PartitionFacts {
  if (facts.assignedAgoMs !== null) return facts;
  const { lag, attemptCount } = facts;
  const window = rateWindow(facts);
  const keepsUp = window !== null &&
    (lag ?? 0) * Math.max(window.lengthMs, WAIT_MS) <=
      WAIT_MS * Math.min(window.consumedCount, window.producedCount);
  return {
    ...facts,
    keptUpAgoMs: keepsUp ? 0 : facts.caughtUpAgoMs,
    // Its count includes the fetches of earlier members.
    repeatCount: attemptCount === 1 ? facts.repeatCount : null,
  };
}
