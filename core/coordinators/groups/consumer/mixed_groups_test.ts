// Groups with members of both protocols, driven by requests to one coordinator.

import { deepStrictEqual, rejects, strictEqual } from "node:assert/strict";
import {
  testConsumerBeat as beat,
  testSubscription,
  testTopicId,
  testTopics,
} from "../../../testing/fixtures/consumer_group_fixture.ts";
import {
  testBeat,
  testClassicGroup,
  type TestCoordinator,
  type TestCoordinatorOptions,
  withTestCoordinator,
} from "../../../testing/fixtures/group_fixture.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  joinGroup,
  leaveGroup,
  syncGroup,
} from "../classic/classic_protocol.ts";
import { assignmentOf } from "../reconciliation/assignment.ts";
import { ConsumerGroup } from "./consumer_group.ts";
import { formatAssignment, parseAssignment } from "./embedded_protocol.ts";

const VIEW = testTopics({ t: 4 });
const CALLER = { clientId: "c", clientHost: "/127.0.0.1", apiVersion: 3 };

function withGroup(
  run: (test: TestCoordinator) => Promise<void>,
  options: TestCoordinatorOptions = {},
) {
  return withTestCoordinator(run, { topics: () => VIEW, ...options });
}

function newerGroup({ shard }: TestCoordinator): ConsumerGroup | null {
  const group = shard.state.groups.get("g");
  return group instanceof ConsumerGroup ? group : null;
}

/** Joins with the classic protocol, subscribing to `t`. */
async function joinClassic(
  { coordinator }: TestCoordinator,
  options: {
    readonly memberId?: string;
    readonly groupInstanceId?: string;
    readonly owned?: number[];
    readonly apiVersion?: number;
    /** Protocol names, each with its subscribed topics. */
    readonly protocols?: { readonly [name: string]: string[] };
  } = {},
) {
  const { memberId = "", groupInstanceId = null, owned } = options;
  return await joinGroup(coordinator, {
    groupId: "g",
    memberId,
    groupInstanceId,
    sessionTimeoutMs: 10_000,
    rebalanceTimeoutMs: 20_000,
    protocolType: "consumer",
    protocols: Object.entries(options.protocols ?? { range: ["t"] }).map((
      [name, topics],
    ) => ({ name, metadata: testSubscription(topics, owned) })),
    reason: null,
  }, { ...CALLER, apiVersion: options.apiVersion ?? CALLER.apiVersion });
}

/** Requests the member's assignment; returns its partitions of `t`. A leader assigns all to itself. */
async function partOf(
  { coordinator }: TestCoordinator,
  joined: Awaited<ReturnType<typeof joinClassic>>,
  assigned: { readonly [memberId: string]: number[] } = {},
) {
  const { assignment } = await syncGroup(coordinator, {
    groupId: "g",
    generationId: joined.generationId ?? -1,
    memberId: joined.memberId,
    groupInstanceId: null,
    protocolType: null,
    protocolName: null,
    assignments: Object.entries(assigned).map(([memberId, partitions]) => ({
      memberId,
      assignment: formatAssignment(
        assignmentOf([{ topicId: testTopicId("t"), partitions }]),
        { subscription: testSubscription(["t"]), view: VIEW },
      ),
    })),
  });
  return parseAssignment(assignment, VIEW)!.get(testTopicId("t")) ?? [];
}

const having = (...partitions: number[]) => [{
  topicId: testTopicId("t"),
  partitions,
}];

