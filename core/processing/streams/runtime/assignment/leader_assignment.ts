// The assignment that the group leader sends to each member: its tasks, or why there
// are none.

import type { AssignmentPlan } from "../../../../client/group/assignor.ts";
import {
  AssignmentError,
  encodeTaskAssignment,
  GROUP_VERSION_MAX,
  type TaskAssignment,
} from "./group_messages.ts";
import type { MemberShare, StreamsMember } from "./member_shares.ts";

/** The group leader assigned no tasks, and sent the reason. */
export class AssignmentRejectedError extends Error {
  override readonly name = "RefusedWork";
  /** True if an instance has asked all others to stop. */
  readonly isShutdown: boolean;

  constructor(errorCode: number) {
    super(
      REASONS.get(errorCode) ?? `The group's leader gave error ${errorCode}`,
    );
    this.isShutdown = errorCode === SHUTDOWN;
  }
}

const SHUTDOWN = AssignmentError.shutdown;
const REASONS: ReadonlyMap<number, string> = new Map([
  [
    AssignmentError.missingTopics,
    "An input topic of the application does not exist; the group leader " +
    "reports which",
  ],
  [
    AssignmentError.failed,
    "The tasks could not be assigned; the group leader reports why",
  ],
  [SHUTDOWN, "An instance has asked the whole application to stop"],
]);

function versionsOf(
  members: readonly StreamsMember[],
): Pick<TaskAssignment, "version" | "commonVersion"> {
  const lowest = (pick: (member: StreamsMember) => number) =>
    Math.min(GROUP_VERSION_MAX, ...members.map(pick));
  return {
    version: lowest(({ info }) => info.version),
    commonVersion: lowest(({ info }) => info.latestVersion),
  };
}

export function assignmentFor(
  members: readonly StreamsMember[],
  shares: ReadonlyMap<string, MemberShare>,
  { probingMs, ...hosts }:
    & Pick<TaskAssignment, "hosts" | "standbyHosts">
    & { readonly probingMs: number | null },
): Map<string, Uint8Array> {
  const versions = versionsOf(members);
  // One member is enough to request another rebalance.
  let isProbing = probingMs !== null;
  return new Map(members.map(({ member: { memberId } }) => {
    const { active, standby, isWaiting } = shares.get(memberId)!;
    const nextRebalanceMs = isWaiting ? 0 : isProbing ? probingMs : null;
    if (!isWaiting) isProbing = false;
    return [
      memberId,
      encodeTaskAssignment({
        ...versions,
        ...hosts,
        active,
        standby,
        errorCode: AssignmentError.none,
        nextRebalanceMs,
      }),
    ];
  }));
}

/** Sends all members the reason why they get no tasks. */
export function rejection(
  members: readonly StreamsMember[],
  errorCode: number,
): AssignmentPlan {
  const assignment = encodeTaskAssignment({
    ...versionsOf(members),
    active: [],
    standby: new Map(),
    hosts: [],
    standbyHosts: [],
    errorCode,
    nextRebalanceMs: null,
  });
  const ids = members.map(({ member }) => member.memberId);
  return {
    partitions: new Map(ids.map((id) => [id, []])),
    userData: new Map(ids.map((id) => [id, assignment])),
  };
}
