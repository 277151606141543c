// Pull queries against a model, through seeded histories of statements, changes to topics and
// restarts. The events are a month old, so retention deletes them wherever it applies.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { ConfigResourceType } from "../../../client/admin.ts";
import { sum } from "../../../platform/base/sum.ts";
import { sleep } from "../../../platform/host/host.ts";
import type { BrokerWorld } from "../../../testing/fixtures/broker_world.ts";
import {
  SimSqlServer,
  withSqlBroker,
} from "../../../testing/fixtures/sim_sql_server.ts";
import { request } from "../../../testing/fixtures/sql_world.ts";

const HOUR_MS = 3_600_000, DAY_MS = 24 * HOUR_MS;
const FIRST_SEED = Number(Deno.env.get("KQ_SEED") ?? 1);

interface Sale {
  readonly shop: string;
  readonly n: number;
  readonly hour: number;
  /** Whether it passed the WHERE clause that the query had when it read the sale. */
  isTaken?: boolean;
}

interface Kind {
  readonly input: "STREAM" | "TABLE";
  select(where: string): string;
  /** The values of one shop's rows. */
  totals(sales: Sale[]): number[];
}

const taken = (sales: Sale[]): Sale[] => sales.filter(({ isTaken }) => isTaken);

function sumsBy(sales: Sale[], keyOf: (sale: Sale) => number): number[] {
  return [...Map.groupBy(taken(sales), keyOf).values()].map((own) =>
    sum(own.map(({ n }) => n))
  );
}

const grouped = (window: string, having = "") => (where: string): string =>
  `SELECT shop, SUM(n) total FROM sales ${window} ${where} GROUP BY shop ${having}`;

const KINDS: Record<string, Kind> = {
  sums: {
    input: "STREAM",
    select: grouped("", "HAVING SUM(n) % 3 <> 0"),
    totals: (sales) =>
      sumsBy(sales, () => 0).filter((total) => total % 3 !== 0),
  },
  windows: {
    input: "STREAM",
    select: grouped("WINDOW TUMBLING (SIZE 1 HOUR)"),
    totals: (sales) => sumsBy(sales, ({ hour }) => hour),
  },
  sessions: {
    input: "STREAM",
    select: grouped("WINDOW SESSION (90 MINUTES)"),
    totals: (sales) =>
      sumsBy(sales, ({ hour }) => {
        while (taken(sales).some((other) => other.hour === hour - 1)) hour--;
        return hour;
      }),
  },
  filter: {
    input: "TABLE",
    select: (where) => `SELECT shop, n total FROM sales ${where}`,
    totals: (sales) => sumsBy(sales.slice(-1), () => 0),
  },
};

