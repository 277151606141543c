// Causes every kind of event on three simulated nodes, and reads it with the command.

import {
  deepStrictEqual,
  doesNotMatch,
  equal,
  match,
} from "node:assert/strict";
import {
  EVENT_KINDS,
  type EventKind,
} from "../../core/platform/logging/event_kinds.ts";
import { sleep } from "../../core/platform/host/host.ts";
import {
  batchOf,
  produceOne,
  type TestClient,
} from "../../core/testing/fixtures/broker_fixture.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import type { Settings } from "../../core/testing/fixtures/kraft_world.ts";
import {
  streamsJoin,
  topologyOf,
} from "../../core/testing/fixtures/streams_group_fixture.ts";
import {
  type Nodes,
  withThreeNodes,
} from "../../core/testing/fixtures/three_nodes.ts";
import { startApplication } from "../../core/testing/scenarios/lag/application.ts";
import {
  addOffsetsToTxnRequest,
  addOffsetsToTxnResponse,
} from "../../core/platform/wire/kafka/messages/add_offsets_to_txn.ts";
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from "../../core/platform/wire/kafka/messages/consumer_group_heartbeat.ts";
import {
  fetchRequest,
  fetchResponse,
} from "../../core/platform/wire/kafka/messages/fetch.ts";
import {
  heartbeatRequest,
  heartbeatResponse,
} from "../../core/platform/wire/kafka/messages/heartbeat.ts";
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from "../../core/platform/wire/kafka/messages/init_producer_id.ts";
import {
  joinGroupRequest,
  joinGroupResponse,
} from "../../core/platform/wire/kafka/messages/join_group.ts";
import {
  leaveGroupRequest,
  leaveGroupResponse,
} from "../../core/platform/wire/kafka/messages/leave_group.ts";
import {
  metadataRequest,
  metadataResponse,
} from "../../core/platform/wire/kafka/messages/metadata.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../core/platform/wire/kafka/messages/offset_commit.ts";
import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from "../../core/platform/wire/kafka/messages/share_group_heartbeat.ts";
import {
  streamsGroupHeartbeatRequest,
  streamsGroupHeartbeatResponse,
} from "../../core/platform/wire/kafka/messages/streams_group_heartbeat.ts";
import {
  syncGroupRequest,
  syncGroupResponse,
} from "../../core/platform/wire/kafka/messages/sync_group.ts";

interface Scene extends Nodes {
  /** A connection to node 1, which leads the topic `t` and has all coordinators. */
  connect(clientId: string): Promise<TestClient>;
  wait(seconds: number): Promise<void>;
}

/** `events_test.ts` has the secured cluster that these need. */
const covered = new Set<string>(["login-failed", "access-denied"]);
// `stalled_thread_test.ts` of the broker's workers has this one.
covered.add("thread-stalled");
// `tiered_test.ts` has a store.
covered.add("tiering-failed");

/** @param expected For each kind, what some of its lines must match. */
function scene(
  name: string,
  expected: Partial<Record<EventKind, RegExp | RegExp[]>>,
  run: (scene: Scene) => Promise<void>,
  settings: Settings = {},
): void {
  for (const kind of Object.keys(expected)) covered.add(kind);
  Deno.test(name, () =>
    withThreeNodes(async (nodes) => {
      const { world, kq } = nodes;
      const wait = (seconds: number): Promise<void> =>
        sleep(world.host.clock, seconds * 1000);
      await kq(
        "topic create t __consumer_offsets __transaction_state __share_group_state --replica-assignment 1:2:3",
      );
      await wait(1);
      await run({
        ...nodes,
        wait,
        connect: async (clientId) =>
          Object.assign(await world.connect(1), { clientId }),
      });
      await wait(3);
      const { stdout } = await kq("cluster events --allow-partial");
      for (const [kind, patterns] of Object.entries(expected)) {
        const lines = stdout.split("\n").filter((line) =>
          line.includes(`  ${kind}  `)
        ).join("\n");
        for (const pattern of [patterns].flat()) {
          match(lines, pattern, `No ${kind} matches ${pattern}:\n${stdout}`);
        }
      }
      deepStrictEqual(
        // Apache Kafka also warns of a segment with a timestamp in the future.
        world.warnings.filter((line) =>
          /: Event (?!retention-blocked)/.test(line)
        ),
        [],
      );
    }, () => ({ "group.initial.rebalance.delay.ms": 0, ...settings })));
}

