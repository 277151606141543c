// `kq capture` beside Debezium on Kafka Connect, both exactly once, with one PostgreSQL and one broker.
//
// Each round copies a new table, and then reads a backlog of updates in transactions of 100 rows. A rate
// counts from the first record in the topic until the last one is committed, so no start counts. Connect's
// worker stays up, with a heap of 512 MB, and its best round counts. kq starts for each step, and its
// median counts. `--large` measures instead the peak memory for a table and a transaction of ten million rows.
//
// usage: scripts/bench capture [--quick] [--large] [KQ]

import { createAdmin } from "../../core/client/admin.ts";
import { createConsumer } from "../../core/client/consumer.ts";
import { spansOf } from "../../core/client/topic_lookups.ts";
import { decodeUtf8 } from "../../core/platform/base/bytes.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { pause, waitUntil } from "../../core/testing/wait_until.ts";
import { freePort } from "../harness/brokers/single_broker.ts";
import { CaptureSite, PASSWORD } from "../harness/capture_site.ts";
import { connectClassPath } from "../harness/java/apache_kafka.ts";
import {
  callConnector,
  connectorConfig,
  startWorker,
} from "../harness/java/debezium.ts";
import { memoryMb } from "../harness/probe.ts";
import type { ManagedProcess } from "../harness/process.ts";

const isQuick = Deno.args.includes("--quick");
const ROW_COUNT = isQuick ? 30_000 : 200_000;
const ROUND_COUNT = isQuick ? 1 : 4;
Deno.env.set(
  "KQ",
  Deno.args.find((word) => !word.startsWith("--")) ?? "dist/kq",
);

await using site = new CaptureSite();
await site.start("latest", [
  "max_replication_slots=20",
  "max_wal_size=4GB",
  "autovacuum=off",
]);
const client = { "bootstrap.servers": site.bootstrap },
  admin = createAdmin(denoHost(), client);

function createTable(name: string, rowCount: number): Promise<string> {
  return site.sql(`
    create table ${name} (id int8 primary key, customer text, amount numeric(10,2), is_paid bool, note text, time timestamptz);
    insert into ${name} select n, 'customer ' || n % 1000, n % 10000 / 100.0, n % 2 = 0, md5(n::text), clock_timestamp()
      from generate_series(1, ${rowCount}) n`);
}

async function endOf(
  topic: string,
  level: "read_committed" | "read_uncommitted",
): Promise<number> {
  return (await spansOf(admin, [{ topic, partition: 0 }], level))[0].end;
}

/** Records/s of the next `count` records. */
async function rateOf(
  topic: string,
  count: number,
  start: () => unknown,
): Promise<number> {
  const from = await endOf(topic, "read_uncommitted"),
    wait = { intervalMs: 25, timeoutMs: 1_800_000 };
  await start();
  await waitUntil(
    async () => await endOf(topic, "read_uncommitted") > from,
    topic,
    wait,
  );
  const startMs = performance.now();
  await waitUntil(
    async () => await endOf(topic, "read_committed") >= from + count,
    topic,
    wait,
  );
  return Math.round(1000 * count / (performance.now() - startMs));
}

async function runKq(
  table: string,
  format: string,
  count: number,
): Promise<{ rate: number; peakMb: number }> {
  const topic = format === "rows"
    ? `${format}.${table}`
    : `${format}.public.${table}`;
  await site.must(
    `topic create ${topic} --if-not-exists -c cleanup.policy=${
      format === "rows" ? "compact" : "delete"
    }`,
  );
  let process!: ManagedProcess;
  const line =
    `capture URL --table ${table} --name ${format}_${table} --topic-prefix ${format} --format ${format}`;
  const rate = await rateOf(topic, count, () => process = site.spawn(line));
  const peakMb = Math.round(memoryMb(process.pid, "VmHWM"));
  await process.end("SIGTERM");
  return { rate, peakMb };
}

