// Which offset operations a classic group allows, in each of its states.

import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { concatBytes, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import type { Committer } from "../group.ts";
import { ClassicGroup, type ClassicState } from "./classic_group.ts";

const NOW = { monotonicMs: 50_000, wallMs: 1 };
const TOPICS = concatBytes([
  Uint8Array.of(0, 1, 0, 0, 0, 1, 0, 1),
  encodeUtf8("t"),
]);

/** A group of generation 3 with one member, `m`, that has sent `subscription`. */
function groupOf(
  state: ClassicState,
  { protocolType = "consumer", subscription = TOPICS } = {},
): ClassicGroup {
  const group = new ClassicGroup("g");
  group.restore({
    protocolType,
    generation: 3,
    protocol: "range",
    leader: "m",
    currentStateTimestamp: 1,
    members: state === "Empty" ? [] : [{
      memberId: "m",
      groupInstanceId: "i",
      clientId: "c",
      clientHost: "/h",
      rebalanceTimeout: -1,
      sessionTimeout: 10_000,
      subscription,
      assignment: new Uint8Array(0),
    }],
  });
  group.state = state;
  return group;
}

const STRANGER: Committer = {
  memberId: "",
  groupInstanceId: null,
  generationIdOrMemberEpoch: -1,
  apiVersion: 8,
};
const MEMBER = { ...STRANGER, memberId: "m", generationIdOrMemberEpoch: 3 };

Deno.test("checkCommit() accepts members of the generation, and non-members if the group is empty", () => {
  const unknown = ErrorCode.UNKNOWN_MEMBER_ID;
  const illegal = ErrorCode.ILLEGAL_GENERATION;
  const cases: [ClassicState, Committer, number][] = [
    ["Empty", STRANGER, 0],
    ["Empty", { ...STRANGER, memberId: "m" }, 0],
    ["Empty", MEMBER, unknown],
    ["Stable", MEMBER, 0],
    ["PreparingRebalance", MEMBER, 0],
    ["CompletingRebalance", MEMBER, ErrorCode.REBALANCE_IN_PROGRESS],
    ["CompletingRebalance", { ...MEMBER, isTransactional: true }, 0],
    ["Dead", MEMBER, ErrorCode.COORDINATOR_NOT_AVAILABLE],
    ["Stable", STRANGER, unknown],
    ["Stable", { ...STRANGER, isTransactional: true }, 0],
    ["Stable", { ...STRANGER, memberId: "m" }, illegal],
    ["Stable", { ...STRANGER, generationIdOrMemberEpoch: 3 }, unknown],
    ["Stable", { ...MEMBER, generationIdOrMemberEpoch: 2 }, illegal],
    ["Stable", { ...MEMBER, generationIdOrMemberEpoch: 0 }, illegal],
    ["Stable", { ...MEMBER, groupInstanceId: "i" }, 0],
    ["Stable", { ...MEMBER, groupInstanceId: "j" }, unknown],
    [
      "Stable",
      { ...STRANGER, groupInstanceId: "i" },
      ErrorCode.FENCED_INSTANCE_ID,
    ],
  ];
  for (const [state, by, code] of cases) {
    const found = groupOf(state).checkCommit(by, NOW);
    strictEqual(found, code, `${state}, ${JSON.stringify(by)}`);
  }
});

Deno.test("checkCommit() counts a commit as a heartbeat, except a transactional one", () => {
  const group = groupOf("Stable");
  strictEqual(group.dueMs, Infinity);
  group.checkCommit({ ...MEMBER, isTransactional: true }, NOW);
  strictEqual(group.dueMs, Infinity);
  group.checkCommit(MEMBER, NOW);
  strictEqual(group.dueMs, 60_000);
  strictEqual(group.rebalanceTimeoutMs, 10_000, "a session, as it did not say");
});

Deno.test("offsets of subscribed topics are protected, as are those of other protocols", () => {
  const connect = { protocolType: "connect" };
  const unreadable = { subscription: Uint8Array.of(0, 1, 0, 0, 0, 9) };
  const none = { subscription: Uint8Array.of(0, 1, 0, 0, 0, 0) };
  const nulls = { subscription: Uint8Array.of(0, 1, 255, 255, 255, 255) };
  const cases: [ReturnType<typeof groupOf>, code: number, read: string[]][] = [
    [groupOf("Stable"), 0, ["t"]],
    [groupOf("PreparingRebalance"), 0, ["t"]],
    [groupOf("Stable", none), 0, []],
    // The subscription is unknown, so the offsets stay.
    [groupOf("Stable", unreadable), 0, ["t", "u"]],
    [groupOf("Stable", nulls), 0, ["t", "u"]],
    [groupOf("Stable", connect), ErrorCode.NON_EMPTY_GROUP, []],
    [groupOf("Empty", connect), 0, []],
    [groupOf("Empty"), 0, []],
    [groupOf("Dead"), ErrorCode.GROUP_ID_NOT_FOUND, ["t"]],
  ];
  for (const [index, [group, code, read]] of cases.entries()) {
    strictEqual(group.checkOffsetDelete(), code, `case ${index}`);
    const found = ["t", "u"].filter((topic) => group.isSubscribedTo(topic));
    deepStrictEqual(found, read, `case ${index}`);
  }
});

Deno.test("checkFetch() rejects a group that belongs to another coordinator", () => {
  const reader = { memberId: null, memberEpoch: -1 };
  strictEqual(groupOf("Stable").checkFetch(reader), 0);
  strictEqual(
    groupOf("Dead").checkFetch(reader),
    ErrorCode.GROUP_ID_NOT_FOUND,
  );
});
