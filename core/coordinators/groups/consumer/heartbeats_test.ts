// KIP-848 consumer groups driven only by heartbeats, without a log: each decision is
// applied at once.

import { deepStrictEqual, ok, strictEqual, throws } from "node:assert/strict";
import * as fc from "fast-check";
import {
  BLANK_HEARTBEAT,
  testTopics,
} from "../../../testing/fixtures/consumer_group_fixture.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { ConsumerGroupHeartbeatRequest } from "../../../platform/wire/kafka/messages/consumer_group_heartbeat.ts";
import { serverAssignors } from "../assignors/server_assignors.ts";
import { decodeRecord, encodeRecord } from "../coordinator_record.ts";
import type { CoordinatorRecord } from "../coordinator_record.ts";
import type { Group } from "../group.ts";
import { applyConsumerRecord } from "./apply_consumer_record.ts";
import {
  type Assignment,
  assignmentOf,
  isWithin,
} from "../reconciliation/assignment.ts";
import { ConsumerGroup } from "./consumer_group.ts";
import { decideHeartbeat, type Sender } from "./decide_heartbeat.ts";
import { decideLeave, decideRemoval } from "./decide_removal.ts";
import { describeGroup } from "./describe_group.ts";
import { checkHeartbeat } from "./heartbeat_checks.ts";
import type { TopicsView } from "./topics_view.ts";

const SENDER: Sender = { clientId: "c", clientHost: "/127.0.0.1" };
const NOW = { monotonicMs: 0, wallMs: 0 };

class World {
  readonly groups = new Map<string, Group>();
  view: TopicsView;
  sizeMax = 100;
  assignmentIntervalMs = 0;
  wallMs = 1_000_000;
  /** All records so far, as they would decode from bytes. */
  readonly log: CoordinatorRecord[] = [];

  constructor(topics: Record<string, number>) {
    this.view = testTopics(topics);
  }

  get group(): ConsumerGroup {
    const group = this.groups.get("g");
    ok(group instanceof ConsumerGroup);
    return group;
  }

  get rules() {
    return {
      view: this.view,
      assignors: serverAssignors([]),
      heartbeatIntervalMs: 5000,
      sizeMax: this.sizeMax,
      assignmentIntervalMs: this.assignmentIntervalMs,
      wallMs: this.wallMs,
    };
  }

  apply(records: readonly CoordinatorRecord[]): void {
    for (const record of records) {
      const { key, value } = encodeRecord(record);
      const read = decodeRecord(key, value);
      ok(read !== null);
      deepStrictEqual(read, record);
      this.log.push(read);
      applyConsumerRecord(this.groups, read);
    }
  }

  beat(fields: Partial<ConsumerGroupHeartbeatRequest>) {
    const request = { ...BLANK_HEARTBEAT, ...fields };
    checkHeartbeat(request, { apiVersion: 1, assignors: this.rules.assignors });
    const group = this.groups.get("g") as ConsumerGroup | undefined ??
      new ConsumerGroup("g");
    if (request.memberEpoch < 0) {
      const leaving = decideLeave(group, request);
      this.apply(
        leaving.kind === "away"
          ? leaving.records
          : decideRemoval(group, new Set([leaving.memberId]), this.view),
      );
      return null;
    }
    const decision = decideHeartbeat(group, request, {
      rules: this.rules,
      sender: SENDER,
    });
    this.apply(decision.records);
    this.group.checkedTopics = this.view.topics;
    return decision.response;
  }

  join(memberId: string, fields: Partial<ConsumerGroupHeartbeatRequest> = {}) {
    const response = this.beat({
      memberId,
      rebalanceTimeoutMs: 60_000,
      topicPartitions: [],
      ...(fields.subscribedTopicRegex === undefined
        ? { subscribedTopicNames: ["t"] }
        : {}),
      ...fields,
    });
    ok(response !== null);
    return response;
  }

  expire(...memberIds: string[]): void {
    this.apply(decideRemoval(this.group, new Set(memberIds), this.view));
  }
}

/** A simulated client: it releases revoked partitions, and takes assigned ones. */
class Client {
  readonly world: World;
  readonly memberId: string;
  epoch = 0;
  owned: Assignment = new Map();

  constructor(world: World, memberId: string) {
    this.world = world;
    this.memberId = memberId;
  }