async function compare(): Promise<void> {
  const restPort = freePort(), classPath = (await connectClassPath())!;
  const worker = startWorker({
    classPath,
    work: site.work,
    bootstrap: site.bootstrap,
    restPort,
    jvmFlags: [],
  });
  site.processes.push(worker);
  const call = (method: string, path: string, body?: object) =>
    callConnector(worker, restPort, method, path, body);
  const rows: Record<string, string | number>[] = [];
  for (let round = 0; round < ROUND_COUNT; round++) {
    const table = `t${round}`, topic = `connect.public.${table}`;
    await createTable(table, ROW_COUNT);
    await site.must(`topic create ${topic}`);
    const measure = async (
      step: string,
      start: () => Promise<void>,
    ): Promise<void> => {
      const rate = await rateOf(topic, ROW_COUNT, start);
      // It has to store the end of its snapshot.
      await pause(1000);
      await call("PUT", `${table}/stop`);
      rows.push({
        step,
        round,
        program: "Debezium",
        rate,
        peakMb: Math.round(memoryMb(worker.pid, "VmHWM")),
      });
      for (const format of ["debezium", "rows"]) {
        rows.push({
          step,
          round,
          program: `kq --format ${format}`,
          ...await runKq(table, format, ROW_COUNT),
        });
      }
    };
    await measure("copy", () =>
      call("PUT", `${table}/config`, {
        ...connectorConfig(site.postgresPort, "connect"),
        "database.user": "kq",
        "database.password": PASSWORD,
        "database.sslmode": "require",
        "table.include.list": `public.${table}`,
        "publication.autocreate.mode": "filtered",
        "publication.name": table,
        "slot.name": table,
      }));
    await site.postgres.sql(`do $$ begin for n in 0..${ROW_COUNT / 100 - 1} loop
      set local synchronous_commit = off; update ${table} set is_paid = not is_paid where id between n * 100 + 1 and n * 100 + 100; commit;
    end loop; end $$`);
    await measure("backlog", () => call("PUT", `${table}/resume`));
  }
  await worker.end("SIGKILL");
  console.table(
    rows.toSorted((a, b) =>
      `${b.step}${b.program}`.localeCompare(`${a.step}${a.program}`)
    ),
  );
}

/** From just before a commit until a `read_committed` consumer has the change, at 100 changes/s. */
async function measureLatency(): Promise<void> {
  const count = isQuick ? 200 : 1500, delaysMs: number[] = [];
  await site.sql("create table ticks (id int primary key, ms float8)");
  const process = site.spawn("capture URL --table ticks --name ticks", "ticks");
  await waitUntil(() => site.log("ticks").includes("Following"), "the capture");
  const consumer = createConsumer(denoHost(), {
    ...client,
    "isolation.level": "read_committed",
    "auto.offset.reset": "earliest",
  });
  consumer.assign([{ topic: "ticks", partition: 0 }]);
  const writing = site.postgres.sql(
    `do $$ declare start timestamptz = clock_timestamp(); begin for n in 1..${count} loop
    perform pg_sleep_until(start + n * interval '10 ms');
    insert into ticks values (n, extract(epoch from clock_timestamp()) * 1000); commit; end loop; end $$`,
  );
  while (delaysMs.length < count) {
    for (const { records } of await consumer.poll(1000)) {
      for (const { value } of records) {
        delaysMs.push(
          Math.round(Date.now() - JSON.parse(decodeUtf8(value!)).ms),
        );
      }
    }
  }
  await Promise.all([writing, consumer.close(), process.end("SIGTERM")]);
  delaysMs.sort((a, b) => a - b);
  console.log(
    `latency, ms: median ${delaysMs[count / 2]}, 99th percentile ${
      delaysMs[0.99 * count]
    }, maximum ${delaysMs.at(-1)}`,
  );
}

async function measureLarge(): Promise<void> {
  for (const count of isQuick ? [100_000] : [1_000_000, 10_000_000]) {
    const table = `large${count}`;
    await site.sql(
      `create table ${table} (id int8 primary key, n int); insert into ${table} select generate_series(1, ${count}), 0`,
    );
    console.log(`a table of ${count} rows:`, await runKq(table, "rows", count));
    await site.sql(
      `insert into ${table} select generate_series(${count + 1}, ${
        2 * count
      }), 1`,
    );
    console.log(
      `a transaction of ${count} rows:`,
      await runKq(table, "rows", count),
    );
    await site.must(`capture remove URL --name rows_${table} --yes`);
  }
}

try {
  if (Deno.args.includes("--large")) await measureLarge();
  else await compare().then(measureLatency);
  site.hasPassed = true;
} finally {
  admin.close();
}
