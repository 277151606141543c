// The responses to heartbeats, and how a log with gaps is replayed into a group.

import { deepStrictEqual, strictEqual, throws } from "node:assert/strict";
import {
  BLANK_HEARTBEAT,
  testTopicId,
  testTopics,
} from "../../../testing/fixtures/consumer_group_fixture.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { ConsumerGroupHeartbeatRequest } from "../../../platform/wire/kafka/messages/consumer_group_heartbeat.ts";
import { serverAssignors } from "../assignors/server_assignors.ts";
import type { Group } from "../group.ts";
import { applyConsumerRecord } from "./apply_consumer_record.ts";
import { ConsumerGroup } from "./consumer_group.ts";
import { newMember } from "./consumer_member.ts";
import {
  currentRecord,
  memberRecord,
  memberTombstones,
} from "./consumer_records.ts";
import { decideHeartbeat } from "./decide_heartbeat.ts";

const VIEW = testTopics({ t: 2 });
const OWNED = [{ topicId: testTopicId("t"), partitions: [0, 1] }];
const SUBSCRIBED = {
  ...BLANK_HEARTBEAT,
  memberId: "m",
  rebalanceTimeoutMs: 1000,
  subscribedTopicNames: ["t"],
  topicPartitions: [],
};

/** A group that changes with each heartbeat. */
function newGroup() {
  const groups = new Map<string, Group>();
  const beat = (request: ConsumerGroupHeartbeatRequest) => {
    const group = groups.get("g") as ConsumerGroup ?? new ConsumerGroup("g");
    const decision = decideHeartbeat(group, request, {
      rules: {
        view: VIEW,
        assignors: serverAssignors([]),
        heartbeatIntervalMs: 1,
        sizeMax: 10,
        assignmentIntervalMs: 0,
        wallMs: 1,
      },
      sender: { clientId: "c", clientHost: "/h" },
    });
    for (const each of decision.records) applyConsumerRecord(groups, each);
    return decision;
  };
  return { groups, beat };
}

Deno.test("a full heartbeat gets a full response, any other only the changes", () => {
  const { beat } = newGroup();
  beat(SUBSCRIBED);
  const all = { ...SUBSCRIBED, memberEpoch: 2, topicPartitions: OWNED };
  const pattern = { subscribedTopicNames: null, subscribedTopicRegex: "t" };
  const cases: [Partial<ConsumerGroupHeartbeatRequest>, isReported: boolean][] =
    [
      [{}, true],
      [{ rebalanceTimeoutMs: -1 }, false],
      [{ topicPartitions: null }, false],
      [{ subscribedTopicNames: null }, false],
      [pattern, true],
    ];
  for (const [fields, isReported] of cases) {
    const { response, hasMoved } = beat({ ...all, ...fields });
    deepStrictEqual(
      response.assignment,
      isReported ? { topicPartitions: OWNED } : null,
      JSON.stringify(fields),
    );
    strictEqual(hasMoved, false);
  }
});

Deno.test("a member that has left temporarily is not revived by an old heartbeat", () => {
  const { groups, beat } = newGroup();
  beat({ ...SUBSCRIBED, instanceId: "i" });
  const group = groups.get("g") as ConsumerGroup;
  const member = group.members.get("m")!;
  const departed = { ...member, memberEpoch: -2, previousMemberEpoch: 2 };
  applyConsumerRecord(groups, currentRecord("g", departed));
  throws(
    () =>
      beat({
        ...BLANK_HEARTBEAT,
        memberId: "m",
        memberEpoch: 2,
        instanceId: "i",
        topicPartitions: OWNED,
      }),
    (error) =>
      error instanceof KafkaError && error.errorName === "FENCED_MEMBER_EPOCH",
  );
});

Deno.test("a member's records left over by compaction create no member, and hold no partition", () => {
  const groups = new Map<string, Group>();
  const apply = applyConsumerRecord.bind(null, groups);
  const assigned = new Map([["t", [0]]]);
  const member = { ...newMember("m"), memberEpoch: 3, assigned };
  const [current, target, metadata] = memberTombstones("g", "m");
  apply(memberRecord("g", newMember("other")));
  const group = groups.get("g") as ConsumerGroup;
  for (const tombstone of [current, target, metadata]) apply(tombstone);
  deepStrictEqual([...group.members.keys()], ["other"]);

  apply(memberRecord("g", member));
  apply(currentRecord("g", member));
  strictEqual(group.isHeld("t", 0), true);
  apply(current);
  strictEqual(group.isHeld("t", 0), false);
  strictEqual(group.members.get("m")!.memberEpoch, -1);
});
