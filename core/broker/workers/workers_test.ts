// A broker must give the same results with and without worker threads.

import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { MIB } from "../../platform/base/units.ts";
import type { Host } from "../../platform/host/host.ts";
import { MAX_TIMESTAMP_POSITION } from "../../platform/record/batch_header.ts";
import { encodeMessageSet } from "../../platform/record/message_set.ts";
import {
  decodeBatch,
  encodeBatch,
  sealBatch,
} from "../../platform/record/record_batch.ts";
import {
  batchOf,
  beginLeaderEpoch,
  produceOne,
  TestBroker,
  type TestClient,
} from "../../testing/fixtures/broker_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import type { SimThreadOptions } from "../../testing/sim/threads.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  fetchRequest,
  fetchResponse,
} from "../../platform/wire/kafka/messages/fetch.ts";
import {
  produceRequest,
  produceResponse,
} from "../../platform/wire/kafka/messages/produce.ts";

interface Scene {
  readonly host: Host;
  readonly broker: TestBroker;
  readonly client: TestClient;
}

const ALWAYS: SimThreadOptions = { eagerChance: 1 };

/** @param threads `null` for a host without threads. */
function withBroker<T>(
  threads: SimThreadOptions | null,
  test: (scene: Scene) => Promise<T>,
): Promise<T> {
  const sim = simHost(3, { threads: threads ?? undefined });
  const host = threads ? sim.host : { ...sim.host, threads: undefined };
  return sim.run(async () => {
    const broker = await TestBroker.start(host);
    await broker.createTopic("t");
    const result = await test({ host, broker, client: await broker.connect() });
    strictEqual(await broker.stop(), true);
    return result;
  });
}

function sendProduce(client: TestClient, records: Uint8Array, acks = 1) {
  return client.send(produceRequest, 9, {
    acks,
    timeoutMs: 5000,
    topicData: [{ name: "t", partitionData: [{ index: 0, records }] }],
  });
}

async function fetchOne(client: TestClient, topic: string, version: number) {
  return (await fetchAll(client, topic, version, [0]))[0];
}

async function fetchAll(
  client: TestClient,
  topic: string,
  version: number,
  indexes: number[],
) {
  const { responses } = await client.call(
    [fetchRequest, fetchResponse],
    version,
    {
      maxWaitMs: 0,
      minBytes: 1,
      topics: [{
        topic,
        partitions: indexes.map((partition) => ({
          partition,
          fetchOffset: 0,
          partitionMaxBytes: MIB,
        })),
      }],
    },
  );
  return responses[0].partitions;
}

/** Resolves once the pool has a job, before its result can arrive. */
function whenQueued({ broker: { broker: { workers } } }: Scene): Promise<void> {
  const run = workers.run.bind(workers);
  return new Promise((resolve) => {
    workers.run = (...args) => {
      resolve();
      return run(...args);
    };
  });
}

function edited(batch: Uint8Array, position: number): Uint8Array {
  batch[position] ^= 1;
  sealBatch(batch);
  return batch;
}

function* samples(): Iterable<[records: Uint8Array, version: number]> {
  for (
    const compression of ["none", "gzip", "snappy", "lz4", "zstd"] as const
  ) {
    const batch = (key?: string) => batchOf(["a", "b"], { compression, key });
    if (compression !== "zstd") {
      const records = [{ timestampMs: 5, key: null, value: encodeUtf8("x") }];
      yield [encodeMessageSet({ magic: 1, compression, records }), 2];
    }
    yield [batch("k"), 9];
    yield [batch(), 9];
    yield [edited(batch("k"), MAX_TIMESTAMP_POSITION + 7), 9];
    yield [edited(batch("k"), 61), 9];
    yield [batch("k").subarray(0, 70), 9];
  }
  yield [new Uint8Array(0), 2];
  yield [new Uint8Array(0), 9];
}

Deno.test("responses and stored bytes are the same on threads and without", async () => {
  const run = (threads: SimThreadOptions | null) =>
    withBroker(threads, async ({ broker, client }) => {
      const results: unknown[] = [];
      const configs: Record<string, string>[] = [
        {},
        { "compression.type": "gzip" },
        { "compression.type": "uncompressed", "max.message.bytes": "78" },
        { "cleanup.policy": "compact" },
      ];
      for (const [index, config] of configs.entries()) {
        const topic = `t${index}`;
        await broker.createTopic(topic, { config });
        for (const [records, version] of samples()) {
          results.push(await produceOne(client, topic, records, { version }));
        }
        for (const version of [0, 3, 11]) {
          results.push(await fetchOne(client, topic, version));
        }
      }
      return { results, jobCount: broker.broker.workers.totals.jobs };
    });
  const expected = await run(null);
  strictEqual(expected.jobCount, 0);
  for (const threads of [ALWAYS, {}, { ...ALWAYS, deathChance: 0.1 }]) {
    const { results, jobCount } = await run(threads);
    deepStrictEqual(results, expected.results);
    if (threads === ALWAYS) ok(jobCount > 60);
  }
});