async function join(
  client: TestClient,
  groupId: string,
  groupInstanceId: string | null = null,
): Promise<string> {
  const { memberId, generationId } = await client.call(
    [joinGroupRequest, joinGroupResponse],
    groupInstanceId ? 5 : 3,
    {
      groupId,
      groupInstanceId,
      memberId: "",
      sessionTimeoutMs: 6000,
      rebalanceTimeoutMs: 2000,
      protocolType: "test",
      protocols: [{ name: "p", metadata: new Uint8Array(0) }],
    },
  );
  await client.call([syncGroupRequest, syncGroupResponse], 3, {
    groupId,
    groupInstanceId,
    memberId,
    generationId,
    assignments: [],
  });
  return memberId;
}

function consumerHeartbeat(
  client: TestClient,
  memberEpoch: number,
): Promise<{ memberEpoch: number }> {
  return client.call(
    [consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse],
    1,
    {
      groupId: "g",
      memberId: client.clientId,
      memberEpoch,
      rebalanceTimeoutMs: 20_000,
      subscribedTopicNames: ["t"],
      topicPartitions: [],
    },
  );
}

scene("classic groups", {
  "group-started": /group g, client a at .*joined/,
  "rebalance": /group g, client b at .*joined/,
  "member-removed": /group g, client a .*did not rejoin within .* 2000 ms/,
  "commit-rejected": /group g, client a .*UNKNOWN_MEMBER_ID/,
  "group-emptied": [
    /group g, client b .*left, with the reason "tired"/,
    /group g, client b .*session timeout of 6000 ms/,
    /group s, client b .*session timeout/,
  ],
  "member-returned": /group g, client b .*max.poll.interval.ms=2000/,
  "member-replaced": /group s, client b .*"pod-7"/,
  "member-rejected": /group s, client a .*"pod-7" \(FENCED_INSTANCE_ID\)/,
}, async ({ connect, wait }) => {
  const [a, b] = [await connect("a"), await connect("b")];
  const [first, second] = [await join(a, "g"), await join(b, "g")];
  await a.call([offsetCommitRequest, offsetCommitResponse], 5, {
    groupId: "g",
    memberId: first,
    generationIdOrMemberEpoch: 1,
    topics: ["missing", "t"].map((name) => ({
      name,
      partitions: [{
        partitionIndex: 0,
        committedOffset: 0,
        committedMetadata: "",
      }],
    })),
  });
  await b.call([leaveGroupRequest, leaveGroupResponse], 5, {
    groupId: "g",
    members: [{ memberId: second, groupInstanceId: null, reason: "tired" }],
  });
  await join(b, "g");
  const memberId = await join(a, "s", "pod-7");
  await join(b, "s", "pod-7");
  await a.call([heartbeatRequest, heartbeatResponse], 3, {
    groupId: "s",
    memberId,
    groupInstanceId: "pod-7",
    generationId: 1,
  });
  await wait(7);
});

const HEARTBEATS: Record<
  string,
  (client: TestClient, memberEpoch: number) => Promise<{ memberEpoch: number }>
> = {
  consumer: consumerHeartbeat,
  share: (client, memberEpoch) =>
    client.call([shareGroupHeartbeatRequest, shareGroupHeartbeatResponse], 1, {
      groupId: "g",
      memberId: client.clientId,
      memberEpoch,
      subscribedTopicNames: memberEpoch === 0 ? ["t"] : null,
    }),
  streams: (client, memberEpoch) =>
    client.call(
      [streamsGroupHeartbeatRequest, streamsGroupHeartbeatResponse],
      0,
      streamsJoin(client.clientId, {
        memberEpoch,
        topology: memberEpoch === 0
          ? topologyOf({ sourceTopics: ["t"] })
          : null,
      }),
    ),
};

