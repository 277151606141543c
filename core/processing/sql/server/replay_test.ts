// Persistent queries and topologies over stored history give the rows of a bounded query, on one
// to three instances that restart meanwhile.

import { deepEqual, ok } from "node:assert/strict";
import { createProducer } from "../../../client/producer.ts";
import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import { sleep } from "../../../platform/host/host.ts";
import { openScratchDatabase } from "../../../platform/host/node/scratch_database.ts";
import type { BrokerWorld } from "../../../testing/fixtures/broker_world.ts";
import {
  SimSqlServer,
  withSqlBroker,
} from "../../../testing/fixtures/sim_sql_server.ts";
import { replayChain } from "../../../testing/fixtures/sql_chains.ts";
import { SqlSession } from "../../../testing/fixtures/sql_session.ts";
import { StreamsInstance } from "../../../testing/fixtures/streams_fixture.ts";
import { caseCount } from "../../../testing/thoroughness.ts";
import { serdes, streamsBuilder } from "../../streams/mod.ts";
import type { Runnable } from "../../streams/runtime/streams.ts";
import { BoundedQuery } from "../batch/bounded_query.ts";
import { listsOf, type SqlCluster } from "../cluster/cluster.ts";
import { scopeOf } from "../engine/apply.ts";
import { parseStatements } from "../text/statements.ts";

const MINUTE_MS = 60_000, HOUR_MS = 60 * MINUTE_MS;
const GRACE_MS = MINUTE_MS;
const FIRST_SEED = Number(Deno.env.get("KQ_SEED") ?? 1);
const SHOPS = [..."abcde"];
const SOURCES = ["sales", "visits"].map((name) =>
  `CREATE STREAM ${name} (shop STRING, n INT) WITH (kafka_topic='${name}', value_format='JSON');`
).join("");

interface Sale {
  readonly shop: string;
  /** 0 in the last records, which only close the windows. */
  readonly n: number;
}

/** Stores 10 hours of events in uneven partitions, out of order by less than the grace period. */
async function storeHistory(world: BrokerWorld): Promise<void> {
  const { host } = world.zk;
  const below = (count: number): number => Math.floor(host.random() * count);
  const producer = createProducer(host, {
    "bootstrap.servers": world.bootstrap,
    "batch.size": "300",
  });
  const firstMs = (Math.floor(host.clock.wallMs() / HOUR_MS) - 20) * HOUR_MS;
  const filledCount = 2 + below(2), partitionCount = filledCount + below(2);
  for (const topic of ["sales", "visits"]) {
    await world.createTopic(topic, Array(partitionCount).fill(1));
    const send = (sale: Sale, ms: number): unknown =>
      producer.sendNoWait({
        topic,
        partition: Math.min(below(filledCount), below(filledCount)),
        value: JSON.stringify(sale),
        timestampMs: firstMs + ms,
      });
    for (
      let n = 1, ms = 0;
      n <= 200;
      n++, ms += below(2) * below(11 * MINUTE_MS)
    ) {
      send({ shop: SHOPS[below(SHOPS.length)], n }, ms + below(GRACE_MS));
    }
    for (const hour of [16, 19]) {
      for (const shop of SHOPS) send({ shop, n: 0 }, hour * HOUR_MS);
    }
  }
  await producer.close();
}

async function boundedRows(
  cluster: SqlCluster,
  text: string,
  sources = SOURCES,
): Promise<string[]> {
  const { catalog, sqlContext } = new SqlSession().run(sources);
  const [{ statement }] = parseStatements(`${text};`);
  ok(statement.kind === "select");
  const query = new BoundedQuery(statement.query, {
    scope: scopeOf(catalog, sqlContext),
    aggregates: sqlContext.aggregates,
    table({ name, at }) {
      const source = catalog.source(name, at);
      return {
        source,
        hasMetadata: true,
        isStrict: true,
        records: () => readAll(cluster, source.topic),
      };
    },
  });
  const lists = await Array.fromAsync(query.rows({
    openDatabase: openScratchDatabase,
    heapShare: () => 0,
    blocking: (step) => Promise.resolve(step()),
    isStrict: () => true,
  }));
  const rows = ofHistory(lists.flat().map(String));
  ok(rows.length > 5, text);
  return rows;
}