Deno.test("a static member keeps its partitions when it rejoins with the other protocol", async () => {
  await withGroup(async (test) => {
    const groupInstanceId = "i";
    const before = await joinClassic(test, { groupInstanceId });
    const { memberId } = before;
    await partOf(test, before, { [memberId]: [0, 1, 2, 3] });
    // A classic consumer does not announce a temporary leave.
    const newer = await beat(test, "n", { instanceId: "i" });
    deepStrictEqual(newer.assignment?.topicPartitions, having(0, 1, 2, 3));
    deepStrictEqual([...newerGroup(test)!.members.keys()], ["n"]);
    await rejects(async () => await beat(test, "n2", { instanceId: "i" }), {
      errorName: "UNRELEASED_INSTANCE_ID",
    });

    const back = await joinClassic(test, { groupInstanceId });
    deepStrictEqual(await partOf(test, back), [0, 1, 2, 3]);
    // It has replaced the last KIP-848 member, which needs no rebalance.
    strictEqual(newerGroup(test), null);
    strictEqual(testClassicGroup(test).state, "Stable");
    const fenced = await joinClassic(test, { groupInstanceId, memberId: "n" });
    strictEqual(fenced.errorCode, ErrorCode.FENCED_INSTANCE_ID);
    const again = await joinClassic(test, { groupInstanceId });
    deepStrictEqual(await partOf(test, again), [0, 1, 2, 3]);
    const known = { groupInstanceId, memberId: again.memberId };
    strictEqual((await joinClassic(test, known)).memberId, again.memberId);
  });
});

Deno.test("a new static classic member gets its share of a KIP-848 group", async () => {
  await withGroup(async (test) => {
    await beat(test, "n");
    const joined = await joinClassic(test, { groupInstanceId: "i" });
    strictEqual(joined.generationId, 3);
    deepStrictEqual(await partOf(test, joined), [], "n has all");
    strictEqual(testBeat(test, joined.memberId, 3, "i"), ErrorCode.NONE);
    const n = { memberEpoch: 2 };
    await beat(test, "n", { ...n, topicPartitions: having(0, 1, 2, 3) });
    const free = await beat(test, "n", { ...n, topicPartitions: having(0, 1) });
    strictEqual(free.memberEpoch, 3);
    // It is made to rejoin for the partitions that are free now.
    strictEqual(
      testBeat(test, joined.memberId, 3, "i"),
      ErrorCode.REBALANCE_IN_PROGRESS,
    );
    const { memberId } = joined;
    const again = await joinClassic(test, { memberId, groupInstanceId: "i" });
    deepStrictEqual(await partOf(test, again), [2, 3]);
    strictEqual(testBeat(test, memberId, 3, "i"), ErrorCode.NONE);
  });
});

Deno.test("a full group is unchanged, whichever member tries to join", async () => {
  const full = { errorName: "GROUP_MAX_SIZE_REACHED" };
  await withGroup(async (test) => {
    await beat(test, "n");
    const joined = await joinClassic(test);
    await rejects(joinClassic(test), full);
    await rejects(beat(test, "n2"), full);
    strictEqual((await joinClassic(test, joined)).errorCode, ErrorCode.NONE);
  }, { config: { "group.consumer.max.size": 2 } });

  const cases: [size: number, errorName: string][] = [
    [1, "GROUP_MAX_SIZE_REACHED"],
    [2, "GROUP_ID_NOT_FOUND"],
  ];
  for (const [size, errorName] of cases) {
    await withGroup(async (test) => {
      const joining = Array.from({ length: size }, () => joinClassic(test));
      await partOf(test, (await Promise.all(joining))[0]);
      await rejects(beat(test, "n"), { errorName });
      strictEqual(testClassicGroup(test).state, "Stable");
    }, {
      config: {
        "group.consumer.max.size": 1,
        "group.initial.rebalance.delay.ms": 10,
      },
    });
  }
});