async function runHistory(world: BrokerWorld, kind: Kind): Promise<void> {
  const { clock, random } = world.zk.host;
  const below = (count: number): number => Math.floor(random() * count);
  const firstMs = Math.floor(clock.wallMs() / DAY_MS - 30) * DAY_MS;
  const format = ["JSON", "AVRO"][below(2)];
  let server = await new SimSqlServer(world).start();
  let sales: Sale[] = [], least = 0, partitionCount = 0;
  const history: string[] = [];
  const configure = (name: string, configs: Record<string, string>) =>
    server.topics.admin.alterConfigs([{
      resource: { type: ConfigResourceType.topic, name },
      configs,
    }]);

  async function check(state = "RUNNING", warning = /^$/): Promise<void> {
    await sleep(clock, 2500);
    if (state === "RUNNING") {
      for (const sale of sales) sale.isTaken ??= sale.n > least;
    }
    const read = sales.filter(({ isTaken }) => isTaken !== undefined);
    const rows = [...Map.groupBy(read, ({ shop }) => shop)]
      .flatMap(([shop, own]) =>
        kind.totals(own).map((total) => `${shop},${total}`)
      ).sort();
    const found = await server.pull("SELECT shop, total FROM totals;");
    deepEqual({ history, rows: found.rows }, { history, rows });
    match(found.warning, warning);
    deepEqual(
      (await server.pull("SELECT shop, total FROM totals WHERE shop = 'a';"))
        .rows,
      rows.filter((row) => row[0] === "a"),
    );
    match(
      (await request(server.routes, "/metrics")).text,
      new RegExp(`state="${state}"} 1`),
    );
    const health = JSON.parse(
      (await request(server.routes, "/healthcheck")).text,
    );
    deepEqual([health.isHealthy, health.details.queries.paused], [
      state !== "ERROR",
      Number(state === "PAUSED"),
    ]);
  }
  async function insert(): Promise<void> {
    for (let left = 1 + below(5); left > 0; left--) {
      const sale = { shop: "abcd"[below(4)], n: 1 + below(9), hour: below(6) };
      sales.push(sale);
      await server.run(
        `INSERT INTO sales (ROWTIME, shop, n) VALUES (${
          firstMs + sale.hour * HOUR_MS
        }, '${sale.shop}', ${sale.n});`,
      );
    }
  }
  function createTable(verb: string): Promise<void> {
    least = below(6);
    return server.run(
      `${verb} TABLE totals AS ${kind.select(`WHERE n > ${least}`)};`,
    );
  }
  async function createAll(): Promise<void> {
    sales = [];
    partitionCount = 1 + below(3);
    await server.run(
      `CREATE ${kind.input} sales (shop STRING ${
        kind.input === "TABLE" ? "PRIMARY" : ""
      } KEY, n INT)
       WITH (kafka_topic='sales', format='${format}', partitions=${partitionCount});`,
    );
    await configure("sales", { "retention.ms": "-1" });
    await createTable("CREATE");
  }
  async function recreateInput(): Promise<void> {
    await server.run(
      `DROP TABLE totals ${
        below(2) ? "DELETE TOPIC" : ""
      }; DROP ${kind.input} sales DELETE TOPIC;`,
    );
    await sleep(clock, 1000);
    equal(await server.topics.topicId("sales"), null);
    await createAll();
  }
  async function restart(keepsDisk: boolean): Promise<void> {
    await server.close();
    server = await new SimSqlServer(
      world,
      keepsDisk ? server.databases : undefined,
    ).start();
  }

  const steps: Record<string, () => Promise<unknown>> = {
    recreateInput,
    restart: () => restart(true),
    restartWithEmptyDisk: () => restart(false),
    expireOutput: () =>
      configure("TOTALS", { "cleanup.policy": "delete", "retention.ms": "1" }),
    async recreateTable() {
      await server.run("DROP TABLE totals;");
      for (const sale of sales) delete sale.isTaken;
      await createTable("CREATE");
    },
    async replace() {
      if (kind === KINDS.sums) await createTable("CREATE OR REPLACE");
      if (kind === KINDS.filter) {
        await server.run(
          `CREATE OR REPLACE TABLE totals AS ${
            kind.select(`WHERE ${least} < n`)
          };`,
        );
      }
    },
    async pause() {
      await server.run("PAUSE ALL;");
      await insert();
      await check("PAUSED", /is paused/);
      await server.run("RESUME ALL;");
    },
    async addOutputPartition() {
      const { length } = await server.topics.offsets("TOTALS", "latest");
      await server.topics.admin.createPartitions([{
        name: "TOTALS",
        partitionCount: length + 1,
      }]);
    },
    async addInputPartition() {
      await server.topics.admin.createPartitions([{
        name: "sales",
        partitionCount: partitionCount + 1,
      }]);
      await sleep(clock, 12_000);
      await insert();
      await check("ERROR", /has failed/);
      await recreateInput();
    },
  };
  await createAll();
  await insert();
  await check();
  for (const names = Object.keys(steps); names.length > 0;) {
    history.push(...names.splice(below(names.length), 1));
    await steps[history.at(-1)!]();
    await insert();
    await check();
  }
  await server.close();
}

