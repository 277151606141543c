// How a consumer handles partition errors, incomplete responses, and topics that change
// while it reads.

import { deepStrictEqual, ok, rejects, strictEqual } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { encodeBatch } from "../../platform/record/record_batch.ts";
import {
  FakeCluster,
  type ScriptedAction,
} from "../../testing/fakes/fake_broker.ts";
import type { FakePartition } from "../../testing/fakes/fake_cluster.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import { apiKeys } from "../../platform/wire/kafka/api_keys.ts";
import { ErrorCode, type ErrorName } from "../../platform/wire/kafka/errors.ts";
import {
  fetchRequest,
  fetchResponse,
} from "../../platform/wire/kafka/messages/fetch.ts";
import { type Consumer, createConsumer } from "../consumer.ts";

const T0 = { topic: "t", partition: 0 };

interface Scene {
  readonly sim: SimHost;
  readonly fake: FakeCluster;
  readonly partition: FakePartition;
  consumer(config?: Record<string, string>): Consumer;
}

async function scene(job: (scene: Scene) => Promise<void>): Promise<void> {
  const sim = simHost(1);
  const fake = new FakeCluster(sim, 2);
  const partition = fake.state.createTopic("t").partitions[0];
  const consumers: Consumer[] = [];
  await sim.run(async () => {
    await fake.start();
    await job({
      sim,
      fake,
      partition,
      consumer(config = {}) {
        const consumer = createConsumer(sim.host, {
          "bootstrap.servers": fake.bootstrap,
          "auto.offset.reset": "earliest",
          ...config,
        });
        consumers.push(consumer);
        consumer.assign([T0]);
        return consumer;
      },
    });
    for (const consumer of consumers) consumer.close();
  });
  fake.stop();
}

function fill(partition: FakePartition, ...values: string[]): void {
  for (const value of values) {
    const records = [{
      timestampMs: 0,
      key: null,
      value: new TextEncoder().encode(value),
    }];
    partition.append(encodeBatch({ records }));
  }
}

/** Polls `pollCount` times; returns the values. */
async function read(consumer: Consumer, pollCount = 10): Promise<string[]> {
  const values: string[] = [];
  for (let i = 0; i < pollCount; i++) {
    for (const { records } of await consumer.poll(500)) {
      values.push(...records.map((r) => new TextDecoder().decode(r.value!)));
    }
  }
  return values;
}

/** An error for the first partition of a fetch. */
function rejection(errorCode: number): ScriptedAction {
  return {
    respond: ({ body }) => ({
      responses: body.topics.map((
        { topic, topicId }: { topic: string; topicId: string },
      ) => ({
        topic,
        topicId,
        partitions: [{
          partitionIndex: 0,
          errorCode,
          highWatermark: -1,
          records: null,
        }],
      })),
    }),
  };
}

const PASSING: ErrorName[] = [
  "UNKNOWN_SERVER_ERROR",
  "NOT_LEADER_OR_FOLLOWER",
  "REPLICA_NOT_AVAILABLE",
  "KAFKA_STORAGE_ERROR",
  "FENCED_LEADER_EPOCH",
  "UNKNOWN_LEADER_EPOCH",
  "OFFSET_NOT_AVAILABLE",
  "UNKNOWN_TOPIC_OR_PARTITION",
  "UNKNOWN_TOPIC_ID",
  "INCONSISTENT_TOPIC_ID",
];

for (const name of PASSING) {
  Deno.test(`Consumer.poll() fetches again after ${name}`, () =>
    scene(async ({ fake, partition, consumer }) => {
      fill(partition, "a");
      const rejected = rejection(ErrorCode[name]);
      fake.broker(1).script(apiKeys.Fetch, rejected, rejected, rejected);
      deepStrictEqual(await read(consumer()), ["a"]);
    }));
}

for (const name of ["CORRUPT_MESSAGE", "TOPIC_AUTHORIZATION_FAILED"] as const) {
  Deno.test(`Consumer.poll() throws ${name}, each time`, () =>
    scene(async ({ fake, partition, consumer }) => {
      fill(partition, "a");
      const rejected = rejection(ErrorCode[name]);
      fake.broker(1).script(apiKeys.Fetch, rejected, rejected);
      const c = consumer();
      for (let i = 0; i < 2; i++) {
        await rejects(read(c), {
          errorName: name,
          message: /^Cannot fetch t-0 at offset 0: /,
        });
      }
      deepStrictEqual(await read(c), ["a"]);
    }));
}

Deno.test("Consumer.poll() returns the records before a corrupt batch, then throws", () =>
  scene(async ({ fake, partition, consumer }) => {
    fill(partition, "a", "b");
    fake.broker(1).script(
      apiKeys.Fetch,
      "pass",
      rejection(ErrorCode.CORRUPT_MESSAGE),
    );
    const c = consumer({ "max.poll.records": "1" });
    const values: string[] = [];
    while (values.length < 2) values.push(...await read(c, 1));
    deepStrictEqual(values, ["a", "b"]);
    await rejects(read(c), /at offset 2: .*verify t:0 --repair .*seek past it/);
  }));

Deno.test("Consumer.poll() finds its position although a leader has no error code for its failure", () =>
  scene(async ({ fake, partition, consumer }) => {
    fill(partition, "a");
    const rejected: ScriptedAction = {
      respond: () => ({
        topics: [{
          name: "t",
          partitions: [{ partitionIndex: 0, errorCode: -1 }],
        }],
      }),
    };
    fake.broker(1).script(apiKeys.ListOffsets, rejected, rejected);
    deepStrictEqual(await read(consumer()), ["a"]);
  }));

