// SQL servers are killed with kill -9 at seeded moments while records flow through a
// filter, sums, windows and a join. Every query must continue: nothing is missing, and
// with the default settings nothing is duplicated.
//
//   deno run -A scripts/kills/sql_kills.ts --seed 7 --rounds 20 --servers 2
//
// Before each kill a statement is acknowledged, and it must still be in effect at the
// end. With `--wipe 1` the last kill also deletes the server's state.
//
// usage: scripts/deno run -A scripts/kills/sql_kills.ts --seed 1 --rounds 2

import { SimRandom } from "../../core/testing/sim/random.ts";
import { pause } from "../../core/testing/wait_until.ts";
import { createProducer } from "../../library.ts";
import { BrokerProcess } from "../harness/brokers/broker_process.ts";
import { SqlProcess } from "../harness/sql_process.ts";
import { numberFlags } from "./flags.ts";

const flags = numberFlags(Deno.args, {
  seed: Math.floor(Math.random() * 1e9),
  rounds: 8,
  servers: 1,
  wipe: 0,
  rate: 1000,
});
const SHOP_COUNT = 7;
const SETTLE_MS = 180_000;

const STATEMENTS = `
  CREATE STREAM sales (n BIGINT, shop STRING) WITH (kafka_topic='sales', value_format='JSON', partitions=3);
  CREATE TABLE shops (id STRING PRIMARY KEY, town STRING) WITH (kafka_topic='shops', value_format='JSON', partitions=3);
  ${
  Array.from({ length: SHOP_COUNT }, (_, n) =>
    `INSERT INTO shops (ROWTIME, id, town) VALUES (1, 's${n}', 't${n}');`).join(
      "",
    )
}
  SET 'commit.interval.ms'='300';
  SET 'processing.guarantee'='at_least_once';
  CREATE STREAM loose AS SELECT n FROM sales;
  UNSET 'processing.guarantee';
  UNSET 'commit.interval.ms';
  CREATE STREAM even AS SELECT n FROM sales WHERE n % 2 = 0;
  CREATE STREAM towns AS SELECT shop, n, town FROM sales JOIN shops ON shop = id;
  CREATE TABLE sums WITH (value_format='AVRO') AS SELECT shop, SUM(n) AS total FROM sales GROUP BY shop;
  CREATE TABLE seconds AS SELECT shop, COUNT(*) AS total FROM sales WINDOW TUMBLING (SIZE 1 SECOND) GROUP BY shop;`;

const random = new SimRandom(flags.seed);
const work = await Deno.makeTempDir({ prefix: "kq-sql-kills-" });
const broker = new BrokerProcess(work, ["group.initial.rebalance.delay.ms=0"]);
const servers = Array.from(
  { length: flags.servers },
  (_, index) => new SqlProcess(`${work}/server${index}`, broker.address),
);
const { client } = servers[0];
let sentCount = 0;
let isLoading = true;

async function load(): Promise<void> {
  const producer = createProducer({ "bootstrap.servers": broker.address });
  while (isLoading) {
    await Promise.all(Array.from({ length: flags.rate / 20 }, () => {
      const n = sentCount++;
      return producer.send({
        topic: "sales",
        partition: n % 3,
        value: JSON.stringify({ n, shop: `s${n % SHOP_COUNT}` }),
      });
    }));
    await pause(50);
  }
  await producer.close();
}

const column = async (query: string) =>
  (await client.rows(`SELECT ${query};`)).map(([n]) => n as number);
const total = async (table: string) =>
  (await column(`total FROM ${table}`)).reduce((a, b) => a + b, 0);

/** How the results differ from those expected for all records. */
async function differences(): Promise<string[]> {
  const [even, towns] = [
    await column("n FROM even"),
    await column("n FROM towns"),
  ];
  const [{ types }, { queries }] = await client.run(
    "SHOW TYPES; SHOW QUERIES;",
  );
  const figures: [what: string, is: number, wanted: number][] = [
    [
      "different rows at least once",
      new Set(await column("n FROM loose")).size,
      sentCount,
    ],
    ["filtered rows", even.length, Math.ceil(sentCount / 2)],
    ["different filtered rows", new Set(even).size, even.length],
    ["joined rows", towns.length, sentCount],
    ["different joined rows", new Set(towns).size, towns.length],
    ["the sum", await total("sums"), sentCount * (sentCount - 1) / 2],
    ["counted in windows", await total("seconds"), sentCount],
    ["statements before kills", Object.keys(types).length, flags.rounds],
    [
      "running queries",
      queries.filter(({ state }: { state: string }) => state === "RUNNING")
        .length,
      5,
    ],
  ];
  return figures.flatMap(([what, is, wanted]) =>
    is === wanted ? [] : `${what}: ${is}, not ${wanted}`
  );
}

/** Whether the condition became true in time. */
async function awaited(isSo: () => Promise<boolean>): Promise<boolean> {
  for (
    const endMs = performance.now() + SETTLE_MS;
    performance.now() < endMs;
    await pause(500)
  ) {
    if (await isSo()) return true;
  }
  return false;
}

async function killOne(round: number): Promise<void> {
  const server = servers[random.below(servers.length)];
  // Every second kill happens during commits, the others at any point of startup.
  const before = await total("seconds");
  if (
    round % 2 === 0 &&
    !await awaited(async () => await total("seconds") > before)
  ) problems.push(`round ${round}: the queries stand still`);
  await pause(random.below(1500));
  await server.client.run(`CREATE TYPE round${round} AS INT;`);
  await server.kill();
  if (flags.wipe && round === flags.rounds) {
    await Deno.remove(server.directory, { recursive: true });
  }
  await server.start();
  console.log(
    `round ${round}: ${sentCount} records sent, ${await total(
      "seconds",
    )} counted`,
  );
}

const problems: string[] = [];
try {
  await broker.start();
  for (const server of servers) await server.start();
  await client.run(STATEMENTS);
  const loading = load();
  for (let round = 1; round <= flags.rounds; round++) await killOne(round);
  isLoading = false;
  await loading;
  await awaited(async () => (await differences()).length === 0);
  problems.push(...await differences());
} finally {
  for (const server of servers) await server.kill();
  await broker.end("SIGKILL");
}
if (problems.length > 0) {
  console.log(
    `${
      problems.join("\n")
    }\nFAILED with --seed ${flags.seed}; files are in ${work}`,
  );
  Deno.exit(1);
}
await Deno.remove(work, { recursive: true });
console.log(
  `ok: ${sentCount} records through 5 queries and ${flags.rounds} kills, none lost, none twice where once is asked`,
);
