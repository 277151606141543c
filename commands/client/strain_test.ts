// What nodes, administrators and tools see while a client strains a broker.

import {
  deepStrictEqual,
  doesNotMatch,
  equal,
  match,
  ok,
} from "node:assert/strict";
import { MIB } from "../../core/platform/base/units.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { encodeRequestFrame } from "../../core/platform/wire/kafka/frames.ts";
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from "../../core/platform/wire/kafka/messages/consumer_group_heartbeat.ts";
import { fetchRequest } from "../../core/platform/wire/kafka/messages/fetch.ts";
import {
  joinGroupRequest,
  joinGroupResponse,
} from "../../core/platform/wire/kafka/messages/join_group.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../core/platform/wire/kafka/messages/offset_commit.ts";
import {
  batchOf,
  METADATA,
  produceOne,
  type TestClient,
  until,
} from "../../core/testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../core/testing/fixtures/broker_world.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";
import { produceFrame } from "../../core/testing/scenarios/memory.ts";

function test(
  name: string,
  count: number,
  settings: Record<string, string | number>,
  run: (world: BrokerWorld) => Promise<void>,
) {
  Deno.test(name, async () => {
    await loadLazyModules();
    await withBrokers(count, run, { overridesOf: () => settings });
  });
}

function kq({ zk: { host } }: BrokerWorld, line: string, stdin = "") {
  return runCommand(`${line} -b b1:9092`.split(" "), { host, stdin });
}

async function top(world: BrokerWorld): Promise<string[]> {
  const rows: Record<string, unknown>[] = JSON.parse(
    (await kq(world, "client list --top -o json")).stdout,
  );
  return rows.filter(({ clientId }) => clientId === "test").map((
    { resource, amount },
  ) => `${resource} ${amount}`);
}

function strainLines(world: BrokerWorld): string[] {
  return world.broker(1).warnings.filter((line) => line.includes("strain"));
}

/** Uses up broker 1's connections, and then fills its reserve with silent ones. */
async function leak(world: BrokerWorld): Promise<TestClient[]> {
  const served: TestClient[] = [];
  for (let i = 0; i < 40; i++) {
    const client = await world.broker(1).connect();
    await client.call(METADATA, 9, { topics: [] }).then(
      () => served.push(client),
      () => {},
    );
  }
  for (let i = 0; i < 40; i++) await world.broker(1).connect();
  return served;
}

test("a restarted node and the administrator get past leaked connections", 2, {
  "max.connections": 30,
}, async (world) => {
  await kq(world, "topic create t --replica-assignment 1:2");
  await world.broker(2).stop();
  const served = await leak(world);
  ok(served.length <= 30);
  await world.start(2);
  const { cluster } = world.broker(1).broker;
  await until(
    world.zk.host,
    () => cluster.image.topics.get("t")!.partitions[0].isr.length === 2,
  );
  const doctor = await kq(world, "doctor --only clients");
  ok(doctor.exitCode !== 0);
  match(
    doctor.stdout,
    /connection limit.*User:ANONYMOUS at 127.0.0.1, client id "test"/s,
  );
  match(
    (await kq(world, "cluster health")).stderr,
    /warning: broker 1: the connection limit/,
  );
  equal(strainLines(world).length, 1);
  for (const { io } of served) io.close();
  await sleep(world.zk.host.clock, 120_000);
  match(
    (await kq(world, "client list")).stderr,
    /2 min ago: .*client id "test".*max.connections.per.ip/,
  );
  equal((await kq(world, "doctor --only clients")).exitCode, 0);
});

test(
  "without permissions, no client id opens the reserve, and the error names the limit",
  1,
  {
    "max.connections": 10,
    "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
  },
  async (world) => {
    await leak(world);
    for (const clientId of ["kq", "broker-2"]) {
      const { exitCode, stderr } = await kq(
        world,
        `topic list -X client.id=${clientId}`,
      );
      ok(exitCode !== 0);
      match(stderr, /at its connection limit: 10 connections are open/);
    }
  },
);

test("an application with a broker's client id is an ordinary client", 1, {
  "max.connections": 10,
}, async (world) => {
  await world.createTopic("t", [1]);
  const served = await leak(world);
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }];
  const fetch = {
    maxWaitMs: 0,
    minBytes: 0,
    topics: [{ topic: "t", partitions }],
  };
  const isServed = async (
    schema: typeof fetchRequest | typeof METADATA[0],
    body: unknown,
  ) => {
    await sleep(world.zk.host.clock, 3000);
    const { io } = await world.broker(1).connect();
    await io.write(encodeRequestFrame(schema, {
      version: 9,
      correlationId: 0,
      clientId: "broker-1",
      body: body as never,
    }));
    return await io.read(new Uint8Array(1)).catch(() => null) !== null;
  };
  const isOpen = (client: TestClient) =>
    client.call(METADATA, 9, { topics: [] }).then(() => true, () => false);
  equal(await isServed(METADATA[0], { topics: [] }), false);
  equal(await isServed(fetchRequest, { ...fetch, replicaId: -1 }), false);
  ok((await Promise.all(served.map(isOpen))).every(Boolean));
  equal(await isServed(fetchRequest, { ...fetch, replicaId: 2 }), true);
});

