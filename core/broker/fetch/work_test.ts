// How much work a produce request and a fetch cause, in reads, waiters and wake-ups.

import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { PartitionLog } from "../../log/partition_log.ts";
import { DirectoryWriter } from "../../log/writer/directory_writer.ts";
import { sleep } from "../../platform/host/host.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  fetchRequest,
  fetchResponse,
} from "../../platform/wire/kafka/messages/fetch.ts";
import { FollowerReads } from "../../replication/replicas/leader/follower_reads.ts";
import { Purgatory } from "../../replication/replicas/purgatory.ts";
import {
  batchOf,
  PRODUCE,
  produceOne,
  TestBroker,
  type TestClient,
} from "../../testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../testing/fixtures/broker_world.ts";
import { replace } from "../../testing/scenarios/safeguards.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import { RECHECK_MS } from "../common/consumer_session.ts";

const PARTITIONS = Array.from({ length: 20 }, (_, index) => index);
const TIMEOUT_MS = 4321;

/** Counts the work of all brokers while `run` is in progress. */
async function workOf(run: () => Promise<unknown>) {
  const work = {
    reads: 0,
    emptyReads: 0,
    produceWaiters: 0,
    followerResponses: 0,
    blockingWrites: 0,
  };
  const undos = [
    replace(
      PartitionLog,
      "read",
      (read) =>
        function (this: PartitionLog, offset, options) {
          const found = read.call(this, offset, options);
          work[found.source.sizeBytes > 0 ? "reads" : "emptyReads"]++;
          return found;
        },
    ),
    replace(
      Purgatory,
      "add",
      (add) =>
        function (this: Purgatory, waiter, lists, delayMs) {
          if (delayMs === TIMEOUT_MS) work.produceWaiters++;
          return add.call(this, waiter, lists, delayMs);
        },
    ),
    replace(
      FollowerReads,
      "onResponse",
      (onResponse) =>
        function (this: FollowerReads, open) {
          work.followerResponses++;
          onResponse.call(this, open);
        },
    ),
    replace(
      DirectoryWriter,
      "run",
      (runCall) =>
        function (this: DirectoryWriter, queued) {
          if (queued.call.kind === "write") work.blockingWrites++;
          runCall.call(this, queued);
        },
    ),
  ];
  try {
    await run();
  } finally {
    for (const undo of undos) undo();
  }
  return work;
}

/** @returns The error code of each partition. */
async function produceToAll(client: TestClient): Promise<number[]> {
  const { responses } = await client.call(PRODUCE, 9, {
    acks: -1,
    timeoutMs: TIMEOUT_MS,
    topicData: [{
      name: "t",
      partitionData: PARTITIONS.map((index) => ({
        index,
        records: batchOf(["v"]),
      })),
    }],
  });
  return responses[0].partitionResponses.map(({ errorCode }) => errorCode);
}

/** Broker 1 leads all partitions of `t`, and each has a record. */
function withReplicas(
  replicasOf: (partition: number) => number[],
  test: (world: BrokerWorld, client: TestClient) => Promise<void>,
): Promise<void> {
  return withBrokers(3, async (world) => {
    await world.broker(1).broker.cluster.createTopic({
      name: "t",
      assignments: new Map(PARTITIONS.map((each) => [each, replicasOf(each)])),
    });
    await sleep(world.zk.host.clock, 2000);
    const client = await world.broker(1).connect();
    await produceToAll(client);
    await test(world, client);
  });
}

Deno.test("a replicated request costs one waiter, one response per follower and no empty read", () =>
  withReplicas(() => [1, 2, 3], async (world, client) => {
    deepStrictEqual(await workOf(() => produceToAll(client)), {
      reads: 2 * PARTITIONS.length,
      emptyReads: 0,
      produceWaiters: 1,
      followerResponses: 2,
      blockingWrites: 0,
    });
    const one = await workOf(() => produceOne(client, "t", batchOf(["v"])));
    deepStrictEqual([one.reads, one.emptyReads], [2, 0]);
    // The followers learn the high watermarks without a read.
    const idle = await workOf(() => sleep(world.zk.host.clock, 1000));
    deepStrictEqual([idle.reads, idle.emptyReads], [0, 0]);
    deepStrictEqual(
      PARTITIONS.map((each) =>
        world.broker(2).broker.logDirs.log("t", each)!.highWatermark
      ),
      PARTITIONS.map((each) => each === 0 ? 3 : 2),
    );
  }));

