// Two instances of a stream application and two SQL servers of an earlier release run with
// default settings, while records flow. One after the other is stopped, and started with
// this build. Then one of each is killed with kill -9. No record may be lost or repeated.
//
// usage: scripts/deno run -A scripts/kills/application_upgrade.ts RELEASE
//
// RELEASE is a tag, a commit or an executable.

import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { pause, waitUntil } from "../../core/testing/wait_until.ts";
import { createAdmin, createConsumer, createProducer } from "../../library.ts";
import { BrokerProcess } from "../harness/brokers/broker_process.ts";
import { kqCommand } from "../harness/kq_process.ts";
import { ManagedProcess } from "../harness/process.ts";
import { SqlProcess } from "../harness/sql_process.ts";
import { releasedCommand } from "./released_command.ts";

const APPLICATION = fileURLToPath(
  new URL("./streams/upgraded_topology.ts", import.meta.url),
);
const PARTITIONS = 4;
const SHOP_COUNT = 7;
const STEP_RECORDS = 1000;
const STATEMENTS = `
  CREATE STREAM sales (n BIGINT, shop STRING) WITH (kafka_topic='sales', value_format='JSON');
  CREATE STREAM copied AS SELECT * FROM sales;
  SET 'auto.offset.reset'='earliest';
  CREATE TABLE totals AS SELECT shop, COUNT(*) AS sales, SUM(n) AS total FROM copied GROUP BY shop;`;

const [release] = Deno.args;
const work = await Deno.makeTempDir({ prefix: "kq-application-upgrade-" });
const released = [
  existsSync(release) ? release : await releasedCommand(release, work),
];
const broker = new BrokerProcess(work, ["group.initial.rebalance.delay.ms=0"]);
const config = { "bootstrap.servers": broker.address };
const servers = [0, 1].map((index) =>
  new SqlProcess(`${work}/server${index}`, broker.address)
);
const instances: ManagedProcess[] = [];
/** The application's output, by shop. */
const numbers = new Map<string, number[]>();
let sentCount = 0, startCount = 0;
let isLoading = true, isReading = true;

async function start(index: number, kq: readonly string[]): Promise<void> {
  const log = `${work}/instance${index}-${startCount++}.log`;
  const instance = instances[index] = new ManagedProcess([
    ...[...kq, "streams", "run", APPLICATION, "-b", broker.address],
    ...["--override", `state.dir=${work}/instance${index}`],
  ], { out: log, err: log });
  servers[index].kq = kq;
  await servers[index].start();
  await instance.waitUntilReady(
    "the application",
    () => Deno.readTextFileSync(log).includes("ready on"),
  );
}

async function stop(index: number, signal: Deno.Signal): Promise<void> {
  await Promise.all([
    instances[index]?.end(signal),
    servers[index].kill(signal),
  ]);
}

async function load(): Promise<void> {
  const producer = createProducer(config);
  while (isLoading) {
    await Promise.all(Array.from({ length: 10 }, () => {
      const n = sentCount++;
      return producer.send({
        topic: "sales",
        partition: n % PARTITIONS,
        value: JSON.stringify({ n, shop: `s${n % SHOP_COUNT}` }),
      });
    }));
    await pause(20);
  }
  await producer.close();
}

async function read(): Promise<void> {
  const consumer = createConsumer(config);
  consumer.assign(await consumer.partitionsFor("numbers"));
  consumer.seekToBeginning();
  while (isReading) {
    for (const { records } of await consumer.poll(200)) {
      for (const { key, value } of records) {
        if (!numbers.has(`${key}`)) numbers.set(`${key}`, []);
        numbers.get(`${key}`)!.push(Number(`${value}`));
      }
    }
  }
  consumer.close();
}

const numberedCount = (): number => [...numbers.values()].flat().length;

async function tableSum(column: string): Promise<number> {
  const rows = await servers[0].client.rows(`SELECT ${column} FROM totals;`);
  return rows.reduce((sum, [value]) => sum + (value as number), 0);
}

/** Waits until both have processed the records so far, and more while the load runs. */
async function catchUp(step: string): Promise<void> {
  const count = sentCount + (isLoading ? STEP_RECORDS : 0);
  await waitUntil(
    async () => numberedCount() >= count && await tableSum("sales") >= count,
    `${count} records ${step}; see ${work}`,
    { intervalMs: 500, timeoutMs: 120_000 },
  );
  console.log(`${count} records ${step}`);
}

let tasks: Promise<void>[] = [];
try {
  await broker.start();
  const admin = createAdmin(config);
  await admin.createTopics(
    ["sales", "numbers"].map((name) => ({ name, partitionCount: PARTITIONS })),
  );
  admin.close();
  for (const index of [0, 1]) await start(index, released);
  await servers[0].client.run(STATEMENTS);
  tasks = [load(), read()];
  await catchUp("on the release");
  for (const index of [0, 1]) {
    await stop(index, "SIGTERM");
    await start(index, kqCommand());
    await catchUp(`after upgrade ${index + 1}`);
  }
  await stop(1, "SIGKILL");
  await start(1, kqCommand());
  isLoading = false;
  await tasks[0];
  await catchUp("after a kill");
  // Repeated records would follow now.
  await pause(3000);
  strictEqual(numberedCount(), sentCount);
  for (const [shop, own] of numbers) {
    deepStrictEqual(own, own.map((_, index) => index + 1), shop);
  }
  strictEqual(await tableSum("sales"), sentCount);
  strictEqual(await tableSum("total"), sentCount * (sentCount - 1) / 2);
} finally {
  isLoading = isReading = false;
  await Promise.allSettled(tasks);
  for (const index of [0, 1]) await stop(index, "SIGKILL");
  await broker.end("SIGKILL");
}
await Deno.remove(work, { recursive: true });
console.log(`each of ${sentCount} records was counted once`);