/** Serves fetches as Kafka 0.10.0 does: the bytes are truncated at the limit. */
function serveCutFetches(fake: FakeCluster, partition: FakePartition): void {
  const broker = fake.broker(1);
  broker.serve(fetchRequest, fetchResponse, async ({ topics }) => {
    await sleep(broker.host.clock, 10);
    const { partition: index, fetchOffset, partitionMaxBytes } =
      topics[0].partitions[0];
    const bytes = partition.read(fetchOffset, partitionMaxBytes);
    return {
      responses: [{
        topic: "t",
        partitions: [{
          partitionIndex: index,
          errorCode: 0,
          highWatermark: partition.endOffset,
          records: bytes.subarray(0, partitionMaxBytes),
        }],
      }],
    };
  });
  broker.ranges.set(apiKeys.Fetch, [0, 2]);
}

Deno.test("Consumer.poll() requests the whole of a batch that a broker truncates", () =>
  scene(async ({ fake, partition, consumer }) => {
    const large = "x".repeat(5000);
    fill(partition, "a", large, "b");
    serveCutFetches(fake, partition);
    const c = consumer({ "max.partition.fetch.bytes": "1000" });
    deepStrictEqual(await read(c), ["a", large, "b"]);
  }));

Deno.test("Consumer.poll() reports a batch that is larger than fetch.max.bytes", () =>
  scene(async ({ fake, partition, consumer }) => {
    fill(partition, "x".repeat(5000));
    serveCutFetches(fake, partition);
    const c = consumer({
      "max.partition.fetch.bytes": "1000",
      "fetch.max.bytes": "4000",
    });
    await rejects(read(c), /at offset 0: .* 5\d\d\d bytes, .* is 4000/);
  }));

Deno.test("Consumer reads a recreated topic from its start", () =>
  scene(async ({ fake, partition, consumer }) => {
    fill(partition, "a", "b");
    const c = consumer({ "auto.offset.reset": "none" });
    c.seek(T0, 0);
    deepStrictEqual(await read(c), ["a", "b"]);
    fake.state.topics.delete("t");
    deepStrictEqual(await read(c), []);
    const [obstacle] = c.obstacles();
    strictEqual(obstacle.reason.message, "Topic t does not exist");
    const recreated = fake.state.createTopic("t").partitions[0];
    fill(recreated, "c", "d", "e");
    deepStrictEqual(await read(c), ["c", "d", "e"]);
    deepStrictEqual(c.obstacles(), []);
  }));

Deno.test("Consumer does not fetch from a former leader once that is reachable again", () =>
  scene(async ({ sim, fake, partition, consumer }) => {
    fill(partition, "a");
    // An error for another topic refreshes all leaders.
    fake.state.createTopic("u");
    fake.state.moveLeader("u", 0, 2);
    const rejected = rejection(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    fake.broker(2).script(apiKeys.Fetch, { delayMs: 300 }, rejected);
    sim.net.partition(sim.name, "broker1");
    const c = consumer({ "bootstrap.servers": fake.broker(2).address });
    c.assign([T0, { topic: "u", partition: 0 }]);
    c.seek(T0, 0);
    const reading = read(c);
    await sleep(sim.host.clock, 200);
    fake.state.moveLeader("t", 0, 2);
    await sleep(sim.host.clock, 1000);
    sim.net.heal();
    deepStrictEqual(await reading, ["a"]);
    deepStrictEqual(fake.broker(1).seen(apiKeys.Fetch), []);
  }));

Deno.test("Consumer.obstacles() reports a partition without a leader, and since when", () =>
  scene(async ({ sim, fake, partition, consumer }) => {
    fill(partition, "a");
    const c = consumer();
    deepStrictEqual(await read(c), ["a"]);
    deepStrictEqual(c.obstacles(), []);
    const lostAtMs = sim.host.clock.monotonicMs();
    fake.state.moveLeader("t", 0, -1);
    await read(c, 20);
    const [{ partition: place, kind, reason, sinceMs }] = c.obstacles();
    deepStrictEqual([place, kind], [T0, "cluster"]);
    strictEqual(
      reason.message,
      "Partition 0 of topic t has no leader at the moment",
    );
    ok(sinceMs >= lostAtMs - 500 && sinceMs < lostAtMs + 1000);
    fake.state.moveLeader("t", 0, 2);
    fill(partition, "b");
    deepStrictEqual(await read(c), ["b"]);
    deepStrictEqual(c.obstacles(), []);
  }));

Deno.test("Consumer.obstacles() reports a leader that does not respond", () =>
  scene(async ({ fake, consumer }) => {
    const silence = Array<ScriptedAction>(9).fill("silence");
    fake.broker(1).script(apiKeys.Fetch, ...silence);
    const c = consumer();
    await read(c, 6);
    const [{ kind, reason }] = c.obstacles();
    deepStrictEqual(
      [kind, reason.message],
      ["cluster", "its leader does not respond"],
    );
  }));

Deno.test("Consumer.obstacles() reports what an open transaction holds back", () =>
  scene(async ({ partition, consumer }) => {
    fill(partition, "a", "b", "c");
    partition.lastStableOffset = 1;
    const c = consumer({ "isolation.level": "read_committed" });
    deepStrictEqual(await read(c), ["a"]);
    const [{ kind, reason }] = c.obstacles();
    deepStrictEqual(
      [kind, reason.message],
      ["others", "an open transaction holds back 2 offsets"],
    );
    partition.lastStableOffset = null;
    deepStrictEqual(await read(c), ["b", "c"]);
    deepStrictEqual(c.obstacles(), []);
  }));
