// Clients of any number and size against a small leader with a slow disk and a follower.
// Some freeze or disconnect in the middle of a request, and some never read their responses.

import { KIB, MIB } from "../../platform/base/units.ts";
import { sleep } from "../../platform/host/host.ts";
import { sizeClass } from "../../platform/rpc/buffer_pool.ts";
import { encodeRequestFrame } from "../../platform/wire/kafka/frames.ts";
import {
  fetchRequest,
  fetchResponse,
} from "../../platform/wire/kafka/messages/fetch.ts";
import type { InferInput } from "../../platform/wire/kafka/schema.ts";
import {
  batchOf,
  PRODUCE,
  type TestClient,
} from "../fixtures/broker_fixture.ts";
import { type BrokerWorld, withBrokers } from "../fixtures/broker_world.ts";
import type { SimRandom } from "../sim/random.ts";
import { check, type Scenario } from "./scenario.ts";

/** The smallest buffer. A small response takes one without waiting. */
const RESPONSE_BYTES = 4 * KIB;
const REQUEST_COUNT = 2;

export const memoryScenario: Scenario = {
  name: "memory",
  shows:
    "clients never push a broker past its memory budget, and those that keep up get no error",
  run: ({ seed, random, logger }) => {
    const budgetBytes = random.pick([128 * KIB, 512 * KIB, 2 * MIB]);
    const [clientCount, batchBytes] = random.pick([[200, 60 * KIB], [
      60,
      250 * KIB,
    ], [20, 1000 * KIB]]);
    logger(
      `${clientCount} clients, batches up to ${batchBytes} bytes, a budget of ${budgetBytes}`,
    );
    const load = { budgetBytes, clientCount, batchBytes };
    return withBrokers(2, (world) => runLoad(world, random, load), {
      seed,
      overridesOf: () => ({
        "memory.limit.bytes": 200 * MIB,
        "queued.max.request.bytes": budgetBytes,
        "log.retention.ms": -1,
      }),
    });
  },
};

async function runLoad(
  world: BrokerWorld,
  random: SimRandom,
  { budgetBytes, clientCount, batchBytes }: Record<
    "budgetBytes" | "clientCount" | "batchBytes",
    number
  >,
): Promise<void> {
  const { host } = world.zk;
  const leader = world.broker(1);
  const { cluster, logDirs, budgets, monitoring: { parts } } = leader.broker;
  await cluster.createTopic({ name: "t", assignments: new Map([[0, [1, 2]]]) });
  await world.untilAll(({ broker }) => Boolean(broker.logDirs.log("t", 0)));
  const log = logDirs.log("t", 0)!;
  const { writers } = world.machines[0].disk;
  if (writers) writers.delayMs = [0, random.pick([1, 300])];

  let storedCount = 0;
  const frameOf = (acks: number) =>
    produceFrame(acks, random.between(batchBytes / 4, batchBytes));
  const produce = (acks: number) => async (client: TestClient) => {
    for (let i = 0; i < REQUEST_COUNT; i++) {
      await client.io.write(frameOf(acks));
    }
    storedCount += REQUEST_COUNT;
    for (let i = 0; i < REQUEST_COUNT && acks !== 0; i++) {
      const { responses } = await client.respond(PRODUCE[1], 9, 0);
      const [{ errorCode }] = responses[0].partitionResponses;
      check(errorCode === 0, `A producer got error ${errorCode}`);
    }
  };
  const consume = (isFrozen: boolean) => async (client: TestClient) => {
    for (let i = 0; i < REQUEST_COUNT; i++) {
      await client.send(fetchRequest, 11, fetchOf("t", 0));
    }
    for (let id = 1; id <= REQUEST_COUNT && !isFrozen; id++) {
      const { responses } = await client.respond(fetchResponse, 11, id);
      check(responses[0].partitions[0].records?.length, "A fetch was empty");
    }
  };
  const stopHalfway = async ({ io }: TestClient) => {
    const frame = frameOf(1);
    await io.write(frame.subarray(0, random.below(frame.length)));
    if (random.chance(0.5)) io.close();
  };
  const kinds = [
    produce(-1),
    produce(1),
    produce(0),
    consume(false),
    consume(true),
    stopHalfway,
  ];

  // Each budget has its overdraft, and the follower's response never waits.
  const responseMaxBytes = sizeClass(
    Math.max(batchBytes, budgetBytes / 4, 64 * KIB) + RESPONSE_BYTES,
  );
  const bufferedMaxBytes = 2 * budgetBytes + sizeClass(batchBytes) +
    2 * responseMaxBytes + clientCount * REQUEST_COUNT * RESPONSE_BYTES;
  const queuedMaxBytes = budgets.queuedWriteBytes + sizeClass(batchBytes);
  let isRunning = true;
  const watch = async () => {
    while (isRunning) {
      const [buffered, queued] = [
        parts.memory().bufferedBytes,
        log.writer?.queuedBytes ?? 0,
      ];
      check(
        buffered <= bufferedMaxBytes,
        `${buffered} bytes are buffered, not ${bufferedMaxBytes}`,
      );
      check(queued <= queuedMaxBytes, `${queued} bytes wait for the disk`);
      const [{ isr }] = cluster.image.topics.get("t")!.partitions;
      check(isr.length === 2, "The follower has left the ISR");
      await sleep(host.clock, 10);
    }
  };
  const clients = await Promise.all(
    Array.from({ length: clientCount }, () => leader.connect()),
  );
  const run = async () => {
    await produce(-1)(clients[0]);
    await Promise.all(clients.map((client) => random.pick(kinds)(client)));
    while (log.highWatermark < storedCount) await sleep(host.clock, 100);
    check(log.highWatermark === storedCount, "A partial request was stored");
  };
  await Promise.all([watch(), run().finally(() => isRunning = false)]);
  for (const { io } of clients) io.close();
  await checkMemoryIsReturned(world);
}

/** Once its clients have disconnected, and its follower is cut off too, broker 1 must hold nothing. */
export async function checkMemoryIsReturned(world: BrokerWorld): Promise<void> {
  const { clock } = world.zk.host;
  const { parts } = world.broker(1).broker.monitoring;
  const memory = parts.memory();
  const deadlineMs = clock.monotonicMs() + 30_000;
  for (;;) {
    const { bufferedBytes, setAsideBytes, waiting: { sizeBytes } } = memory;
    if (bufferedBytes + setAsideBytes + sizeBytes === 0) return;
    check(
      clock.monotonicMs() < deadlineMs,
      `${bufferedBytes} bytes are still buffered, ${setAsideBytes} set aside, and ${sizeBytes} waiting`,
    );
    for (const each of parts.connections()) {
      if (each.role === "node") each.close();
    }
    await sleep(clock, 1);
  }
}

export function fetchOf(
  topic: string,
  fetchOffset: number,
): InferInput<typeof fetchRequest> {
  return {
    replicaId: -1,
    maxWaitMs: 5000,
    minBytes: 1,
    maxBytes: 50 * MIB,
    topics: [{
      topic,
      partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 50 * MIB }],
    }],
  };
}

export function produceFrame(
  acks: number,
  sizeBytes: number,
  name = "t",
): Uint8Array {
  const records = batchOf(["x".repeat(sizeBytes)]);
  return encodeRequestFrame(PRODUCE[0], {
    version: 9,
    correlationId: 0,
    clientId: "producer",
    body: {
      acks,
      timeoutMs: 30_000,
      topicData: [{ name, partitionData: [{ index: 0, records }] }],
    },
  });
}
