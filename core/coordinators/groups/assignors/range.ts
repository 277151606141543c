// The `range` assignor: splits each topic's partitions into contiguous ranges over its
// members, in order. Members with the same subscription get the same partitions of
// equally sized topics, so that they can join them.
//
// Static members come first, by instance id, then the rest by member id: a
// static member keeps its place when it comes back under a new member id.
//
// Source: KIP-848, "Range Assignor".

import type { AssignorMember, ServerAssignor } from "./server_assignor.ts";

export const rangeAssignor: ServerAssignor = {
  name: "range",
  assign({ members, partitionCounts }) {
    const ordered = inOrder(members);
    const shares = new Map<string, Map<string, number[]>>(
      members.map(({ memberId }) => [memberId, new Map()]),
    );
    for (const [topicId, count] of partitionCounts) {
      const takers = ordered.filter(({ topicIds }) => topicIds.has(topicId));
      const least = Math.floor(count / takers.length);
      const withOneMore = count % takers.length;
      let next = 0;
      for (const [index, { memberId }] of takers.entries()) {
        const length = least + (index < withOneMore ? 1 : 0);
        if (length === 0) break;
        shares.get(memberId)!.set(
          topicId,
          Array.from({ length }, (_, place) => next + place),
        );
        next += length;
      }
    }
    return shares;
  },
};

/** Ids are unique, so each member has a key of its own. */
function inOrder(members: readonly AssignorMember[]): AssignorMember[] {
  const byKey = new Map(members.map((member) => {
    const { instanceId, memberId } = member;
    const key = instanceId === null ? `1${memberId}` : `0${instanceId}`;
    return [key, member];
  }));
  return [...byKey.keys()].sort().map((key) => byKey.get(key)!);
}