  beat(fields: Partial<ConsumerGroupHeartbeatRequest> = {}): void {
    const { memberId, world } = this;
    const response = this.epoch === 0
      ? world.join(memberId, fields)
      : world.beat({
        memberId,
        memberEpoch: this.epoch,
        topicPartitions: asTopics(this.owned),
        ...fields,
      })!;
    this.epoch = response.memberEpoch;
    if (response.assignment !== null) {
      this.owned = assignmentOf(response.assignment.topicPartitions);
    }
  }
}

function asTopics(assignment: Assignment) {
  return Array.from(assignment, ([topicId, partitions]) => ({
    topicId,
    partitions: [...partitions],
  }));
}

function rejection(errorName: string) {
  return (error: unknown) =>
    error instanceof KafkaError && error.errorName === errorName;
}

function partitionsOf(client: Client, topic = "t"): readonly number[] {
  return client.owned.get(client.world.view.topics.get(topic)!.topicId) ?? [];
}

Deno.test("the first member gets everything at once", () => {
  const world = new World({ t: 3 });
  const response = world.join("a");
  deepStrictEqual(response, {
    throttleTimeMs: 0,
    errorCode: 0,
    errorMessage: null,
    memberId: "a",
    memberEpoch: 2,
    heartbeatIntervalMs: 5000,
    assignment: {
      topicPartitions: [{
        topicId: world.view.topics.get("t")!.topicId,
        partitions: [0, 1, 2],
      }],
    },
  });
  strictEqual(world.group.stateName, "Stable");
});

Deno.test("a heartbeat that changes nothing stores nothing and returns no assignment", () => {
  const world = new World({ t: 3 });
  world.join("a");
  const before = world.log.length;
  const response = world.beat({ memberId: "a", memberEpoch: 2 })!;
  strictEqual(world.log.length, before);
  strictEqual(response.assignment, null);
});

Deno.test("a partition moves only after its owner has released it", () => {
  const world = new World({ t: 4 });
  const a = new Client(world, "a");
  const b = new Client(world, "b");
  a.beat();
  b.beat();
  // Member a still owns everything: b is in the new epoch and waits.
  deepStrictEqual([b.epoch, partitionsOf(b)], [3, []]);
  strictEqual(world.group.stateName, "Reconciling");

  a.beat();
  deepStrictEqual([a.epoch, partitionsOf(a)], [2, [0, 1]]);
  b.beat();
  deepStrictEqual(partitionsOf(b), [], "a has not said that it let go");

  a.beat();
  deepStrictEqual(a.epoch, 3);
  b.beat();
  deepStrictEqual(partitionsOf(b), [2, 3]);
  strictEqual(world.group.stateName, "Stable");
});

Deno.test("a leaving member's partitions go to the others", () => {
  const world = new World({ t: 4 });
  const a = new Client(world, "a");
  const b = new Client(world, "b");
  for (const client of [a, b, a, a, b]) client.beat();
  world.beat({ memberId: "a", memberEpoch: -1 });
  strictEqual(world.group.stateName, "Assigning");
  b.beat();
  deepStrictEqual([b.epoch, partitionsOf(b)], [4, [0, 1, 2, 3]]);

  world.expire("b");
  strictEqual(world.group.stateName, "Empty");
  strictEqual(world.group.groupEpoch, 5);
  throws(
    () => world.beat({ memberId: "b", memberEpoch: 4 }),
    rejection("UNKNOWN_MEMBER_ID"),
  );
});

Deno.test("an epoch that is not the member's fences it", () => {
  const world = new World({ t: 2 });
  const a = new Client(world, "a");
  a.beat();
  const b = new Client(world, "b");
  for (const client of [b, a, a]) client.beat();
  strictEqual(a.epoch, 3);
  const all = asTopics(
    new Map([[world.view.topics.get("t")!.topicId, [0, 1]]]),
  );
  const cases: [number, typeof all | null][] = [
    [4, null],
    [2, null], // an epoch behind without reporting its partitions
    [2, all], // … or owning more than it is known to own
  ];
  for (const [memberEpoch, topicPartitions] of cases) {
    throws(
      () => world.beat({ memberId: "a", memberEpoch, topicPartitions }),
      rejection("FENCED_MEMBER_EPOCH"),
    );
  }
  // It has not seen the last response, and gets it again.
  const response = world.beat({
    memberId: "a",
    memberEpoch: 2,
    topicPartitions: asTopics(a.owned),
  })!;
  strictEqual(response.memberEpoch, 3);
  // A fenced member rejoins under its id, and gets its partitions back.
  const rejoined = world.join("a");
  deepStrictEqual([rejoined.memberEpoch, rejoined.assignment], [3, {
    topicPartitions: asTopics(a.owned),
  }]);
});

