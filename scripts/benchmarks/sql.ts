// Large GROUP BY, ORDER BY and join queries over CSV files, beside DuckDB. Then SQL over JSON
// records of 150 bytes, beside DuckDB, a consumer in Python and a topology by hand. See scripts/bench.
// KQ_BENCH_SQL=files runs only the first part, which needs no broker.
//
// Times are those of whole commands, including startup and excluding the broker; each
// result is checked. Each figure is the median of its rounds.
//
// short: KQ_BENCH_ROUNDS=1 KQ_BENCH_RECORDS=100000 scripts/bench sql

import { groupOfQuery } from "../../core/processing/sql/server/world.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { SqlClient } from "../../core/testing/fixtures/sql_client.ts";
import { orderText } from "../../core/testing/fixtures/sql_orders.ts";
import { waitUntil } from "../../core/testing/wait_until.ts";
import { createProducer } from "../../library.ts";
import { startKq, stopCleanly } from "../harness/brokers/single_broker.ts";
import { cpuSeconds } from "../harness/probe.ts";
import { compareLargeQueries } from "./programs/sql_large.ts";
import { measure, other } from "./programs/sql_measure.ts";
import {
  CONFIG,
  kill,
  renewTopics,
  untilCommitted,
} from "./programs/streams_programs.ts";
import { middle, printTable, ROUNDS } from "./report/table.ts";

const COUNT = Number(Deno.env.get("KQ_BENCH_RECORDS") ?? 5_000_000);
/** For the persistent queries. */
const SOME_COUNT = COUNT / 5;
const BROKER = CONFIG["bootstrap.servers"];
const FILTER =
  "SELECT id, customer, amount * 2 AS twice FROM orders WHERE region = 'eu' AND amount > 50";

const kq = Deno.args[0] ?? "dist/kq";
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
const output = `${work}/output`;
const exported = `${work}/orders.ndjson`;

const grouping = (from: string) =>
  `SELECT region, COUNT(*) AS n, SUM(amount) AS total FROM ${from} GROUP BY region`;
const sql = (
  query: string,
) => [kq, "sql", query, "-b", BROKER, "--until-end", "-o", "csv"];

async function feed(topic: string, count: number): Promise<void> {
  const producer = createProducer({
    ...CONFIG,
    "linger.ms": "20",
    "batch.size": "65536",
  });
  for (let n = 0; n < count; n++) {
    await producer.sendNoWait({ topic, partition: 0, value: orderText(n) });
  }
  await producer.close();
}

async function compare(): Promise<void> {
  const wanted = `eu,${Math.ceil(COUNT / 3)},`;
  const rows = [
    [
      "`kq sql` over the topic",
      await measure(sql(grouping("orders")), output, wanted),
    ],
    [
      "a consumer in Python",
      await measure(other("consumer", BROKER, `${COUNT}`), output, wanted),
    ],
    [
      "the export, `kq consume`",
      await measure(
        [kq, "consume", "orders", "-b", BROKER, "--until-end"],
        exported,
      ),
    ],
    [
      "DuckDB over the export",
      await measure(
        other("duck", grouping(`'${exported}'`)),
        output,
        wanted,
      ),
    ],
    [
      "`kq sql` over the export",
      await measure(sql(grouping(`'${exported}'`)), output, wanted),
    ],
  ] as const;
  console.log(
    "| count and sum by region | s | cpu s | MB | s / those of `kq sql` |\n| --- | ---: | ---: | ---: | ---: |",
  );
  for (const [name, [seconds, cpu, mb]] of rows) {
    console.log(
      `| ${
        [
          name,
          seconds.toFixed(2),
          cpu.toFixed(2),
          mb.toFixed(0),
          (seconds / rows[0][1][0]).toFixed(2),
        ].join(" | ")
      } |`,
    );
  }
}

/** Records per CPU second of a program that maintains the sums. */
async function keptRate(
  args: string[],
  group: string,
  begin = async () => {},
): Promise<number> {
  const program = new Deno.Command(kq, {
    args: [...args, "-b", BROKER],
    stdout: "null",
    stderr: "null",
  }).spawn();
  try {
    await begin();
    await untilCommitted(group, {
      [`${group}-Aggregate-GroupBy-repartition`]: SOME_COUNT,
    });
    return SOME_COUNT / cpuSeconds(program.pid);
  } finally {
    await kill(program);
  }
}

function byServer(id: string): Promise<number> {
  const address = `127.0.0.1:${freePorts()}`;
  const client = new SqlClient(`http://${address}`);
  const args = [
    "sql",
    "server",
    "--listen",
    address,
    "--service-id",
    id,
    "--state-dir",
    `${work}/state`,
  ];
  return keptRate(args, groupOfQuery(id, "CTAS_KEPT_1"), async () => {
    await waitUntil(() => client.isUp(), "the server");
    await client.run(`SET 'auto.offset.reset'='earliest';
      CREATE STREAM some (id BIGINT, region STRING, amount DOUBLE, customer STRING, status STRING, note STRING)
        WITH (kafka_topic='some', value_format='JSON');
      CREATE TABLE kept AS ${grouping("some")};`);
  });
}

function byHand(id: string): Promise<number> {
  const config = [
    `application.id=${id}`,
    `state.dir=${work}/hand`,
    "commit.interval.ms=2000",
  ];
  return keptRate([
    "streams",
    "run",
    `${import.meta.dirname}/programs/sql_by_hand.ts`,
    ...config.map((pair) => `--override=${pair}`),
  ], id);
}

async function compareOnTopics(): Promise<void> {
  const broker = await startKq({
    command: kq,
    port: Number(BROKER.split(":")[1]),
    directory: `${work}/kq`,
    settings: {
      "group.initial.rebalance.delay.ms": "0",
    },
  });
  try {
    await renewTopics("orders", "some", "sums");
    await feed("orders", COUNT);
    await feed("some", SOME_COUNT);
    await compare();
    const [, filterCpu] = await measure(
      sql(FILTER),
      output,
      "1000111,customer-00111,102.14",
    );
    const [firstRow] = await measure(
      sql("SELECT id FROM orders LIMIT 1"),
      output,
      "1000000",
      9,
    );
    const [kept, hand]: number[][] = [[], []];
    for (let round = 0; round < ROUNDS; round++) {
      kept.push(await byServer(`round${round}`));
      hand.push(await byHand(`round${round}`));
    }
    console.log();
    printTable([
      {
        figure: "filter and projection, records a cpu s (400,000 wanted)",
        kq: COUNT / filterCpu,
        kafka: null,
      },
      {
        figure: "a server's aggregate, records a cpu s",
        kq: middle(kept),
        kafka: middle(hand),
        bound: [">=", 0.8],
      },
      {
        figure: "from the command to its first row and its end, s",
        kq: firstRow,
        kafka: null,
        most: 0.25,
      },
    ], "by hand");
  } finally {
    await stopCleanly(broker);
  }
}

try {
  await compareLargeQueries(kq, work, COUNT);
  console.log();
  if (Deno.env.get("KQ_BENCH_SQL") !== "files") await compareOnTopics();
} finally {
  await Deno.remove(work, { recursive: true });
}