async function* readAll(
  cluster: SqlCluster,
  topic: string,
): ReturnType<typeof listsOf> {
  yield* listsOf(await cluster.read(topic, { from: "earliest", hasEnd: true }));
}

/** Leaves out the rows of the last records. */
function ofHistory(rows: readonly string[]): string[] {
  return rows.filter((row) => !row.endsWith(",0")).sort();
}

/** Compares once the results are complete, or after a minute. */
async function expectRows(
  { zk: { host } }: BrokerWorld,
  name: string,
  read: () => Promise<string[]>,
  wanted: readonly string[],
): Promise<void> {
  let rows = ofHistory(await read());
  for (let left = 20; left > 0 && String(rows) !== String(wanted); left--) {
    await sleep(host.clock, 3000);
    rows = ofHistory(await read());
  }
  deepEqual({ name, rows }, { name, rows: wanted });
}

const windowed = (window: string): string =>
  `SELECT shop, WINDOWSTART ms, SUM(n) total FROM sales WINDOW ${window}, GRACE PERIOD 1 MINUTE) GROUP BY shop`;
const joined = (kind: string): string =>
  `SELECT s.shop, v.n visit, s.n sale FROM sales s ${kind} JOIN visits v WITHIN 5 MINUTES GRACE PERIOD 1 MINUTE ON s.shop = v.shop`;
const TUMBLING = windowed("TUMBLING (SIZE 10 MINUTES");
const SESSIONS = windowed("SESSION (10 MINUTES");

const QUERIES: readonly (readonly [select: string, emit: string])[] = [
  [TUMBLING, "CHANGES"],
  [windowed("HOPPING (SIZE 20 MINUTES, ADVANCE BY 10 MINUTES"), "FINAL"],
  [SESSIONS, "CHANGES"],
  [joined("INNER"), "CHANGES"],
];

async function replayQueries(world: BrokerWorld, count: number): Promise<void> {
  const { clock, random } = world.zk.host;
  await storeHistory(world);
  const servers: SimSqlServer[] = [];
  while (servers.length < count) {
    servers.push(await new SimSqlServer(world).start());
  }
  await servers[0].run(
    SOURCES +
      QUERIES.map(([select, emit], index) =>
        `CREATE ${
          select.includes("JOIN") ? "STREAM" : "TABLE"
        } r${index} AS ${select} EMIT ${emit};`
      ).join(""),
  );
  for (const server of servers) await server.catchUp();
  for (const [index, server] of servers.entries()) {
    await sleep(clock, random() * 1000);
    await server.close();
    servers[index] = await new SimSqlServer(
      world,
      random() < 0.5 ? server.databases : undefined,
    ).start();
  }
  for (const [index, [select]] of QUERIES.entries()) {
    const server = servers[index % count];
    const pull = `SELECT ${
      select.includes("JOIN") ? "*" : "shop, ms, total"
    } FROM r${index};`;
    await expectRows(
      world,
      select,
      async () => (await server.pull(pull)).rows,
      await boundedRows(server.topics, select),
    );
  }
  for (const server of servers) await server.close();
}

/** The bounded query for each output of `topology`. */
const OUTPUTS: Readonly<Record<string, string>> = {
  suppressed: TUMBLING,
  sessions: SESSIONS,
  joined: joined("LEFT"),
  hourly:
    "SELECT 'all', WINDOWSTART, SUM(n) FROM sales WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY n * 0",
  unvisited:
    `SELECT shop, ms, SUM(n) FROM (SELECT s.shop shop, s.n n, s.ROWTIME - s.ROWTIME % ${HOUR_MS} ms
    FROM sales s LEFT JOIN visits v WITHIN 5 MINUTES ON s.shop = v.shop WHERE v.n IS NULL) GROUP BY shop, ms`,
};

