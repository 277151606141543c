// Streams groups in a group coordinator, heartbeat by heartbeat.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { sleep } from "../../../platform/host/host.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import type {
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from "../../../platform/wire/kafka/messages/streams_group_heartbeat.ts";
import { testTopics } from "../../../testing/fixtures/consumer_group_fixture.ts";
import {
  type TestCoordinator,
  testJoin,
  withTestCoordinator,
} from "../../../testing/fixtures/group_fixture.ts";
import {
  type HeartbeatFields,
  internalTopic,
  streamsHeartbeat,
  streamsJoin,
  topologyOf,
  WORD_COUNT,
} from "../../../testing/fixtures/streams_group_fixture.ts";
import { leaveGroup } from "../classic/classic_protocol.ts";
import { commitInTransaction, commitOffsets } from "../commit_offsets.ts";
import {
  type CoordinatorRecord,
  decodeRecord,
  encodeRecord,
} from "../coordinator_record.ts";
import { ShardState } from "../shard_state.ts";
import { describeGroup } from "./describe_group.ts";
import { StatusCode } from "./status.ts";
import { StreamsGroup } from "./streams_group.ts";
import { groupRecord } from "./streams_records.ts";

/** Two stateful tasks. */
const TOPOLOGY = topologyOf({
  sourceTopics: ["t"],
  stateChangelogTopics: [internalTopic("s")],
});
const VIEW = testTopics({ t: 2, s: 2 });
const STANDBY = { "group.streams.num.standby.replicas": 1 };

type Response = StreamsGroupHeartbeatResponse;

/** The members of the group `g`, which remember their epochs. */
class Members {
  readonly epochs = new Map<string, number>();

  constructor(readonly test: TestCoordinator) {}

  join(id: string, fields: HeartbeatFields = {}): Promise<Response> {
    return this.#send(streamsJoin(id, { topology: TOPOLOGY, ...fields }));
  }

  beat(id: string, fields: HeartbeatFields = {}): Promise<Response> {
    return this.#send(streamsHeartbeat(id, this.epochs.get(id)!, fields));
  }

  report(
    id: string,
    active: number[],
    standby: number[] = [],
  ): Promise<Response> {
    const [activeTasks, standbyTasks] = [active, standby].map((
      partitions,
    ) => [{ subtopologyId: "0", partitions }]);
    return this.beat(id, { activeTasks, standbyTasks, warmupTasks: [] });
  }

  /** Commits offset 7. A transactional commit is only decided. */
  async commit(
    memberId: string,
    epoch: number,
    partition: number,
    isTransactional = false,
  ): Promise<void> {
    const { shard } = this.test;
    const request = {
      groupId: "g",
      by: {
        memberId,
        groupInstanceId: null,
        generationIdOrMemberEpoch: epoch,
        apiVersion: 9,
      },
      topics: [{
        name: "t",
        partitions: [{
          partition,
          offset: 7,
          leaderEpoch: -1,
          metadata: "",
          commitTimestampMs: -1,
        }],
      }],
      retentionMs: -1,
      metadataMax: 0,
      transaction: { producerId: 1, producerEpoch: 0 },
    };
    if (isTransactional) commitInTransaction(shard.state, request, shard.now());
    else await shard.run((state, now) => commitOffsets(state, request, now));
  }

  get group(): StreamsGroup {
    return this.test.shard.state.groups.get("g") as StreamsGroup;
  }

  async #send(request: StreamsGroupHeartbeatRequest): Promise<Response> {
    const { response } = await this.test.coordinator.streams.heartbeat(
      request,
      { clientId: "c", clientHost: "/127.0.0.1", apiVersion: 1 },
    );
    this.epochs.set(response.memberId, response.memberEpoch);
    return response;
  }
}

function test(
  name: string,
  run: (members: Members, wait: (ms: number) => Promise<void>) => Promise<void>,
  config: Record<string, string | number> = {},
): void {
  Deno.test(
    name,
    () =>
      withTestCoordinator(
        (test, { host }) =>
          run(new Members(test), (ms) => sleep(host.clock, ms)),
        {
          topics: () => VIEW,
          config: {
            "group.streams.initial.rebalance.delay.ms": 0,
            "group.streams.assignment.interval.ms": 0,
            ...config,
          },
        },
      ),
  );
}

