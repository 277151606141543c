// Key lookups in a large table of a SQL server: see scripts/bench.
//
// A persistent query sums orders with random keys. The first lookup then builds the server's copy
// of the table, while the query keeps running. The second follows a kill -9 and a restart.
//
// short: KQ_BENCH_KEYS=100000 scripts/bench sql-tables

import { deepEqual } from "node:assert/strict";
import { sum } from "../../core/platform/base/sum.ts";
import { SimRandom } from "../../core/testing/sim/random.ts";
import { createProducer } from "../../library.ts";
import { startKq, stopCleanly } from "../harness/brokers/single_broker.ts";
import { cpuSeconds, memoryMb } from "../harness/probe.ts";
import { SqlProcess } from "../harness/sql_process.ts";
import {
  CONFIG,
  renewTopics,
  untilCommitted,
} from "./programs/streams_programs.ts";
import { kqRow, printTable, type Row } from "./report/table.ts";

const KEYS = Number(Deno.env.get("KQ_BENCH_KEYS") ?? 2_000_000);
const ADDRESS = CONFIG["bootstrap.servers"];

interface Cost {
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly writtenMb: number;
  readonly peakMb: number;
}

async function feed(): Promise<void> {
  await renewTopics("orders");
  const producer = createProducer({ ...CONFIG, "linger.ms": "20" });
  const random = new SimRandom(1);
  for (let n = 1; n <= KEYS; n++) {
    const key = n === KEYS
      ? "last"
      : `${Math.floor(random.next() * 2 ** 32).toString(16)}-${n}`;
    await producer.sendNoWait({ topic: "orders", key, value: "1" });
  }
  await producer.close();
}

async function lookUp({ client, pid }: SqlProcess): Promise<Cost> {
  const writtenMb = (): number =>
    Number(/wchar: (\d+)/.exec(Deno.readTextFileSync(`/proc/${pid}/io`))![1]) /
    1e6;
  const [startMs, cpuBefore, writtenBefore] = [
    performance.now(),
    cpuSeconds(pid),
    writtenMb(),
  ];
  deepEqual(await client.rows("SELECT * FROM totals WHERE id = 'last';"), [[
    "last",
    1,
  ]]);
  return {
    seconds: (performance.now() - startMs) / 1000,
    cpuSeconds: cpuSeconds(pid) - cpuBefore,
    writtenMb: writtenMb() - writtenBefore,
    peakMb: memoryMb(pid, "VmHWM"),
  };
}

async function measure(server: SqlProcess): Promise<Row[]> {
  await feed();
  await server.start();
  await server.client.run(
    `CREATE STREAM orders (id STRING KEY, cents INT) WITH (kafka_topic='orders', value_format='DELIMITED');
     CREATE TABLE totals AS SELECT id, SUM(cents) cents FROM orders GROUP BY id;`,
  );
  await untilCommitted("_confluent-ksql-default_query_CTAS_TOTALS_1", {
    orders: KEYS,
  });
  const queryMb = memoryMb(server.pid, "VmHWM");
  // Resets the peak to the current value.
  Deno.writeTextFileSync(`/proc/${server.pid}/clear_refs`, "5");
  const build = await lookUp(server);
  await server.kill();
  await server.start();
  const again = await lookUp(server);
  const tables = `${server.directory}/default_/tables`;
  const sizeMb = sum(
    [...Deno.readDirSync(tables)].filter(({ name }) => name.endsWith(".db"))
      .map(({ name }) => Deno.statSync(`${tables}/${name}`).size / 1e6),
  );
  return [
    kqRow("the persistent query: peak memory, MB", queryMb),
    kqRow(`the copy of ${KEYS} rows, MB`, sizeMb),
    kqRow("building it: s", build.seconds),
    kqRow("building it: CPU s", build.cpuSeconds),
    kqRow("building it: bytes written / size", build.writtenMb / sizeMb, 5),
    kqRow("building it: peak memory, MB", build.peakMb, 300),
    kqRow("first lookup after a restart: s", again.seconds, 5),
    kqRow("first lookup after a restart: CPU s", again.cpuSeconds),
  ];
}

const command = Deno.args[0] ?? "dist/kq";
Deno.env.set("KQ", command);
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
const broker = await startKq({
  command,
  port: Number(ADDRESS.split(":")[1]),
  directory: `${work}/kq`,
  settings: { "group.initial.rebalance.delay.ms": "0" },
});
const server = new SqlProcess(`${work}/sql`, ADDRESS, [
  "-c",
  "auto.offset.reset=earliest",
]);
try {
  printTable(await measure(server));
} finally {
  await server.kill();
  await stopCleanly(broker);
  await Deno.remove(work, { recursive: true });
}