function topology(): Runnable {
  const builder = streamsBuilder({
    key: serdes.string,
    value: serdes.json<number>(),
  });
  const [sales, visits] = ["sales", "visits"].map((name) =>
    builder.stream(name, { value: serdes.json<Sale>() })
      .map(({ shop, n }): [string, number] => [shop, n]).repartition({ name })
  );
  const add = (a: number, b: number): number => a + b;
  const TEXT = { key: serdes.string, value: serdes.string };
  const final = { emit: "close" } as const;
  const hours = { sizeMs: HOUR_MS, graceMs: 10 * MINUTE_MS };
  const suppressed = sales.groupByKey().windowedBy({
    sizeMs: 10 * MINUTE_MS,
    graceMs: GRACE_MS,
  })
    .reduce(add).suppress({ until: "close" });
  const pairs = sales.leftJoin(visits, (sale, visit) => ({ sale, visit }), {
    beforeMs: 5 * MINUTE_MS,
    afterMs: 5 * MINUTE_MS,
    graceMs: GRACE_MS,
  });
  pairs.map((
    { sale, visit },
    shop,
  ): [string, string] => ["joined", String([shop, visit, sale])]).to(
    "out",
    TEXT,
  );
  const tables = {
    suppressed,
    sessions: sales.groupByKey().windowedBy({
      gapMs: 10 * MINUTE_MS,
      graceMs: GRACE_MS,
    }, final).reduce(add),
    // Behind two repartition topics.
    hourly: sales.groupBy(() => "all").windowedBy(hours, final).reduce(add),
    // Behind an operator that holds records back. The matched pairs only advance the time.
    unvisited: pairs.mapValues(({ sale, visit }) => visit === null ? sale : 0)
      .groupByKey()
      .windowedBy(hours, final).reduce(add),
  };
  for (const [name, table] of Object.entries(tables)) {
    table.toStream().map((
      total,
      { key, startMs },
    ): [string, string] => [name, String([key, startMs, total])]).to(
      "out",
      TEXT,
    );
  }
  return builder.build();
}

async function replayTopology(
  world: BrokerWorld,
  count: number,
): Promise<void> {
  const { clock, random } = world.zk.host;
  await storeHistory(world);
  await world.createTopic("out", [1]);
  let machineCount = 0;
  const newMachine = (): StreamsInstance =>
    new StreamsInstance(world, `app${++machineCount}`, machineCount);
  const start = (instance: StreamsInstance): void => {
    const config = {
      "max.poll.records": "20",
      "commit.interval.ms": "300",
      "num.standby.replicas": "1",
    };
    const streams = instance.create(config, {
      beforeRecords: () => sleep(instance.clock, random() * 300),
    }, topology());
    streams.start().catch(() => {
      // It may be killed first.
    });
  };
  const instances = Array.from({ length: count }, newMachine);
  instances.forEach(start);
  for (let round = 0; round < 3; round++) {
    await sleep(clock, 1000 + random() * 2000);
    const index = round % count;
    if (random() < 0.5) instances[index].kill();
    else await instances[index].streams!.close();
    if (random() < 0.5) instances[index] = newMachine();
    start(instances[index]);
  }
  const { topics } = new SimSqlServer(world);
  for (const [name, select] of Object.entries(OUTPUTS)) {
    const read = async (): Promise<string[]> =>
      (await Array.fromAsync(readAll(topics, "out"))).flat()
        .filter(({ key }) => decodeUtf8(key!) === name).map(({ value }) =>
          decodeUtf8(value!)
        );
    await expectRows(world, name, read, await boundedRows(topics, select));
  }
  for (const { streams } of instances) await streams!.close();
  deepEqual(
    instances.flatMap(({ warnings }) => warnings).filter((line) =>
      line.includes("Dropped")
    ),
    [],
  );
  await topics.close();
}

for (let seed = FIRST_SEED; seed < FIRST_SEED + caseCount(3, 24); seed++) {
  const count = 1 + seed % 3;
  Deno.test(`replayed persistent queries equal bounded queries: ${count} servers, KQ_SEED=${seed}`, () =>
    withSqlBroker(seed, (world) => replayQueries(world, count)));
  Deno.test(`a replayed chain of queries equals one bounded query: ${count} servers, KQ_SEED=${seed}`, () =>
    withSqlBroker(seed, async (world) => {
      const { chain: { statements, bounded, sources }, rows } =
        await replayChain(world, count);
      const { topics } = new SimSqlServer(world);
      deepEqual({ statements, rows }, {
        statements,
        rows: await boundedRows(topics, bounded, sources),
      });
      await topics.close();
    }));
  Deno.test(`a replayed topology equals bounded queries: ${count} instances, KQ_SEED=${seed}`, () =>
    withSqlBroker(seed, (world) => replayTopology(world, count)));
}
