// A cluster that began with one broker gets two more, and then the first is permanently
// killed with kill -9. A transactional producer and a group member keep running: every
// committed record is read at least once, nothing else is read, and nothing is lost.
//
//   deno run -A scripts/kills/first_broker_kills.ts
//
// Exits with 1 if that does not hold, and keeps the files.
//
// usage: scripts/deno run -A scripts/kills/first_broker_kills.ts

import { type Admin, createAdmin } from "../../core/client/admin.ts";
import { createGroupConsumer } from "../../core/client/group_consumer.ts";
import { createProducer } from "../../core/client/producer.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { exchange } from "../../core/platform/rpc/exchange.ts";
import { waitUntil } from "../../core/testing/wait_until.ts";
import {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from "../../core/platform/wire/kafka/messages/alter_partition_reassignments.ts";
import { BrokerProcess } from "../harness/brokers/broker_process.ts";
import {
  DEFAULT_SETTINGS,
  ServerProcess,
} from "../harness/ensemble/ensemble_process.ts";
import { numberFlags } from "./flags.ts";

const flags = numberFlags(Deno.args, {
  /** Transactions before each change, and after the last. */
  transactions: 100,
  partitions: 3,
});
const TOPIC = "kept";
const ALL = [TOPIC, "__consumer_offsets", "__transaction_state"];
const LIMIT_MS = 120_000;
const WAIT = { timeoutMs: LIMIT_MS, intervalMs: 50 };
const MOVE = exchange(
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
);

const host = denoHost();
const work = await Deno.makeTempDir({ prefix: "kq-first-broker-kills-" });
const startMs = performance.now();
const committed = new Set<string>();
const read = new Set<string>();
let transactionCount = 0;
let longestMs = 0;
let isOver = false;
let isWritten = false;

function say(line: string): void {
  const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
  console.log(`${seconds.padStart(6)} s  ${line}`);
}

/** Every fifth transaction is aborted. */
async function write(client: { readonly [key: string]: string }) {
  const producer = createProducer(host, { ...client, "transactional.id": "x" });
  await producer.initTransactions();
  while (!isOver) {
    const beganMs = performance.now();
    const isAborted = transactionCount % 5 === 4;
    producer.beginTransaction();
    const values: string[] = [];
    for (let partition = 0; partition < flags.partitions; partition++) {
      const value = `${transactionCount}/${partition}`;
      producer.sendNoWait({ topic: TOPIC, partition, value });
      values.push(value);
    }
    await producer.flush();
    if (isAborted) await producer.abortTransaction();
    else {
      await producer.commitTransaction();
      for (const value of values) committed.add(value);
    }
    transactionCount += 1;
    longestMs = Math.max(longestMs, performance.now() - beganMs);
  }
  await producer.close();
  isWritten = true;
}

async function readAll(client: { readonly [key: string]: string }) {
  const consumer = createGroupConsumer(host, {
    ...client,
    "group.id": "readers",
    "isolation.level": "read_committed",
    "auto.offset.reset": "earliest",
  });
  consumer.subscribe([TOPIC]);
  while (!isWritten || read.size < committed.size) {
    for (const { records } of await consumer.poll(500)) {
      for (const { value } of records) {
        read.add(new TextDecoder().decode(value!));
      }
    }
    await consumer.commitSync();
  }
  await consumer.close();
}

/** Lets clients work for a while, and reports how long the longest transaction took. */
async function goOn(what: string): Promise<void> {
  longestMs = 0;
  const from = transactionCount;
  const isDone = () => transactionCount >= from + flags.transactions;
  await waitUntil(isDone, `${flags.transactions} transactions ${what}`, WAIT);
  say(`${what}: the longest transaction took ${Math.round(longestMs)} ms`);
}

async function raise(admin: Admin): Promise<void> {
  const partitions = Array.from(
    { length: flags.partitions },
    (_, partitionIndex) => ({ partitionIndex, replicas: [1, 2, 3] }),
  );
  const response = await admin.cluster.callController(MOVE, {
    topics: [{ name: TOPIC, partitions }],
  }, {
    deadlineMs: admin.cluster.deadline(),
    errorCodes: ({ errorCode }) => [errorCode],
  });
  const rejected = response.responses[0].partitions.find((each) =>
    each.errorCode !== 0
  );
  if (rejected !== undefined) throw new Error(`${rejected.errorMessage}`);
}

async function isWhole(admin: Admin): Promise<boolean> {
  const described = await admin.describeTopics(ALL);
  return described.every(({ partitions }) =>
    partitions.every(({ isr }) => isr.length === 3)
  );
}

const coordinator = new ServerProcess(1, "kq", `${work}/coordinator`, "");
coordinator.configure(DEFAULT_SETTINGS, []);
coordinator.spawn();
const brokers = [1, 2, 3].map((id) => {
  Deno.mkdirSync(`${work}/${id}`);
  return new BrokerProcess(`${work}/${id}`, [
    `broker.id=${id}`,
    `zookeeper.connect=127.0.0.1:${coordinator.clientPort}`,
    "zookeeper.session.timeout.ms=6000",
    "group.initial.rebalance.delay.ms=0",
  ]);
});
const client = {
  "bootstrap.servers": brokers.map(({ address }) => address).join(","),
};
let isKept = true;
try {
  await coordinator.untilServes(LIMIT_MS);
  await brokers[0].start();
  const admin = createAdmin(host, client);
  const { partitions: partitionCount } = flags;
  const [{ error }] = await admin.createTopics([
    { name: TOPIC, partitionCount, replicationFactor: 1 },
  ]);
  if (error !== null) throw error;
  const working = Promise.all([write(client), readAll(client)]);
  working.catch(() => {});
  await Promise.race([working, goOn("with one broker")]);
  await brokers[1].start();
  await brokers[2].start();
  await waitUntil(
    async () => (await admin.describeCluster()).nodes.length === 3,
    "three brokers",
    WAIT,
  );
  await raise(admin);
  await Promise.race([working, goOn("while replicas are made")]);
  await waitUntil(() => isWhole(admin), "third replica of everything", WAIT);
  say(`3 replicas of ${ALL.join(", ")}`);
  await brokers[0].end("SIGKILL");
  await Promise.race([working, goOn("after kill -9 of the first broker")]);
  isOver = true;
  await working;
  admin.close();
  const lost = [...committed.difference(read)];
  const tooMuch = [...read.difference(committed)];
  say(`${committed.size} records committed, ${read.size} read`);
  if (lost.length + tooMuch.length > 0) {
    throw new Error(`lost: ${lost}; read, though aborted: ${tooMuch}`);
  }
  isKept = false;
} finally {
  for (const broker of brokers) await broker.end("SIGKILL");
  await coordinator.end();
  if (isKept) console.log(`FAILED: files are in ${work}`);
}
await Deno.remove(work, { recursive: true });
console.log("ok");