Deno.test("a static member that has left temporarily keeps its partitions for its successor", () => {
  const world = new World({ t: 4 });
  const a = new Client(world, "a");
  a.beat({ instanceId: "i" });
  const b = new Client(world, "b");
  for (const client of [b, a, a, b]) {
    client.beat({ instanceId: client === a ? "i" : null });
  }
  throws(
    () => world.join("a2", { instanceId: "i" }),
    rejection("UNRELEASED_INSTANCE_ID"),
  );
  world.beat({ memberId: "a", memberEpoch: -2, instanceId: "i" });
  strictEqual(world.group.members.get("a")!.memberEpoch, -2);

  const epochBefore = world.group.groupEpoch;
  const back = world.join("a2", { instanceId: "i" });
  strictEqual(world.group.groupEpoch, epochBefore);
  deepStrictEqual(
    back.assignment!.topicPartitions.map(({ partitions }) => partitions),
    [[...partitionsOf(a)]],
  );
  deepStrictEqual([...world.group.members.keys()].sort(), ["a2", "b"]);
  throws(
    () =>
      world.beat({
        memberId: "a",
        memberEpoch: back.memberEpoch,
        instanceId: "i",
      }),
    rejection("FENCED_INSTANCE_ID"),
  );
  throws(
    () => world.beat({ memberId: "x", memberEpoch: 2, instanceId: "j" }),
    rejection("UNKNOWN_MEMBER_ID"),
  );
});

Deno.test("a topic change advances the group at the next heartbeat", () => {
  const world = new World({ t: 2 });
  const a = new Client(world, "a");
  a.beat({ subscribedTopicRegex: "t.*" });
  world.view = testTopics({ t: 3, t2: 1, other: 5 });
  a.beat();
  strictEqual(a.epoch, 3);
  deepStrictEqual([partitionsOf(a), partitionsOf(a, "t2")], [[0, 1, 2], [0]]);
  // A topic without subscribers changes nothing.
  world.view = testTopics({ t: 3, t2: 1, other: 6 });
  a.beat();
  strictEqual(a.epoch, 3);
  // A recreated topic of the same name is a different topic.
  world.view = testTopics({ t: 3, t2: 1 }, "B");
  a.beat();
  a.beat();
  strictEqual(a.epoch, 4);
  deepStrictEqual(partitionsOf(a), [0, 1, 2]);
});

Deno.test("members may subscribe to different topics, and change their subscriptions", () => {
  const world = new World({ t: 2, u: 2 });
  const a = new Client(world, "a");
  const b = new Client(world, "b");
  a.beat({ subscribedTopicNames: ["t"] });
  b.beat({ subscribedTopicNames: ["u"] });
  a.beat();
  deepStrictEqual([partitionsOf(a), partitionsOf(b, "u")], [[0, 1], [0, 1]]);
  a.beat({ subscribedTopicNames: [], subscribedTopicRegex: "u" });
  a.beat();
  b.beat();
  b.beat();
  a.beat();
  deepStrictEqual(partitionsOf(a), []);
  deepStrictEqual([...partitionsOf(a, "u"), ...partitionsOf(b, "u")].sort(), [
    0,
    1,
  ]);
});

Deno.test("the assignor that most members request is used", () => {
  const world = new World({ t: 4, u: 4 });
  const topics = { subscribedTopicNames: ["t", "u"] };
  world.join("a", { ...topics, serverAssignor: "range" });
  world.join("b", topics);
  const { assignorName, groupState, members } = describeGroup(
    world.group,
    world.rules,
  );
  deepStrictEqual([assignorName, groupState], ["range", "Reconciling"]);
  deepStrictEqual(
    members.map(({ targetAssignment }) =>
      targetAssignment.topicPartitions.map(({ topicName, partitions }) => [
        topicName,
        partitions,
      ])
    ),
    [[["t", [0, 1]], ["u", [0, 1]]], [["t", [2, 3]], ["u", [2, 3]]]],
  );
});

Deno.test("a full group admits no new member, and keeps its current ones", () => {
  const world = new World({ t: 1 });
  world.sizeMax = 1;
  world.join("a");
  throws(() => world.join("b"), rejection("GROUP_MAX_SIZE_REACHED"));
  strictEqual(world.join("a").memberEpoch, 2);
});

