// Changes the offsets of an active group: its members are removed, the offsets are
// committed while the group is empty, and the members rejoin at the new offsets.
//
// A member learns of its removal from its next heartbeat or commit, which is rejected.
// So it cannot commit a stale position after the change.

import type { Admin, GroupDescription } from "../../client/admin.ts";
import type {
  CommitResult,
  OffsetToCommit,
} from "../../client/group/group_offsets.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { memberLabel } from "../groups/groups.ts";

/** The command fails after this many consecutive attempts in which the broker reports all members as unknown. */
const UNKNOWN_COUNT_MAX = 3;

/**
 * Sets offsets of a group, removing its members.
 *
 * @returns As `alterGroupOffsets`; `UNKNOWN_MEMBER_ID` if members repeatedly rejoined
 * before the offsets were committed.
 * @throws {KafkaError} If the coordinator removes no member; `NON_EMPTY_GROUP` if it
 * cannot remove members of the group's protocol.
 */
export async function liveOffsets(
  admin: Admin,
  group: string,
  offsets: readonly OffsetToCommit[],
): Promise<CommitResult[]> {
  const { cluster } = admin;
  const deadlineMs = cluster.deadline();
  let unknownCount = 0;
  for (let attempt = 1;; attempt++) {
    const [{ value }] = await admin.describeGroups([group]);
    const members = value?.members ?? [];
    if (members.length > 0) {
      const removed = await admin.removeMembers(group, members, {
        reason: "offsets are being reset",
      });
      const rejection = removed.find(({ error }) =>
        error !== null && error.errorName !== "UNKNOWN_MEMBER_ID"
      );
      if (rejection !== undefined) throw rejection.error;
      // A member may leave by itself at that moment, but not repeatedly.
      const isUnknown = removed.every(({ error }) => error !== null);
      unknownCount = isUnknown ? unknownCount + 1 : 0;
      if (unknownCount >= UNKNOWN_COUNT_MAX) throw notRemoved(value!);
    }
    const results = await admin.alterGroupOffsets(group, offsets);
    const isHeld = results.some(({ error }) =>
      error?.errorName === "UNKNOWN_MEMBER_ID" ||
      error?.errorName === "REBALANCE_IN_PROGRESS"
    );
    if (!isHeld) return results;
    // A member that has just joined is removed at once; the backoff grows.
    if (attempt > 3 && !await cluster.pause(attempt - 3, deadlineMs)) {
      return results;
    }
  }
}

function notRemoved(group: GroupDescription): KafkaError {
  const holders = group.members.map(memberLabel).join("; ");
  return new KafkaError(
    "NON_EMPTY_GROUP",
    `the group is active (${group.state}), held by ${holders}; unlike kq, ` +
      `its broker cannot remove members with group.protocol=${group.type}: ` +
      "stop them",
  );
}