Deno.test("a connection's batches are appended in order, and its next fetch sees them", () =>
  withBroker({ eagerChance: 0.5 }, async ({ broker, client }) => {
    for (let baseSequence = 0; baseSequence < 60; baseSequence++) {
      const value = "x".repeat(baseSequence % 7 === 0 ? 3 * MIB : 1);
      const producer = { producerId: 1, producerEpoch: 0, baseSequence };
      const batch = batchOf([value], { compression: "zstd", ...producer });
      await sendProduce(client, batch, 0);
    }
    strictEqual((await fetchOne(client, "t", 11)).highWatermark, 60);
    const { totals, threadCount } = broker.broker.workers;
    ok(totals.jobs > 9 && totals.jobs < 60 && threadCount > 1);
  }));

Deno.test("batches that expand to more than 16 MiB are checked one at a time", () =>
  withBroker(ALWAYS, async ({ broker, client }) => {
    const { workers } = broker.broker;
    const run = workers.run.bind(workers);
    const pendingAtLargeJobs: number[] = [];
    let pendingCount = 0;
    workers.run = (...args) => {
      if (Reflect.get(args[2], "maxDecompressedBytes") === 16 * MIB) {
        return run(...args);
      }
      pendingAtLargeJobs.push(pendingCount++);
      return run(...args).finally(() => pendingCount--);
    };
    const value = new Uint8Array(17 * MIB);
    const batch = encodeBatch({
      compression: "zstd",
      records: [{ timestampMs: 1, key: null, value }],
    });
    await sendProduce(client, batch, 0);
    await sendProduce(client, batch, 0);
    strictEqual((await fetchOne(client, "t", 11)).highWatermark, 2);
    deepStrictEqual(pendingAtLargeJobs, [0, 0]);
  }));

Deno.test("ordinary batches start no thread; a small one that decompresses to much does", () =>
  withBroker({}, async ({ broker, client }) => {
    const { workers } = broker.broker;
    const batch = (sizeBytes: number) =>
      batchOf(["x".repeat(sizeBytes)], { compression: "zstd" });
    await produceOne(client, "t", batch(100_000));
    await produceOne(client, "t", batchOf(["x".repeat(900_000)]));
    strictEqual(workers.threadCount, 0);
    const response = await produceOne(client, "t", batch(10 * MIB));
    deepStrictEqual([response.baseOffset, workers.totals.jobs], [2, 1]);
  }));

Deno.test("the append uses the topic config and the leadership of its own time", () =>
  withBroker(ALWAYS, async (scene) => {
    const { broker, client } = scene;
    const partition = broker.broker.partitions.get("t", 0);
    const log = partition.log!;
    const produceDuring = async (change: () => void) => {
      const queued = whenQueued(scene);
      const id = await sendProduce(client, batchOf(["no key"]));
      await queued;
      change();
      const { responses } = await client.respond(produceResponse, 9, id);
      return responses[0].partitionResponses[0].errorCode;
    };
    strictEqual(await produceDuring(() => beginLeaderEpoch(broker, "t")), 0);
    strictEqual(log.endOffsetForEpoch(1).epoch, 1);
    strictEqual(
      await produceDuring(() => {
        log.updateConfig({ ...log.config, "cleanup.policy": ["compact"] });
      }),
      ErrorCode.INVALID_RECORD,
    );
    strictEqual(
      await produceDuring(() => {
        const leadership = { ...partition.leadership, leaderEpoch: 2 };
        partition.update({ ...leadership, leaderId: -1 }, log);
      }),
      ErrorCode.NOT_LEADER_OR_FOLLOWER,
    );
    strictEqual(log.logEndOffset, 1);
  }));

Deno.test("LogAppendTime is the time of the append, also in a recompressed batch", () =>
  withBroker(ALWAYS, async ({ broker, client }) => {
    const config = {
      "message.timestamp.type": "LogAppendTime",
      "compression.type": "lz4",
    };
    await broker.createTopic("stamped", { config });
    const response = await produceOne(client, "stamped", batchOf(["a"]));
    const { records } = await fetchOne(client, "stamped", 11);
    deepStrictEqual(
      decodeBatch(records!).map(({ timestampMs }) => timestampMs),
      [response.logAppendTimeMs],
    );
  }));

Deno.test("a conversion is dropped if the leader epoch changes meanwhile", () =>
  withBroker(ALWAYS, async (scene) => {
    await produceOne(scene.client, "t", batchOf(["a"]));
    const queued = whenQueued(scene);
    const fetched = fetchOne(scene.client, "t", 3);
    await queued;
    beginLeaderEpoch(scene.broker, "t");
    strictEqual((await fetched).errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }));

Deno.test("a converted response is small, and no partition starves", () =>
  withBroker({}, async ({ broker, client }) => {
    const indexes = [0, 1, 2, 3, 4, 5];
    await broker.createTopic("wide", { partitionCount: indexes.length });
    for (const partition of indexes) {
      const batch = batchOf(["x".repeat(1_000_000)]);
      await produceOne(client, "wide", batch, { partition });
    }
    const served = new Set<number>();
    for (let round = 0; round < 60 && served.size < indexes.length; round++) {
      const partitions = await fetchAll(client, "wide", 2, indexes);
      deepStrictEqual(partitions.map((each) => each.partitionIndex), indexes);
      const filled = partitions.filter(({ records }) => records?.length);
      strictEqual(filled.length, 2);
      for (const { partitionIndex } of filled) served.add(partitionIndex);
    }
    strictEqual(served.size, indexes.length);
  }));

Deno.test("a broker stops cleanly with jobs in progress", () =>
  withBroker(ALWAYS, async (scene) => {
    const queued = whenQueued(scene);
    await sendProduce(scene.client, batchOf(["a"]));
    await queued;
  }));