for (const [index, [name, kind]] of Object.entries(KINDS).entries()) {
  const seed = FIRST_SEED + index;
  Deno.test(`pull queries equal the model: ${name}, KQ_SEED=${FIRST_SEED}`, () =>
    withSqlBroker(seed, (world) => runHistory(world, kind)));
}

const VIEWS =
  "CREATE STREAM views (page STRING, ms BIGINT) WITH (kafka_topic='views', value_format='JSON', partitions=1, timestamp='ms');";

Deno.test("windows expire by event time, from pull queries and from their topics", () =>
  withSqlBroker(1, async (world) => {
    const { clock } = world.zk.host;
    let server = await new SimSqlServer(world).start();
    const select =
      "SELECT page, COUNT(*) n FROM views WINDOW TUMBLING (SIZE 1 HOUR, RETENTION 3 DAYS, GRACE PERIOD 0 SECONDS) GROUP BY page";
    await server.run(
      `${VIEWS} CREATE TABLE hourly AS ${select}; CREATE TABLE closed AS ${select} EMIT FINAL;`,
    );
    for (const day of [30, 28, 26, 24, 22]) {
      await server.run(
        `INSERT INTO views VALUES ('${day}', ${
          Math.floor(clock.wallMs()) - day * DAY_MS
        });`,
      );
      await sleep(clock, 2000);
    }
    for (const isRestarted of [false, true]) {
      deepEqual((await server.pull("SELECT page FROM hourly;")).rows, [
        "22",
        "24",
      ]);
      deepEqual((await server.pull("SELECT page FROM closed;")).rows, [
        "24",
        "26",
      ]);
      if (isRestarted) break;
      await server.close();
      server = await new SimSqlServer(world).start();
      await sleep(clock, 3000);
    }
    const startOf = (name: string) =>
      server.topics.offsets(`_confluent-ksql-s_query_CTAS_${name}`, "earliest");
    deepEqual(
      await startOf("HOURLY_1-Aggregate-Aggregate-Materialize-changelog"),
      [4], // A transaction marker follows each record.
    );
    deepEqual(await startOf("CLOSED_2-Rows"), [2]);
    await server.close();
  }));

Deno.test("responses name an upstream query that is paused, a terminated query, and skipped records", () =>
  withSqlBroker(1, async (world) => {
    const { clock } = world.zk.host;
    const server = await new SimSqlServer(world).start();
    await server.run(
      `${VIEWS} CREATE STREAM copy AS SELECT * FROM views; CREATE TABLE pages AS SELECT page, COUNT(*) n FROM copy GROUP BY page;`,
    );
    await server.topics.write("views", {
      key: null,
      value: Uint8Array.of(63),
      timestampMs: Math.floor(clock.wallMs()),
      headers: [],
    });
    await server.run("INSERT INTO views VALUES ('a', UNIX_TIMESTAMP());");
    await sleep(clock, 3000);
    for (
      const [statement, warning] of [[
        "PAUSE CSAS_COPY_1;",
        /CSAS_COPY_1 is paused/,
      ], ["TERMINATE ALL;", /was terminated/]] as const
    ) {
      await server.run(statement);
      const found = await server.pull("SELECT * FROM pages;");
      deepEqual(found.rows, ["a,1"]);
      match(found.warning, warning);
    }
    const sql = "SELECT page FROM views EMIT CHANGES LIMIT 1;";
    const properties = { "auto.offset.reset": "earliest" };
    const push = async (path: string, headers = {}) =>
      (await request(
        server.routes,
        path,
        JSON.stringify({
          sql,
          ksql: sql,
          properties,
          streamsProperties: properties,
        }),
        headers,
      )).text;
    const skipped = /"warning":"1 record did not fit.*views:0 offset 0/;
    match(await push("/query"), skipped);
    match(await push("/query-stream", { "kq-final-warning": "true" }), skipped);
    ok(!(await push("/query-stream")).includes("warning"));
    await server.close();
  }));