Deno.test("a request that times out fails only the partitions that are not replicated", () =>
  withReplicas((each) => [1, 2 + each % 2], async (world, client) => {
    const writers = world.machines[2].disk.writers!;
    writers.hungPath = "/";
    const { NONE, REQUEST_TIMED_OUT } = ErrorCode;
    deepStrictEqual(
      await produceToAll(client),
      PARTITIONS.map((each) => each % 2 === 0 ? NONE : REQUEST_TIMED_OUT),
    );
    writers.resume();
  }));

interface SessionScene {
  readonly sim: SimHost;
  readonly broker: TestBroker;
  readonly producer: TestClient;
  /** Sends the next fetch. @returns Partition, error code, log start offset and whether it has records. */
  fetch(
    offsets: Record<number, number>,
    maxWaitMs?: number,
  ): Promise<[number, number, number, boolean][]>;
}

/** A consumer's session is at the end of all partitions of `t`, each with one record. */
function withSession(test: (scene: SessionScene) => Promise<void>) {
  const sim = simHost(1);
  return sim.run(async () => {
    const broker = await TestBroker.start(sim.host);
    await broker.createTopic("t", { partitionCount: PARTITIONS.length });
    const [producer, client] = [await broker.connect(), await broker.connect()];
    await produceToAll(producer);
    let [sessionId, sessionEpoch] = [0, 0];
    const fetch: SessionScene["fetch"] = async (offsets, maxWaitMs = 0) => {
      const partitions = Object.entries(offsets).map(([key, fetchOffset]) => ({
        partition: Number(key),
        fetchOffset,
        partitionMaxBytes: 1000,
      }));
      const response = await client.call([fetchRequest, fetchResponse], 12, {
        maxWaitMs,
        minBytes: 1,
        sessionId,
        sessionEpoch: sessionEpoch++,
        topics: [{ topic: "t", partitions }],
      });
      sessionId = response.sessionId;
      return (response.responses[0]?.partitions ?? []).map((each) => [
        each.partitionIndex,
        each.errorCode,
        each.logStartOffset,
        each.records!.length > 0,
      ]);
    };
    await fetch({ ...PARTITIONS.map(() => 1) });
    await test({ sim, broker, producer, fetch });
    await broker.stop();
  });
}

Deno.test("a consumer's session reads only the partition that has changed", () =>
  withSession(async ({ sim, producer, fetch }) => {
    const work = await workOf(async () => {
      for (let offset = 1; offset <= 3; offset++) {
        const fetched = fetch({ 7: offset }, 10_000);
        await sleep(sim.host.clock, 10);
        await produceOne(producer, "t", batchOf(["v"]), { partition: 7 });
        deepStrictEqual(await fetched, [[7, 0, 0, true]]);
      }
    });
    deepStrictEqual([work.reads, work.emptyReads], [3, 0]);
  }));

Deno.test("an idle partition of a session is read again after a seek, a change or some time", () =>
  withSession(async ({ sim, broker: { broker }, producer, fetch }) => {
    deepStrictEqual(await fetch({ 1: 0 }), [[1, 0, 0, true]]);
    deepStrictEqual(await fetch({}), [[1, 0, 0, true]], "it has not moved on");
    deepStrictEqual(await fetch({ 1: 1 }), []);
    await produceOne(producer, "t", batchOf(["v"]), { partition: 2 });
    deepStrictEqual(await fetch({ 2: 1 }), [[2, 0, 0, true]]);
    broker.partitions.get("t", 3).deleteRecordsBefore(1);
    deepStrictEqual(await fetch({ 2: 2 }), [[3, 0, 1, false]]);
    // Retention notifies no partition.
    broker.logDirs.log("t", 4)!.deleteRecordsBefore(1);
    await sleep(sim.host.clock, RECHECK_MS);
    deepStrictEqual(await fetch({}), [[4, 0, 1, false]]);
    deepStrictEqual(await fetch({ 5: 9 }), [
      [5, ErrorCode.OFFSET_OUT_OF_RANGE, -1, false],
    ]);
  }));

Deno.test("the main thread does not wait for the writes of an index", () =>
  withSession(async ({ broker: { broker }, producer }) => {
    const { blockingWrites } = await workOf(async () => {
      for (let count = 0; count < 70; count++) {
        await produceOne(producer, "t", batchOf(["v".repeat(5000)]));
      }
    });
    const { offsetIndex } = broker.logDirs.log("t", 0)!.segments.active;
    strictEqual(offsetIndex.writtenCount, 64);
    strictEqual(blockingWrites, 0);
  }));
