// A whole broker that crashes repeatedly under an idempotent producer that retries
// forever: power failures during disk calls, kills, failing calls, broken connections and
// blocked links. Then all faults end, and a consumer reads everything.
//
//   acknowledged → read once, at the acknowledged offset
//   read         → was sent, in the order in which it was sent
//   created      → a topic whose creation was acknowledged exists

import { type Consumer, createConsumer } from "../../client/consumer.ts";
import { createProducer, type Producer } from "../../client/producer.ts";
import { sleep } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  type BrokerStage,
  BrokerSupervisor,
  within,
} from "./broker_restarts.ts";
import { simHost } from "../sim/host.ts";
import { BUSY_THREADS } from "../sim/threads.ts";
import { SimLoop } from "../sim/loop.ts";
import { SimNet } from "../sim/net.ts";
import { SimRandom } from "../sim/random.ts";
import { check, type Scenario } from "./scenario.ts";

const TOPIC = "t";
const PARTITION_COUNT = 2;
const RECORD_COUNT = 400;
const TROUBLE_COUNT = 12;
/** The limit on virtual time for the whole run. */
const LIMIT_MS = 3_600_000;
const BROKER = {
  "log.segment.bytes": 3000,
  "auto.create.topics.enable": "false",
};

/** Errors that a correct producer may report when it gives up. */
const ALLOWED_ERRORS = new Set([
  "REQUEST_TIMED_OUT",
  "NETWORK_EXCEPTION",
  "KAFKA_STORAGE_ERROR",
  "NOT_LEADER_OR_FOLLOWER",
]);

export const brokerScenario: Scenario = {
  name: "broker",
  shows: "what a flushing broker acknowledged is read once, in order, in place",
  async run(run) {
    const { seed, random } = run;
    const loop = new SimLoop();
    const net = new SimNet(loop, new SimRandom(seed + 1));
    const server = simHost(seed, {
      name: "broker",
      threads: BUSY_THREADS,
      loop,
      net,
      disk: {
        syncDelayMs: random.pick([[0.1, 3], [0.1, 40]]),
      },
    });
    const client = simHost(seed + 2, { name: "client", loop, net });
    await client.run(() => story({ ...run, server, client, net }), {
      limitMs: LIMIT_MS,
    });
  },
};

/** The values sent to one partition, and their results. */
class History {
  /** Values, in the order in which they were sent. */
  readonly sent: string[] = [];
  readonly offsetByValue = new Map<string, number>();
}

async function story(stage: BrokerStage): Promise<void> {
  const supervisor = new BrokerSupervisor(stage, BROKER);
  await supervisor.begin((broker) =>
    broker.createTopic(TOPIC, { partitionCount: PARTITION_COUNT })
  );
  const histories = Array.from(
    { length: PARTITION_COUNT },
    () => new History(),
  );
  const producer = createProducer(stage.client.host, {
    "bootstrap.servers": "broker:9092",
    "acks": "all",
    "enable.idempotence": "true",
    "linger.ms": String(stage.random.pick([0, 5, 50])),
    "batch.size": String(stage.random.pick([100, 1000, 16384])),
    "request.timeout.ms": "3000",
    "delivery.timeout.ms": "1200000",
    "max.block.ms": "1200000",
    "compression.type": stage.random.pick(["none", "gzip", "lz4", "zstd"]),
    "reconnect.backoff.max.ms": "500",
  });
  await Promise.all([
    produce(stage, producer, histories),
    supervisor.makeTrouble(TROUBLE_COUNT),
  ]);
  if (supervisor.failure !== null) throw supervisor.failure;
  stage.logger(`healed at ${Math.round(stage.client.loop.nowMs)} ms`);
  await within(stage, producer.flush(), "the producer has records left");
  await producer.close();
  await within(stage, checkAll(stage, histories), "not all could be read");
  await supervisor.end();
}

async function produce(
  { client, random, logger }: BrokerStage,
  producer: Producer,
  histories: readonly History[],
): Promise<void> {
  for (let i = 0; i < RECORD_COUNT; i++) {
    const partition = random.below(PARTITION_COUNT);
    const history = histories[partition];
    const value = `v${i}`;
    history.sent.push(value);
    producer.send({ topic: TOPIC, partition, value }).then(
      ({ offset }) => history.offsetByValue.set(value, offset),
      (error) => {
        logger(`${value} of ${partition} failed: ${message(error)}`);
        const name = error instanceof KafkaError ? error.errorName : "";
        if (!ALLOWED_ERRORS.has(name)) throw error;
      },
    );
    await sleep(client.host.clock, random.between(0, 150));
  }
}

async function checkAll(
  { client, logger }: BrokerStage,
  histories: readonly History[],
): Promise<void> {
  const consumer = createConsumer(client.host, {
    "bootstrap.servers": "broker:9092",
    "auto.offset.reset": "earliest",
    "check.crcs": "true",
  });
  for (const [partition, history] of histories.entries()) {
    consumer.assign([{ topic: TOPIC, partition }]);
    consumer.seekToBeginning();
    const end = await endOf(consumer, partition);
    const values: string[] = [];
    while (values.length < end) {
      for (const { records } of await consumer.poll(1000)) {
        for (const { offset, value } of records) {
          check(offset === values.length, `Offset ${offset} after a gap`);
          values.push(new TextDecoder().decode(value!));
        }
      }
    }
    logger(
      `partition ${partition}: ${history.sent.length} sent, ${history.offsetByValue.size} acknowledged, ${values.length} read`,
    );
    checkPartition(partition, values, history);
  }
  await consumer.close();
}

async function endOf(consumer: Consumer, partition: number): Promise<number> {
  const [{ value, error }] = await consumer.endOffsets([
    { topic: TOPIC, partition },
  ]);
  check(value !== null, `Partition ${partition} has no end: ${error}`);
  return value.offset;
}

function checkPartition(
  partition: number,
  values: readonly string[],
  { sent, offsetByValue }: History,
): void {
  for (const [value, offset] of offsetByValue) {
    check(
      values[offset] === value,
      `${value} was acknowledged at ${offset} of partition ${partition}, where ${
        values[offset]
      } is`,
    );
  }
  // Values must be in send order, which also rules out duplicates and invented values.
  let next = 0;
  for (const [offset, value] of values.entries()) {
    const index = sent.indexOf(value, next);
    check(
      index !== -1,
      `${value} at ${offset} of partition ${partition} is a duplicate, out of order, or was never sent`,
    );
    next = index + 1;
  }
}

function message(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