Deno.test("a group with only classic members left becomes classic, with a protocol that all support", async () => {
  const leave = async (test: TestCoordinator) => {
    await beat(test, "n");
    await joinClassic(test, { protocols: { a: ["u"], b: ["t"] } });
    await joinClassic(test, { protocols: { b: ["t"], c: ["u"] } });
    await beat(test, "n", { memberEpoch: -1 });
  };
  await withGroup(async (test) => {
    await leave(test);
    const group = testClassicGroup(test);
    deepStrictEqual([group.protocolName, group.state], [
      "b",
      "PreparingRebalance",
    ]);
    deepStrictEqual(
      Array.from(group.members.values(), (each) => each.metadataFor("b")),
      [testSubscription(["t"]), testSubscription(["t"])],
    );
  }, { config: { "group.max.size": 2 } });
  await withGroup(async (test) => {
    await leave(test);
    strictEqual(newerGroup(test)?.members.size, 2, "they are too many");
    const [memberId] = newerGroup(test)!.members.keys();
    const none = { groupInstanceId: null };
    leaveGroup(test.coordinator, "g", [{ memberId, ...none }]);
    strictEqual(testClassicGroup(test).members.size, 1);
  }, { config: { "group.max.size": 1 } });
});

Deno.test("classic members in a KIP-848 group must share a protocol", async () => {
  await withGroup(async (test) => {
    await beat(test, "n");
    const { memberId } = await joinClassic(test, { protocols: { a: ["t"] } });
    const other = { protocols: { b: ["t"] } };
    await rejects(joinClassic(test, other), {
      errorName: "INCONSISTENT_GROUP_PROTOCOL",
    });
    // The only classic member may change its protocol.
    await joinClassic(test, { memberId, ...other });
    await joinClassic(test, other);
  });
});

Deno.test("a classic member that joins a KIP-848 group gets its id first, a static one does not", async () => {
  await withGroup(async (test) => {
    await beat(test, "n");
    const { errorCode, memberId } = await joinClassic(test, { apiVersion: 4 });
    strictEqual(errorCode, ErrorCode.MEMBER_ID_REQUIRED);
    strictEqual(newerGroup(test)!.members.size, 1);
    for (
      const fields of [{ memberId }, { groupInstanceId: "i" }, {
        apiVersion: 3,
      }]
    ) {
      const joined = await joinClassic(test, { apiVersion: 4, ...fields });
      strictEqual(joined.errorCode, ErrorCode.NONE, JSON.stringify(fields));
    }
    strictEqual(newerGroup(test)!.members.size, 4);
  });
});

/** Version 0, no partitions, and one byte of user data. */
const WITH_USER_DATA = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 7);

async function formClassic(
  test: TestCoordinator,
  assignor: string,
  assignment: Uint8Array,
): Promise<void> {
  const { memberId } = await joinClassic(test, {
    protocols: { [assignor]: ["t"] },
  });
  await syncGroup(test.coordinator, {
    groupId: "g",
    generationId: 1,
    memberId,
    groupInstanceId: null,
    protocolType: null,
    protocolName: null,
    assignments: [{ memberId, assignment }],
  });
}

Deno.test("a group that depends on a custom assignor is not converted", async () => {
  for (
    const [name, assignment] of [["custom", WITH_USER_DATA], [
      "stream",
      new Uint8Array(),
    ]] as const
  ) {
    await withGroup(async (test) => {
      await formClassic(test, name, assignment);
      await rejects(beat(test, "n"), {
        errorName: "GROUP_ID_NOT_FOUND",
        message: /custom assignor/,
      });
      strictEqual(testClassicGroup(test).state, "Stable");
    });
  }
});

Deno.test("librdkafka's cooperative-sticky group is converted despite its user data", async () => {
  await withGroup(async (test) => {
    await formClassic(test, "cooperative-sticky", WITH_USER_DATA);
    strictEqual((await beat(test, "n")).memberEpoch, 2);
  });
});

Deno.test("no classic member joins a KIP-848 group while migration is disabled", async () => {
  await withGroup(async (test) => {
    await beat(test, "n");
    await rejects(joinClassic(test, { apiVersion: 9 }), {
      errorName: "INCONSISTENT_GROUP_PROTOCOL",
    });
  }, { config: { "group.consumer.migration.policy": "disabled" } });
});