Deno.test("invalid requests are rejected", () => {
  const world = new World({ t: 1 });
  world.join("a");
  const join = {
    memberId: "b",
    rebalanceTimeoutMs: 1,
    topicPartitions: [],
    subscribedTopicNames: ["t"],
  };
  const cases: [Partial<ConsumerGroupHeartbeatRequest>, string][] = [
    [{ ...join, groupId: "" }, "INVALID_REQUEST"],
    [{ ...join, memberId: "" }, "INVALID_REQUEST"],
    [{ ...join, instanceId: "" }, "INVALID_REQUEST"],
    [{ ...join, rackId: "" }, "INVALID_REQUEST"],
    [{ ...join, rebalanceTimeoutMs: -1 }, "INVALID_REQUEST"],
    [{ ...join, topicPartitions: null }, "INVALID_REQUEST"],
    [{
      ...join,
      topicPartitions: [{ topicId: "x", partitions: [1] }],
    }, "INVALID_REQUEST"],
    [{ ...join, subscribedTopicNames: null }, "INVALID_REQUEST"],
    [{ ...join, serverAssignor: "best" }, "UNSUPPORTED_ASSIGNOR"],
    [{ ...join, subscribedTopicRegex: "(" }, "INVALID_REGULAR_EXPRESSION"],
    [{ memberId: "a", memberEpoch: -3 }, "INVALID_REQUEST"],
    [{ memberId: "a", memberEpoch: -2 }, "INVALID_REQUEST"],
    [{ memberId: "z", memberEpoch: -1 }, "UNKNOWN_MEMBER_ID"],
  ];
  for (const [fields, errorName] of cases) {
    throws(
      () => world.beat(fields),
      rejection(errorName),
      JSON.stringify(fields),
    );
  }
});

Deno.test("a commit needs a member and a valid epoch", () => {
  const world = new World({ t: 1 });
  world.join("a");
  const check = (memberId: string, epoch: number, apiVersion = 9) =>
    world.group.checkCommit(
      {
        memberId,
        groupInstanceId: null,
        generationIdOrMemberEpoch: epoch,
        apiVersion,
      },
      NOW,
      [{ name: "t", partitions: [{ partition: 0 }] }],
    );
  const codes = [
    check("a", 2),
    check("a", 0),
    check("b", 2),
    check("", -1),
    check("a", 2, 8),
  ];
  deepStrictEqual(codes, [0, 113, 25, 25, 35]);
  world.expire("a");
  strictEqual(check("", -1), 0);
  strictEqual(world.group.checkFetch({ memberId: null, memberEpoch: -1 }), 0);
});

Deno.test("a commit with an earlier epoch is valid for the partitions that the member has owned since", () => {
  const world = new World({ t: 2 });
  const [a, b] = [new Client(world, "a"), new Client(world, "b")];
  const check = (epoch: number, ...partitions: number[]) =>
    world.group.checkCommit(
      {
        memberId: "a",
        groupInstanceId: null,
        generationIdOrMemberEpoch: epoch,
        apiVersion: 9,
      },
      NOW,
      [{
        name: "t",
        partitions: partitions.map((partition) => ({ partition })),
      }],
    );
  for (const client of [a, b, a, a, b]) client.beat();
  deepStrictEqual([a.epoch, partitionsOf(a)], [3, [0]]);
  deepStrictEqual([check(2, 0), check(2, 0, 1), check(1, 0), check(4, 0)], [
    0,
    113,
    113,
    113,
  ]);
  world.expire("b");
  a.beat();
  // Member b may have committed for partition 1 in between.
  deepStrictEqual([check(2, 0), check(3, 1), check(4, 1)], [0, 113, 0]);
});

Deno.test("changes within the assignment interval share one target assignment", () => {
  const world = new World({ t: 3 });
  world.assignmentIntervalMs = 1000;
  const a = new Client(world, "a");
  a.beat();
  world.wallMs += 400;
  for (const memberId of ["b", "c"]) {
    const { memberEpoch, heartbeatIntervalMs } = world.join(memberId);
    deepStrictEqual([memberEpoch, heartbeatIntervalMs], [2, 1000]);
  }
  strictEqual(world.group.stateName, "Assigning");
  world.wallMs += 600;
  a.beat();
  deepStrictEqual([world.group.targetEpoch, partitionsOf(a)], [4, [0]]);
  a.beat();
  a.beat({ subscribedTopicNames: [] });
  deepStrictEqual(
    [world.group.targetEpoch, partitionsOf(a)],
    [4, []],
    "unsubscribing does not wait",
  );
  world.expire("a", "b", "c");
  strictEqual(
    world.join("d").assignment!.topicPartitions.length,
    1,
    "an empty group does not wait",
  );
});