test(
  "a client that causes producer ids, groups and rebalances is named after it has left",
  1,
  {
    "producer.id.max.count": 20,
    "offsets.topic.replication.factor": 1,
    "group.initial.rebalance.delay.ms": 0,
  },
  async (world) => {
    await world.createTopic("t", [1]);
    await kq(world, "offset seek g t 0 --execute");
    const client = await world.broker(1).connect();
    deepStrictEqual(await top(world), []);
    for (let producerId = 0; producerId < 15; producerId++) {
      await produceOne(
        client,
        "t",
        batchOf(["a"], { producerId, producerEpoch: 0, baseSequence: 0 }),
      );
    }
    for (let i = 0; i < 1000; i++) {
      await client.call([offsetCommitRequest, offsetCommitResponse], 5, {
        groupId: `g${i}`,
        memberId: "",
        topics: [{
          name: "t",
          partitions: [{
            partitionIndex: 0,
            committedOffset: 0,
            committedMetadata: "",
          }],
        }],
      });
    }
    // Each new member waits until the previous one has timed out.
    for (let i = 0; i < 61; i++) {
      await client.call([joinGroupRequest, joinGroupResponse], 3, {
        groupId: "g",
        sessionTimeoutMs: 6000,
        rebalanceTimeoutMs: 100,
        memberId: "",
        protocolType: "test",
        protocols: [{ name: "p", metadata: new Uint8Array(0) }],
      });
    }
    client.io.close();
    deepStrictEqual(await top(world), [
      "producer-ids 15",
      "groups 1000",
      "rebalances 60",
    ]);
    equal(strainLines(world).length, 3);
  },
);

test(
  "a KIP-848 storm is reported, but not a large group's start or a static member's restarts",
  1,
  {
    "offsets.topic.replication.factor": 1,
    "group.consumer.session.timeout.ms": 600_000,
    "group.consumer.max.session.timeout.ms": 600_000,
  },
  async (world) => {
    await world.createTopic("t", [1]);
    await kq(world, "offset seek g t 0 --execute");
    const client = await world.broker(1).connect();
    const send = async (
      memberId: string,
      memberEpoch: number,
      instanceId: string | null = null,
    ) => {
      const { errorCode } = await client.call(
        [consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse],
        1,
        {
          groupId: "g",
          memberId,
          memberEpoch,
          instanceId,
          rebalanceTimeoutMs: 600_000,
          subscribedTopicNames: ["t"],
          topicPartitions: [],
        },
      );
      equal(errorCode, 0);
    };
    const restartOften = async (instanceId: string | null) => {
      for (let i = 0; i < 60; i++) {
        await sleep(world.zk.host.clock, 2000);
        await send(`${instanceId}-${i}`, 0, instanceId);
        await send(
          `${instanceId}-${i}`,
          instanceId === null ? -1 : -2,
          instanceId,
        );
      }
    };
    for (let i = 0; i < 60; i++) await send(`steady-${i}`, 0);
    await restartOften("static");
    deepStrictEqual(await top(world), []);
    await restartOften(null);
    // With one for the group's start, and one for the static member's first join.
    deepStrictEqual(await top(world), ["rebalances 62"]);
  },
);

test("producers wait for a slow disk without errors, and are named", 1, {
  "memory.limit.bytes": 200 * MIB,
}, async (world) => {
  await world.createTopic("t", [1]);
  const records = batchOf(["x".repeat(500_000)]);
  const produce = async () => {
    const client = await world.broker(1).connect();
    await client.call(METADATA, 9, { topics: [] });
    equal((await produceOne(client, "t", records, { acks: 1 })).errorCode, 0);
  };
  await produce();
  world.machines[0].disk.writers!.delayMs = [700, 900];
  await Promise.all(Array.from({ length: 40 }, produce));
  match(
    strainLines(world)[0],
    /wait for memory.*client id "test", with \d+ MiB.*kq quota set .* --client test$/,
  );
});

test("a request that can never fit is rejected with the reason", 1, {
  "memory.limit.bytes": 256 * MIB,
}, async (world) => {
  const { warnings } = world.broker(1);
  const client = await world.broker(1).connect();
  await client.io.write(Uint8Array.of(2, 0, 0, 0));
  ok(await client.isClosed());
  match(warnings.join(), /33554432 bytes exceeds what fits this node's memory/);
});

test("health names a client that has waited long for memory", 1, {
  "queued.max.request.bytes": MIB,
}, async (world) => {
  const { clock } = world.zk.host;
  const frame = produceFrame(1, MIB);
  const sendSlowly = async () => {
    const client = await world.broker(1).connect();
    await client.call(METADATA, 9, { topics: [] });
    for (let at = 0; at < frame.length; at += 20_000) {
      await client.io.write(frame.subarray(at, at + 20_000));
      await sleep(clock, 200);
    }
  };
  const warnings = async () => (await kq(world, "cluster health")).stderr;
  await sendSlowly();
  doesNotMatch(await warnings(), /memory/);
  await Promise.all([sendSlowly(), sendSlowly()]);
  match(
    await warnings(),
    /warning: broker 1: connections have waited 5 s or longer for memory.*client id "test"/,
  );
  await sleep(clock, 120_000);
  doesNotMatch(await warnings(), /memory/);
});