/** `ACTIVE/STANDBY`; `null` if the response has no tasks. */
function tasksIn({ activeTasks, standbyTasks }: Response): string | null {
  return activeTasks &&
    [activeTasks, standbyTasks!].map((ids) =>
      ids.flatMap((each) => each.partitions)
    ).join("/");
}

function codesIn({ status }: Response): number[] {
  return status!.map(({ statusCode }) => statusCode);
}

test(
  "a task moves once its owner has revoked it, and changes its role in one step",
  async (m) => {
    equal(tasksIn(await m.join("a")), "0,1/");
    equal(tasksIn(await m.join("b")), "/0");
    equal(tasksIn(await m.beat("a")), "0/1");
    equal(tasksIn(await m.beat("b")), null);
    equal(
      tasksIn(await m.report("a", [0, 1])),
      "0/1",
      "it has missed the response",
    );
    await m.report("a", [0], [1]);
    equal(tasksIn(await m.beat("b")), "1/0");
    equal(m.group.stateName, "Stable");
    await m.beat("a", { memberEpoch: -1 });
    equal(tasksIn(await m.beat("b")), "0,1/");
  },
  STANDBY,
);

for (const isTransactional of [false, true]) {
  test(
    `a ${
      isTransactional ? "transactional" : "plain"
    } commit is fenced by the member epoch`,
    async (m, wait) => {
      const commit = (id: string, epoch: number, partition: number) =>
        m.commit(id, epoch, partition, isTransactional);
      const { memberEpoch } = await m.join("a");
      await m.join("b");
      await m.beat("a");
      await commit("a", memberEpoch, 1);
      await m.report("a", [0]);
      await commit("a", memberEpoch, 0);
      await rejects(commit("a", memberEpoch, 1), {
        errorName: "STALE_MEMBER_EPOCH",
      });
      await rejects(commit("a", 99, 0), { errorName: "STALE_MEMBER_EPOCH" });
      await wait(45_001);
      await rejects(commit("a", m.epochs.get("a")!, 0), {
        errorName: "UNKNOWN_MEMBER_ID",
      });
    },
  );
}

test("a member that does not revoke in time is removed", async (m, wait) => {
  await m.join("a");
  await m.join("b");
  await m.beat("a");
  await wait(20_001);
  equal(tasksIn(await m.beat("b")), "0,1/");
});

test("the first assignment waits for more members", async (m, wait) => {
  deepEqual(codesIn(await m.join("a")), [StatusCode.ASSIGNMENT_DELAYED]);
  await m.join("b");
  await wait(3000);
  deepEqual([await m.beat("a"), await m.beat("b")].map(tasksIn), ["0/", "1/"]);
}, { "group.streams.initial.rebalance.delay.ms": 3000 });

test("a static member restarts without a rebalance", async (m) => {
  const fields = { instanceId: "i", processId: "p" };
  const { memberEpoch } = await m.join("a", fields);
  await rejects(m.join("b", fields), { errorName: "UNRELEASED_INSTANCE_ID" });
  await m.beat("a", { ...fields, memberEpoch: -2 });
  const back = await m.join("b", fields);
  deepEqual([back.memberEpoch, tasksIn(back)], [memberEpoch, "0,1/"]);
  deepEqual([...m.group.members.keys()], ["b"]);
});

test("a shutdown request reaches the members until the group is empty", async (m) => {
  await m.join("a");
  await m.join("b");
  await m.beat("a", { memberEpoch: -1, shutdownApplication: true });
  deepEqual(codesIn(await m.beat("b")), [StatusCode.SHUTDOWN_APPLICATION]);
  await m.beat("b", { memberEpoch: -1 });
  deepEqual(codesIn(await m.join("a")), []);
});