for (const [type, heartbeat] of Object.entries(HEARTBEATS)) {
  scene(`${type} groups`, {
    "group-started": /group g, client a .*joined/,
    "rebalance": [
      /client b .*joined/,
      type === "share"
        ? /client b .*the member left$/m
        : /client b .*left without a reason/,
      /group g: .*partitions.* changed$/m,
    ],
    "member-rejected": /client a .*FENCED_MEMBER_EPOCH/,
    "group-emptied": /client a .*session timeout of 45000 ms/,
  }, async ({ connect, wait, kq }) => {
    const [a, b] = [await connect("a"), await connect("b")];
    let { memberEpoch } = await heartbeat(a, 0);
    await wait(4);
    ({ memberEpoch } = await heartbeat(a, memberEpoch));
    equal((await kq("cluster events --kind rebalance")).stdout, "");
    await kq("topic alter t --partitions 2");
    await wait(2);
    await heartbeat(a, memberEpoch);
    await heartbeat(b, 0);
    await heartbeat(b, -1);
    await heartbeat(a, 99);
    await wait(46);
  });
}

scene("a group that keeps rebalancing, but not one that starts", {
  "member-returned": /client slow .*\[11 times/,
}, async ({ connect, wait, kq }) => {
  for (let i = 0; i < 30; i++) {
    await consumerHeartbeat(await connect(`worker-${i}`), 0);
  }
  match(
    (await kq("cluster events --kind rebalance --client worker-7")).stdout,
    /^.*client worker-\* .*\[29 times.*\n$/,
  );
  doesNotMatch((await kq("doctor --only rebalances")).stdout, /rebalanced/);
  const slow = await connect("slow");
  for (let i = 0; i < 12; i++) {
    await wait(15);
    if (i > 0) await consumerHeartbeat(slow, -1);
    await consumerHeartbeat(slow, 0);
  }
  match(
    (await kq("doctor --only rebalances")).stdout,
    /group "g" rebalanced 1\d times.*slow.*max.poll.interval.ms=20000/s,
  );
  match(
    (await kq("group describe g", { stdoutIsTerminal: true })).stdout,
    /Last rebalance of g at .*slow.*rejoined/s,
  );
  match(
    JSON.parse((await kq("group describe g -o json")).stdout)[0].lastRebalance
      .cause,
    /max.poll.interval.ms/,
  );
  doesNotMatch((await kq("group describe g")).stdout, /rebalance/i);
});

scene("a stalled group", {
  "group-stalled":
    /group hung, topic t: Consumer hung\S+ has committed nothing new/,
}, async ({ world, wait, kq }) => {
  const write = (): Promise<unknown> =>
    kq("produce t -i ndjson", {
      stdin: '{"value":"x","timestamp":1}\n'.repeat(2),
    });
  await write();
  const stop = startApplication(world.host, "hung", {
    "bootstrap.servers": "n1:9092",
  }, { topic: "t" });
  await wait(3);
  await write();
  await wait(115);
  await stop();
}, { "log.retention.ms": -1 });

scene("lost positions", {
  "admin-change": /topic u, client .*records.delete/,
  "unread-deleted":
    /^.*group g, topic u: .*deleted at least 7 offsets.*was at 2 and the log starts at 9$/,
  "offsets-expired": /group g, topic u: .*offsets.retention.minutes=1/,
}, async ({ wait, kq }) => {
  await kq("topic create u --replica-assignment 2:3");
  await kq("produce u", { stdin: "x\n".repeat(9) });
  await kq("offset seek g u 2 --execute");
  await kq("topic purge u --all --yes");
  match(
    (await kq("doctor --only unread-records")).stdout,
    /7 offsets were deleted before group "g" read them/,
  );
  await kq("produce u", { stdin: "x\n" });

  await kq("consume u -g g -n 1 -X auto.offset.reset=earliest");
  await wait(2);
  match(
    (await kq("doctor --only unread-records")).stdout,
    /group g, topic u, at .*deleted at least 7 offsets/s,
  );
  await wait(70);
}, {
  "offsets.retention.minutes": 1,
  "offsets.retention.check.interval.ms": 5000,
});

scene("a purged repartition topic", {}, async ({ wait, kq }) => {
  const topic = "app-words-repartition";
  await kq(`produce ${topic}`, { stdin: "x\n".repeat(9) });
  await kq(`offset seek app ${topic} 2 --execute`);
  await kq(`topic purge ${topic} --all --yes`);
  await kq(`produce ${topic}`, { stdin: "x\n" });
  await kq(`consume ${topic} -g app -n 1 -X auto.offset.reset=earliest`);
  await wait(2);
  equal((await kq("cluster events --kind unread-deleted")).stdout, "");
});

scene("requests", {
  "produce-rejected": [
    /topic t, client a .*more than the allowed 5000 \(MESSAGE_TOO_LARGE\)/,
    /topic t, client a .*min.insync.replicas=3/,
  ],
  "offset-out-of-range":
    /topic t, client a .*offset 500 of partition 0, beyond the log end offset 0/,
  "client-throttled": /topic t, client greedy .*producer_byte_rate/,
  "topic-auto-created": /topic typo, client a /,
  "connection-rejected": /invalid frame size/,
  "short-lived-producers": /topic t, client hook/,
  "client-strain": /client a .*many new producer ids/,
}, async ({ connect, wait, kq, world }) => {
  const a = await connect("a");
  await produceOne(a, "t", batchOf(["x".repeat(6000)]));
  await a.call([fetchRequest, fetchResponse], 4, {
    replicaId: -1,
    maxWaitMs: 0,
    minBytes: 0,
    topics: [{
      topic: "t",
      partitions: [{ partition: 0, fetchOffset: 500, partitionMaxBytes: 100 }],
    }],
  });
  await a.call([metadataRequest, metadataResponse], 9, {
    topics: [{ name: "typo" }],
  });
  await (await connect("broken")).io.write(Uint8Array.of(255, 0, 0, 0));
  await kq("quota set --client greedy produce=100");
  await wait(1);
  await produceOne(await connect("greedy"), "t", batchOf(["x".repeat(4000)]));
  for (let producerId = 0; producerId < 25; producerId++) {
    await produceOne(
      a,
      "t",
      batchOf(["x"], { producerId, producerEpoch: 0, baseSequence: 0 }),
    );
    const hook = await connect("hook");
    await produceOne(hook, "t", batchOf(["x"]));
    hook.io.close();
  }
  await wait(1);
  match(
    (await kq("client list --top")).stdout,
    /short-lived-producers .* hook .* 25 /,
  );
  await world.stop(3);
  await wait(5);
  await produceOne(a, "t", batchOf(["x"]));
}, {
  "message.max.bytes": 5000,
  "min.insync.replicas": 3,
  "producer.id.max.count": 40,
});

scene("transactions", {
  "producer-replaced": /transactional id tx, client b /,
  "producer-fenced": /transactional id tx, client a /,
  "transaction-timeout": /transactional id tx: .*transaction.timeout.ms=1000/,
}, async ({ connect, wait }) => {
  const clients = [await connect("a"), await connect("b")];
  const ids = [];
  for (const client of clients) {
    ids.push(
      await client.call([initProducerIdRequest, initProducerIdResponse], 1, {
        transactionalId: "tx",
        transactionTimeoutMs: 1000,
      }),
    );
  }
  for (const [at, { producerId, producerEpoch }] of ids.entries()) {
    await clients[at].call(
      [addOffsetsToTxnRequest, addOffsetsToTxnResponse],
      3,
      { transactionalId: "tx", producerId, producerEpoch, groupId: "g" },
    );
  }
  await wait(12);
});

scene("a crash and a restart, each listed once", {
  "broker-unreachable": /broker 3: /,
  "broker-stopped": /^.*broker 3: .*without a controlled shutdown$/,
  "broker-crashed":
    /^.*broker 3: .*was last alive at \S+; only its process ended$/,
  "broker-started": /^(.*\n){3}.*broker 3: .*$/,
  "leader-changed": [
    /orders:0: failover from broker 3: its process exited/,
    /clicks:0: online again/,
  ],
  "partition-offline": /^.*clicks:0: no in-sync replica .*$/,
  "isr-shrank":
    /^.*orders:0 t:0 .*broker 3 left the ISR: its process exited.*\[5 changes\]$/,
  "isr-expanded": /^.*orders:0 t:0 .*broker 3 caught up \[5 changes\]$/,
}, async ({ kq, world, wait }) => {
  await kq("topic create orders --replica-assignment 3:1:2");
  await kq("topic create clicks --replica-assignment 3");
  await wait(2);
  world.kill(3);
  await wait(30);
  match(
    (await kq("cluster events", { exitCode: 1 })).stderr,
    /the events of broker 3 are missing: it is offline/,
  );
  await world.start([3]);
  await wait(5);
});

scene("a frozen follower", {
  "produce-slow": /t:0: .*for the follower on broker 3/,
  "produce-unconfirmed":
    /topic t, client a .*appended at offsets 0 to 0, .*REQUEST_TIMED_OUT.* not idempotent, so a retry may duplicate/,
  "broker-paused": /^.*broker 3: it did not run for at least \d{4} ms.*$/,
  "broker-unreachable": /broker 3: it did not respond to broker 1/,
  "broker-reachable": /broker 3: /,
}, async ({ connect, world, wait, kq }) => {
  world.machine(3).stall(8000);
  const { errorMessage } = await produceOne(
    await connect("a"),
    "t",
    batchOf(["x"]),
    { timeoutMs: 200 },
  );
  match(errorMessage!, /were appended at offsets 0 to 0/);
  await produceOne(await connect("b"), "t", batchOf(["y"]));
  await wait(10);
  equal((await kq("cluster events --kind produce-rejected")).stdout, "");
});

scene("a crash after writes with acks=1", {
  "replica-truncated":
    /^.*lossy:0: broker 3 truncated offsets 1 to 2 to follow leader 2: .*acks=1.* lost.*$/,
}, async ({ kq, world, wait }) => {
  await kq("topic create lossy --replica-assignment 3:2");
  await wait(1);
  const client = await world.connect(3);
  await produceOne(client, "lossy", batchOf(["kept"]));
  const { net } = world.machine(3);
  net.partition("n2", "n3");
  await produceOne(client, "lossy", batchOf(["a", "b"]), { acks: 1 });
  world.kill(3);
  await wait(30);
  net.heal();
  await world.start([3]);
  await wait(10);
});

scene("a live leader that truncates a write with acks=all reports no loss", {
  "produce-unconfirmed": /topic safe, .*appended at offsets 0 to 0/,
}, async ({ kq, world, wait }) => {
  await kq("topic create safe --replica-assignment 3:2");
  await wait(1);
  const client = await world.connect(3);
  const { net } = world.machine(3);
  for (const other of ["n1", "n2"]) net.partition(other, "n3");
  await produceOne(client, "safe", batchOf(["x"]), { timeoutMs: 200 });
  const endOffset = () =>
    world.broker(3).partitions.get("safe", 0).log!.logEndOffset;
  await wait(30);
  equal(endOffset(), 1);
  net.heal();
  await wait(30);
  equal(endOffset(), 0);
  equal((await kq("cluster events --kind replica-truncated")).stdout, "");
});

scene("a cut link", {
  "broker-demoted": /^.*broker 3: its network to broker 2 is cut.*$/,
  "demotion-ended": /^.*broker 3: it may lead again$/,
}, async ({ world, wait }) => {
  const { net } = world.machine(1);
  net.partition("n2", "n3");
  await wait(20);
  net.heal();
  await wait(75);
});

scene("a blocked controller port", {
  "quorum-left": /^.*broker \d: its node has followed no quorum leader.*$/,
  "quorum-rejoined": /^.*broker \d: its node is in the quorum again.*$/,
}, async ({ world, wait }) => {
  const { net } = world.machine(1);
  const leaderId = world.leaderId()!;
  const [leader, follower] = [`n${leaderId}`, `n${leaderId % 3 + 1}`];
  net.blockPort(leader, follower, 9093);
  net.blockPort(follower, leader, 9093);
  await wait(20);
  net.heal();
  await wait(20);
});

scene("deleted files, but not a topic that is new to the broker", {
  "replica-damaged": [
    /damaged {2}t:0: the partition's folder was missing when broker 3 started/,
    /damaged {2}rolled:0: segments were missing.* when broker 3 started/,
  ],
}, async ({ connect, kq, world, wait }) => {
  await kq(
    "topic create rolled --replica-assignment 1:2:3 --config segment.bytes=1048576",
  );
  await wait(1);
  const client = await connect("a");
  for (let i = 0; i < 3; i++) {
    await produceOne(client, "rolled", batchOf(["x".repeat(600_000)]));
  }
  const { logDirs } = world.broker(3);
  const [folder, rolled] = ["t-0", "rolled-0"].map((name) =>
    `${logDirs.directories.find(({ logs }) => logs.has(name))!.path}/${name}`
  );
  await world.stop(3);
  const { disk } = world.machine(3).host;
  disk.removeTree(folder);
  disk.remove(`${rolled}/00000000000000000001.log`);
  await kq("topic create later --replica-assignment 1:2:3");
  await world.start([3]);
});

scene("elections", {
  "quorum-elected": /node \d leads the metadata quorum, after node \d/,
  "controller-elected": /broker \d: /,
  "broker-stopped": /it shut down$/m,
}, async ({ world, wait }) => {
  for (
    const id of new Set([
      world.leaderId()!,
      world.broker(1).cluster.image.controllerId,
    ])
  ) {
    await world.stop(id);
    await wait(5);
    await world.start([id]);
    await wait(5);
  }
});

scene("no quorum", {
  "quorum-lost": /broker 1: /,
  "quorum-restored": /broker 1: /,
}, async ({ world, wait }) => {
  world.kill(2);
  world.kill(3);
  await wait(60);
  const { stdout, stderr } = await runCommand(
    "cluster events -b n1:9092".split(" "),
    { host: world.host },
  );
  match(stdout, /quorum-lost/, stderr);
  match(
    stderr,
    /broker 2 are missing.*broker 3 are missing.*history begins at \S+ on broker 1/s,
  );
  await world.start([2, 3]);
  await wait(10);
});

scene("disks", {
  "disk-slow": [
    /broker 2: writes to "\/data\/.*" took about \d+ ms/,
    /broker 2: fsyncs took about \d+ ms/,
  ],
  "disk-stalled": /broker 2: /,
  "disk-full": /broker 3: .*nearly full/,
  "disk-recovered": [
    /broker 2: .*responds again/,
    /broker 3: .*accepts writes again/,
  ],
  "disk-failed": /broker 3: .*is offline/,
}, async ({ connect, world, wait, kq }) => {
  const client = await connect("a");
  const write = (): Promise<unknown> => produceOne(client, "t", batchOf(["x"]));
  const writers = world.machine(2).disk.writers!;
  writers.delayMs = [700, 900];
  for (let i = 0; i < 20; i++) await write();
  match(
    (await kq("doctor --only slow-disks")).stdout,
    /^slow-disks: broker 2 has a slow disk: [^\n]*\n$/,
  );
  writers.delayMs = [20_000, 20_000];
  await write();
  writers.delayMs = [0, 1];
  await wait(60);
  const { disk } = world.machine(3);
  disk.capacityBytes = disk.usedBytes + 10_000;
  await write();
  await wait(15);
  disk.capacityBytes = Infinity;
  await wait(15);
  disk.failNthCall(1, "io", ({ path }) => path.includes("/t-0/"));
  await write();
}, { "log.dirs.min.free.bytes": 100_000 });

scene("deletions and idle connections", {
  "records-expired": [
    /topic old: .*older than retention.ms=60000 \[2 times/,
    /topic large: .*larger than retention.bytes=1/,
  ],
  "records-compacted": /topic keyed: compaction deleted/,
  "retention-blocked":
    /topic ahead: .*offset 0 of partition 0 .* \d+ minutes in the future/,
  "connection-idle": /client quiet at .*connections.max.idle.ms=100000/,
}, async ({ connect, world, wait, kq }) => {
  const write = (topic: string, aheadMs = 0) =>
    kq(`produce ${topic} -i ndjson --yes`, {
      stdin: JSON.stringify({
        key: "k",
        value: "v",
        timestamp: Math.floor(world.host.clock.wallMs() + aheadMs),
      }),
    });
  await kq("topic create old ahead -c retention.ms=60000");
  await kq("topic create large -c retention.bytes=1 -c segment.ms=1000");
  await kq("topic create keyed -c cleanup.policy=compact");
  await (await connect("quiet")).call([metadataRequest, metadataResponse], 4, {
    topics: [],
    allowAutoTopicCreation: false,
  });
  await write("ahead", 3_000_000);
  for (let round = 0; round < 2; round++) {
    await write("old", -100_000);
    await write("large");
    await write("keyed");
    await wait(130);
  }
  await kq("compact keyed");
}, {
  "log.retention.check.interval.ms": 20_000,
  "connections.max.idle.ms": 100_000,
});

Deno.test("every kind of event has a test", () => {
  deepStrictEqual(covered, new Set(Object.keys(EVENT_KINDS)));
});
