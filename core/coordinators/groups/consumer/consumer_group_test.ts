// Which offset operations a KIP-848 consumer group allows, and which member holds an
// instance id.

import { strictEqual } from "node:assert/strict";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import type { Committer } from "../group.ts";
import { ConsumerGroup } from "./consumer_group.ts";
import { newMember } from "./consumer_member.ts";

const NOW = { monotonicMs: 0, wallMs: 0 };
const TOPICS = [{ name: "t", partitions: [{ partition: 0 }] }];
const CLASSIC = { sessionTimeoutMs: 10_000, supportedProtocols: [] };

/** A group in which `m` uses the KIP-848 consumer protocol, and `c` the classic one. */
function newGroup(): ConsumerGroup {
  const group = new ConsumerGroup("g");
  const member = { ...newMember("m"), memberEpoch: 3, instanceId: "i" };
  group.putMember(member);
  group.putMember({ ...newMember("c"), memberEpoch: 3, classic: CLASSIC });
  return group;
}

const STRANGER: Committer = {
  memberId: "",
  groupInstanceId: null,
  generationIdOrMemberEpoch: -1,
  apiVersion: 9,
};
const MEMBER = { ...STRANGER, memberId: "m", generationIdOrMemberEpoch: 3 };

Deno.test("checkCommit() accepts members in their epoch, and producers that name no member", () => {
  const unknown = ErrorCode.UNKNOWN_MEMBER_ID;
  const inTransaction = { isTransactional: true, apiVersion: 3 };
  const cases: [Committer, number][] = [
    [MEMBER, 0],
    [{ ...MEMBER, apiVersion: 8 }, ErrorCode.UNSUPPORTED_VERSION],
    [{ ...MEMBER, ...inTransaction }, 0],
    [
      { ...MEMBER, generationIdOrMemberEpoch: 2 },
      ErrorCode.STALE_MEMBER_EPOCH,
    ],
    [{ ...MEMBER, memberId: "c", apiVersion: 8 }, 0],
    [
      { ...MEMBER, memberId: "c", generationIdOrMemberEpoch: 4 },
      ErrorCode.ILLEGAL_GENERATION,
    ],
    [STRANGER, unknown],
    [{ ...STRANGER, ...inTransaction }, 0],
    [{ ...STRANGER, ...inTransaction, groupInstanceId: "i" }, unknown],
    [{ ...STRANGER, ...inTransaction, memberId: "x" }, unknown],
    [{ ...STRANGER, ...inTransaction, generationIdOrMemberEpoch: 0 }, unknown],
  ];
  for (const [by, code] of cases) {
    strictEqual(
      newGroup().checkCommit(by, NOW, TOPICS),
      code,
      JSON.stringify(by),
    );
  }
  const empty = new ConsumerGroup("g");
  strictEqual(empty.checkCommit(STRANGER, NOW, TOPICS), 0, "a tool");
  strictEqual(empty.checkCommit(MEMBER, NOW, TOPICS), unknown);
});

Deno.test("checkFetch() checks the epoch of a client that claims to be a member", () => {
  const cases: [memberId: string | null, memberEpoch: number, code: number][] =
    [
      [null, -1, 0],
      ["m", 3, 0],
      ["m", 2, ErrorCode.STALE_MEMBER_EPOCH],
      ["m", -1, ErrorCode.STALE_MEMBER_EPOCH],
      [null, 0, ErrorCode.UNKNOWN_MEMBER_ID],
      ["x", 3, ErrorCode.UNKNOWN_MEMBER_ID],
    ];
  for (const [memberId, memberEpoch, code] of cases) {
    const reader = { memberId, memberEpoch };
    strictEqual(newGroup().checkFetch(reader), code, JSON.stringify(reader));
  }
});

Deno.test("an instance id belongs to its latest member, until that member releases it", () => {
  const group = newGroup();
  const next = { ...newMember("n"), instanceId: "i" };
  group.putMember(next);
  group.removeMember("m");
  strictEqual(group.staticMember("i"), next);
  group.putMember({ ...next, instanceId: null });
  strictEqual(group.staticMember("i"), null);
});