test("endpoints are sent when they change", async (m) => {
  const userEndpoint = { host: "a", port: 80 };
  await m.join("a", { userEndpoint });
  const { endpointInformationEpoch, partitionsByUserEndpoint } = await m.join(
    "b",
  );
  deepEqual(partitionsByUserEndpoint, [{
    userEndpoint,
    activePartitions: [{ topic: "t", partitions: [0, 1] }],
    standbyPartitions: [],
  }]);
  equal(
    (await m.beat("b", { endpointInformationEpoch })).partitionsByUserEndpoint,
    null,
  );
  await m.beat("a", { memberEpoch: -1 });
  deepEqual(
    (await m.beat("b", { endpointInformationEpoch })).partitionsByUserEndpoint,
    [],
  );
});

test("an empty classic group converts with its offsets, and back", async (m) => {
  const { coordinator, shard } = m.test;
  await m.commit("", -1, 0);
  const { memberId } = await testJoin(m.test);
  await rejects(m.join("a"), { errorName: "GROUP_ID_NOT_FOUND" });
  leaveGroup(coordinator, "g", [{ memberId, groupInstanceId: null }]);
  await m.join("a");
  equal(
    (await testJoin(m.test)).errorCode,
    ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
  );
  await m.beat("a", { memberEpoch: -1 });
  equal((await testJoin(m.test)).errorCode, ErrorCode.NONE);
  deepEqual([m.group.type, shard.state.offsets.get("g", "t", 0)?.offset], [
    "classic",
    7,
  ]);
});

test("a rejected heartbeat changes nothing", async (m) => {
  await m.join("a");
  const { logEndOffset } = m.test.log;
  const invalid = { errorName: "INVALID_REQUEST" };
  await rejects(m.join("a", { topology: WORD_COUNT }), {
    ...invalid,
    message: /cannot change/,
  });
  await rejects(m.join("a", { topology: null }), invalid);
  await rejects(
    m.join("a", { topology: topologyOf({ sourceTopicRegex: ["t.*"] }) }),
    invalid,
  );
  await rejects(m.beat("a", { activeTasks: [] }), invalid);
  await rejects(m.report("a", [2]), invalid);
  await rejects(m.join("b"), { errorName: "GROUP_MAX_SIZE_REACHED" });
  const topology = topologyOf({
    sourceTopics: Array.from(
      { length: 6000 },
      (_, i) => `${i}`.padEnd(200, "t"),
    ),
  });
  await rejects(m.join("a", { groupId: "big", topology }), {
    errorName: "UNKNOWN_SERVER_ERROR",
    message: /max.message.bytes/,
  });
  await m.beat("a");
  equal(m.test.log.logEndOffset, logEndOffset);
}, { "group.streams.max.size": 1 });

test(
  "the log gives the same group, wherever compaction has ended",
  async (m) => {
    const { state } = m.test.shard;
    const records: CoordinatorRecord[] = [];
    const apply = state.apply.bind(state);
    state.apply = (record) => {
      records.push(record);
      apply(record);
    };
    await m.commit("", -1, 0);
    await m.join("a");
    await m.beat("a", { memberEpoch: -1 });
    const { memberId } = await testJoin(m.test);
    leaveGroup(m.test.coordinator, "g", [{ memberId, groupInstanceId: null }]);
    for (const id of ["a", "b", "c"]) await m.join(id);
    await m.beat("c", { memberEpoch: -1 });
    await m.beat("a");
    const encoded = records.map(encodeRecord);
    const keys = encoded.map(({ key }) => key.toHex());
    m.group.configured = null;
    for (let end = 0; end <= keys.length; end++) {
      const loaded = new ShardState();
      encoded.filter(({ value }, i) =>
        i >= end || (value !== null && keys.lastIndexOf(keys[i], end - 1) === i)
      )
        .forEach(({ key, value }) => loaded.apply(decodeRecord(key, value)!));
      const group = loaded.groups.get("g");
      ok(group instanceof StreamsGroup);
      deepEqual(describeGroup(group), describeGroup(m.group));
    }
  },
  STANDBY,
);

Deno.test("Kafka's 64-bit metadata hash is written back unchanged", () => {
  const record = groupRecord("g", 3, {
    ...new StreamsGroup("g").metadata,
    metadataHash: 2n ** 63n - 1n,
  });
  const { key, value } = encodeRecord(record);
  deepEqual(decodeRecord(key, value), record);
});