Deno.test("a static member that returns with another assignor starts a new epoch", () => {
  const world = new World({ t: 2 });
  world.join("a", { instanceId: "i", serverAssignor: "uniform" });
  world.beat({ memberId: "a", memberEpoch: -2, instanceId: "i" });
  strictEqual(
    world.join("a2", { instanceId: "i", serverAssignor: "range" }).memberEpoch,
    3,
  );
});

type Move =
  | { readonly kind: "beat"; readonly who: number }
  | { readonly kind: "leave" | "crash"; readonly who: number }
  | { readonly kind: "topics"; readonly t: number; readonly u: number };

const anyMove: fc.Arbitrary<Move> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      kind: fc.constant("beat" as const),
      who: fc.nat(5),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constantFrom("leave" as const, "crash" as const),
      who: fc.nat(5),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant("topics" as const),
      t: fc.integer({ min: 1, max: 8 }),
      u: fc.integer({ min: 1, max: 4 }),
    }),
  },
);

/** A member that the group does not know any more has lost its partitions. */
function assertOneOwnerEach(clients: readonly Client[]): void {
  const owners = new Map<string, string>();
  for (const { memberId, owned } of clients) {
    for (const [topicId, partitions] of owned) {
      for (const partition of partitions) {
        const key = `${topicId}-${partition}`;
        ok(
          !owners.has(key),
          `${key} is ${memberId}'s and ${owners.get(key)}'s`,
        );
        owners.set(key, memberId);
      }
    }
  }
}

Deno.test("whatever members do, a partition has one owner, and in the end the group is stable", async () => {
  await fc.assert(
    fc.property(
      fc.array(anyMove, { maxLength: 60 }),
      fc.nat(5),
      (moves, intervalMs) => {
        const world = new World({ t: 5, u: 3 });
        world.assignmentIntervalMs = intervalMs;
        const clients = new Map<number, Client>();
        const sizes = { t: 5, u: 3 };
        let names = 0;
        for (const move of moves) {
          world.wallMs++;
          if (move.kind === "topics") {
            sizes.t = Math.max(sizes.t, move.t);
            sizes.u = Math.max(sizes.u, move.u);
            world.view = testTopics(sizes);
          } else if (move.kind === "beat") {
            let client = clients.get(move.who);
            if (client === undefined) {
              clients.set(move.who, client = new Client(world, `m${names++}`));
            }
            client.beat(
              client.epoch > 0
                ? {}
                : move.who % 2 === 0
                ? { subscribedTopicNames: ["t"] }
                : { subscribedTopicRegex: "[tu]" },
            );
          } else {
            const client = clients.get(move.who);
            if (client === undefined) continue;
            clients.delete(move.who);
            if (move.kind === "crash") world.expire(client.memberId);
            else world.beat({ memberId: client.memberId, memberEpoch: -1 });
          }
          assertOneOwnerEach([...clients.values()]);
        }
        if (clients.size === 0) return;
        for (let round = 0; round < 4; round++) {
          world.wallMs += intervalMs;
          for (const client of clients.values()) client.beat();
          assertOneOwnerEach([...clients.values()]);
        }
        strictEqual(world.group.stateName, "Stable");
        for (const client of clients.values()) {
          const target = world.group.target(client.memberId);
          ok(isWithin(target, client.owned) && isWithin(client.owned, target));
        }
        assertReplays(world);
      },
    ),
  );
});

/** Replaying only the records gives the same group. */
function assertReplays(world: World): void {
  const replayed = new Map<string, Group>();
  for (const record of world.log) applyConsumerRecord(replayed, record);
  const again = replayed.get("g") as ConsumerGroup;
  deepStrictEqual(
    [...again.members].sort(),
    [...world.group.members].sort(),
  );
  deepStrictEqual([...again.targets].sort(), [...world.group.targets].sort());
  deepStrictEqual(
    [again.groupEpoch, again.targetEpoch, again.topics, again.stateName],
    [
      world.group.groupEpoch,
      world.group.targetEpoch,
      world.group.topics,
      world.group.stateName,
    ],
  );
  for (const record of world.group.tombstones()) {
    applyConsumerRecord(replayed, record);
  }
  strictEqual(replayed.size, 0);
}
